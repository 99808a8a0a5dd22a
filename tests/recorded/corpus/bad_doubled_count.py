"""Broken: ignores the key, so a retry votes twice."""

from kit import *

route("POST /votes")(lambda r: (201, sql("insert into votes (choice) values (?) returning id", r.json["choice"])[0]))
route("GET /results")(lambda r: (200, sql("select choice, count(*) as votes from votes group by 1")))
serve("create table votes (id integer primary key, choice)")
