curl localhost:8000/renewals --json '{}'
curl localhost:8000/plan
