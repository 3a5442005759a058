// Prisma's schema engine in WebAssembly, on node-postgres. It is what `prisma db push` and `prisma db pull` run.
const fs = require('fs');
const { PrismaPg } = require('@prisma/adapter-pg');
const { bindMigrationAwareSqlAdapterFactory, ColumnTypeEnum } = require('@prisma/driver-adapter-utils');
const { Pool, types: { builtins } } = require('pg');

// The adapter refuses the type "char", which the engine reads from the catalogs, with PostgreSQL too.
class CatalogPool extends Pool {
  async query(...args) {
    const result = await super.query(...args);
    result.fields?.forEach((field, column) => {
      if (field.dataTypeID !== builtins.CHAR) return;
      field.dataTypeID = builtins.TEXT;
      (result.rows.charColumns ??= []).push(column);
    });
    return result;
  }
}
class CatalogAdapter extends PrismaPg {
  async connect() {
    const adapter = await super.connect();
    const queryRaw = adapter.queryRaw.bind(adapter);
    adapter.queryRaw = async (query) => {
      const result = await queryRaw(query);
      for (const column of result.rows.charColumns ?? []) result.columnTypes[column] = ColumnTypeEnum.Character;
      return result;
    };
    return adapter;
  }
}

const source = 'datasource db {\n  provider = "postgresql"\n}\n';
const schemaOf = (models) => ({ files: [{ path: 'schema.prisma', content: source + models }] });

// The engine reports a panic through this global.
global.PRISMA_WASM_PANIC_REGISTRY = { set_message: console.error };

module.exports = async () => {
  const path = require.resolve('@prisma/schema-engine-wasm/schema_engine_bg');
  const bindings = await import(path);
  const code = fs.readFileSync(path.replace(/js$/, 'wasm'));
  const { instance } = await WebAssembly.instantiate(code, { './schema_engine_bg.js': bindings });
  bindings.__wbg_set_wasm(instance.exports);
  instance.exports.__wbindgen_start();
  const adapter = bindMigrationAwareSqlAdapterFactory(
    new CatalogAdapter(new CatalogPool({ allowExitOnIdle: true }), { schema: 'public' }));
  const engine = await bindings.SchemaEngine.new({ datamodels: [['schema.prisma', source]] }, () => {}, adapter);
  return {
    push: (models) => engine.schemaPush({
      schema: schemaOf(models), force: true, filters: { externalTables: [], externalEnums: [] },
    }),
    pull: () => engine.introspect({
      schema: schemaOf(''), baseDirectoryPath: '/', force: true, compositeTypeDepth: 0, namespaces: null,
    }),
  };
};
