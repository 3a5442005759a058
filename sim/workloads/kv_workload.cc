#include "sim/workloads/kv_workload.h"

#include <fmt/format.h>

#include "check/workloads/sql_workloads.h"
#include "range/keys.h"
#include "runtime/sync.h"
#include "sim/workloads/append.h"
#include "sim/workloads/bank.h"
#include "sim/workloads/changes.h"
#include "sim/workloads/follower_bank.h"
#include "sim/workloads/inserts.h"
#include "sim/workloads/load.h"
#include "sim/workloads/overwrite.h"
#include "sim/workloads/protected_bank.h"
#include "sim/workloads/register.h"
#include "sim/workloads/sql_backup.h"
#include "sim/workloads/sql_feed.h"
#include "sim/workloads/sql_liveness.h"
#include "sim/workloads/sql_publish.h"
#include "sim/workloads/sql_settings.h"
#include "sim/workloads/sql_subscribe.h"

namespace quorate::sim {

using node::KvNode;
using runtime::Random;
using runtime::Task;

namespace {
constexpr int kTriesMax = 60;
constexpr auto kPauseMax = std::chrono::milliseconds(60);
}  // namespace

txn::TxnOptions KvWorkload::perhaps_past(KvNode* node, Random* random) const {
  txn::TxnOptions options;
  if (!random->chance(0.4)) return options;
  const Timestamp then = node->clock().peek().add_micros(-random->between(0, 8'000'000));
  if (then > past_from_) options.as_of = then;
  return options;
}

Task<void> KvWorkload::session(KvNode* node, uint64_t seed) {
  const Running running(*this);
  Random random(seed);
  while (!stopped()) {
    co_await operate(node, &random);
    const runtime::Duration pause(static_cast<int64_t>(
        random.below(static_cast<uint64_t>(runtime::Duration(kPauseMax).count()))));
    if (!(co_await runtime::sleep_for(*node->env().executor, pause)).ok()) co_return;
  }
}

Task<void> KvWorkload::look(KvNode* node, Trail trail, Look wanted) {
  std::unique_ptr<txn::Transaction> txn = node->txn().begin(wanted.options);
  Status done;
  for (;;) {
    txn->begin_statement();
    trail.step([&] { return std::string(wanted.step); });
    Result<Rows> rows = co_await wanted.read(txn.get());
    done = rows.status();
    trail.done([&] { return rows.ok() ? wanted.tell(*rows) : done.to_string(); });
    if (done.ok()) done = co_await txn->commit();
    if (done.ok()) {
      const std::string wrong = wanted.judge(*rows);
      if (!wrong.empty() && violation().empty()) {
        violated(fmt::format("a snapshot at {} on n{}: {}", txn->read_timestamp().to_string(),
                             node->id().value, wrong));
        trail.wrong();
      }
    }
    const bool again = co_await try_again(txn.get(), done);
    if (!again) break;
  }
  trail.end(done);
  count(node->env(), done, wanted.what, 0);
  if (!done.ok()) co_await txn->rollback();
}

Bytes sim_row(uint64_t table, uint64_t n) {
  Bytes key = range::keys::index_prefix(TableId(table), IndexId(1));
  for (int shift = 24; shift >= 0; shift -= 8) key.push_back(static_cast<char>(n >> shift));
  return key;
}

KeySpan sim_table(uint64_t table) {
  Bytes start = range::keys::index_prefix(TableId(table), IndexId(1));
  return {start, prefix_successor(start)};
}

Task<Result<range::RowSet>> read_rows(txn::Transaction* txn, std::vector<Bytes> keys,
                                      txn::ReadOptions options) {
  range::RowSet rows;
  if (txn->try_get(keys, options, &rows)) co_return std::move(rows);
  co_return co_await txn->get(std::move(keys), options);
}

Task<Result<std::map<Bytes, Bytes>>> scan_rows(txn::Transaction* txn, KeySpan span,
                                               std::set<Timestamp>* versions) {
  if (versions != nullptr) versions->clear();
  std::map<Bytes, Bytes> rows;
  txn::ScanOptions options;
  options.span = span;
  while (!options.span.empty()) {
    KeySpan rest;
    Result<range::RowSet> got = co_await txn->scan(options, &rest);
    if (!got.ok()) co_return got.status();
    for (size_t i = 0; i < got->size(); ++i) rows[Bytes(got->key(i))] = Bytes(got->value(i));
    for (size_t i = 0; versions != nullptr && i < got->size(); ++i) versions->insert(got->ts(i));
    options.span = rest;
  }
  co_return std::move(rows);
}

Task<Result<std::map<Bytes, Bytes>>> read_all(KvNode* node, KeySpan span,
                                              std::set<Timestamp>* versions) {
  Status failure;
  for (int n = 0; n < kTriesMax; ++n) {
    std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
    txn->begin_statement();
    Result<std::map<Bytes, Bytes>> rows = co_await scan_rows(txn.get(), span, versions);
    failure = rows.status();
    if (failure.ok()) failure = co_await txn->commit();
    if (failure.ok()) co_return std::move(rows);
    node->env().log.info("a final read is tried again: {}", failure.to_string());
    co_await txn->rollback();
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(*node->env().executor, std::chrono::milliseconds(200)));
  }
  co_return failure;
}

