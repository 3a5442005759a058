// The CPU time that a leaseholder spends on a row of a scan or of a batch of keys: scan_bench DIRECTORY
#include <fmt/format.h>

#include <ctime>

#include "base/ordered_encoding.h"
#include "range/eval/program_runner.h"
#include "runtime/real/real_env.h"
#include "runtime/sync.h"
#include "storage/lmdb/lmdb_env.h"

namespace quorate::range {
namespace {

constexpr uint64_t kRows = 400'000, kRowsPerEntry = 1000;
constexpr uint64_t kKeyStep = 33;  // between the keys of a batch
constexpr uint32_t kShopSlot = 0, kStateSlot = 1, kTotalSlot = 2;

Bytes key_of(uint64_t n) {
  Bytes key = "\x10table+ix\x01";
  put_ordered_u64(n, key);
  return key;
}

// An order of about 60 bytes.
Bytes value_of(runtime::Random& random) {
  const auto number = [&random](ValueForm form, uint64_t below, uint32_t scale) {
    char bytes[10];
    const StoredNumber n{static_cast<int64_t>(random.below(below)), scale};
    return Bytes(bytes, write_stored_number(form, n, bytes));
  };
  const Bytes slots[] = {
      number(ValueForm::kInteger, 200, 0), random.chance(0.03) ? "cancelled" : "delivered",
      number(ValueForm::kDecimal, 150'000, 2), Bytes(25 + random.below(20), 'a')};
  Bytes head{static_cast<char>(kRowFormat), 4, 0}, data;
  for (const Bytes& slot : slots) head.push_back(static_cast<char>((data += slot).size()));
  return head + data + "xmin";
}

// The best of several runs.
template <class Work>
void measure(std::string_view what, uint64_t rows, Work work) {
  double best = 1e9;
  for (int run = 0; run < 5; ++run) {
    const std::clock_t start = std::clock();
    CHECK(work() == rows);
    best = std::min(best, static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC);
  }
  fmt::print("  {:<34}{:>6.0f} ns a row\n", what, best / static_cast<double>(rows) * 1e9);
}

uint64_t run_program(storage::ReadView& view, const ScanProgram& program) {
  ProgramRunner runner(program, ProgramRunner::Answer::kOfScan, false);
  RowSet out;
  storage::RowRef page[kPageRows];
  for (const auto rows = view.rows({.ts = Timestamp::max()}); rows->valid();) {
    const size_t count = rows->take(page);
    runner.run({page, count}, first_lanes(count), out);
  }
  return runner.finish(out).rows() + out.size();
}

void measure_scans(storage::ReadView& view) {
  using enum PartialFunction;
  measure("iterate row by row", kRows, [&] {
    uint64_t count = 0;
    for (auto rows = view.rows({.ts = Timestamp::max()}); rows->valid(); rows->next())
      count += rows->value().empty() ? 0 : 1;
    return count;
  });
  const PartialAggregate sum{kSum, kTotalSlot, ValueForm::kDecimal};
  const ColumnTest cancelled{kStateSlot, ValueForm::kBytes, ColumnTest::kEqual, {"cancelled"}};
  const std::pair<const char*, ScanProgram> programs[] = {
      {"count(*)", {.aggregates = {{kCountRows}}}},
      {"sum", {.aggregates = {sum}}},
      {"sum of 3 %", {.tests = {cancelled}, .aggregates = {sum}}},
      {"sum by 200 groups", {.group_slots = {kShopSlot}, .aggregates = {sum}}}};
  for (const auto& named : programs)
    measure(named.first, kRows, [&] { return run_program(view, named.second); });
}

void measure_gets(storage::ReadView& view) {
  std::vector<Bytes> keys;
  for (uint64_t n = 0; n < kRows; n += kKeyStep) keys.push_back(key_of(n));
  measure("get ascending keys one by one", keys.size(), [&] {
    uint64_t count = 0;
    for (const Bytes& key : keys) count += view.get(key, Timestamp::max())->has_value() ? 1 : 0;
    return count;
  });
  measure("get them a page at a time", keys.size(), [&] {
    std::optional<storage::Version> page[kPageRows];
    uint64_t count = 0;
    while (count < keys.size()) {
      const auto some = std::span(keys).subspan(count, std::min(kPageRows, keys.size() - count));
      count += *view.get_each(some, Timestamp::max(), page);
    }
    return count;
  });
}

void load(storage::Engine& engine) {
  constexpr RangeId kRange(1);
  runtime::Random random(7);
  for (uint64_t from = 0; from < kRows; from += kRowsPerEntry) {
    storage::WriteBatch batch;
    for (uint64_t n = from; n < from + kRowsPerEntry; ++n)
      batch.put_version(key_of(n), Timestamp(1), value_of(random));
    const auto payload = std::make_shared<const Bytes>(batch.bytes());
    const LogEntry entry{Term(1), engine.applied_index(kRange).next(), 0, payload};
    engine.log().append(kRange, ReplicaId(1), {&entry, 1});
    engine.apply(kRange, entry.index, payload, *payload);
  }
}

runtime::Task<void> bench(runtime::RealEnv* real) {
  storage::EngineOptions options;
  options.memtable_bytes = 512u << 20;
  auto lmdb = co_await storage::open_lmdb(real->env(), "store/lmdb");
  CHECK_MSG(lmdb.ok(), lmdb.status().to_string());
  auto engine = co_await storage::Engine::open(real->env(), options, std::move(*lmdb));
  CHECK_MSG(engine.ok(), engine.status().to_string());
  load(**engine);
  for (int stored = 0; stored < 2; ++stored) {
    fmt::print("{}\n", stored == 0 ? "memtable" : "LMDB");
    measure_scans(*(*engine)->view());
    measure_gets(*(*engine)->view());
    const Status done = co_await (*engine)->checkpoint_now();
    CHECK_MSG(done.ok(), done.to_string());
  }
  engine->reset();
  real->stop();
}

}  // namespace
}  // namespace quorate::range

int main(int argc, char** argv) {
  using namespace quorate;
  if (argc != 2) {
    fmt::print(stderr, "usage: scan_bench DIRECTORY\n");
    return 2;
  }
  runtime::RealEnvOptions options;
  options.data_directory = argv[1];
  auto real = runtime::RealEnv::open(options);
  if (!real.ok()) {
    fmt::print(stderr, "{}\n", real.status().to_string());
    return 1;
  }
  runtime::TaskScope scope(*(*real)->env().executor);
  scope.spawn(range::bench(real->get()));
  (*real)->run();
  return 0;
}
