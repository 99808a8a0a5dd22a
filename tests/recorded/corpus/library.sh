curl -d name=ann localhost:8000/login
curl -L -d title=Emma localhost:8000/loans
curl localhost:8000/loans/1
curl -L -d title=Ulysses localhost:8000/loans
curl localhost:8000/loans
