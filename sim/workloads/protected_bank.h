// `bank` beside a protected timestamp that comes and goes (txn/history/protection.h). Sessions try to protect
// times up to some seconds back. While a protection stands, no read at its time is too old, and all
// such reads give the same balances.
#pragma once

#include "sim/workloads/bank.h"

namespace quorate::sim {

class ProtectedBank final : public Bank {
 public:
  using Bank::Bank;
  std::string_view name() const override { return "protect"; }

 private:
  runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) override;
  runtime::Task<Status> use_protection(node::KvNode* node, runtime::Random* random);
  runtime::Task<Status> read_protected(node::KvNode* node, Timestamp at);

  std::map<Timestamp, Rows> seen_;
};

}  // namespace quorate::sim
