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
  // With kCalls, the group also holds for the routines that are called meanwhile, and for those of their
  // statements that read nothing. Its rows need not draw any values then.
  enum class Spans : bool { kRows, kCalls };

  // The sequence values that were drawn for later rows. Its destructor returns the unused ones.
  struct Values {
    virtual ~Values() = default;
  };

  // `*current` points to this group until it is destroyed. A single row, or a null `current`, makes
  // no group. Nor is one made within a group that spans calls.
  RowGroup(RowGroup** current, size_t rows, Spans spans = Spans::kRows)
      : rows(rows),
        spans_calls(spans == Spans::kCalls),
        current_(is_in_calls(current) ? nullptr : current) {
    if (current_ != nullptr) outer_ = std::exchange(*current_, rows != 1 ? this : nullptr);
  }
  ~RowGroup() {
    if (current_ != nullptr) *current_ = outer_;
  }
  RowGroup(const RowGroup&) = delete;

  static bool is_in_calls(RowGroup** current) {
    return current != nullptr && *current != nullptr && (*current)->spans_calls;
  }

  // Called when a row takes an advisory lock, waits in another function, or runs a routine or a
  // sub-query that may lock rows. The remaining rows then request their values one by one. Calls begin
  // anew.
  void dissolve() {
    rows = spans_calls ? kUnknownRows : 1;
    values.reset();
  }

  // While it lives, a statement that may read runs outside the group of the routines around it.
  class Apart {
   public:
    explicit Apart(RowGroup** current) : current_(is_in_calls(current) ? current : nullptr) {
      if (current_ == nullptr) return;
      outer_ = std::exchange(*current_, nullptr);
      outer_->dissolve();
    }
    ~Apart() {
      if (current_ != nullptr) *current_ = outer_;
    }
    Apart(const Apart&) = delete;

   private:
    RowGroup** const current_;
    RowGroup* outer_ = nullptr;
  };

  size_t rows;
  const bool spans_calls;
  std::unique_ptr<Values> values;  // null until the first call of nextval()

 private:
  RowGroup** const current_;
  RowGroup* outer_ = nullptr;
};

}  // namespace quorate::sql
