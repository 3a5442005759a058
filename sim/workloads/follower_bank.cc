#include "sim/workloads/follower_bank.h"

#include <fmt/format.h>

#include <algorithm>

#include "txn/trace.h"

namespace quorate::sim {

using node::KvNode;
using runtime::Random;
using runtime::Task;

Task<void> FollowerBank::operate(KvNode* node, Random* random) {
  if (random->chance(0.02)) {
    const Status done = co_await write_slowly(node, random);
    count(node->env(), done, "a slow note", 0);
  } else if (random->chance(0.4)) {
    const int64_t bound = random->between(300'000, 10'000'000);
    const Result<bool> read = co_await read_stale(node, bound, random->chance(0.2));
    if (!read.ok()) count(node->env(), read.status(), "a stale read", 0);
  } else {
    co_await Bank::operate(node, random);
  }
}

Task<Status> FollowerBank::write_slowly(KvNode* node, Random* random) {
  const std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  const runtime::Duration pause = std::chrono::milliseconds(random->below(4'000));
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*node->env().executor, pause));
  CO_RETURN_IF_ERROR(txn->put(sim_row(kNotes, notes_++), "note", range::kAllColumns, Timestamp()));
  co_return co_await txn->commit();
}

Task<Result<bool>> FollowerBank::read_stale(KvNode* node, int64_t bound_micros, bool compares) {
  const Timestamp oldest = std::max(node->clock().now().add_micros(-bound_micros), past_from());
  const Timestamp at = node->txn().closed_time(oldest).value_or(oldest);
  const std::string who =
      fmt::format("a stale read at {} on n{}", at.to_string(), node->id().value);
  if (at < oldest) violated(who + " is beyond its bound");
  std::unique_ptr<txn::Transaction> txn =
      node->txn().begin({.as_of = at, .read_from = range::ReadFrom::kFollowedReplica});
  const auto trace = std::make_shared<txn::Trace>(*node->env().executor, node->id());
  txn->set_trace(trace);
  txn->begin_statement();
  const KeySpan all{sim_table(kAccounts).start, sim_table(kNotes).end};
  CO_ASSIGN_OR_RETURN(const Rows rows, co_await scan_rows(txn.get(), all));
  const Rows accounts(rows.begin(), rows.lower_bound(sim_table(kReceipts).start));
  if (const std::string wrong = judge_total(accounts); !wrong.empty()) violated(who + ": " + wrong);
  seen_.push_back({node->id(), at, rows.size() - accounts.size()});
  if (compares) {
    txn = node->txn().begin({.as_of = at});
    txn->begin_statement();
    const KeySpan span = sim_table(kAccounts);
    CO_ASSIGN_OR_RETURN(const Rows truth, co_await scan_rows(txn.get(), span));
    if (truth != accounts) violated(who + " differs from the leaseholders' answer");
  }
  co_return std::ranges::any_of(trace->steps, &txn::TraceStep::by_follower);
}

Task<Result<std::string>> FollowerBank::judge_seen(KvNode* node) {
  const std::unique_ptr<txn::Transaction> txn = node->txn().begin({});
  txn->begin_statement();
  std::vector<Timestamp> commits;
  txn::ScanOptions options;
  options.span = {sim_table(kReceipts).start, sim_table(kNotes).end};
  while (!options.span.empty()) {
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &options.span));
    for (size_t i = 0; i < rows.size(); ++i) commits.push_back(rows.ts(i));
  }
  std::ranges::sort(commits);
  for (const Seen& seen : seen_) {
    const size_t due = std::ranges::upper_bound(commits, seen.at) - commits.begin();
    if (seen.inserted == due) continue;
    co_return fmt::format("a stale read at {} on n{} saw {} inserted rows, but {} are that old",
                          seen.at.to_string(), seen.node.value, seen.inserted, due);
  }
  co_return std::string();
}

// In a healed cluster a node that has a follower must come to read from it.
Task<Result<std::string>> FollowerBank::check(KvNode* node) {
  constexpr int kTries = 100;
  constexpr runtime::Duration kPause = std::chrono::milliseconds(200);
  CO_ASSIGN_OR_RETURN(const std::string wrong, co_await Bank::check(node));
  if (!wrong.empty()) co_return wrong;
  Result<std::string> verdict = std::string("a follower serves no read");
  for (int n = 0; n < kTries && violation().empty(); ++n) {
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*node->env().executor, kPause));
    const Result<bool> served = co_await read_stale(node, 5'000'000, false);
    const range::Replica* own = node->store().find_by_key(sim_row(kAccounts, 0));
    const bool follows =
        own != nullptr && own->leaseholder() == nullptr && !node->cluster().is_witness();
    if (follows && !(served.ok() && *served)) continue;
    verdict = co_await judge_seen(node);
    if (verdict.ok()) break;
  }
  if (!violation().empty()) co_return violation();
  co_return verdict;
}

}  // namespace quorate::sim
