#include "sim/workloads/protected_bank.h"

#include "txn/history/protection.h"

namespace quorate::sim {

using node::KvNode;
using runtime::Random;
using runtime::Task;

Task<void> ProtectedBank::operate(KvNode* node, Random* random) {
  if (random->chance(0.8)) co_return co_await Bank::operate(node, random);
  const Status done = co_await use_protection(node, random);
  count(node->env(), done, "a use of the protection", 0);
}

Task<Status> ProtectedBank::use_protection(KvNode* node, Random* random) {
  const std::string id = "the reader";
  const auto txn = node->txn().begin({});
  txn->begin_statement();
  CO_ASSIGN_OR_RETURN(const auto standing, co_await txn::list_protections(txn.get()));
  if (standing.empty()) {
    const Timestamp at = node->clock().now().add_micros(-random->between(0, 8'000'000));
    CO_RETURN_IF_ERROR(co_await txn::protect(&node->txn(), txn.get(), id, at));
  } else if (random->chance(0.03)) {
    CO_RETURN_IF_ERROR(co_await txn::release_protection(txn.get(), id));
  } else {
    co_return co_await read_protected(node, standing.front().at);
  }
  co_await think(node->env(), random);
  co_return co_await txn->commit();
}

Task<Status> ProtectedBank::read_protected(KvNode* node, Timestamp at) {
  txn::TxnOptions past;
  past.as_of = at;
  auto txn = node->txn().begin(past);
  txn->begin_statement();
  const KeySpan accounts = sim_table(kAccounts);
  const Result<Rows> rows = co_await scan_rows(txn.get(), accounts);
  if (rows.ok() && seen_.emplace(at, *rows).first->second != *rows)
    violated("two reads at the protected time " + at.to_string() + " differ");
  if (!rows.status().message().ends_with("snapshot too old")) co_return rows.status();

  txn = node->txn().begin({});
  txn->begin_statement();
  CO_ASSIGN_OR_RETURN(const auto standing, co_await txn::list_protections(txn.get()));
  // With a clock far behind, this may have read from before the release.
  if (!standing.empty() && standing.front().at == at && real_time())
    violated("versions at the protected time " + at.to_string() + " were collected");
  co_return rows.status();
}

}  // namespace quorate::sim
