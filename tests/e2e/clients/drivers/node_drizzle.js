// Drizzle: its migrator, relational queries, prepared statements and nested transactions.
const fs = require('fs');
const { arrayContains, eq, relations, sql } = require('drizzle-orm');
const { drizzle } = require('drizzle-orm/node-postgres');
const { migrate } = require('drizzle-orm/node-postgres/migrator');
const { integer, jsonb, pgTable, serial, text } = require('drizzle-orm/pg-core');
const show = (...values) => console.log(JSON.stringify(values));

const author = pgTable('author', { id: serial().primaryKey(), name: text(), doc: jsonb() });
const book = pgTable('book', { id: serial().primaryKey(), by: integer(), tags: text().array() });
const books = relations(author, ({ many }) => ({ books: many(book) }));
const writer = relations(book, ({ one }) => ({ writer: one(author, { fields: [book.by], references: [author.id] }) }));
const db = drizzle({ connection: {}, schema: { author, book, books, writer } });

async function migrateTwice() {
  const migrationsFolder = fs.mkdtempSync(`${require('os').tmpdir()}/drizzle`);
  fs.mkdirSync(`${migrationsFolder}/meta`);
  fs.writeFileSync(`${migrationsFolder}/meta/_journal.json`, JSON.stringify({ entries: [{ when: 1, tag: 'create' }] }));
  fs.writeFileSync(`${migrationsFolder}/create.sql`, [
    'CREATE TABLE author (id serial PRIMARY KEY, name text UNIQUE, doc jsonb)',
    'CREATE TABLE book (id serial PRIMARY KEY, by integer, tags text[])',
    `DO $$ BEGIN ALTER TABLE book ADD CONSTRAINT book_by FOREIGN KEY (by) REFERENCES public.author (id);
     EXCEPTION WHEN duplicate_object THEN null; END $$`,
  ].join(';--> statement-breakpoint\n'));
  try {
    await migrate(db, { migrationsFolder });
    await migrate(db, { migrationsFolder });
  } finally {
    fs.rmSync(migrationsFolder, { recursive: true });
  }
}

(async () => {
  await migrateTwice();
  show(await db.insert(author).values([{ name: 'a' }, { name: 'b' }]).returning());
  await db.insert(author).values({ name: 'a' }).onConflictDoUpdate({ target: author.name, set: { doc: { n: 1 } } });
  await db.transaction(async (tx) => {
    await tx.insert(book).values([{ by: 1, tags: ['x', 'y'] }, { by: 1, tags: [] }]);
    await tx.transaction((inner) => inner.insert(book).values({ by: 9 }))
      .catch(({ cause }) => show(cause.code, cause.constraint, cause.detail));
  });
  show(await db.query.author.findMany({
    orderBy: author.id, with: { books: { orderBy: book.id, limit: 5, with: { writer: true } } },
  }));
  const byName = db.select().from(author).where(eq(author.name, sql.placeholder('name'))).prepare('by_name');
  show(await byName.execute({ name: 'b' }), await db.$count(book, arrayContains(book.tags, ['x'])));
  await db.$client.end();
})();
