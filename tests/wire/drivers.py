"""Short sessions of real drivers with the server `db`. `capture.py` runs them: `drivers.py NAME`."""

import asyncio
import sys
from contextlib import suppress


def asyncpg():
    import asyncpg

    async def session():
        db = await asyncpg.connect("postgresql://postgres@db/postgres")
        await db.execute("create table orders (id serial, item text)")
        async with db.transaction():
            await db.fetchval("insert into orders (item) values ($1) returning id", "book")
            await db.executemany("update orders set item = $1", [("lamp",), ("desk",)])
        await db.fetch("select count(*) from orders where id in (1, 2)")
        with suppress(asyncpg.PostgresError):
            await db.execute("select 1/0")
        await db.close()

    asyncio.run(session())


def psycopg():
    import psycopg

    with psycopg.connect("postgresql://postgres@db/postgres") as db:
        db.execute("create table orders (id serial, item text)")
        db.commit()
        db.execute("select * from orders for update")
        db.commit()
        with db.cursor().copy("copy orders (item) from stdin") as copy:
            copy.write_row(["book"])
        db.rollback()
        db.autocommit = True
        db.execute("-- a comment\ninsert into orders (item) values (%s)", ["it's"])
        db.execute("select setval('orders_id_seq', 7)")


def redis():
    import redis

    db = redis.Redis("db", protocol=3)
    db.set("order:17", "book")
    db.get("order:18")
    db.pipeline().hset("job:17", "state", "new").lpush("jobs", 17).execute()
    db.eval("return redis.call('incr', KEYS[1])", 1, "count")
    with suppress(redis.ResponseError):
        db.incr("jobs")


def pymysql():
    import pymysql

    flags = pymysql.constants.CLIENT.MULTI_STATEMENTS
    db = pymysql.connect(host="db", user="app", database="app", ssl_disabled=True, client_flag=flags)
    cursor = db.cursor()
    cursor.execute("create table orders (id serial, item text)")
    cursor.execute("insert into `orders` (item) values (%s), (%s)", ["it's; commit", None])
    db.commit()
    cursor.execute("select * from orders; select 1 from orders where id = 9")
    db.commit()
    with suppress(pymysql.Error):
        cursor.execute("select * from missing")
    cursor.execute("delete from orders")
    db.autocommit(True)
    cursor.execute("update orders set item = 'lamp'")
    db.ping(reconnect=False)
    db.close()


def pymongo():
    import pymongo

    client = pymongo.MongoClient("mongodb://db/?directConnection=true&compressors=zlib")
    orders = client.shop.orders
    orders.insert_many([{"_id": number, "item": "book", "price": 9.5, "note": None} for number in range(3)])
    list(orders.find({"item": "book"}, batch_size=2))
    with client.start_session() as session, session.start_transaction():
        orders.update_one({"_id": 1}, {"$set": {"paid": True}}, session=session)
    with suppress(pymongo.errors.DuplicateKeyError):
        orders.insert_one({"_id": 1})
    orders.with_options(write_concern=pymongo.WriteConcern(w=0)).delete_one({"_id": 2})
    orders.aggregate([{"$out": "archive"}])


def kafka():
    import kafka

    kafka.KafkaProducer(bootstrap_servers="db").send("k0", b"book").get()
    careless = kafka.KafkaProducer(bootstrap_servers="db", acks=0, enable_idempotence=False, api_version=(2, 1))
    careless.send("k0", b"lamp").get()
    consumer = kafka.KafkaConsumer("k0", bootstrap_servers="db", group_id="shop", auto_offset_reset="earliest")
    next(consumer)
    consumer.commit()


def pika():
    import pika

    connection = pika.BlockingConnection(pika.ConnectionParameters("db"))
    channel = connection.channel()
    channel.queue_declare("orders", durable=True)
    channel.basic_publish("", "orders", b"")
    channel.confirm_delivery()
    channel.basic_publish("", "orders", b"book")
    channel.basic_ack(channel.basic_get("orders")[0].delivery_tag)
    channel.basic_nack(next(channel.consume("orders"))[0].delivery_tag, requeue=False)
    channel.cancel()
    channel = connection.channel()
    channel.tx_select()
    channel.basic_publish("amq.topic", "order.17", b"lamp")
    channel.tx_commit()
    with suppress(pika.exceptions.ChannelClosed):
        channel.queue_declare("missing", passive=True)
    connection.close()


def grpcio():
    import grpc

    channel = grpc.insecure_channel("db:2379")
    changes = channel.stream_stream("/etcdserverpb.Watch/Watch")(iter([b"\x0a\x07\x0a\x05order"]))
    next(changes)
    channel.unary_unary("/etcdserverpb.KV/Put")(b"\x0a\x05order\x12\x04book", metadata=[("idempotency-key", "a1")])
    next(changes)
    channel.unary_unary("/etcdserverpb.KV/Range")(b"\x0a\x05order")
    with suppress(grpc.RpcError):
        channel.unary_unary("/etcdserverpb.KV/Put")(b"")


def httpx():
    import httpx

    with httpx.Client(base_url="http://db:2379") as client:
        client.head("/version")
        client.post(
            "/v3/kv/put", content=iter([b'{"key": "YQ==",', b'"value": "Yg=="}']), headers={"Expect": "100-continue"}
        )
        client.get("/orders/17?page=2")


if __name__ == "__main__":
    globals()[sys.argv[1]]()