namespace {
Task<Status> insert_row(KvNode* node, Bytes key, Bytes value) {
  std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  std::vector<Bytes> keys{key};
  Result<range::RowSet> read = co_await txn->get(keys, {});
  if (!read.ok()) co_return read.status();
  if (read->present(0)) co_return Status();
  CO_RETURN_IF_ERROR(txn->put(key, value, range::kAllColumns, read->ts(0)));
  co_return co_await txn->commit();
}
}  // namespace

Task<Status> insert_rows(KvNode* node, std::map<Bytes, Bytes> rows) {
  for (const auto& [key, value] : rows) {
    Status done;
    for (int n = 0; n < kTriesMax; ++n) {
      done = co_await insert_row(node, key, value);
      if (done.ok()) break;
    }
    if (!done.ok()) co_return done;
  }
  co_return Status();
}

Task<bool> try_again(txn::Transaction* txn, Status failure) {
  if (failure.ok() || !txn->can_restart(failure)) co_return false;
  Status restarted = co_await txn->restart();
  co_return restarted.ok();
}

namespace {
constexpr WorkloadKind kKvWorkloads[] = {{"bank", check::make_workload<Bank>},
                                         {"register", check::make_workload<Register>},
                                         {"append", check::make_workload<Append>},
                                         {"load", check::make_workload<Load>},
                                         {"overwrite", check::make_workload<Overwrite>},
                                         {"upgrade", check::make_workload<Append>},
                                         {"recover", check::make_workload<Inserts>},
                                         {"protect", check::make_workload<ProtectedBank>},
                                         {"follower-bank", check::make_workload<FollowerBank>},
                                         {"rare-writes", check::make_workload<RareWrites>},
                                         {"changes", check::make_workload<Changes>}};
}  // namespace

std::span<const WorkloadKind> kv_workload_kinds() { return kKvWorkloads; }

std::span<const WorkloadKind> all_workload_kinds() {
  static const std::vector<WorkloadKind> all = [] {
    std::vector<WorkloadKind> kinds(std::begin(kKvWorkloads), std::end(kKvWorkloads));
    for (const WorkloadKind& kind : check::sql_workload_kinds()) kinds.push_back(kind);
    kinds.push_back({"sql-backup", check::make_workload<SqlBackup>});
    kinds.push_back({"sql-feed", check::make_workload<SqlFeed>});
    kinds.push_back({"sql-liveness", check::make_workload<SqlLiveness>});
    kinds.push_back({"sql-publish", check::make_workload<SqlPublish>});
    kinds.push_back({"sql-settings", check::make_workload<SqlSettings>});
    kinds.push_back({"sql-subscribe", check::make_workload<SqlSubscribe>});
    return kinds;
  }();
  return all;
}

}  // namespace quorate::sim
