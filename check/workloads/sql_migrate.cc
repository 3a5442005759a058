#include "check/workloads/sql_migrate.h"

#include <fmt/format.h>

#include <map>

#include "runtime/sync.h"

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr int64_t kHeads = 4;
constexpr size_t kFirstLines = 8;
constexpr uint64_t kMigrationKinds = 9;
constexpr uint64_t kSliceMillis = 400;  // of a pause
constexpr auto kConnectTimeout = std::chrono::seconds(1);
// Statements that are meant to fail end so.
constexpr std::string_view kFails = " -- fails";

const char* twin_table(size_t id) { return id % 3 == 2 ? "parts" : "notes"; }

enum MigrateQuestion : size_t { kHeadRows, kLineRows, kNoteRows, kPartRows, kNoScans, kByIndex };

std::vector<std::string> migrate_questions() {
  return {"SELECT id, tag FROM heads",
          "SELECT id, n, tag FROM lines",
          "SELECT id, n FROM notes",
          "SELECT id, n FROM parts",
          "SET LOCAL enable_seqscan = off",
          "SELECT id, n, tag FROM lines WHERE tag >= 0",
          "SELECT id, n FROM notes WHERE n >= 0",
          "SELECT id, n FROM parts WHERE n >= 0"};
}

std::map<int64_t, int64_t> column_by_id(const SqlAnswer& answer, size_t column) {
  std::map<int64_t, int64_t> out;
  for (const auto& row : answer.rows) out[sql_int(row.at(0))] = sql_int(row.at(column));
  return out;
}

// In slices, so that some of it is left when a node that stood still goes on and renews its leases.
void add_pause(uint64_t millis, std::vector<std::string>* out) {
  for (uint64_t slept = 0; slept < millis; slept += kSliceMillis)
    out->push_back(fmt::format("SELECT pg_sleep({} / 1000.0)", std::min(millis, kSliceMillis)));
}

}  // namespace

class SqlMigrate::Steps : public Script {
 public:
  explicit Steps(std::vector<std::string> texts) : texts_(std::move(texts)) {}
  void begin() override { at_ = 0; }
  std::string next(const SqlAnswer& answer) override {
    missed = answer.tag == "UPDATE 0" || answer.tag == "INSERT 0 0";
    give_up = missed || (rolls_back && at_ == texts_.size());
    if (before_last && !give_up && at_ + 1 == texts_.size()) before_last();
    return at_ < texts_.size() ? texts_[at_++] : std::string();
  }
  bool expects(const Status& failure) override {
    return texts_[at_ - 1].ends_with(kFails) && failure.code() == StatusCode::kInvalidArgument;
  }

  std::function<void()> before_last;
  bool rolls_back = false;
  bool missed = false;  // the last statement found no row

 private:
  const std::vector<std::string> texts_;
  size_t at_ = 0;
};

SqlMigrate::SqlMigrate(Random random)
    : SqlWorkload(random),
      migrate_chance_(0.01 * static_cast<double>(2 + random.below(10))),
      block_chance_(0.25 * static_cast<double>(1 + random.below(4))),
      detour_chance_(0.1 * static_cast<double>(random.below(5))),
      pause_chance_(0.02 * static_cast<double>(random.below(5))),
      kinds_(random.next() | uint64_t{1} << random.below(kMigrationKinds)),
      split_(random.chance(0.5)),
      linger_chance_(0.15 * static_cast<double>(random.below(4))),
      keeps_queue_(random.chance(0.5)),
      entries_(kFirstLines, {Fate::kCommitted}) {
  ask_for_any();
}

std::vector<std::string> SqlMigrate::tables() const {
  const std::string ids = fmt::format("generate_series(0, {}) i", kFirstLines - 1);
  return {"CREATE TABLE heads (id int PRIMARY KEY, tag int NOT NULL UNIQUE)",
          "CREATE TABLE lines (id int CONSTRAINT lines_key PRIMARY KEY, n int NOT NULL, "
          "tag int NOT NULL CONSTRAINT lines_head REFERENCES heads (tag) ON UPDATE CASCADE)",
          "CREATE TABLE notes (id int PRIMARY KEY, n int NOT NULL)",
          "CREATE TABLE parts (id int PRIMARY KEY, n int NOT NULL) PARTITION BY RANGE (id)",
          "CREATE TABLE parts_low PARTITION OF parts FOR VALUES FROM (0) TO (30)",
          "CREATE TABLE parts_rest PARTITION OF parts DEFAULT",
          fmt::format("INSERT INTO heads SELECT i, i FROM generate_series(0, {}) i", kHeads - 1),
          fmt::format("INSERT INTO lines SELECT i, 0, i % {} FROM {}", kHeads, ids),
          fmt::format("INSERT INTO notes SELECT i, 0 FROM {} WHERE i % 3 <> 2", ids),
          fmt::format("INSERT INTO parts SELECT i, 0 FROM {} WHERE i % 3 = 2", ids)};
}

