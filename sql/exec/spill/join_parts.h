// Both sides of a hash join on disk, where the right one outgrows its share of memory: spread by
// their keys over parts, of which each pair is joined by itself.
//
// A right part that is still too large is spread again with its left one, by other bits of the keys.
// What that does not make smaller (one key that nearly all rows have), or a join without keys, is
// taken in blocks as large as the share, each of which meets the whole left part.
#pragma once

#include "sql/exec/operators/operator.h"
#include "sql/exec/spill/temporary_rows.h"
#include "sql/plan/nodes/join.h"

namespace quorate::sql {

class JoinParts {
 public:
  // `right_width` may be 0 where only keys count.
  JoinParts(ExecContext& context, const HashJoinNode& join, uint32_t right_width);

  // --- spreading: the right side, end_right(), the left side, end_left() ---
  // A full part is returned: `if (auto* part = parts.add_right(...)) co_await part->write()`.
  runtime::Task<Status> begin();
  // `key` is null for a key with a null, which meets nobody.
  TemporaryRows* add_right(const Bytes* key, std::span<const Datum> row) {
    return right_.add(key, 0, row);
  }
  TemporaryRows* add_left(const Bytes* key, int64_t number, std::span<const Datum> row) {
    return left_.add(key, number, row);
  }
  runtime::Task<Status> end_right() { return right_.finish(); }
  runtime::Task<Status> end_left();

  // --- joining: pair after pair ---
  runtime::Task<Status> next_pair(bool* more);
  // Their rows are a key, a number, and from kRow on the row that was added.
  static constexpr uint32_t kNumber = 1, kRow = 2;
  TemporaryReader& right_rows() { return *right_reader_; }
  TemporaryReader& left_rows() { return *left_reader_; }
  void restart_left() { left_reader_.emplace(*pair_->left, left_.width()); }
  uint64_t left_count() const { return pair_->left->rows(); }

 private:
  class Side {
   public:
    Side(uint32_t width, bool keyed) : row_(kRow + width), keyed_(keyed) {}
    void begin(TemporaryRows::FilePtr file, size_t block_bytes, int depth);
    TemporaryRows* add(const Bytes* key, int64_t number, std::span<const Datum> row);
    runtime::Task<Status> add_all(const TemporaryRows* rows);
    runtime::Task<Status> finish();
    uint32_t width() const { return static_cast<uint32_t>(row_.size()); }
    std::vector<std::unique_ptr<TemporaryRows>> parts;

   private:
    TemporaryRows& part_of(BytesView key);
    std::vector<Datum> row_;
    const bool keyed_;
    int depth_ = 0;
  };
  struct Pair {
    std::unique_ptr<TemporaryRows> left, right;
    int depth = 0;  // how often its rows were spread
  };
  runtime::Task<Status> open(Side* side, int depth);
  void make_pairs(int depth);
  bool fits(const TemporaryRows& right) const;

  ExecContext& context_;
  const JoinKind join_;
  const bool keyed_;
  Side left_, right_;
  std::vector<Pair> pairs_;  // the next one last
  std::optional<Pair> pair_;
  std::optional<TemporaryReader> left_reader_, right_reader_;
};

}  // namespace quorate::sql
