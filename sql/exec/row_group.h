// Rows of one statement whose expressions are evaluated together, so that their calls of nextval()
// can share one request (sql/services/session_sequences.h).
//
// All values of a group count as requested when the first row needed one. The group is therefore
// dissolved by whatever could let a later row learn of another session's progress.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

namespace quorate::sql {

class RowGroup {
 public:
  // The number of rows where it is not known in advance, as in COPY.
  static constexpr size_t kUnknownRows = 0;

  // The sequence values that were drawn for later rows. Its destructor returns the unused ones.
  struct Values {
    virtual ~Values() = default;
  };

  // `*current` points to this group until it is destroyed. A single row, or a null `current`, makes
  // no group.
  RowGroup(RowGroup** current, size_t rows) : rows(rows), current_(current) {
    if (current_ != nullptr) outer_ = std::exchange(*current_, rows != 1 ? this : nullptr);
  }
  ~RowGroup() {
    if (current_ != nullptr) *current_ = outer_;
  }
  RowGroup(const RowGroup&) = delete;

  // Called when a row takes an advisory lock, waits in another function, runs a volatile routine or
  // a sub-query that may lock rows. The remaining rows then request their values one by one.
  void dissolve() {
    rows = 1;
    values.reset();
  }

  size_t rows;
  std::unique_ptr<Values> values;  // null until the first call of nextval()

 private:
  RowGroup** const current_;
  RowGroup* outer_ = nullptr;
};

}  // namespace quorate::sql
