// Single keys that are read and swapped for values never used before. Each swap tells what it
// replaced, so the order of all swaps of a key is known, and every operation has its place in it:
// checkers/swap_register judges that as a linearizable register.
//
// Slow reads observe their own node's clock first, and read their key after its lease may have
// come to that node (safety: observed).
#pragma once

#include "check/history/swap_register.h"
#include "sim/workloads/kv_workload.h"

namespace quorate::sim {

class Register : public KvWorkload {
 public:
  explicit Register(runtime::Random random);
  std::string_view name() const override { return "register"; }
  runtime::Task<Status> setup(node::KvNode* node) override;
  runtime::Task<Result<std::string>> check(node::KvNode* node) override;
  Bytes split_key(runtime::Random& random) const override;

 protected:
  runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) override;

 private:
  static constexpr uint64_t kTable = 110;
  runtime::Task<Status> attempt(node::KvNode* node, runtime::Random* random, txn::Transaction* txn,
                                size_t op, bool lock, Trail trail);
  bool read_alone(node::KvNode* node, size_t op);
  runtime::Task<void> read_slowly_together(node::KvNode* node, runtime::Random* random);
  runtime::Task<Status> read_slowly(node::KvNode* node, runtime::Random* random);
  void read_in_own_store(txn::Transaction* txn) const;

  uint64_t keys_;
  double swap_chance_, slow_chance_;
  uint64_t next_value_ = 1;
  uint64_t last_swapped_ = 0;  // the key that slow reads take
  std::vector<check::RegisterOp> ops_;
};

}  // namespace quorate::sim
