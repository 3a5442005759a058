// `bank` with readers of closed times on every node (range/store/follower_reads.h), and with
// transactions so slow that closing passes them.
//
// Such a read has the right total, and equals the leaseholders' answer for its time. Receipts and the
// slow transactions' notes are only inserted, so their timestamps tell in the end how many it had to see.
#pragma once

#include "sim/workloads/bank.h"

namespace quorate::sim {

class FollowerBank final : public Bank {
 public:
  using Bank::Bank;
  std::string_view name() const override { return "follower-bank"; }
  runtime::Task<Result<std::string>> check(node::KvNode* node) override;

 private:
  struct Seen {
    NodeId node;
    Timestamp at;
    size_t inserted = 0;
  };
  static constexpr uint64_t kNotes = kReceipts + 1;
  runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) override;
  runtime::Task<Status> write_slowly(node::KvNode* node, runtime::Random* random);
  // True: a follower has served some of it.
  runtime::Task<Result<bool>> read_stale(node::KvNode* node, int64_t bound_micros, bool compares);
  runtime::Task<Result<std::string>> judge_seen(node::KvNode* node);

  uint64_t notes_ = 0;
  std::vector<Seen> seen_;
};

}  // namespace quorate::sim
