curl -L -c jar -b jar localhost:8000/login -d user=ann
curl -L -c jar -b jar localhost:8000/notes -d text=milk
curl -L -c jar -b jar localhost:8000/notes
