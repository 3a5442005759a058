"""asyncpg: a pool, a listener, type introspection, COPY, cancellation and the statement cache."""
import asyncio

import asyncpg


async def main():
    async with asyncpg.create_pool(min_size=2, max_size=4) as pool:
        await pool.execute("""CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE DOMAIN amount AS int CHECK (VALUE > 0);
            CREATE TYPE pair AS (a amount, b mood); CREATE TABLE item (id int PRIMARY KEY, moods mood[], p pair)""")
        insert = "INSERT INTO item VALUES ($1, $2, $3)"
        print(await asyncio.gather(*(pool.execute(insert, i, ["sad"], (i, "glad")) for i in range(1, 7))))
        await pool.executemany(insert, [(7, [], None), (8, None, (None, "sad"))])
        print(await pool.copy_records_to_table("item", records=[(9, ["glad"], (1, "sad"))]))
        print(await pool.fetch("SELECT item FROM item WHERE id = ANY($1) ORDER BY id", [1, 7, 8, 9]))
        print(await pool.fetchrow("SELECT $1::int4range, $2::varbit", asyncpg.Range(1, 5), asyncpg.BitString("101")))
        try:
            await pool.execute(insert, 10, [], (0, "sad"))
        except asyncpg.CheckViolationError as error:
            print(error.message, error.constraint_name)
        async with pool.acquire() as db:
            heard = asyncio.Queue()

            def listener(_db, _pid, channel, payload):
                heard.put_nowait((channel, payload))

            await db.add_listener("news", listener)
            await pool.execute("SELECT pg_notify('news', $1)", "hello")
            print(await heard.get())
            await db.remove_listener("news", listener)
            async with db.transaction(isolation="serializable", readonly=True, deferrable=True):
                print([row["id"] async for row in db.cursor("SELECT id FROM item ORDER BY id", prefetch=2)])
                cursor = await db.cursor("SELECT id FROM item ORDER BY id")
                print(await cursor.forward(3), await cursor.fetch(2))
            try:
                await db.execute("SELECT pg_sleep(20)", timeout=0.3)
            except asyncio.TimeoutError:
                print("cancelled")
            # The driver prepares a cached statement again when its result type has changed.
            print(await db.fetchrow("SELECT * FROM item WHERE id = 7"))
            await db.execute("ALTER TABLE item ADD n int DEFAULT 3")
            print(await db.fetchrow("SELECT * FROM item WHERE id = 7"))


asyncio.run(main())
