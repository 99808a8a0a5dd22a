// A session with prepared statements, which PyMySQL lacks. It needs `npm install mysql2` in the working directory.
(async () => {
  const db = await require("mysql2/promise").createConnection("mysql://app@db/app");
  await db.query("create table orders (id serial, item text, price double)");
  for (const item of ["book", null]) await db.execute("insert into orders (item, price) values (?, ?)", [item, 9.5]);
  await db.beginTransaction();
  await db.execute("select * from orders where id = ?", [1]);
  await db.execute("delete from orders");
  await db.commit();
  await db.end();
})();
