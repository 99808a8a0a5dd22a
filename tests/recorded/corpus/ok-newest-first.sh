curl localhost:8000/todos --json '{"title": "milk"}'
curl localhost:8000/todos --json '{"title": "tea"}'
curl localhost:8000/todos
curl localhost:8000/todos/2
