#include "server/demo/lessons.h"

#include <fmt/format.h>

#include "server/demo/report.h"

namespace quorate::server {
namespace course {
namespace {

using Kind = LessonAction::Kind;
using Text = const std::string&;

LessonAction once(int node, Text sql, Text expected = "", Text keep = "") {
  return {Kind::kSql, node, sql, expected, keep};
}
LessonAction soon(int node, Text sql, Text expected = "", Text keep = "") {
  return {Kind::kSqlSoon, node, sql, expected, keep};
}
LessonAction hangs(int node, Text sql) { return {Kind::kSqlBrief, node, sql, "ERROR 57", ""}; }
LessonAction demo(Text words, Text expected = "", Text keep = "") {
  return {Kind::kControl, 0, words, expected, keep};
}
LessonAction program(Text arguments, Text expected, Text keep = "") {
  return {Kind::kProgram, 0, arguments, expected, keep};
}

// Matches a result whose last row is this one value.
std::string value(Text pattern) { return "\n " + pattern + "$"; }

constexpr char kRange[] = "quorate.range_of('lesson_accounts', 1)";
constexpr char kAll[] = "SELECT * FROM lesson_accounts ORDER BY id";
constexpr char kRead[] = "SELECT balance FROM lesson_accounts WHERE id = 1";

std::string update(int balance) {
  return fmt::format("UPDATE lesson_accounts SET balance = {} WHERE id = 1", balance);
}
LessonAction writes(int node, int balance) { return soon(node, update(balance), "UPDATE 1"); }
LessonAction reads(int node, int balance) {
  return soon(node, kRead, value(std::to_string(balance)));
}
LessonAction explains(int balance, Text expected) {
  return soon(2, "EXPLAIN (ANALYZE, CONSENSUS) " + update(balance), expected);
}
LessonAction lease_is_at(Text nodes) {
  return soon(1,
              fmt::format("SELECT range_id, replicas, term, leaseholder FROM quorate.ranges\n"
                          "WHERE range_id = {}",
                          kRange),
              " [" + nodes + "]$");
}

Lesson quorum() {
  return {
      "A write and its quorum",
      {{"The lessons use a table with two accounts. Its rows live in a range, which has a replica "
        "on each of three nodes. One of them, the leaseholder, serves reads and orders writes.",
        {soon(1, kAll, "Ada"), lease_is_at("2")}},
       {"The leaseholder sends a write to all replicas. It is committed as soon as two of the "
        "three have it on disk. That is a quorum: any two quorums share a node.",
        {explains(70, "quorum of")}},
       {"The write is now an entry of the range's Raft log. Every replica applies the same entries "
        "in the same order.",
        {soon(2,
              fmt::format("SELECT term, index, replicas, description\nFROM "
                          "quorate.raft_log({})\nWHERE description LIKE '%lesson_accounts%'\n"
                          "ORDER BY index DESC LIMIT 3",
                          kRange),
              "lesson_accounts"),
         reads(3, 70)}}}};
}

Lesson failover() {
  return {"Killing the leaseholder",
          {{"Node 2 holds the lease of Ada's account. We write through it, and kill it right after "
            "it has answered.",
            {lease_is_at("2"), writes(2, 70), demo("kill 2")}},
           {"The others wait until its lease has run out, and elect a new leader in a higher term. "
            "Only a replica that has every committed write can win, so the write is still there.",
            {reads(1, 70), lease_is_at("13"), writes(1, 60)}},
           {"Node 2 comes back as a follower and gets what it has missed.",
            {demo("start 2"), reads(2, 60)}}}};
}

Lesson no_quorum() {
  return {"Two of three gone",
          {{"With one of three replicas gone, the other two are still a quorum.",
            {demo("kill 3"), writes(1, 70)}},
           {"Now node 1 is left alone with a full copy. It cannot tell dead nodes from nodes that "
            "go on without it, so it decides nothing. It tries for about ten seconds.",
            {demo("kill 2"), once(1, update(0), "ERROR 57P03")}},
           {"Any second replica will do, even node 3, which missed the write of 70. That write has "
            "survived, and the refused one has left no trace.",
            {demo("start 3"), reads(1, 70), demo("start 2")}}}};
}

Lesson partition() {
  return {"A partition, and who may still write",
          {{"We cut the leaseholder off from the other nodes. It keeps running, and clients still "
            "reach it.",
            {lease_is_at("2"), demo("isolate 2")}},
           {"Nodes 1 and 3 are a majority. They elect a leader and go on.", {writes(1, 70)}},
           {"Node 2 cannot get a second copy of anything, so its clients wait in vain. There are "
            "never two sides that both write.",
            {hangs(2, update(0))}},
           {"When the network heals there is nothing to merge. Node 2 follows the new leader.",
            {demo("heal"), reads(2, 70)}}}};
}

Lesson stale_read() {
  return {
      "A stale read that does not happen, and one that does",
      {{"A leaseholder answers reads from its own copy, without asking anyone. We cut it off and "
        "change the balance on the other side.",
        {reads(2, 100), demo("isolate 2"), writes(1, 70)}},
       {"The copy on node 2 still says 100. But the others did not elect before its lease had "
        "ended, and without a lease it does not answer.",
        {hangs(2, kRead), demo("heal"), reads(2, 70)}},
       {"You can ask for less. AS OF SYSTEM TIME reads a consistent past, and misses writes that "
        "were acknowledged since.",
        {soon(1, "SELECT clock_timestamp()", value("(.*)"), "{time}"), writes(1, 40),
         soon(1, std::string(kRead) + " AS OF SYSTEM TIME '{time}'", value("70")), reads(1, 40)}}}};
}

constexpr char kSum[] = "SELECT sum(balance) FROM lesson_accounts";

std::vector<LessonAction> withdrawals(Text level, Text second_commit, Text sum) {
  const std::string begin = "BEGIN ISOLATION LEVEL " + level;
  const std::string withdraw = "UPDATE lesson_accounts SET balance = balance - 150 WHERE id = ";
  return {soon(1, "UPDATE lesson_accounts SET balance = 100"),
          once(1, begin),
          once(3, begin),
          once(1, kSum, value("200")),
          once(3, kSum, value("200")),
          once(1, withdraw + "1"),
          once(3, withdraw + "2"),
          once(1, "COMMIT"),
          once(3, "COMMIT", second_commit),
          soon(1, kSum, value(sum))};
}

Lesson write_skew() {
  return {"Write skew, and its refusal",
          {{"The bank's rule: the two accounts together must not go below zero. Ada on node 1 and "
            "Grace on node 3 each check the sum and take 150. They write different rows, so at "
            "READ COMMITTED both commit, and the rule is broken.",
            withdrawals("READ COMMITTED", "COMMIT", "-100")},
           {"At SERIALIZABLE, a transaction commits only if what it has read is still true. Grace "
            "gets 40001. If she tries again, she sees that only 50 is left.",
            withdrawals("SERIALIZABLE", "ERROR 40001", "50")}}};
}

Lesson unknown_outcome() {
  return {"A commit whose outcome the client never learned",
          {{"A client of node 3 notes its transaction's number and sends COMMIT. The answer of the "
            "leaseholder, node 2, gets lost, and then node 3 dies. Was the money taken?",
            {once(3, "BEGIN"),
             once(3, "UPDATE lesson_accounts SET balance = balance - 30 WHERE id = 1"),
             once(3, "SELECT pg_current_xact_id()", value("([0-9]+)"), "{xid}"),
             demo("cut 2 3 one-way"),
             {Kind::kSend, 3, "COMMIT", "", ""},
             demo("kill 3"),
             {Kind::kReceive, 3, "", "ERROR 08", ""}}},
           {"To run it again might take the money twice. Ask any node for the outcome instead. "
            "Once it says committed or aborted, that is final, and the balance agrees.",
            {soon(1, "SELECT pg_xact_status('{xid}'), balance FROM lesson_accounts WHERE id = 1",
                  "committed +\\| 70$|aborted +\\| 100$"),
             demo("heal")}}}};
}

Lesson hot_range() {
  const std::string traffic =
      "DO $$ BEGIN FOR i IN 1..20 LOOP\n"
      "  UPDATE lesson_likes SET likes = likes + 1 WHERE post = 1 + i % 2; COMMIT;\n"
      "END LOOP; END $$";
  const std::string load =
      "SELECT range_id, leaseholder, sum(likes) AS writes\n"
      "FROM (SELECT quorate.range_of('lesson_likes', post) AS range_id, likes\n"
      "      FROM lesson_likes) l\n"
      "JOIN quorate.ranges USING (range_id) GROUP BY 1, 2 ORDER BY 2";
  return {"Splitting a hot range",
          {{"Two posts get many likes. Both are in one range, so one leaseholder and one Raft log "
            "take every write, however many nodes there are.",
            {soon(1, "DROP TABLE IF EXISTS lesson_likes"),
             once(1, "CREATE TABLE lesson_likes (post int PRIMARY KEY, likes int)"),
             once(1, "INSERT INTO lesson_likes VALUES (1, 0), (2, 0)"), once(1, traffic),
             soon(1, load, " 20$")}},
           {"We split the range between the posts. No data moves: each replica becomes two. Each "
            "half has its own Raft group, and its lease can go to another node.",
            {soon(1, "ALTER TABLE lesson_likes SPLIT AT VALUES (2)"),
             soon(1, "SELECT quorate.transfer_lease(quorate.range_of('lesson_likes', 1), 1)"),
             soon(1, "SELECT quorate.transfer_lease(quorate.range_of('lesson_likes', 2), 3)")}},
           {"Now two nodes share the same traffic. A cluster does this by itself when a range "
            "keeps its node busy. No split helps a single hot row, or a key that rises with time: "
            "quorate.moves then says so.",
            {soon(1, "UPDATE lesson_likes SET likes = 0"), once(1, traffic),
             soon(1, load, " 1 +\\| 10\n.* 3 +\\| 10$"),
             soon(1, "DROP TABLE IF EXISTS lesson_likes")}}}};
}

constexpr char kSlowCommit[] = "Commit Time: ([2-9]|[0-9]{2,})[0-9]{2}\\.";  // 200 ms or more
constexpr char kWithoutNode3[] = "3 has [a-z ]*; not waited for";

Lesson slow_follower() {
  return {"A slow follower that costs nothing",
          {{"We put node 3 a round trip of 600 ms away from the leaseholder, node 2. A commit does "
            "not wait for it: nodes 1 and 2 are a quorum.",
            {demo("delay 2 3 300"), explains(70, kWithoutNode3)}},
           {"With both followers slow, a commit costs the round trip to the nearer one: 200 ms. "
            "This is why it matters where the second replica stands.",
            {demo("delay 1 2 100"), explains(60, std::string(kSlowCommit) + ".*" + kWithoutNode3),
             demo("heal")}}}};
}

Lesson replay() {
  const std::string run = "sim --scenario bank --no-timeline --seed 7";
  return {
      "Replaying a simulated disaster",
      {{"The simulator runs the same code on a simulated network, clock and disk. It moves money "
        "between accounts, breaks the cluster in the ways listed last, and checks that nothing is "
        "lost. The trace is a hash of all that happened.",
        {program(run, ": ok .* trace ([0-9a-f]+)", "{trace}")}},
       {"Every choice comes from the seed, so the same seed gives the same trace. A bug that shows "
        "once in a million runs can be replayed at will.",
        {program(run, ": ok .* trace {trace}")}},
       {"To find a cause, take faults away. Here only power cuts of the whole cluster are left. "
        "With --timeline run.html in place of --no-timeline, you can see a run in a browser.",
        {program(run + " --faults crash-all", ": ok ")}}},
      false};
}

// Twelve ranges that differ in size. The table stays, so that there is something to see on the map.
std::vector<LessonAction> orders_and(const std::vector<LessonAction>& more) {
  std::vector<LessonAction> actions = {
      soon(1, "CREATE TABLE IF NOT EXISTS lesson_orders (id int PRIMARY KEY, note text)"),
      soon(1,
           "INSERT INTO lesson_orders\nSELECT g, repeat('x', 500) FROM generate_series(1, 600) g\n"
           "ON CONFLICT DO NOTHING"),
      soon(1,
           "ALTER TABLE lesson_orders SPLIT AT VALUES (1), (20), (90), (120),\n"
           "(210), (250), (270), (350), (400), (430), (530), (570)")};
  actions.insert(actions.end(), more.begin(), more.end());
  return actions;
}
LessonAction adds(Text locality = "") {
  return demo(locality.empty() ? "add" : "add " + locality, "node ([0-9]+) serves", "{new}");
}
LessonAction settles() {
  return {Kind::kProgramLater, 0, "cluster balance {cluster}", "is on: nothing to do", ""};
}
// The last `newest` nodes must hold some.
LessonAction counts_replicas(int newest) {
  return soon(1,
              "SELECT node_id, locality, count(range_id) AS replicas FROM quorate.nodes\n"
              "LEFT JOIN quorate.ranges ON node_id = ANY (replicas)\nGROUP BY 1, 2 ORDER BY 1",
              fmt::format("(\n[^\n]* [1-9][0-9]*){{{}}}$", newest));
}
LessonAction counts_orders(int node) {
  return soon(node, "SELECT count(*) FROM lesson_orders WHERE id <= 600", value("600"));
}

Lesson adding_nodes() {
  return {.title = "Adding nodes",
          .steps = {{"A large table is many ranges. They split at 512 MiB; here we split a small "
                     "one by hand. Each range has three replicas, however many nodes there are.",
                     orders_and({counts_replicas(0)})},
                    {"We add three nodes, and do nothing else. The allocator sees that they are "
                     "empty, and moves replicas until each node has its share. The table serves "
                     "meanwhile. The map on the page shows each move.",
                     {adds(), adds(), adds(), counts_orders(1), settles(), counts_replicas(3)}},
                    {"Each move has a reason. The new replica was copied first, and then replaced "
                     "the old one in one step. So no range ever had fewer than three. The new "
                     "nodes stay in this demo.",
                     {soon(1,
                           "SELECT range_id, from_node, to_node, reason FROM quorate.moves\n"
                           "WHERE to_node = {new} AND state = 'done'",
                           "of its share of the data|voters are in"),
                      counts_orders(3)}}},
          .on_map = true};
}

Lesson lost_zone() {
  return {
      .title = "Losing a zone",
      .steps =
          {{"Machines in one zone share power and network, so they fail together. Each node is "
            "told its zone. We add a node to that of node 2, and wait until it has its share.",
            orders_and({soon(1, "SELECT locality FROM quorate.nodes WHERE node_id = 2",
                             value("(.+)"), "{zone}"),
                        adds("{zone}"), settles(), counts_replicas(1)})},
           {"Two lost nodes could cost a range its quorum. But no range of the table has more than "
            "one replica in this zone. The allocator keeps it so, and refuses even you.",
            {soon(1,
                  "SELECT range_id, replicas, array_agg(node_id) AS in_the_zone\n"
                  "FROM quorate.ranges JOIN quorate.nodes ON node_id = ANY (replicas)\n"
                  "WHERE locality = '{zone}' AND start_key LIKE '%lesson_orders%'\nGROUP BY 1, 2 "
                  "ORDER BY 1",
                  "-(\n[^\n]*[{][0-9]+[}])+$"),
             soon(1,
                  "SELECT quorate.move_replica((SELECT max(range_id) FROM quorate.ranges\n"
                  "  WHERE 2 = ANY (replicas) AND 3 = ANY (replicas)), 3, {new})",
                  "ERROR 55000.*shares a locality")}},
           {"The whole zone goes dark. Every range still has a majority. Those that have lost "
            "their leaseholder elect another, and every row can be written.",
            {demo("lose {zone}", "nodes 2, .*{new};"),
             soon(1, "UPDATE lesson_orders SET note = upper(note) WHERE id <= 600", "UPDATE 600"),
             writes(1, 70)}},
           {"The zone returns and catches up. Had it stayed away for five minutes, its replicas "
            "would have been rebuilt on spare nodes of the other zones.",
            {demo("heal"), reads(2, 70), counts_orders(2)}}},
      .on_map = true};
}

// On nodes of its own: those that it loses never return, and the other lessons need nodes 1 to 3.
Lesson recovery() {
  const std::string range = "quorate.range_of('lesson_vault', 1)";
  // In place of the replica in its zone, if there is one.
  const auto moves_to = [&](Text node) {
    return soon(
        1,
        fmt::format("SELECT replicas, CASE WHEN {0} <> ALL (replicas)\n"
                    "THEN quorate.move_replica(range_id, (SELECT a.node_id\n"
                    "  FROM quorate.nodes a, quorate.nodes b\n"
                    "  WHERE a.node_id = ANY (replicas) AND b.node_id = {0}\n"
                    "  ORDER BY (a.locality = b.locality) IS NOT TRUE, 1 LIMIT 1), {0}) END\n"
                    "FROM quorate.ranges WHERE range_id = {1}",
                    node, range),
        "," + node + "[,}]");
  };
  const std::string recover = "cluster recover {cluster} --lost {first},{second}";
  const std::string read = "SELECT gold FROM lesson_vault WHERE id = 1";
  return {
      .title = "Recovering a lost quorum",
      .steps =
          {{"We add two nodes, and give them two of the three replicas of a new table.",
            {demo("add", "node ([0-9]+)", "{first}"), demo("add", "node ([0-9]+)", "{second}"),
             soon(1, "CREATE TABLE IF NOT EXISTS lesson_vault (id int PRIMARY KEY, gold int)"),
             soon(1, "ALTER TABLE lesson_vault SPLIT AT VALUES (0), (100)"),
             soon(1,
                  "INSERT INTO lesson_vault VALUES (1, 100) ON CONFLICT (id) DO UPDATE SET gold = "
                  "100"),
             moves_to("{first}"), moves_to("{second}")}},
           {"Both machines burn. The third replica cannot tell that from a cut cable, so it waits "
            "for ever. Only you can know. Ask what is left: the plan changes nothing.",
            {demo("kill {first}"), demo("kill {second}"), program(recover, "node .*lesson_vault")}},
           {"The survivors shut the lost nodes out, and the best replica becomes the only voter. "
            "This breaks Raft's promise: a commit that only the lost quorum had is gone.",
            {program(recover + " --apply", "recovered: "), soon(1, read, value("100"))}},
           {"Ordinary repair makes three replicas of the one. A lost node that starts again is "
            "refused.",
            {program("node wait {cluster}", "up to date"), demo("heal"),
             soon(1, "SELECT replicas FROM quorate.ranges WHERE range_id = " + range, ",.*,")}}},
      .on_map = true};
}

Lesson join_round_trips() {
  const std::string join =
      "SELECT sum(last.total) FROM lesson_buyers b, LATERAL (SELECT total FROM lesson_sales\n"
      "  WHERE buyer = b.id ORDER BY id DESC LIMIT 1) last WHERE b.id > 0";
  const std::string by_loop = "SELECT lesson_last_totals(10)";
  const std::string explain = "EXPLAIN (ANALYZE, CONSENSUS, COSTS OFF, TIMING OFF) ";
  const auto leads = [](Text table, int node) {
    return soon(1, fmt::format("SELECT quorate.transfer_lease(quorate.range_of('{}', 1), {})",
                               table, node));
  };
  const LessonAction drops = soon(1,
                                  "DROP TABLE IF EXISTS lesson_buyers, lesson_sales;\nDROP "
                                  "FUNCTION IF EXISTS lesson_last_totals");
  return {
      "A join in three round trips",
      {{"Three nodes stand in three regions. A client in Frankfurt, on node 1, wants the last sale "
        "of each of 150 buyers. Node 2 in Virginia serves the buyers, and node 3 in Singapore "
        "the sales.",
        {drops,
         once(1,
              "CREATE TABLE lesson_buyers (id int PRIMARY KEY);\n"
              "CREATE TABLE lesson_sales (id int PRIMARY KEY, buyer int, total int);\n"
              "CREATE INDEX ON lesson_sales (buyer)"),
         once(1,
              "INSERT INTO lesson_buyers SELECT generate_series(1, 150);\n"
              "INSERT INTO lesson_sales SELECT i, 1 + i % 150, 10 FROM generate_series(1, 450) i"),
         soon(1, "ALTER TABLE lesson_buyers SPLIT AT VALUES (0)"),
         soon(1, "ALTER TABLE lesson_sales SPLIT AT VALUES (0)"), leads("lesson_buyers", 2),
         leads("lesson_sales", 3), demo("delay 1 2 45"), demo("delay 1 3 80"),
         demo("delay 2 3 110"), soon(1, join, value("1500"))}},
       {"For each buyer the plan searches an index and then fetches a row. That would be 300 round "
        "trips to Singapore, or 48 seconds. But before the first search leaves, the statement "
        "rehearses the other 149 and sends them along. It does the same for the rows. With the "
        "buyers, that makes three round trips.",
        {soon(1, explain + join, "for 150 reads.*for 150 reads.*Round Trips: 3 ")}},
       {"A loop cannot be rehearsed, since each turn may depend on the one before. So the same "
        "search inside one travels alone, as it would from your application. Ten buyers now cost "
        "far more than 150 did.",
        {once(1,
              "CREATE FUNCTION lesson_last_totals(n int) RETURNS int LANGUAGE plpgsql AS $$\n"
              "DECLARE so_far int := 0; BEGIN FOR who IN 1..n LOOP so_far := so_far +\n"
              "  (SELECT total FROM lesson_sales WHERE buyer = who ORDER BY id DESC LIMIT 1);\n"
              "END LOOP; RETURN so_far; END $$"),
         soon(1, explain + by_loop, "Round Trips: 2[0-9] "), demo("heal"), drops}}}};
}

// Balance leaves a range alone whose lease was placed by hand.
LessonAction holds(Text which_range) {
  return soon(1,
              "SELECT quorate.transfer_lease(range_id, leaseholder) FROM quorate.ranges WHERE " +
                  which_range,
              value("t"));
}

Lesson witness() {
  const std::string range = "range_id = quorate.range_of('lesson_notes', 1)";
  const auto zone_of = [](int node, Text keep) {
    return soon(3, fmt::format("SELECT locality FROM quorate.nodes WHERE node_id = {}", node),
                "(zone=.+)$", keep);
  };
  const auto replica_in = [&](Text zone, Text keep) {
    return soon(3,
                "SELECT node_id FROM quorate.ranges JOIN quorate.nodes ON node_id = ANY "
                "(replicas)\nWHERE " +
                    range + " AND locality LIKE '%" + zone + "'",
                value("([0-9]+)"), keep);
  };
  const LessonAction drops_table = soon(3, "DROP TABLE IF EXISTS lesson_notes");
  const LessonAction drops_space = soon(3, "DROP TABLESPACE IF EXISTS lesson_pair");
  return {
      .title = "Two machines and a witness",
      .steps =
          {{"Two machines cannot form a quorum when one is gone. A witness is a cheap third voter: "
            "it keeps the log, but no rows. We add one, and allow a table only there and in two "
            "zones.",
            {drops_table, drops_space, zone_of(1, "{zone1}"), zone_of(2, "{zone2}"),
             demo("witness zone=w", "node ([0-9]+)", "{new}"),
             soon(3,
                  "CREATE TABLESPACE lesson_pair LOCATION '' WITH (nodes = '{zone1}, {zone2}, "
                  "zone=w')"),
             soon(3,
                  "CREATE TABLE lesson_notes (id int PRIMARY KEY, note text) TABLESPACE "
                  "lesson_pair"),
             soon(3, "SELECT replicas, witnesses FROM quorate.ranges WHERE " + range,
                  "[{][0-9]+[}]$"),
             holds(range), replica_in("{zone1}", "{first}"), replica_in("{zone2}", "{second}")}},
           {"One machine stops. The other and the witness are a quorum, and take a row.",
            {demo("kill {second}"),
             soon(3, "INSERT INTO lesson_notes VALUES (1, 'kept') ON CONFLICT DO NOTHING")}},
           {"Now the only machine with that row stops, and the one that missed it returns. The "
            "witness has the longer log, so it wins the election. It sends the missing entries, "
            "and hands over.",
            {demo("kill {first}"), demo("start {second}"),
             soon(3, "SELECT note FROM lesson_notes", value("kept")),
             soon(3,
                  "SELECT node_id, kind, detail FROM quorate.events\nWHERE " + range +
                      " AND kind = 'elected' ORDER BY time",
                  " {second} +[|] elected[^\n]*$")}},
           {"That works as far as the witness's log reaches, 1 GiB. A machine that has missed more "
            "needs the other one. We take the witness out again.",
            {demo("heal"), drops_table, drops_space,
             program("node decommission {new} {cluster}", "decommissioned"), demo("kill {new}"),
             demo("heal")}}},
      .on_map = true};
}

Lesson follower_read() {
  const std::string explain = std::string("EXPLAIN (ANALYZE, CONSENSUS) ") + kRead;
  const LessonAction allows = once(3, "SET quorate.max_staleness = '1min'");
  const LessonAction reads_here = soon(3, explain, "follower on node 3");
  return {
      "Read from a follower",
      {{"Node 3 has a replica of the accounts, but it asks the leaseholder. It cannot know whether "
        "it has missed a write.",
        {lease_is_at("2"), soon(3, explain, "leaseholder node 2")}},
       {"A session may accept older rows. Its node then has the leaseholder close a timestamp: "
        "nothing will commit below it any more. Once the replica has the log up to there, it "
        "answers by itself.",
        {allows, reads_here}},
       {"That needs no other node. We cut node 3 off, and change the balance. Node 3 still "
        "answers, with the old one.",
        {allows, reads(3, 100), reads_here, demo("isolate 3"), writes(2, 70), reads(3, 100)}},
       {"But it never goes beyond the bound. Asked for newer rows than it has, it waits for the "
        "leaseholder.",
        {demo("heal"), reads(3, 70), allows, reads_here,
         once(3, "SET quorate.max_staleness = '1s'; SET statement_timeout = '2s'"),
         demo("isolate 3"), soon(3, kRead, "ERROR 57"), demo("heal"), reads(3, 70)}}}};
}

constexpr char kBothAfterPayment[] = "Ada +[|] 70\n.*Grace [|] 100$";

// A URL that no earlier run has used.
LessonAction names_url() {
  return soon(1, "SELECT 'file://lesson-' || left(gen_random_uuid()::text, 8) AS url",
              value("(.*)"), "{url}");
}

Lesson wrong_delete() {
  return {
      "Undo a wrong DELETE",
      {{"We back up the cluster. The demo keeps its backups in a directory; yours would go to a "
        "bucket.",
        {soon(1, "DETACH BACKUP IF EXISTS lesson_past"), names_url(),
         once(1, "BACKUP INTO '{url}'", "full")}},
       {"Ada spends 30. Then somebody wants to close the empty accounts, and mistypes. Replicas "
        "are no help: all three have deleted Grace.",
        {writes(1, 70), once(1, "DELETE FROM lesson_accounts WHERE balance = 100", "DELETE 1"),
         soon(3, kAll, "Ada +[|] 70$")}},
       {"A restore would undo Ada's payment too. So we attach the backup as a read-only schema. "
        "Nothing is copied, and one query can join the past with the present.",
        {once(1, "ATTACH BACKUP '{url}' AS lesson_past"),
         soon(1,
              "SELECT p.owner, p.balance AS past, a.balance AS present\n"
              "FROM lesson_past.lesson_accounts p LEFT JOIN lesson_accounts a USING (id)\nORDER BY "
              "id",
              "Ada +[|] 100 +[|] 70\n Grace [|] 100 +[|] $")}},
       {"We copy back what is missing, and nothing else.",
        {once(1,
              "INSERT INTO lesson_accounts SELECT * FROM lesson_past.lesson_accounts\nON CONFLICT "
              "DO NOTHING",
              "INSERT 0 1"),
         once(1, "DETACH BACKUP lesson_past"), soon(3, kAll, kBothAfterPayment)}}}};
}

Lesson lost_disks() {
  return {
      "Lose every disk",
      {{"No quorum survives the loss of all disks. A continuous backup does. It copies the cluster "
        "once, and then writes what has changed, here every second.",
        {names_url(), once(1, "BACKUP INTO '{url}' WITH (continuous, period = '1s')",
                           "\n ([0-9]+) +[|] continuous", "{job}")}},
       {"A commit does not wait for the backup. It is safe once the recovery point has passed it.",
        {soon(1, update(70) + " RETURNING clock_timestamp()", value("(.*)"), "{time}"),
         soon(1, "SELECT recovery_point > '{time}' AS safe\nFROM quorate.jobs WHERE job_id = {job}",
              value("t")),
         once(1, "SHOW BACKUPS IN '{url}'", "continuous")}},
       {"Now all nodes of your demo die, and lose their directories. New ones start with "
        "--restore-from, and have nothing but the backup. psql will connect again. The page will "
        "reload: go on with step 4 there.",
        {demo("rebuild {url}")}},
       {"All tables are back, with Ada's payment. This is a new cluster, and no backup runs in it "
        "until you start one.",
        {soon(3, kAll, kBothAfterPayment),
         soon(1, "SELECT command, state FROM quorate.jobs", "RESTORE.*succeeded")}}}};
}

// Each run moves one replica of a larger demo to nodes 1 to 3.
LessonAction on_first_nodes(Text which_range) {
  return soon(1,
              "SELECT replicas, CASE WHEN replicas[3] > 3 THEN quorate.move_replica(range_id, "
              "(SELECT n FROM unnest(replicas) n WHERE n > 3 ORDER BY random() LIMIT 1), "
              "(SELECT min(n) FROM generate_series(1, 3) n WHERE n <> ALL (replicas))) END "
              "FROM quorate.ranges WHERE range_id NOT IN "
              "(SELECT range_id FROM quorate.moves WHERE state = 'running') AND " +
                  which_range,
              "1,2,3");
}

LessonStep setup() {
  const std::string accounts = fmt::format("range_id = {}", kRange);
  const std::string last = "end_key = ''";  // which takes new tables
  return {"",
          {soon(1,
                "CREATE TABLE IF NOT EXISTS lesson_accounts (id int PRIMARY KEY, owner text, "
                "balance int)"),
           soon(1, "ALTER TABLE lesson_accounts SPLIT AT VALUES (0)"),
           soon(1,
                "DELETE FROM lesson_accounts; INSERT INTO lesson_accounts VALUES (1, 'Ada', 100), "
                "(2, 'Grace', 100)"),
           holds("range_id = 2"),  // an allocator that moves forgets what is held
           holds(accounts), holds(last), on_first_nodes(accounts), on_first_nodes(last),
           soon(1, fmt::format("SELECT quorate.transfer_lease({}, 2)", kRange)), reads(1, 100),
           reads(2, 100), reads(3, 100)}};
}

std::vector<Lesson> all() {
  return {quorum(),       failover(),        no_quorum(),       partition(),     stale_read(),
          write_skew(),   unknown_outcome(), hot_range(),       slow_follower(), replay(),
          adding_nodes(), lost_zone(),       recovery(),        witness(),       follower_read(),
          wrong_delete(), lost_disks(),      join_round_trips()};
}

}  // namespace
}  // namespace course

const std::vector<Lesson>& lessons() {
  static const std::vector<Lesson> all = course::all();
  return all;
}

const LessonStep& lesson_setup() {
  static const LessonStep step = course::setup();
  return step;
}

std::string shown_command(const LessonAction& action) {
  if (action.kind == LessonAction::Kind::kControl) return "$ quorate demo " + action.command;
  if (action.runs_program()) return "$ quorate " + action.command;
  std::string out = fmt::format("node {}> ", action.node);
  if (action.kind == LessonAction::Kind::kReceive) return out + "-- the answer";
  const std::string indent(out.size(), ' ');
  for (const char c : action.command) {
    out += c;
    if (c == '\n') out += indent;
  }
  return out + (action.kind == LessonAction::Kind::kSqlBrief ? ";  -- with a timeout" : ";");
}

std::string lessons_json() {
  std::vector<std::string> items;
  for (const Lesson& lesson : lessons()) {
    std::vector<std::string> steps;
    for (const LessonStep& step : lesson.steps) {
      std::string commands;
      for (const LessonAction& action : step.actions)
        commands += (commands.empty() ? "" : "\n") + shown_command(action);
      steps.push_back(fmt::format(R"({{"text":{},"command":{}}})", json_string(step.text),
                                  json_string(commands)));
    }
    items.push_back(fmt::format(R"({{"number":{},"title":{},"map":{},"steps":[{}]}})",
                                items.size() + 1, json_string(lesson.title), lesson.on_map,
                                fmt::join(steps, ",")));
  }
  return fmt::format("[{}]", fmt::join(items, ","));
}

}  // namespace quorate::server
