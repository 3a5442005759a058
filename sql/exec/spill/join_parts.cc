#include "sql/exec/spill/join_parts.h"

#include "values/types/hash.h"

namespace quorate::sql {

using runtime::Task;

namespace {
constexpr size_t kParts = 16;
constexpr int kDepthMax = 3;
}  // namespace

void JoinParts::Side::begin(TemporaryRows::FilePtr file, size_t block_bytes, int depth) {
  depth_ = depth;
  parts.clear();
  for (size_t i = 0; i < (keyed_ ? kParts : 1); ++i)
    parts.push_back(std::make_unique<TemporaryRows>(file, block_bytes));
}

TemporaryRows& JoinParts::Side::part_of(BytesView key) {
  const uint64_t hash = hash_combine(static_cast<uint64_t>(depth_), hash_bytes(key));
  return *parts[hash % parts.size()];
}

TemporaryRows* JoinParts::Side::add(const Bytes* key, int64_t number, std::span<const Datum> row) {
  row_[0] = key == nullptr ? Datum::null() : Datum::view(*key);
  row_[kNumber] = Datum::of_int(number);
  std::copy(row.begin(), row.end(), row_.begin() + kRow);
  TemporaryRows& part = part_of(row_[0].as_bytes());
  part.add(row_);
  return part.full() ? &part : nullptr;
}

Task<Status> JoinParts::Side::add_all(const TemporaryRows* rows) {
  TemporaryReader reader(*rows, width());
  for (;;) {
    if (!reader.step()) {
      CO_RETURN_IF_ERROR(co_await reader.load());
      if (reader.at_end()) co_return co_await finish();
      continue;
    }
    TemporaryRows& part = part_of(reader.row()[0].as_bytes());
    part.add(reader.row());
    if (part.full()) CO_RETURN_IF_ERROR(co_await part.write());
  }
}

Task<Status> JoinParts::Side::finish() {
  for (auto& part : parts) CO_RETURN_IF_ERROR(co_await part->write());
  co_return Status();
}

JoinParts::JoinParts(ExecContext& context, const HashJoinNode& join, uint32_t right_width)
    : context_(context),
      join_(join.join),
      keyed_(!join.right_keys.empty()),
      left_(join.children[0]->width, keyed_),
      right_(right_width, keyed_) {}

Task<Status> JoinParts::open(Side* side, int depth) {
  auto file = co_await context_.files->open(context_.temporary_use);
  if (!file.ok()) co_return file.status();
  side->begin(std::move(*file), TemporaryRows::block_bytes_of(context_.hash_share), depth);
  co_return Status();
}

Task<Status> JoinParts::begin() {
  CO_RETURN_IF_ERROR(co_await open(&right_, 0));
  co_return co_await open(&left_, 0);
}

Task<Status> JoinParts::end_left() {
  CO_RETURN_IF_ERROR(co_await left_.finish());
  make_pairs(1);
  co_return Status();
}

// Leaves out what gives no rows.
void JoinParts::make_pairs(int depth) {
  const bool left_alone =
      join_ == JoinKind::kLeft || join_ == JoinKind::kFull || join_ == JoinKind::kAnti;
  uint64_t rows = 0;
  for (const auto& part : right_.parts) rows += part->rows();
  for (size_t i = left_.parts.size(); i-- > 0;) {
    Pair p{std::move(left_.parts[i]), std::move(right_.parts[i]), depth};
    if (p.left->rows() == 0 && join_ != JoinKind::kFull && join_ != JoinKind::kRight) continue;
    if (p.right->rows() == 0 && !left_alone) continue;
    // To spread these once more would change nothing.
    if (p.right->rows() == rows) p.depth = kDepthMax;
    pairs_.push_back(std::move(p));
  }
  left_.parts.clear();
  right_.parts.clear();
}

// As a table in memory, about.
bool JoinParts::fits(const TemporaryRows& right) const {
  constexpr size_t kRowCost = 64;
  return right.bytes() + right.rows() * (right_.width() * sizeof(Datum) + kRowCost) <=
         context_.hash_share;
}

Task<Status> JoinParts::next_pair(bool* more) {
  for (;;) {
    pair_.reset();
    *more = !pairs_.empty();
    if (!*more) co_return Status();
    pair_.emplace(std::move(pairs_.back()));
    pairs_.pop_back();
    if (!keyed_ || pair_->depth >= kDepthMax || fits(*pair_->right)) break;
    CO_RETURN_IF_ERROR(co_await open(&right_, pair_->depth));
    CO_RETURN_IF_ERROR(co_await right_.add_all(pair_->right.get()));
    CO_RETURN_IF_ERROR(co_await open(&left_, pair_->depth));
    CO_RETURN_IF_ERROR(co_await left_.add_all(pair_->left.get()));
    CO_RETURN_IF_ERROR(context_.cancel.status());
    make_pairs(pair_->depth + 1);
  }
  right_reader_.emplace(*pair_->right, right_.width());
  restart_left();
  co_return Status();
}

}  // namespace quorate::sql
