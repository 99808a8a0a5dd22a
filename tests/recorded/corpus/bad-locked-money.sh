curl localhost:8000/bids --json '{"cents": 300}'
curl localhost:8000/wallet
curl localhost:8000/bids
