curl localhost:8000/orders --json '{}'
curl localhost:8000/payments --json '{"order_id": 1}'
curl localhost:8000/orders/1
