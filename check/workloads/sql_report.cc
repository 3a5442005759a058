#include "check/workloads/sql_report.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

// Account i belongs to branch i % kLedgerBranches, and money stays within its branch.
constexpr uint64_t kLedgerBranches = 3, kLedgerOpening = 100;
constexpr size_t kRosterLeast = 1, kRosterMost = 2;

}  // namespace

SqlReport::SqlReport(Random random)
    : SqlWorkload(random), accounts_(5 + random.below(16)), split_(random.chance(0.7)) {}

std::vector<std::string> SqlReport::tables() const {
  return {
      "CREATE TABLE ledger (id int PRIMARY KEY, branch int, balance int, visits int, duty bool, "
      "glances int)",
      "CREATE INDEX ON ledger (branch)",
      fmt::format("INSERT INTO ledger SELECT i, i % {0}, {1}, 0, i < 2 * {0}, 0 "
                  "FROM generate_series(0, {2}) i ON CONFLICT DO NOTHING",
                  kLedgerBranches, kLedgerOpening, kLedgerBranches * accounts_ - 1)};
}

std::vector<std::string> SqlReport::splits() const {
  if (!split_) return {};
  return {fmt::format("ALTER TABLE ledger SPLIT AT VALUES ({}), ({})", accounts_, 2 * accounts_)};
}

std::vector<std::string> SqlReport::claims(uint64_t branch) const {
  const uint64_t all = kLedgerBranches * accounts_, of_branch = kLedgerOpening * accounts_;
  const std::string whole =
      fmt::format("SELECT count(*) = {} AND sum(balance) = {} FROM", all, kLedgerOpening * all);
  return {
      whole + " ledger", whole + " (SELECT balance FROM ledger OFFSET 0) l",
      fmt::format("SELECT bool_and(s = {}) FROM (SELECT sum(balance) s FROM ledger "
                  "GROUP BY branch) l",
                  of_branch),
      fmt::format("SELECT sum(2 * balance) = {} FROM ledger WHERE branch = {} AND visits >= 0",
                  2 * of_branch, branch),
      fmt::format("SELECT count(*) BETWEEN {} AND {} FROM ledger WHERE duty AND branch + 0 = {}",
                  kRosterLeast, kRosterMost, branch),
      // In the index alone, and with products and sums that overflow at the leaseholder.
      fmt::format("SELECT count(*) = {} FROM ledger WHERE branch = {} AND id >= branch", accounts_,
                  branch),
      fmt::format("SELECT sum(balance * 9e16) = {} * 9e16 FROM ledger", kLedgerOpening * all),
      "SELECT ARRAY(SELECT balance FROM ledger ORDER BY balance LIMIT 2) = "
      "ARRAY(SELECT balance + 0 FROM ledger ORDER BY 1 LIMIT 2)"};
}

// Takes one account off duty or puts one on, if the roster stays within its bounds.
class SqlReport::RosterScript : public SqlWorkload::Script {
 public:
  RosterScript(uint64_t branch, uint64_t accounts, Random* random)
      : branch_(branch),
        pick_(random->below(accounts)),
        leaves_(random->chance(0.5)),
        by_index_(random->chance(0.5)) {}
  void begin() override { step_ = 0; }
  std::string next(const SqlAnswer& on_duty) override {
    switch (step_++) {
      case 0:
        return fmt::format("SET LOCAL enable_seqscan = {}", !by_index_);
      case 1:
        return fmt::format("SELECT id FROM ledger WHERE duty AND branch{} = {}",
                           by_index_ ? "" : " + 0", branch_);
      case 2:
        seen = on_duty.rows.size();
        if (leaves_ && on_duty.rows.size() > kRosterLeast) {
          return fmt::format("UPDATE ledger SET duty = false WHERE id = {}",
                             sql_int(on_duty.rows[pick_ % on_duty.rows.size()].at(0)));
        }
        if (leaves_ || on_duty.rows.size() >= kRosterMost) return {};
        return fmt::format("UPDATE ledger SET duty = true WHERE id = {}",
                           branch_ + kLedgerBranches * pick_);
      default:
        return {};
    }
  }

  size_t seen = 0;  // on duty

 private:
  const uint64_t branch_, pick_;
  const bool leaves_, by_index_;
  int step_ = 0;
};

Task<void> SqlReport::step(SqlClient* client, Random* random) {
  const uint64_t kind = random->below(9);
  if (kind < 2) {
    co_await transfer(client, random);
  } else if (kind < 3) {
    co_await visit(client, random);
  } else if (kind < 5) {
    co_await change_roster(client, random);
  } else if (kind < 6) {
    co_await change_and_glance(client, random);
  } else {
    co_await report(client, random);
  }
}

