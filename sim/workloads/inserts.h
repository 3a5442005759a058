// The workload of the scenario `recover`: inserts of new rows all over a table, one or a few in a
// transaction. No transaction depends on another, so each can be judged after some are lost.
#pragma once

#include "sim/workloads/kv_workload.h"

namespace quorate::sim {

class Inserts : public KvWorkload {
 public:
  explicit Inserts(runtime::Random random) : KvWorkload(random) {}
  std::string_view name() const override { return "recover"; }
  runtime::Task<Status> setup(node::KvNode*) override { co_return Status(); }
  // An acknowledged insert must be there, unless it is excused.
  runtime::Task<Result<std::string>> check(node::KvNode* node) override;
  Bytes split_key(runtime::Random& random) const override;

  // Only the moments before the loss need many commits.
  void set_busy(bool busy) { busy_ = busy; }
  // Excuses the inserts so far with a row outside of `surviving`, and later ones through a lost node.
  void excuse(const std::set<Bytes>& surviving, std::vector<NodeId> lost);

 protected:
  runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) override;

 private:
  struct Insert {
    std::vector<Bytes> keys;
    bool acknowledged = false, excused = false;
  };
  std::vector<Insert> inserts_;
  std::vector<NodeId> lost_;
  bool busy_ = false;
};

}  // namespace quorate::sim
