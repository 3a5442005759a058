// node-postgres: a pool, named statements, a cursor and notifications.
const { once } = require('events');
const { Pool } = require('pg');
const Cursor = require('pg-cursor');
const show = (...values) => console.log(JSON.stringify(values));

(async () => {
  const pool = new Pool({ max: 3 });
  await pool.query('CREATE TABLE item (id int PRIMARY KEY, doc jsonb, tags text[], made timestamptz, raw bytea)');
  const insert = (id) => pool.query({
    name: 'insert',
    text: 'INSERT INTO item VALUES ($1, $2, $3, $4, $5)',
    values: [id, { id }, ['a"b', null], new Date(id), Buffer.from([0, id])],
  });
  await Promise.all([1, 2, 3, 4, 5].map(insert));
  await insert(1).catch((error) => show(error.code, error.schema, error.table, error.constraint, error.detail));
  const db = await pool.connect();
  const cursor = db.query(new Cursor('SELECT * FROM item WHERE id > $1 ORDER BY id', [1]));
  show(await cursor.read(2), await cursor.read(1));
  await cursor.close();
  await db.query('LISTEN news');
  const [[heard]] = await Promise.all([once(db, 'notification'), pool.query("NOTIFY news, 'hello'")]);
  show(heard.channel, heard.payload);
  db.release();
  await pool.end();
})();
