// introspect.js ORM: reads the schema that catalog.py has made.
const orms = {
  prisma: async () => (await require('../../tests/e2e/clients/drivers/prisma_engine')()).pull(),
  knex: () => require('knex')({ client: 'pg', connection: {} })('t7').columnInfo(),
  kysely() {
    const { Kysely, PostgresDialect } = require('kysely');
    return new Kysely({ dialect: new PostgresDialect({ pool: new (require('pg').Pool)() }) }).introspection.getTables();
  },
  async sequelize() {
    const url = `postgres://postgres@127.0.0.1:${process.env.PGPORT}/postgres`;
    const schema = new (require('sequelize'))(url, { logging: false }).getQueryInterface();
    await schema.showAllTables();
    for (const read of ['describeTable', 'showIndex', 'showConstraint', 'getForeignKeyReferencesForTable'])
      await schema[read]('t7');
  },
  async typeorm() {
    const db = await new (require('typeorm').DataSource)({ type: 'postgres' }).initialize();
    const tables = await db.query("SELECT tablename FROM pg_tables WHERE schemaname = 'public'");
    await db.createQueryRunner().getTables(tables.map((row) => row.tablename));
  },
};
orms[process.argv[2]]().then(() => process.exit());
