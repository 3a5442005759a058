// Knex: migrations up and down, column information and the query builder.
const migrations = {
  create: {
    up: (db) => db.schema.createTable('item', (table) => {
      table.increments();
      table.string('name', 20).unique().comment('shown to buyers');
      table.enu('mood', ['sad', 'glad'], { useNative: true, enumName: 'mood' }).defaultTo('glad');
      table.integer('parent').references('item.id').index();
      table.integer('n');
      table.jsonb('doc');
      table.timestamps(true, true);
    }),
    down: (db) => db.schema.dropTable('item').raw('DROP TYPE mood'),
  },
  widen: {
    up: (db) => db.schema.alterTable('item', (table) => table.bigInteger('n').notNullable().defaultTo(0).alter()),
    down: (db) => db.schema.alterTable('item', (table) => table.integer('n').alter()),
  },
};
const migrationSource = {
  getMigrations: async () => Object.keys(migrations),
  getMigrationName: (name) => name,
  getMigration: (name) => migrations[name],
};
const db = require('knex')({ client: 'pg', connection: {}, migrations: { migrationSource } });
const show = (...values) => console.log(JSON.stringify(values));

(async () => {
  show(await db.migrate.latest(), await db.migrate.latest());
  for (const column of Object.entries(await db('item').columnInfo()).sort()) show(...column);
  show(await db('item').insert([{ name: 'a', doc: { size: 3 } }, { name: 'b', parent: 1 }], ['id', 'mood']));
  show(await db('item').insert({ name: 'a', n: 5 }, ['id', 'n']).onConflict('name').merge());
  show(await db('item').whereJsonPath('doc', '$.size', '>', 2).pluck('name'));
  show(await db.transaction((tx) => tx('item').orderBy('id').forUpdate().skipLocked().first('name')));
  show(await db.migrate.rollback(), await db.schema.hasTable('item'));
  await db.destroy();
})();
