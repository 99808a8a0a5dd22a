.PHONY: findings-queues

QUEUES := scenarios/findings/queues/build

# arq needs an older redis-py than the others.
findings-queues: $(VENV)/.ready  ## the libraries of docs/findings/queues.md
	rm -rf $(QUEUES)
	$(BIN)/python -m pip install -q --target $(QUEUES)/arq arq==0.28.0 redis==5.3.1
	$(BIN)/python -m pip install -q --target $(QUEUES)/celery celery==5.7.0 kombu==5.7.0 billiard==4.3.2 redis==8.2.1
	$(BIN)/python -m pip install -q --target $(QUEUES)/python dramatiq==2.2.1 procrastinate==3.10.0 pydocket==0.36.1 rq==3.1.0 saq==0.26.4 streaq==7.2.0 \
		taskiq==0.13.0 taskiq-redis==1.2.4 asyncpg==0.32.0 coredis==6.9.0 'psycopg[binary]==3.3.11' psycopg-pool==3.3.4 redis==8.2.1
	find $(QUEUES) \( -name '*.yaml' -o -name '*.md' \) -delete # they would count as our scenarios and pages