std::vector<std::string> SqlMigrate::splits() const {
  if (!split_) return {};
  return {"ALTER TABLE lines SPLIT AT VALUES (0), (20)", "ALTER TABLE notes SPLIT AT VALUES (0)"};
}

std::string SqlMigrate::begin_any(Random* random) const {
  static constexpr const char* kLevels[] = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"};
  if (!asks_for_any()) return "BEGIN";
  return fmt::format("BEGIN ISOLATION LEVEL {}", kLevels[random->below(std::size(kLevels))]);
}

Task<void> SqlMigrate::step(SqlClient* client, Random* random) {
  if (random->chance(migrate_chance_)) {
    ++migrating_;
    co_await migrate(client, random);
    --migrating_;
  } else if (random->chance(0.2)) {
    co_await look(client, random);
  } else if (random->chance(0.2)) {
    co_await retag(client, random);
  } else {
    co_await write(client, random);
  }
}

// Some fail, since their like is there already or is not: that is no matter.
void SqlMigrate::add_migration(Random* random, bool in_block, std::vector<std::string>* out) const {
  static constexpr const char* kTables[] = {"lines", "lines", "notes", "parts"};
  const std::string table = kTables[random->below(std::size(kTables))];
  const auto add = [&](std::string_view text) {
    out->push_back(fmt::format(fmt::runtime(text), table));
  };
  uint64_t kind = 0;
  do kind = random->below(kMigrationKinds);
  while ((kinds_ >> kind & 1) == 0);
  // These have steps between which the tables would say something else.
  if (!in_block && kind >= 5) kind -= 5;
  switch (kind) {
    case 0:
      return add(random->chance(0.5) ? "ALTER TABLE {} ALTER n TYPE bigint USING n + 0"
                                     : "ALTER TABLE {} ALTER n TYPE int USING n + 0");
    case 1:
      if (in_block || random->chance(0.4)) add("DROP INDEX IF EXISTS {0}_index");
      if (!in_block && !out->empty()) return;
      return add(table == "lines" ? "CREATE INDEX {0}_index ON {0} (tag)"
                                  : "CREATE INDEX {0}_index ON {0} (n)");
    case 2:
      return add(table == "parts" ? "REINDEX TABLE parts_low" : "REINDEX TABLE {}");
    case 3:
      return add(random->chance(0.5)
                     ? "ALTER TABLE {} ADD COLUMN IF NOT EXISTS luck float8 DEFAULT random()"
                     : "ALTER TABLE {} DROP COLUMN IF EXISTS luck");
    case 4:
      return add(
          "ALTER TABLE {} DROP CONSTRAINT IF EXISTS sane, ADD CONSTRAINT sane CHECK (n >= 0)");
    case 5:
      add("ALTER TABLE lines DROP CONSTRAINT lines_key");
      return add("ALTER TABLE lines ADD CONSTRAINT lines_key PRIMARY KEY (id)");
    case 6:
      add("ALTER TABLE lines DROP CONSTRAINT lines_head");
      return add(
          "ALTER TABLE lines ADD CONSTRAINT lines_head FOREIGN KEY (tag) REFERENCES heads (tag) "
          "ON UPDATE CASCADE");
    case 7:
      add("ALTER TABLE parts DETACH PARTITION parts_low");
      return add("ALTER TABLE parts ATTACH PARTITION parts_low FOR VALUES FROM (0) TO (30)");
    default:
      add("LOCK TABLE notes");
      add("CREATE TABLE notes_next (id int PRIMARY KEY, n int NOT NULL)");
      if (random->chance(0.3)) std::swap(out->back(), (*out)[out->size() - 2]);
      add("INSERT INTO notes_next SELECT id, n FROM notes");
      add("DROP TABLE notes");
      return add("ALTER TABLE notes_next RENAME TO notes");
  }
}

