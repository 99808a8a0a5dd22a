# The larger servers, each in a folder of its own. Nothing needs root, and nothing is started.
# SEEDSTORM_MORE_SERVERS names another folder, such as one that CI keeps. The folder cannot be moved afterwards.
MORE     := $(abspath $(or $(SEEDSTORM_MORE_SERVERS),.more-servers))
CONDA    ?= $(firstword $(shell command -v micromamba; command -v mamba; command -v conda; true))
CREATE    = $(or $(CONDA),$(error this needs micromamba, mamba or conda)) \
	create --quiet --yes --override-channels --channel conda-forge --prefix
MAVEN    := MAVEN_OPTS="$$MAVEN_OPTS -XX:TieredStopAtLevel=1" mvn --quiet --batch-mode
SHARE    := $(BIN)/python scenarios/servers/install/share_classes.py
PIPELINE := scenarios/services/pipeline
LEDGER   := scenarios/services/cometbft

.PHONY: more-servers reported-servers pipeline cometbft

more-servers: $(patsubst %,$(MORE)/%/.ready,kafka mysql mongodb rabbitmq pgvector seaweedfs)  ## needs Java 17, Maven and micromamba

reported-servers: $(patsubst %,$(MORE)/%/.ready,etcd-3.4.16 valkey nats-2.12.1)  ## the versions of public bug reports; needs Go too

pipeline: $(PIPELINE)/build/classes.jsa  ## build the example on Spring Boot, Kafka and pgvector

cometbft:  ## build the example on CometBFT; needs Go
	CGO_ENABLED=0 go build -C $(LEDGER) -trimpath -buildvcs=false -o build/ledger

PACKAGES_mysql       := mysql-server=9.6.0 mysql-client=9.6.0
PACKAGES_mongodb     := mongodb=8.0.23
PACKAGES_pgvector    := postgresql=18 pgvector=0.8.1
PACKAGES_seaweedfs   := seaweedfs=4.18
PACKAGES_etcd-3.4.16 := etcd=3.4.16
PACKAGES_valkey      := valkey-server=9.1.0

$(MORE)/%/.ready:
	rm -rf $(@D)
	$(CREATE) $(@D) $(PACKAGES_$*)
	touch $@

# Erlang looks for each module in the folder of each plugin. Without the optional ones, a start takes a third of the calls.
$(MORE)/rabbitmq/.ready:
	rm -rf $(@D)
	$(CREATE) $(@D) rabbitmq-server=4.2.5
	cd $(@D)/lib/rabbitmq/plugins && ls | grep -v rabbitmq_prelaunch \
		| grep -E '^rabbitmq_|_client-|^(base64url|cowboy|csv|ddskerl|eetcd|gun|jose|json|prometheus)-' | xargs rm -r
	touch $@

$(MORE)/kafka/.ready: | $(VENV)/.tools
	rm -rf $(@D)
	$(MAVEN) --file scenarios/servers/install/kafka.pom -DoutputDirectory=$(@D)/libs \
		org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies
	$(SHARE) kafka
	touch $@

$(MORE)/nats-%/.ready:
	CGO_ENABLED=0 GOBIN=$(@D)/bin go install -trimpath github.com/nats-io/nats-server/v2@v$*
	touch $@

$(PIPELINE)/build/classes.jsa: $(PIPELINE)/pom.xml $(shell find $(PIPELINE)/src -type f) | $(VENV)/.tools $(MORE)/kafka/.ready $(MORE)/pgvector/.ready
	rm -rf $(@D)
	$(MAVEN) --file $(PIPELINE)/pom.xml package
	$(SHARE) pipeline
