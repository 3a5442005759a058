// JDBC: batches, generated keys, updatable results, calls and metadata.
import java.math.BigDecimal;
import java.sql.*;
import java.util.StringJoiner;

class Jdbc {
  public static void main(String[] args) throws SQLException {
    var env = System.getenv();
    String url = "jdbc:postgresql://" + env.get("PGHOST") + ":" + env.get("PGPORT") + "/" + env.get("PGDATABASE");
    if (env.containsKey("PGSSLROOTCERT")) url += "?sslmode=verify-full&sslrootcert=" + env.get("PGSSLROOTCERT");
    try (Connection db = DriverManager.getConnection(url, env.get("PGUSER"), env.get("PGPASSWORD"))) {
      db.createStatement().execute("""
          CREATE DOMAIN amount AS int;
          CREATE TABLE item (id serial PRIMARY KEY, name varchar(20) NOT NULL UNIQUE, price numeric(6, 2),
                             made timestamptz, tags text[], parent int REFERENCES item ON DELETE CASCADE);
          COMMENT ON COLUMN item.name IS 'shown to buyers';
          CREATE VIEW cheap AS SELECT id FROM item WHERE price < 1;
          CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql AS 'SELECT 2 * n';
          CREATE PROCEDURE bump(n int, OUT m int) LANGUAGE plpgsql AS 'BEGIN m := n + 1; END'""");
      write(db);
      metadata(db.getMetaData());
    }
  }

  static void write(Connection db) throws SQLException {
    db.setAutoCommit(false);
    var insert = db.prepareStatement("INSERT INTO item (name, price, made, tags) VALUES (?, ?, ?, ?)", new String[] {"id"});
    for (int i = 0; i < 6; i++) {
      insert.setString(1, "n" + i);
      insert.setBigDecimal(2, BigDecimal.valueOf(i * 25, 2));
      insert.setTimestamp(3, new Timestamp(i * 1500));
      insert.setArray(4, db.createArrayOf("text", new String[] {"a b", null}));
      insert.addBatch();
    }
    insert.executeBatch();
    show("keys", insert.getGeneratedKeys());
    Savepoint before = db.setSavepoint();
    try {
      insert.addBatch();
      insert.executeBatch();
    } catch (BatchUpdateException error) {
      System.out.println(error.getNextException().getMessage());
      db.rollback(before);
    }
    ResultSet rows = db.createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_UPDATABLE)
        .executeQuery("SELECT id, name FROM item ORDER BY id");
    System.out.println(rows.getMetaData().isAutoIncrement(1) + " " + rows.getMetaData().getTableName(2));
    rows.absolute(2);
    rows.updateString("name", "changed");
    rows.updateRow();
    rows.refreshRow();
    rows.last();
    rows.deleteRow();
    rows.moveToInsertRow();
    rows.updateInt("id", 100);
    rows.updateString("name", "added");
    rows.insertRow();
    db.commit();
    var select = db.prepareStatement("SELECT * FROM item ORDER BY id");
    select.setFetchSize(2);
    for (int i = 0; i < 6; i++) select.executeQuery().close();  // from here on, results are binary
    show("items", select.executeQuery());
    db.setAutoCommit(true);
    var call = db.prepareCall("{? = call twice(?)}");
    call.registerOutParameter(1, Types.INTEGER);
    call.setInt(2, 21);
    call.execute();
    System.out.println(call.getInt(1));
    call = db.prepareCall("CALL bump(1, ?)");
    call.registerOutParameter(1, Types.INTEGER);
    call.execute();
    System.out.println(call.getInt(1));
    // The driver prepares a statement again when its result type has changed.
    db.createStatement().execute("ALTER TABLE item ADD stock amount");
    System.out.println(select.executeQuery().getMetaData().getColumnCount());
  }

  static void metadata(DatabaseMetaData meta) throws SQLException {
    show("tables", meta.getTables(null, "public", "%", null));
    show("columns", meta.getColumns(null, "public", "item", "%"));
    show("primary keys", meta.getPrimaryKeys(null, "public", "item"));
    show("foreign keys", meta.getImportedKeys(null, "public", "item"));
    show("row identifier", meta.getBestRowIdentifier(null, "public", "item", 0, true));
    show("indexes", meta.getIndexInfo(null, "public", "item", false, true), "INDEX_NAME", "NON_UNIQUE", "COLUMN_NAME");
    show("privileges", meta.getTablePrivileges(null, "public", "item"));
    show("functions", meta.getFunctions(null, "public", "%"), "FUNCTION_NAME", "FUNCTION_TYPE");
    show("arguments", meta.getProcedureColumns(null, "public", "bump", "%"), "COLUMN_NAME", "COLUMN_TYPE", "TYPE_NAME");
    show("types", meta.getUDTs(null, "public", "%", null));
    show("schemas", meta.getSchemas(null, "pub%"));
    System.out.println(meta.getTypeInfo().next() + " " + meta.getMaxColumnNameLength());
    System.out.println(meta.getSQLKeywords().contains("vacuum"));
  }

  // Prints the named columns, or all of them.
  static void show(String title, ResultSet rows, String... names) throws SQLException {
    int count = names.length > 0 ? names.length : rows.getMetaData().getColumnCount();
    while (rows.next()) {
      var line = new StringJoiner("|", title + ": ", "");
      for (int i = 0; i < count; i++) line.add(names.length > 0 ? rows.getString(names[i]) : rows.getString(i + 1));
      System.out.println(line);
    }
  }
}