Task<void> SqlMigrate::migrate(SqlClient* client, Random* random) {
  if (keeps_queue_ && asks_for_any()) {
    std::string set = "SET quorate.lock_queue_timeout = 0";
    (void)co_await once(client, std::move(set));
  }
  std::vector<std::string> texts;
  if (!random->chance(block_chance_)) {
    add_migration(random, false, &texts);
    (void)co_await once(client, std::move(texts[0]));
    co_return;
  }
  std::optional<size_t> side;
  for (uint64_t n = 1 + random->below(3); n > 0; --n) {
    const bool undone = random->chance(0.1);
    if (undone) texts.emplace_back("SAVEPOINT undone");
    add_migration(random, true, &texts);
    if (undone) texts.emplace_back("ROLLBACK TO undone");
    if (side || !random->chance(0.3)) continue;
    side = sides_.size();
    sides_.push_back(Fate::kUnknown);
    texts.push_back(fmt::format("CREATE TABLE side_{} (id int PRIMARY KEY, n int)", *side));
    texts.push_back(fmt::format("INSERT INTO side_{} VALUES (-1, 0)", *side));
  }
  Steps script(std::move(texts));
  script.rolls_back = random->chance(0.1);
  std::string begin = begin_any(random);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (side && done.ok()) sides_[*side] = Fate::kCommitted;
}

// What a transaction may do between two of its writes, or before its COMMIT. After a pause a
// migration often waits for it, so that is when an error matters most.
void SqlMigrate::add_detour(Random* random, bool last, std::vector<std::string>* out) const {
  static constexpr const char* kErrors[] = {"SELECT * FROM no_such_table", "SELECT 1 / 0",
                                            "CREATE DATABASE not_in_a_block"};
  const auto any_length = [random] { return uint64_t{50} << random->below(7); };
  const bool lingers = last && migrating_ > 0 && random->chance(linger_chance_);
  const bool pauses = lingers || random->chance(pause_chance_);
  if (pauses) add_pause(lingers ? kSliceMillis * (1 + random->below(5)) : any_length(), out);
  if (!random->chance(pauses ? 2 * detour_chance_ : detour_chance_)) return;
  out->emplace_back("SAVEPOINT detour");
  out->push_back(fmt::format("{}{}", kErrors[random->below(std::size(kErrors))], kFails));
  out->emplace_back("ROLLBACK TO detour");
  if (random->chance(pauses ? 0.7 : pause_chance_)) add_pause(any_length(), out);
}

// Adds it to the ledger, and gives the statements that insert its two rows.
std::array<std::string, 2> SqlMigrate::new_entry() {
  const size_t id = entries_.size();
  entries_.emplace_back();
  return {fmt::format("INSERT INTO lines (id, n, tag) SELECT {}, 0, tag FROM heads WHERE id = {}",
                      id, id % kHeads),
          fmt::format("INSERT INTO {} (id, n) VALUES ({}, 0)", twin_table(id), id)};
}

Task<void> SqlMigrate::write_beside_rewrite(size_t writer, size_t rewriter,
                                            std::shared_ptr<bool> written) {
  const Running running(*this);
  SqlClient client(env(), login());
  if (!(co_await client.connect(addresses()[writer], kConnectTimeout)).ok()) co_return;
  // New tables: nobody stands in the way, and they share a range, so the commit has one phase.
  const size_t id = late_.size();
  late_.emplace_back();
  std::vector<std::string> texts;
  for (const char side : std::string_view("ab")) {
    std::string create =
        fmt::format("CREATE TABLE late_{}{} (id int PRIMARY KEY, n int)", id, side);
    if (!(co_await once(&client, std::move(create))).ok()) co_return;
    texts.push_back(fmt::format("INSERT INTO late_{}{} VALUES (1, 1)", id, side));
  }
  late_[id] = Fate::kUnknown;
  add_pause(kSliceMillis, &texts);
  Steps script(std::move(texts));
  runtime::TaskScope rewriting(*env().executor);
  script.before_last = [&] {
    if (!std::exchange(*written, true)) rewriting.spawn(rewrite_late(rewriter, id));
  };
  Random random(id);
  std::string begin = begin_any(&random);
  const Status done = co_await transact(&client, &random, &script, std::move(begin));
  if (done.code() != StatusCode::kAmbiguous)
    late_[id] = done.ok() ? Fate::kCommitted : Fate::kFailed;
  while (rewriting.size() > 0)
    if (!(co_await runtime::sleep_for(*env().executor, kConnectTimeout)).ok()) co_return;
}

