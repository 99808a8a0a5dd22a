curl localhost:8000/votes -H 'Idempotency-Key: first' --json '{"choice": "tea"}'
curl localhost:8000/results
