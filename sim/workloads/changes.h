// Transfers, bulk loads, overwrites and deletes beside change reads on every node. Some readers follow
// the present window by window. Others lag, pause between pages, or close their own clock.
//
// Each window has exactly the versions that were committed in it (sim/checkers/change_record.h).
// Nothing is protected, so a reader may be overtaken, but not within the history.
#pragma once

#include "sim/checkers/change_record.h"
#include "sim/workloads/kv_workload.h"

namespace quorate::sim {

class Changes final : public KvWorkload {
 public:
  explicit Changes(runtime::Random random);
  std::string_view name() const override { return "changes"; }
  runtime::Task<Status> setup(node::KvNode* node) override;
  runtime::Task<Result<std::string>> check(node::KvNode* node) override;
  Bytes split_key(runtime::Random& random) const override;

 private:
  using Commit = ChangeRecord::Commit;
  using Window = ChangeRecord::Window;
  // Loaded rows are never overwritten, only deleted.
  static constexpr uint64_t kAccounts = 120, kReceipts = 121, kScratch = 122, kLoaded = 123;
  static constexpr uint64_t kRowsOfLoad = 8;
  static KeySpan all_tables() { return {sim_table(kAccounts).start, sim_table(kLoaded).end}; }

  runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) override;
  runtime::Task<Status> write(node::KvNode* node, runtime::Random* random, uint64_t number);
  runtime::Task<Status> transfer(txn::Transaction* txn, runtime::Random* random, Commit* commit);
  runtime::Task<Status> overwrite(txn::Transaction* txn, runtime::Random* random, Commit* commit);
  runtime::Task<Status> load(txn::Transaction* txn, Commit* commit);
  Bytes value_of(int64_t number) const { return std::to_string(number) + Bytes(padding_, ' '); }

  runtime::Task<Status> follow(node::KvNode* node, runtime::Random* random);
  runtime::Task<Status> look_back(node::KvNode* node, runtime::Random* random);
  runtime::Task<Status> read(node::KvNode* node, runtime::Random* random, Window window);
  runtime::Task<Status> read_lone_deletion(node::KvNode* node, runtime::Random* random);
  runtime::Task<Result<std::string>> judge(node::KvNode* node);

  const uint64_t rows_;
  const size_t padding_;
  const double read_chance_, load_chance_;
  uint64_t writes_ = 0, loaded_ = 0;
  Timestamp followed_;
  ChangeRecord record_;
};

}  // namespace quorate::sim