Task<void> SqlMigrate::rewrite_late(size_t node, size_t id) {
  SqlClient client(env(), login());
  if (!(co_await client.connect(addresses()[node], kConnectTimeout)).ok()) co_return;
  std::string set = "SET quorate.lock_queue_timeout = 0";
  if (!(co_await once(&client, std::move(set))).ok()) co_return;
  std::string alter = fmt::format("ALTER TABLE late_{}a ALTER n TYPE bigint USING n + 0", id);
  (void)co_await once(&client, std::move(alter));
}

Task<Result<std::string>> SqlMigrate::judge_late(SqlClient* client) {
  for (size_t id = 0; id < late_.size(); ++id) {
    const std::optional<Fate> fate = late_[id];
    if (!fate) continue;
    std::string ask =
        fmt::format("SELECT id FROM late_{0}a UNION ALL SELECT id FROM late_{0}b", id);
    CO_ASSIGN_OR_RETURN(const SqlAnswer found, co_await insist(client, std::move(ask)));
    const size_t rows = found.rows.size();
    if ((rows != 2 || fate == Fate::kFailed) && (rows != 0 || fate == Fate::kCommitted))
      co_return fmt::format("{} of the two rows of late commit {} are there", rows, id);
  }
  co_return std::string();
}

Task<void> SqlMigrate::write(SqlClient* client, Random* random) {
  size_t id = random->below(entries_.size());
  const bool inserts = entries_[id].fate != Fate::kCommitted || random->chance(0.5);
  std::array<std::string, 2> writes;
  if (inserts) {
    id = entries_.size();
    writes = new_entry();
  } else {
    ++entries_[id].perhaps_raised;
    writes[0] = fmt::format("UPDATE lines SET n = n + 1 WHERE id = {}", id);
    writes[1] = fmt::format("UPDATE {} SET n = n + 1 WHERE id = {}", twin_table(id), id);
  }
  if (random->chance(0.5)) std::swap(writes[0], writes[1]);
  std::vector<std::string> texts;
  for (std::string& text : writes) {
    const bool last = &text == &writes[1];
    texts.push_back(std::move(text));
    add_detour(random, last, &texts);
  }
  Steps script(std::move(texts));
  script.leaves = random->chance(0.01);
  std::string begin = begin_any(random);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (script.missed && real_time())
    find(fmt::format("the writer of row {} does not find a row that is there", id), script.trail);
  const bool forgiven = rotten_() && done.message().ends_with(" is damaged");
  const bool misread = done.sqlstate() == sqlstate::kDataCorrupted && !forgiven;
  if (done.sqlstate() == sqlstate::kUndefinedTable || misread)
    find(fmt::format("the writer of row {} fails: {}", id, done.message()), script.trail);
  if (done.code() == StatusCode::kAmbiguous) co_return;
  Entry& entry = entries_[id];
  if (inserts) entry.fate = done.ok() ? Fate::kCommitted : Fate::kFailed;
  if (!inserts) --entry.perhaps_raised;
  if (!inserts && done.ok()) ++entry.raised;
}

// The cascade changes `lines`, which the statement does not name.
Task<void> SqlMigrate::retag(SqlClient* client, Random* random) {
  std::vector<std::string> texts;
  texts.push_back(
      fmt::format("UPDATE heads SET tag = tag + {} WHERE id = {}", kHeads, random->below(kHeads)));
  add_detour(random, true, &texts);
  Steps script(std::move(texts));
  std::string begin = begin_any(random);
  (void)co_await transact(client, random, &script, std::move(begin));
}

