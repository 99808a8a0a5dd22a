.PHONY: findings-servers

PACKAGES_redis-8.8.0 := redis-server=8.8.0

findings-servers: $(patsubst %,$(MORE)/%/.ready,nats-2.15.3 redis-8.8.0 valkey rabbitmq)  ## the servers of docs/findings/servers.md; needs Go and micromamba
	install -D $(MORE)/nats-2.15.3/bin/nats-server scenarios/findings/servers/build/nats-server
