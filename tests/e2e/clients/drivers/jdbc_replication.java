// JDBC's replication API: an exported snapshot, a stream, and a second one behind what was confirmed.
import java.nio.charset.StandardCharsets;
import java.sql.*;
import org.postgresql.PGConnection;

public class Replication {
  static Connection connect(String options) throws SQLException {
    return DriverManager.getConnection("jdbc:postgresql://" + System.getenv("PGHOST") + ":" + System.getenv("PGPORT") + "/"
        + System.getenv("PGDATABASE") + "?user=postgres" + options);
  }

  static Connection replicate() throws SQLException {
    return connect("&replication=database&assumeMinServerVersion=10&preferQueryMode=simple");
  }

  static void readTransaction() throws SQLException {
    try (var link = replicate();
        var stream = link.unwrap(PGConnection.class).getReplicationAPI().replicationStream().logical().withSlotName("for_jdbc")
            .withSlotOption("include-xids", false).withSlotOption("skip-empty-xacts", true).start()) {
      for (String line = ""; !line.equals("COMMIT"); System.out.println(line)) line = StandardCharsets.UTF_8.decode(stream.read()).toString();
      stream.setFlushedLSN(stream.getLastReceiveLSN());
      stream.forceUpdateStatus();
    }
  }

  public static void main(String[] arguments) throws SQLException {
    try (var db = connect(""); var link = replicate(); var sql = db.createStatement()) {
      sql.execute("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'before')");
      var api = link.unwrap(PGConnection.class).getReplicationAPI();
      var slot = api.createReplicationSlot().logical().withSlotName("for_jdbc").withOutputPlugin("test_decoding").make();
      sql.execute("INSERT INTO t VALUES (2, 'after')");
      sql.execute("UPDATE t SET v = 'later' WHERE id = 1");
      sql.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '" + slot.getSnapshotName() + "'");
      for (var rows = sql.executeQuery("SELECT v FROM t"); rows.next();) System.out.println("in the snapshot: " + rows.getString(1));
      sql.execute("COMMIT");
      readTransaction();
      readTransaction();
      api.dropReplicationSlot("for_jdbc");
    }
  }
}
