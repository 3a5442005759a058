// Rows of one index that wait to become sorted runs, encoded one behind the other.
#pragma once

#include <vector>

#include "runtime/executor.h"
#include "runtime/task.h"
#include "storage/run_body.h"

namespace quorate::txn {

class RowPile {
 public:
  void add(const storage::RunRow& row);
  void clear();

  size_t size() const { return offsets_.size(); }
  size_t bytes() const { return rows_.size(); }
  // Whether the keys were added in strictly ascending order.
  bool came_sorted() const { return came_sorted_; }
  // Orders the rows by key, in short steps. Rows with equal keys keep their order.
  runtime::Task<Status> sort(runtime::Executor* executor);

  // The views last until the pile changes. `encoded` is set to the row as a run has it.
  storage::RunRow row(size_t i, BytesView* encoded = nullptr) const;

 private:
  Bytes rows_;
  std::vector<uint32_t> offsets_;
  bool came_sorted_ = true;
};

}  // namespace quorate::txn