Task<void> SqlReport::change_roster(SqlClient* client, Random* random) {
  RosterScript script(0, accounts_, random);
  std::string begin = "BEGIN ISOLATION LEVEL SERIALIZABLE";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && (script.seen < kRosterLeast || script.seen > kRosterMost))
    find(fmt::format("write skew: {} accounts are on duty", script.seen), script.trail);
}

Task<void> SqlReport::transfer(SqlClient* client, Random* random) {
  const uint64_t branch = random->below(kLedgerBranches), amount = 1 + random->below(50);
  std::vector<std::string> texts;
  for (const char sign : {'-', '+'}) {
    texts.push_back(fmt::format("UPDATE ledger SET balance = balance {} {} WHERE id = {}", sign,
                                amount, branch + kLedgerBranches * random->below(accounts_)));
  }
  Statements script(std::move(texts));
  std::string begin = "BEGIN";
  (void)co_await transact(client, random, &script, std::move(begin));
}

// Often of the last account of a branch, where a span that stands for its accounts ends.
Task<void> SqlReport::visit(SqlClient* client, Random* random) {
  const uint64_t id = random->chance(0.5) ? kLedgerBranches * (accounts_ - 1)
                                          : random->below(kLedgerBranches * accounts_);
  Statements script({fmt::format("UPDATE ledger SET visits = visits + 1 WHERE id = {}", id)});
  std::string begin = "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok()) ++visits_;
}

// Another node reads the last account right after its change, when its clock may still be behind. The
// scan lies in one range, so it asks for no clock first, and a helper thread may find the change.
Task<void> SqlReport::change_and_glance(SqlClient* client, Random* random) {
  constexpr int kRounds = 6;
  SqlClient other(env(), login());
  std::string address = addresses()[random->below(addresses().size())];
  const Status connected = co_await other.connect(std::move(address), std::chrono::seconds(2));
  if (!connected.ok()) co_return;
  const std::string change = fmt::format("UPDATE ledger SET glances = glances + 1 WHERE id = {}",
                                         kLedgerBranches * accounts_ - 1);
  const std::string glance =
      fmt::format("SELECT sum(glances) FROM ledger WHERE id >= {}", split_ ? 2 * accounts_ : 0);
  for (int n = 0; n < kRounds && !stopped(); ++n) {
    const Result<SqlAnswer> changed = co_await once(client, change);
    if (!changed.ok()) co_return;
    const int64_t least = ++glances_;
    const Result<SqlAnswer> seen = co_await once(&other, glance);
    if (!seen.ok()) co_return;
    if (const int64_t sum = sql_int(seen->rows.at(0).at(0)); sum < least && real_time())
      violated(fmt::format("a scan has {} of {} acknowledged changes", sum, least));
  }
}

Task<void> SqlReport::report(SqlClient* client, Random* random) {
  const std::vector<std::string> all = claims(random->below(2));
  const std::string& claim = all[random->below(all.size())];
  const bool of_all = random->chance(0.5);
  const std::string visits =
      fmt::format("SELECT sum(visits) FROM ledger{}", of_all ? "" : " WHERE branch = 0");
  const int64_t least = of_all ? visits_ : 0;
  Statements script({fmt::format("SET LOCAL enable_seqscan = {}", of_all), visits, claim, visits});
  std::string begin = begin_view(true);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  const int64_t seen = sql_int(script.answers[1].rows.at(0).at(0));
  if (script.answers[2].rows.at(0).at(0) != "t")
    find("a report is wrong: " + claim, script.trail);
  else if (script.answers[1].rows != script.answers[3].rows)
    find("a report changes within its snapshot: " + visits, script.trail);
  else if (seen < least)
    find(fmt::format("a report has {} of {} acknowledged visits", seen, least), script.trail);
}

// Also shows that the queries are valid: a step takes any error for a fault.
Task<Result<std::string>> SqlReport::judge(SqlClient* client) {
  const std::vector<std::string> all = claims(0);
  CO_ASSIGN_OR_RETURN(const std::vector<SqlAnswer> answers, co_await insist_all(client, all));
  for (size_t i = 0; i < all.size(); ++i)
    if (answers[i].rows.at(0).at(0) != "t") co_return "a report is wrong: " + all[i];
  co_return std::string();
}

}  // namespace quorate::check
