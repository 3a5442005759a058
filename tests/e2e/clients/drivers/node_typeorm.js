// TypeORM: schema synchronization, enums and relations. A second synchronization must find nothing to do.
const { DataSource, EntitySchema } = require('typeorm');
const show = (...values) => console.log(JSON.stringify(values));

async function open(moods) {
  const author = new EntitySchema({
    name: 'author',
    columns: {
      id: { type: 'int', primary: true, generated: true },
      name: { type: 'varchar', length: 20, unique: true, comment: 'in full' },
      mood: { type: 'enum', enum: moods, default: 'glad' },
      made: { type: 'timestamptz', createDate: true, select: false },
    },
    relations: { books: { type: 'many-to-many', target: 'book', joinTable: true, cascade: true } },
  });
  const book = new EntitySchema({
    name: 'book',
    columns: {
      id: { type: 'uuid', primary: true, generated: 'uuid' },
      price: { type: 'numeric', precision: 6, scale: 2, default: 0 },
      doc: { type: 'jsonb', default: {} },
      tags: { type: 'text', array: true, default: [] },
    },
    checks: [{ expression: 'price >= 0' }],
    indices: [{ columns: ['price'], where: 'price > 1' }],
  });
  const db = await new DataSource({ type: 'postgres', entities: [author, book], synchronize: true }).initialize();
  show('left to do', (await db.driver.createSchemaBuilder().log()).upQueries);
  return db;
}

(async () => {
  let db = await open(['sad', 'glad']);
  await db.manager.save('author', { name: 'a', books: [{ price: 2.5, tags: ['x'] }] });
  await db.destroy();
  db = await open(['sad', 'calm', 'glad']);
  await db.manager.upsert('author', { name: 'a', mood: 'calm' }, ['name']);
  const [[author], count] = await db.manager.findAndCount('author', { relations: { books: true }, take: 1 });
  show(count, author.mood, author.books.map((book) => [book.id.length, book.price, book.doc, book.tags]));
  show(await db.transaction((tx) => tx.find('author', { lock: { mode: 'pessimistic_write' } })));
  await db.synchronize(true); // drops everything first
  show(await db.manager.count('author'));
  await db.destroy();
})();
