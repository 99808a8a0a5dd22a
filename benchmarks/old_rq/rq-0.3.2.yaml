# yaml-language-server: $schema=../../scenarios/schema.json
# https://github.com/rq/rq/issues/152 with the report's own version. Heroku sends SIGTERM to every process of a worker.
# The child that runs the job dies of it, and the parent ignores the child's status, so the job neither runs nor fails.
# Install into a Python 2.7, and put that on PATH: pip install rq==0.3.2 redis==2.7.1 logbook==0.4.1 times==0.6.2
version: 1
name: rq-0.3.2
duration: 4s
systems:
  queue: {model: redis, nodes: 1, parameters: {options: {hz: 1}}}
  worker:
    model: program
    nodes: 1
    parameters:
      command: python2.7 -c "from rq.scripts.rqworker import main; main()" --host queue --path /app --verbose
      depends_on: [queue]
      supervisor: always
  web:
    model: program
    nodes: 1
    parameters: {command: python2.7 /app/old_app.py, depends_on: [queue], ready: 8000, client: "old_client:Client"}
workload: {system: web, operations: [{at: 1s, submit: job}]}
faults:
  - {at: 1500ms, kill: {nodes: worker/n1, process: main, signal: TERM}}
  - {at: 1500ms, kill: {nodes: worker/n1, process: worker, signal: TERM}}
expect: {violates: verify}
