#include "sim/workloads/inserts.h"

#include <fmt/format.h>

namespace quorate::sim {
namespace {

constexpr uint64_t kInsertTable = 100, kInsertPages = 16, kInsertPageRows = 1u << 24;

runtime::Task<Status> insert_entries(txn::Transaction* txn, std::vector<Bytes> keys) {
  txn->begin_statement();
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await read_rows(txn, keys, plain));
  for (size_t i = 0; i < keys.size(); ++i)
    CO_RETURN_IF_ERROR(txn->put(keys[i], "entry", range::kAllColumns, rows.ts(i)));
  co_return co_await txn->commit();
}

}  // namespace

Bytes Inserts::split_key(runtime::Random& random) const {
  return sim_row(kInsertTable, random.below(kInsertPages) * kInsertPageRows);
}

runtime::Task<void> Inserts::operate(node::KvNode* node, runtime::Random* random) {
  const std::chrono::milliseconds pause(busy_ ? 0 : random->below(1'000));
  (void)co_await runtime::sleep_for(*node->env().executor, pause);
  const size_t number = inserts_.size();
  std::set<Bytes> drawn;
  for (uint64_t n = random->chance(0.6) ? 1 : 3; n > 0; --n)
    drawn.insert(sim_row(kInsertTable, random->below(kInsertPages) * kInsertPageRows + number));
  const std::vector<Bytes> keys(drawn.begin(), drawn.end());
  inserts_.push_back({.keys = keys, .excused = std::ranges::count(lost_, node->id()) > 0});
  const Trail trail =
      this->trail(node->options().address, [&] { return fmt::format("insert {}", number); });
  const std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  const Status done = co_await insert_entries(txn.get(), keys);
  trail.end(done);
  count(node->env(), done, "insert", number);
  inserts_[number].acknowledged = done.ok();
  if (!done.ok() && done.code() != StatusCode::kAmbiguous) co_await txn->rollback();
}

void Inserts::excuse(const std::set<Bytes>& surviving, std::vector<NodeId> lost) {
  lost_ = std::move(lost);
  for (Insert& insert : inserts_)
    for (const Bytes& key : insert.keys) insert.excused |= !surviving.contains(key);
}

runtime::Task<Result<std::string>> Inserts::check(node::KvNode* node) {
  const KeySpan table = sim_table(kInsertTable);
  CO_ASSIGN_OR_RETURN(const Rows rows, co_await read_all(node, table));
  for (size_t n = 0; n < inserts_.size(); ++n) {
    if (!inserts_[n].acknowledged || inserts_[n].excused) continue;
    for (const Bytes& key : inserts_[n].keys) {
      if (rows.contains(key)) continue;
      co_return fmt::format("insert {} of {} rows reached a survivor, and {} is lost", n,
                            inserts_[n].keys.size(), escape_bytes(key));
    }
  }
  co_return std::string();
}

}  // namespace quorate::sim
