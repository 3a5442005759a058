// Transactions that read lists and append their own number to lists, over several keys and ranges
// at SERIALIZABLE: check/history/history judges whether one order explains all of it.
#pragma once

#include <set>

#include "check/history/history.h"
#include "sim/workloads/kv_workload.h"

namespace quorate::sim {

class Append : public KvWorkload {
 public:
  explicit Append(runtime::Random random);
  std::string_view name() const override { return "append"; }
  runtime::Task<Status> setup(node::KvNode* node) override;
  runtime::Task<Result<std::string>> check(node::KvNode* node) override;
  Bytes split_key(runtime::Random& random) const override;

 protected:
  runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) override;

  double writer_chance_ = 1;  // the other transactions only read

 private:
  struct Op {
    bool append = false, scan = false, lock = false, reverse = false;
    uint64_t first = 0, last = 0;
  };
  static constexpr uint64_t kTable = 120;
  Bytes row(uint64_t n) const;
  std::vector<Op> draw(runtime::Random& random) const;
  runtime::Task<Status> attempt(node::KvNode* node, runtime::Random* random, txn::Transaction* txn,
                                std::vector<Op> ops, uint32_t number, Trail trail);
  runtime::Task<Status> run_scan(txn::Transaction* txn, Op op, uint32_t number,
                                 std::set<Bytes> written, Trail trail);
  runtime::Task<Status> run_point(txn::Transaction* txn, Op op, uint32_t number,
                                  std::set<Bytes>* written, Trail trail);

  uint64_t keys_;
  double lock_chance_;
  size_t filler_;  // bytes that make keys long
  check::History history_;
};

// Few of its transactions write, so followers read under promises (range/store/held_promises.h).
class RareWrites final : public Append {
 public:
  explicit RareWrites(runtime::Random random) : Append(random) {
    writer_chance_ = random.chance(0.5) ? 0.02 : 0.15;
  }
  std::string_view name() const override { return "rare-writes"; }
};

}  // namespace quorate::sim
