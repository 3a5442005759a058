// pg-logical-replication: pgoutput, and a second stream that goes on behind what was acknowledged.
const { Client } = require("pg");
const { LogicalReplicationService, PgoutputPlugin } = require("pg-logical-replication");

async function readTransaction() {
  const service = new LogicalReplicationService({}, { acknowledge: { auto: false, timeoutSeconds: 0 } });
  const lsn = await new Promise((resolve, reject) => {
    service.on("error", reject).on("data", (at, m) => {
      console.log(m.tag, m.relation?.name ?? m.name ?? "", JSON.stringify(m.new ?? m.key ?? {}));
      if (m.tag === "commit") resolve(at);
    });
    service.subscribe(new PgoutputPlugin({ protoVersion: 1, publicationNames: ["p"] }), "for_node").catch(reject);
  });
  await service.acknowledge(lsn);
  await service.stop();
}

async function main() {
  const db = new Client();
  await db.connect();
  await db.query("CREATE TABLE t (id int PRIMARY KEY, tags text[], doc jsonb); CREATE PUBLICATION p FOR TABLE t");
  await db.query("SELECT pg_create_logical_replication_slot('for_node', 'pgoutput')");
  for (const change of [`INSERT INTO t VALUES (1, '{a,b}', '{"k": 1}')`, "UPDATE t SET doc = NULL", "DELETE FROM t"]) {
    await db.query(change);
    await readTransaction();
    while ((await db.query("SELECT FROM pg_replication_slots WHERE slot_name = 'for_node' AND active")).rowCount > 0);
  }
  await db.query("SELECT pg_drop_replication_slot('for_node')");
  await db.end();
}

main();