std::string SqlMigrate::judge_snapshot(const std::vector<SqlAnswer>& answers,
                                       const std::vector<Entry>& ledger, bool final) {
  static constexpr const char* kNames[] = {"lines", "notes", "parts"};
  for (size_t i = 0; i < std::size(kNames); ++i) {
    auto all = answers[kLineRows + i].rows, by_index = answers[kByIndex + i].rows;
    std::ranges::sort(all);
    std::ranges::sort(by_index);
    if (all != by_index)
      return fmt::format("{} has {} rows, and its index {} that are not the same", kNames[i],
                         all.size(), by_index.size());
  }
  const auto heads = column_by_id(answers[kHeadRows], 1),
             tags = column_by_id(answers[kLineRows], 2);
  if (std::ssize(heads) != kHeads) return fmt::format("there are {} heads", heads.size());
  for (const auto& [id, tag] : tags)
    if (id < 0 || tag != heads.at(id % kHeads))
      return fmt::format("row {} has tag {}, which is not its head's", id, tag);
  const auto lines = column_by_id(answers[kLineRows], 1);
  auto twins = column_by_id(answers[kNoteRows], 1);
  twins.merge(column_by_id(answers[kPartRows], 1));
  for (const auto& [id, n] : twins)
    if (!lines.contains(id)) return fmt::format("row {} is missing in lines", id);
  for (const auto& [id, n] : lines) {
    const auto twin = twins.find(id);
    if (twin == twins.end())
      return fmt::format("row {} is missing in {}", id, twin_table(static_cast<size_t>(id)));
    if (twin->second != n) return fmt::format("row {} is {}, and its twin {}", id, n, twin->second);
  }
  for (size_t id = 0; id < ledger.size(); ++id) {
    const Entry& entry = ledger[id];
    const auto line = lines.find(static_cast<int64_t>(id));
    if (line == lines.end()) {
      if (entry.fate == Fate::kCommitted) return fmt::format("row {} is lost", id);
      continue;
    }
    if (entry.fate == Fate::kFailed) return fmt::format("row {} failed but is there", id);
    if (line->second < entry.raised ||
        (final && line->second > entry.raised + entry.perhaps_raised))
      return fmt::format("row {} is {} after {} acknowledged and {} unknown updates", id,
                         line->second, entry.raised, entry.perhaps_raised);
  }
  return {};
}

Task<void> SqlMigrate::look(SqlClient* client, Random* random) {
  std::string begin = begin_look(random);
  const bool present = real_time() && begin.find("AS OF") == std::string::npos;
  // The first rows are there at any time.
  const std::vector<Entry> ledger =
      present ? entries_ : std::vector<Entry>(kFirstLines, {Fate::kCommitted});
  std::vector<std::string> texts = migrate_questions();
  // The next rewrite would repair an index. Only the simulator's servers surely have the function.
  const bool verifies = asks_for_any() && random->chance(0.2);
  if (verifies)
    texts.emplace_back("SELECT concat_ws(' ', problem, table_name, key) FROM quorate.verify()");
  Statements script(std::move(texts));
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  std::string wrong = judge_snapshot(script.answers, ledger, false);
  if (wrong.empty() && verifies && !script.answers.back().rows.empty())
    wrong = script.answers.back().rows[0].at(0).value_or("");
  if (!wrong.empty()) find("a snapshot: " + wrong, script.trail);
}

Task<Result<std::string>> SqlMigrate::judge(SqlClient* client) {
  // Commits of unknown outcome may still take effect, so all is read in one transaction.
  Statements script(migrate_questions());
  Random random(0);
  Status read = unavailable("not yet");
  for (int attempt = 0; attempt < 10 && !read.ok(); ++attempt) {
    // A first statement waits for tables that a lost migration holds; a later one would fail.
    std::string waits = "SELECT 1 FROM heads, lines, notes, parts LIMIT 1";
    CO_RETURN_IF_ERROR(co_await insist(client, std::move(waits)));
    std::string begin = begin_view(true);
    read = co_await transact(client, &random, &script, std::move(begin));
  }
  CO_RETURN_IF_ERROR(read);
  std::string wrong = judge_snapshot(script.answers, entries_, true);
  for (size_t side = 0; wrong.empty() && side < sides_.size(); ++side) {
    if (sides_[side] != Fate::kCommitted) continue;
    std::string ask = fmt::format("SELECT id FROM side_{}", side);
    CO_ASSIGN_OR_RETURN(const SqlAnswer rows, co_await insist(client, std::move(ask)));
    if (rows.rows.size() != 1 || sql_int(rows.rows[0].at(0)) != -1)
      wrong = fmt::format("side_{} has {} rows instead of its one", side, rows.rows.size());
  }
  if (wrong.empty()) co_return co_await judge_late(client);
  co_return std::move(wrong);
}

}  // namespace quorate::check
