// Kysely: migrations under an advisory lock, introspection, nested results, MERGE and streaming.
const { Kysely, Migrator, PostgresDialect, sql } = require('kysely');
const { jsonArrayFrom } = require('kysely/helpers/postgres');
const { Pool } = require('pg');
const db = new Kysely({ dialect: new PostgresDialect({ pool: new Pool(), cursor: require('pg-cursor') }) });
const show = (...values) => console.log(JSON.stringify(values));
const tables = async () => (await db.introspection.getTables()).filter((table) => table.schema === 'public');

const create = {
  async up({ schema }) {
    await schema.createType('mood').asEnum(['sad', 'glad']).execute();
    await schema.createTable('item')
      .addColumn('id', 'serial', (c) => c.primaryKey())
      .addColumn('name', 'varchar(20)', (c) => c.notNull().unique())
      .addColumn('mood', sql`mood`, (c) => c.defaultTo('glad'))
      .addColumn('parent', 'integer', (c) => c.references('item.id').onDelete('cascade')).execute();
    await schema.createView('root').as(db.selectFrom('item').select('name').where('parent', 'is', null)).execute();
  },
  async down({ schema }) {
    await schema.dropTable('item').cascade().execute();
    await schema.dropType('mood').execute();
  },
};

(async () => {
  const migrator = new Migrator({ db, provider: { getMigrations: async () => ({ create }) } });
  show(await migrator.migrateToLatest(), await migrator.migrateToLatest());
  for (const table of await tables()) show(table);
  show(await db.insertInto('item').values([{ name: 'a' }, { name: 'b', parent: 1 }]).returningAll().execute());
  await db.transaction().setIsolationLevel('repeatable read').execute((tx) => tx.mergeInto('item')
    .using('root', 'root.name', 'item.name').whenMatched().thenUpdateSet({ mood: 'sad' }).execute());
  const children = (e) => jsonArrayFrom(e.selectFrom('item as c').select('c.name').whereRef('c.parent', '=', 'item.id'));
  const items = db.selectFrom('item').select((e) => ['mood', children(e).as('children')]).orderBy('id');
  for await (const row of items.stream(1)) show(row);
  show(await migrator.migrateDown(), await tables());
  await db.destroy();
})();
