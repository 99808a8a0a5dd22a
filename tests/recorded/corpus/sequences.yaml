version: 3
name: sequences
duration: 10s
systems:
  db:
    model: postgres
    parameters:
      sql: >
        create table orders (id serial primary key, item text, paid bool default false, mailed bool default false);
        create table lines (id serial, order_id int references orders, quantity int);
  web: {model: program, role: service, parameters: {main: sequences, environment: {HOST: 0.0.0.0}, depends_on: [db]}}
  outside: {model: program, role: external, parameters: {main: outside, environment: {HOST: 0.0.0.0}}}
workload: {system: web, requests: {file: sequences.sh, within: 20s}}
