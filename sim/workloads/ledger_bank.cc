#include "sim/workloads/ledger_bank.h"

#include <fmt/format.h>

#include "runtime/sync.h"
#include "sim/workloads/shown_backups.h"

namespace quorate::sim {

using check::sql_int;
using check::SqlAnswer;
using check::SqlClient;
using runtime::Random;
using runtime::Task;

namespace {

constexpr int kRefilledRows = 12;
constexpr char kRefilledColumns[] = "(id int PRIMARY KEY, entry int NOT NULL)";
constexpr char kUseUpKeys[] = "SELECT max(nextval('ledger_id_seq')) FROM generate_series(1, 300)";

// Each leaves the rows as they are. Some fail, which is no matter.
constexpr const char* kLedgerMigrations[] = {
    "CREATE INDEX by_amount ON ledger (amount)",
    "CREATE INDEX CONCURRENTLY by_note ON slips (account, note)",
    "DROP INDEX by_amount",
    "DROP INDEX by_note",
    "REINDEX TABLE ledger",
    "ALTER TABLE accounts ALTER balance TYPE bigint USING balance + 0",
    "ALTER TABLE ledger ADD luck float8 DEFAULT random()",
    "ALTER TABLE ledger DROP luck",
    "CREATE TEMP TABLE passing AS SELECT * FROM accounts",
    "ANALYZE",
};

// Each finds what must not be.
std::vector<std::string> ledger_searches(bool has_sequence) {
  std::vector<std::string> out = {
      "SELECT 'the note of slip ' || entry || ' is wrong' FROM slips WHERE note <> "
      "md5(entry::text) OR stamps || stamps[1] <> '{seen,paid,seen}'",
      "SELECT 'a lookup misses entry ' || entry FROM (SELECT * FROM ledger ORDER BY id DESC LIMIT "
      "5) l "
      "WHERE id IS DISTINCT FROM (SELECT id FROM ledger WHERE entry = l.entry)",
      "SELECT name || ' was filled by no entry' FROM marks "
      "WHERE entry <> -1 AND entry NOT IN (SELECT entry FROM ledger)"};
  if (has_sequence) {
    out.emplace_back(
        "SELECT format('nextval gives %s, and the ledger has the key %s', n, m) FROM "
        "(SELECT nextval('ledger_id_seq') n, (SELECT max(id) FROM ledger) m) s WHERE n <= m");
    out.emplace_back(
        "SELECT 'keys come from ' || e FROM pg_attrdef, pg_get_expr(adbin, adrelid) e WHERE "
        "adrelid = 'ledger'::regclass AND adnum = 1 AND e <> "
        "'nextval(''ledger_id_seq''::regclass)'");
  }
  for (const char* table : {"scratch", "spare"}) {
    out.push_back(fmt::format(
        "SELECT '{0} has the rows of {{' || coalesce(string_agg(t.entry::text, ','), '') || '}}' "
        "FROM {0} t LEFT JOIN marks m ON m.name = '{0}' AND m.entry = t.entry "
        "HAVING count(*) <> {1} OR count(m.entry) <> {1}",
        table, kRefilledRows));
  }
  return out;
}

std::string refill(std::string_view table, int64_t entry) {
  return fmt::format("INSERT INTO {} SELECT i, {} FROM generate_series(1, {}) i", table, entry,
                     kRefilledRows);
}

std::set<size_t> entries_in(const SqlAnswer& answer) {
  std::set<size_t> out;
  for (const auto& row : answer.rows) out.insert(static_cast<size_t>(sql_int(row.at(0))));
  return out;
}

}  // namespace

LedgerBank::LedgerBank(Random& random)
    : SqlWorkload(random),
      accounts_(16 + random.below(128)),
      ddl_chance_(0.02 * static_cast<double>(random.below(4))),
      late_chance_(0.05 * static_cast<double>(random.below(5))) {
  think_at_most(std::chrono::milliseconds(300));
}

Task<void> LedgerBank::rest(uint64_t millis) {
  (void)co_await runtime::sleep_for(*env().executor, std::chrono::milliseconds(millis));
}

std::vector<std::string> LedgerBank::tables() const {
  const std::string group = interleaves() ? "" : " WITH (interleave = bank)";
  return {
      "CREATE TYPE stamp AS ENUM ('seen', 'paid')",  // its OID stands in each array
      "CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL)" + group,
      "CREATE TABLE slips (account int REFERENCES accounts, entry int, note text NOT NULL, "
      "stamps stamp[] NOT NULL DEFAULT '{seen,paid}', PRIMARY KEY (account, entry))" +
          group,
      "CREATE TABLE ledger (id bigserial PRIMARY KEY, entry int UNIQUE, amount int)",
      "CREATE TABLE marks (name text PRIMARY KEY, entry int NOT NULL)",
      fmt::format("CREATE TABLE scratch {}", kRefilledColumns),
      fmt::format("CREATE TABLE spare {}", kRefilledColumns),
      fmt::format("INSERT INTO accounts SELECT i - 1, 0 FROM generate_series(1, {}) i", accounts_),
      "INSERT INTO marks VALUES ('scratch', -1), ('spare', -1)",
      refill("scratch", -1),
      refill("spare", -1)};
}

std::vector<std::string> LedgerBank::draw_transfer(Random* random) {
  const size_t number = entries_.size() - 1;
  Entry& entry = entries_.back();
  entry.from = random->below(accounts_);
  entry.to = (entry.from + 1 + random->below(accounts_ - 1)) % accounts_;
  entry.amount = random->between(1, 50);
  std::vector<std::string> out = {
      fmt::format("UPDATE accounts SET balance = balance + CASE id WHEN {0} THEN -{2} ELSE {2} END "
                  "WHERE id IN ({0}, {1})",
                  entry.from, entry.to, entry.amount),
      fmt::format("INSERT INTO slips VALUES ({0}, {1}, md5('{1}'))", entry.from, number)};
  const size_t earlier = random->below(entries_.size());
  if (entries_[earlier].amount == 0 || !entries_[earlier].acknowledged ||
      std::ranges::count(entries_, std::optional(earlier), &Entry::deletes) > 0)
    return out;
  entry.deletes = earlier;
  // It fails unless the slip is there.
  out.push_back(
      fmt::format("WITH gone AS (DELETE FROM slips WHERE account = {} AND entry = {} "
                  "RETURNING 1) SELECT 1 / count(*) FROM gone",
                  entries_[earlier].from, earlier));
  return out;
}

std::vector<std::string> LedgerBank::draw_refill(Random* random) const {
  const auto number = static_cast<int64_t>(entries_.size() - 1);
  const bool drops = random->chance(0.5);
  const char* table = drops ? "spare" : "scratch";
  return {drops ? fmt::format("DROP TABLE spare; CREATE TABLE spare {}", kRefilledColumns)
                : "TRUNCATE scratch",
          refill(table, number),
          fmt::format("UPDATE marks SET entry = {} WHERE name = '{}'", number, table)};
}

Task<void> LedgerBank::step(SqlClient* client, Random* random) {
  co_await rest(random->below(100));
  if (random->chance(0.06)) co_await note_ledger(client, random);
  if (random->chance(ddl_chance_)) {
    std::string text = kLedgerMigrations[random->below(std::size(kLedgerMigrations))];
    (void)co_await once(client, std::move(text));
    co_return;
  }
  const size_t number = entries_.size();
  entries_.emplace_back().began = true_time();
  std::vector<std::string> texts;
  const bool late = random->chance(late_chance_);
  if (!late || random->chance(0.3))
    texts = random->chance(ddl_chance_) ? draw_refill(random) : draw_transfer(random);
  // Its snapshot is older than its key, and may be older than its tables' last change
  // (safety: sequence-ahead, commit-above-catalog).
  if (late) {
    entries_[number].late = true;
    if (random->chance(0.3)) texts.emplace_back(kUseUpKeys);
    texts.insert(texts.begin(),
                 fmt::format("SELECT FROM marks WHERE name = ''; SELECT pg_sleep({} / 1000.0)",
                             random->below(1'000)));
  }
  co_await book(client, random, number, std::move(texts));
}

Task<void> LedgerBank::book_late(Random* random) {
  SqlClient client(env(), login());
  const std::string address = addresses().front();
  (void)co_await client.connect(address, std::chrono::seconds(1));
  entries_.emplace_back().began = true_time();
  std::vector<std::string> texts{"SELECT FROM marks WHERE name = ''", "SELECT pg_sleep(1.5)",
                                 kUseUpKeys};
  entries_.back().late = true;
  co_await book(&client, random, entries_.size() - 1, std::move(texts));
}

Task<void> LedgerBank::book(SqlClient* client, Random* random, size_t number,
                            std::vector<std::string> texts) {
  texts.push_back(fmt::format("INSERT INTO ledger (entry, amount) VALUES ({}, {})", number,
                              entries_[number].amount));
  Statements script(std::move(texts));
  std::string begin = "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok()) entries_[number].acknowledged = true_time();
  entries_[number].failed = !done.ok() && done.code() != StatusCode::kAmbiguous;
}

Task<void> LedgerBank::note_ledger(SqlClient* client, Random* random) {
  // A recent moment pushes the writers that are still open into the same microsecond.
  const int64_t oldest = random->chance(0.5) ? 3'000'000 : 20'000;
  const int64_t moment = true_time() - random->between(0, oldest);
  const std::string text =
      fmt::format("SELECT entry FROM ledger AS OF SYSTEM TIME '{}'", shown_time(moment));
  const Result<SqlAnswer> read = co_await once(client, text);
  if (read.ok()) noted_[moment] = entries_in(*read);
}

int64_t LedgerBank::draw_telling_moment(Random* random, int64_t from, int64_t to) const {
  std::vector<int64_t> moments;
  if (random->chance(0.5)) {
    for (const auto& [moment, ledger] : noted_) moments.push_back(moment - random->between(0, 1));
  } else if (random->chance(0.7)) {
    for (const Entry& entry : entries_)
      if (entry.late && entry.acknowledged)
        moments.push_back(random->between(entry.began, *entry.acknowledged));
  }
  std::erase_if(moments, [&](int64_t moment) { return moment < from || moment > to; });
  return moments.empty() ? random->between(from, to) : moments[random->below(moments.size())];
}

// The ledger only grows, and one moment has one ledger (safety: one-moment). This holds whatever the
// clocks do.
std::string LedgerBank::judge_by_noted(const std::set<size_t>& booked, int64_t moment) const {
  for (const auto& [then, ledger] : noted_) {
    const auto unlike = [time = then](size_t entry, const char* state) {
      return fmt::format("entry {} is {}, unlike in the cluster as of {}", entry, state,
                         shown_time(time));
    };
    for (const size_t n : ledger)
      if (then <= moment && !booked.contains(n)) return unlike(n, "missing");
    for (const size_t n : booked)
      if (then >= moment && !ledger.contains(n)) return unlike(n, "there");
  }
  return {};
}

std::string LedgerBank::judge_ledger(const std::set<size_t>& booked, Window taken) const {
  if (!booked.empty() && *booked.rbegin() >= entries_.size())
    return fmt::format("nobody has written entry {}", *booked.rbegin());
  for (size_t n = 0; n < entries_.size(); ++n) {
    const Entry& entry = entries_[n];
    if (booked.contains(n) && entry.failed) return fmt::format("entry {} failed and is there", n);
    if (!real_time()) continue;
    if (booked.contains(n) && entry.began > taken.to)
      return fmt::format("entry {} began {} us later and is there", n, entry.began - taken.to);
    if (!booked.contains(n) && entry.acknowledged && *entry.acknowledged <= taken.from)
      return fmt::format("entry {} was acknowledged {} us earlier and is missing", n,
                         taken.from - *entry.acknowledged);
  }
  return taken.moment == 0 ? "" : judge_by_noted(booked, taken.moment);
}

std::string LedgerBank::judge_transfers(const std::set<size_t>& booked, const SqlAnswer& accounts,
                                        const SqlAnswer& slips) const {
  std::vector<int64_t> balances(accounts_);
  std::set<size_t> kept;
  for (const size_t n : booked) {
    const Entry& entry = entries_[n];
    balances[entry.from] -= entry.amount;
    balances[entry.to] += entry.amount;
    if (entry.amount > 0) kept.insert(n);
    if (entry.deletes && kept.erase(*entry.deletes) == 0)
      return fmt::format("entry {} has deleted slip {}, which was not there", n, *entry.deletes);
  }
  if (accounts.rows.size() != accounts_)
    return fmt::format("{} accounts of {}", accounts.rows.size(), accounts_);
  for (size_t id = 0; id < accounts_; ++id) {
    const int64_t balance = sql_int(accounts.rows[id].at(0));
    if (balance != balances[id])
      return fmt::format("account {} holds {}, and {} by the ledger", id, balance, balances[id]);
  }
  for (const size_t n : entries_in(slips))
    if (kept.erase(n) == 0) return fmt::format("slip {} is there against the ledger", n);
  return kept.empty() ? "" : fmt::format("slip {} is missing", *kept.begin());
}

Task<Result<std::string>> LedgerBank::judge_state(SqlClient* client, Window taken,
                                                  bool has_sequence) {
  std::vector<std::string> texts{"SELECT entry FROM ledger",
                                 "SELECT balance FROM accounts ORDER BY id",
                                 "SELECT entry FROM slips"};
  CO_ASSIGN_OR_RETURN(const auto read, co_await insist_together(client, std::move(texts)));
  const std::set<size_t> booked = entries_in(read[0]);
  std::string wrong = judge_ledger(booked, taken);
  if (wrong.empty()) wrong = judge_transfers(booked, read[1], read[2]);
  if (!wrong.empty()) co_return wrong;
  texts = ledger_searches(has_sequence);
  CO_ASSIGN_OR_RETURN(const auto searched, co_await insist_all(client, std::move(texts)));
  for (const SqlAnswer& found : searched)
    if (!found.rows.empty()) co_return found.rows[0].at(0).value_or("NULL");
  co_return std::string();
}

}  // namespace quorate::sim
