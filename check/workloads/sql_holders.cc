#include "check/workloads/sql_holders.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {
constexpr uint64_t kSharedStrength = 1, kFullStrength = 3;
}  // namespace

SqlHolders::SqlHolders(Random random)
    : SqlWorkload(random),
      kind_(random.chance(0.6)   ? Kind::kRow
            : random.chance(0.5) ? Kind::kTable
                                 : Kind::kAdvisory),
      gates_(kind_ == Kind::kTable ? 1 : 1 + random.below(3)),
      split_(random.chance(0.5)) {
  ask_for_any();
}

std::vector<std::string> SqlHolders::tables() const {
  return {"CREATE TABLE gates (id int PRIMARY KEY, uses int NOT NULL)",
          "CREATE TABLE passages (id int PRIMARY KEY)",
          fmt::format("INSERT INTO gates SELECT i, 0 FROM generate_series(0, {}) i", gates_ - 1)};
}

std::vector<std::string> SqlHolders::splits() const {
  if (!split_) return {};
  return {"ALTER TABLE gates SPLIT AT VALUES (1)", "ALTER TABLE passages SPLIT AT VALUES (0)"};
}

SqlHolders::Tenure SqlHolders::draw_lock(Random& random) const {
  Tenure out{.gate = random.below(gates_)};
  if (kind_ == Kind::kRow) {
    constexpr std::string_view kModes[] = {"KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"};
    constexpr std::string_view kWaits[] = {"", "", " NOWAIT", " SKIP LOCKED"};
    out.strength = random.below(std::size(kModes));
    const std::string_view column = random.chance(0.5) ? "id" : "id + 0";
    out.statement = fmt::format("SELECT id FROM gates WHERE {} = {} FOR {}{}", column, out.gate,
                                kModes[out.strength], kWaits[random.below(std::size(kWaits))]);
    return out;
  }
  const bool shared = random.chance(0.6);
  out.strength = shared ? kSharedStrength : kFullStrength;
  // The fault pause-past-lease looks for a node that holds a weak lock.
  const std::string_view weaker = random.chance(0.8) ? "ROW SHARE" : "SHARE";
  out.statement =
      kind_ == Kind::kTable
          ? fmt::format("LOCK TABLE gates IN {} MODE", shared ? weaker : "EXCLUSIVE")
          : fmt::format("SELECT pg_advisory_xact_lock{}({})", shared ? "_shared" : "", out.gate);
  return out;
}

class SqlHolders::Hold : public SqlWorkload::Script {
 public:
  Hold(SqlHolders& workload, Tenure lock, std::vector<std::string> work)
      : tenure(std::move(lock)), workload_(workload), work_(std::move(work)) {}
  void begin() override { at_ = 0; }
  std::string next(const SqlAnswer& answer) override {
    const size_t at = at_++;
    if (at == 0) return tenure.statement;
    if (at == 1) {
      give_up = workload_.kind_ == Kind::kRow && answer.rows.empty();
      tenure.from = ++workload_.moments_;
    }
    tenure.to = ++workload_.moments_;
    return at <= work_.size() ? work_[at - 1] : std::string();
  }
  Tenure tenure;

 private:
  SqlHolders& workload_;
  const std::vector<std::string> work_;
  size_t at_ = 0;
};

Task<void> SqlHolders::step(SqlClient* client, Random* random) {
  Tenure lock = draw_lock(*random);
  std::vector<std::string> work;
  const uint64_t longest_ms = kind_ == Kind::kTable ? 1'500 : 400;
  if (random->chance(0.5))
    work.push_back(fmt::format("SELECT pg_sleep({} / 1000.0)", random->below(longest_ms)));
  if (random->chance(0.3)) work.push_back(lock.statement);
  const uint64_t ending = random->below(4);
  if (ending == 0) work.push_back(fmt::format("INSERT INTO passages VALUES ({})", ++moments_));
  if (ending == 1 && lock.strength > kSharedStrength)
    work.push_back(fmt::format("UPDATE gates SET uses = uses + 1 WHERE id = {}", lock.gate));
  Hold script(*this, std::move(lock), std::move(work));
  std::string begin = "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok()) committed_.push_back(std::move(script.tenure));
}

Task<Result<std::string>> SqlHolders::judge(SqlClient*) {
  // These locks rest on leases, which expire by the clock.
  if (kind_ != Kind::kRow && !real_time()) co_return std::string();
  std::ranges::sort(committed_, {}, &Tenure::from);
  for (auto first = committed_.begin(); first != committed_.end(); ++first) {
    for (auto later = first + 1; later != committed_.end() && later->from < first->to; ++later) {
      if (later->gate != first->gate || first->strength + later->strength < kFullStrength) continue;
      co_return fmt::format("two holders have committed: {} (moments {} to {}), and {} (from {})",
                            first->statement, first->from, first->to, later->statement,
                            later->from);
    }
  }
  co_return std::string();
}

}  // namespace quorate::check
