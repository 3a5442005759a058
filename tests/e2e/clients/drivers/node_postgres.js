// Postgres.js: pipelined transactions, savepoints, cursors, notifications and the statement cache.
const show = (...values) => console.log(JSON.stringify(values));

(async () => {
  const sql = (await import(require.resolve('postgres'))).default({ max: 1 });
  await sql`CREATE TABLE item (id int PRIMARY KEY, doc jsonb, tags text[])`;
  show(await sql`INSERT INTO item ${sql([1, 2, 3].map((id) => ({ id, doc: { id }, tags: ['a b'] })))} RETURNING *`);
  show(await sql.begin((tx) => [tx`DELETE FROM item WHERE id IN ${tx([2, 9])}`, tx`SELECT count(*) FROM item`]));
  await sql.begin(async (tx) => {
    await tx.savepoint((inner) => inner`INSERT INTO item VALUES (${1})`).catch((error) => show(error.constraint_name));
    await tx`INSERT INTO item VALUES (${4})`;
  });
  for await (const rows of sql`SELECT id FROM item ORDER BY id`.cursor(2)) show(rows);
  show(await new Promise((heard) => sql.listen('news', heard, () => sql.notify('news', 'hello'))));
  const find = () => sql`SELECT * FROM item WHERE id = ${4}`;
  show(await find());
  await sql`ALTER TABLE item ADD n int DEFAULT 3`;
  show(await find());
  await sql.end();
})();
