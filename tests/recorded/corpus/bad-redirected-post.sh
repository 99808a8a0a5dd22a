curl -L -X POST localhost:8000/new -d text=milk
curl localhost:8000/notes
