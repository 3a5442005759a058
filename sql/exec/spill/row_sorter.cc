#include "sql/exec/spill/row_sorter.h"

#include "base/mark.h"
#include "sql/exec/small_batches.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr size_t kPartsAtOnceMax = 64;

}  // namespace

// Gives the rows of several parts in order: of equal ones those of earlier parts first.
class RowSorter::Merge {
 public:
  Merge(const std::vector<SortKey>& keys, std::span<const std::unique_ptr<TemporaryRows>> parts,
        uint32_t width)
      : keys_(keys) {
    for (const auto& part : parts)
      sources_.push_back({.reader = TemporaryReader(*part, width), .part = sources_.size()});
  }

  Task<Status> start() {
    for (Source& s : sources_) {
      bool more = false;
      CO_RETURN_IF_ERROR(co_await advance(&s, &more));
      if (!more) continue;
      heap_.push_back(&s);
      std::push_heap(heap_.begin(), heap_.end(), After{keys_});
    }
    co_return Status();
  }

  bool done() const { return heap_.empty(); }
  std::span<const Datum> row() const { return heap_.front()->reader.row(); }
  const std::shared_ptr<const Bytes>& block() const { return heap_.front()->reader.block(); }

  // To the next row where that needs no reading; else false, and advance_first() does it.
  bool step() {
    Source* first = heap_.front();
    if (!first->reader.step()) return false;
    rank(first);
    // It often stays on top, so it sinks from there.
    const After after{keys_};
    for (size_t at = 0, child = 1; child < heap_.size(); at = child, child = 2 * at + 1) {
      if (child + 1 < heap_.size() && after(heap_[child], heap_[child + 1])) ++child;
      if (!after(first, heap_[child])) break;
      std::swap(heap_[at], heap_[child]);
    }
    return true;
  }
  Task<Status> advance_first() {
    std::pop_heap(heap_.begin(), heap_.end(), After{keys_});
    bool more = false;
    CO_RETURN_IF_ERROR(co_await advance(heap_.back(), &more));
    if (more)
      std::push_heap(heap_.begin(), heap_.end(), After{keys_});
    else
      heap_.pop_back();
    co_return Status();
  }

 private:
  struct Source {
    TemporaryReader reader;
    size_t part = 0;
    std::optional<uint64_t> rank = {};
  };
  struct After {
    const std::vector<SortKey>& keys;
    bool operator()(const Source* a, const Source* b) const {
      if (a->rank && b->rank && *a->rank != *b->rank) return *a->rank > *b->rank;
      const int c = compare_rows(keys, a->reader.row(), b->reader.row());
      return c != 0 ? c > 0 : a->part > b->part;
    }
  };

  void rank(Source* s) const { s->rank = rank_of(keys_[0], s->reader.row()[keys_[0].slot]); }
  Task<Status> advance(Source* s, bool* more) {
    *more = s->reader.step();
    while (!*more && !s->reader.at_end()) {
      CO_RETURN_IF_ERROR(co_await s->reader.load());
      *more = s->reader.step();
    }
    if (*more) rank(s);
    co_return Status();
  }

  const std::vector<SortKey>& keys_;
  std::vector<Source> sources_;
  std::vector<Source*> heap_;
};

RowSorter::RowSorter(ExecContext& context, const std::vector<SortKey>& keys, uint32_t width,
                     size_t share, uint64_t bound)
    : context_(context),
      keys_(keys),
      width_(width),
      share_(context.files == nullptr ? SIZE_MAX : share),
      bound_(bound),
      most_(bound < SIZE_MAX / 8 ? 4 * bound + (wants_small_batches(context.client) ? 1 : 1024)
                                 : SIZE_MAX),
      held_(context.memory),
      rows_(width) {}

RowSorter::~RowSorter() = default;

void RowSorter::clear() {
  merge_.reset();
  parts_.clear();
  file_.reset();
  rows_.clear();
  order_.clear();
  held_.clear();
  given_ = 0;
  has_first_ = false;
}

bool RowSorter::is_among_first(std::span<const Datum> row) const {
  const std::optional<uint64_t> rank = rank_of(keys_[0], row[keys_[0].slot]);
  const bool planted =
      context_.client != nullptr && context_.client->planted.has<"top_rows_by_rank">();
  if (rank && last_rank_ && (*rank != *last_rank_ || planted)) return *rank < *last_rank_;
  return compare_rows(keys_, row, rows_.row(bound_ - 1)) < 0;
}

void RowSorter::add(std::span<const Datum> row) {
  if (has_first_ && !is_among_first(row)) return;
  rows_.add(row);
  held_.add(rows_.last_bytes() + 2 * sizeof(runtime::Ranked));
}

Task<Status> RowSorter::relieve() {
  if (rows_.rows() >= most_) {
    CO_RETURN_IF_ERROR(co_await sort());
    keep_first();
    if (!held_.exceeds(share_)) co_return Status();
  }
  if (context_.files == nullptr) co_return context_.memory.check();
  co_return co_await write_part();
}

Task<Status> RowSorter::sort() {
  order_.resize(rows_.rows());
  for (uint32_t i = 0; i < order_.size(); ++i) order_[i].item = i;
  return runtime::ranked_sort(&order_, RowRanks(keys_, rows_, context_),
                              [this] { return breathe(context_); });
}

// They lie all over memory, so later ones are fetched ahead: first the row, then its long values.
std::span<const Datum> RowSorter::sorted_row(size_t at) const {
  constexpr size_t kAhead = 8;
  if (at + 2 * kAhead < order_.size()) {
    for (const Datum& v : rows_.row(order_[at + 2 * kAhead].item)) __builtin_prefetch(&v);
    for (const Datum& v : rows_.row(order_[at + kAhead].item))
      if (v.heap_bytes() > 0) __builtin_prefetch(v.as_bytes().data());
  }
  return rows_.row(order_[at].item);
}

void RowSorter::keep_first() {
  const size_t count = std::min<uint64_t>(bound_, order_.size());
  RowStore kept(width_);
  size_t bytes = 0;
  for (size_t i = 0; i < count; ++i) {
    kept.add(sorted_row(i));
    bytes += kept.last_bytes() + 2 * sizeof(runtime::Ranked);
  }
  rows_ = std::move(kept);
  has_first_ = count > 0 && count == bound_;
  if (has_first_) last_rank_ = rank_of(keys_[0], rows_.row(count - 1)[keys_[0].slot]);
  order_.clear();
  held_.remove(held_.bytes() - bytes);
}

Task<Status> RowSorter::write_part() {
  if (rows_.rows() == 0) co_return Status();
  CO_RETURN_IF_ERROR(co_await sort());
  if (file_ == nullptr) {
    auto opened = co_await context_.files->open(context_.temporary_use);
    if (!opened.ok()) co_return opened.status();
    file_ = std::move(*opened);
  }
  MARK("sql: a sort goes on in a temporary file");
  auto part = std::make_unique<TemporaryRows>(file_, TemporaryRows::block_bytes_of(share_));
  for (size_t i = 0; i < order_.size() && i < bound_; ++i) {
    part->add(sorted_row(i));
    if (part->full()) CO_RETURN_IF_ERROR(co_await part->write());
  }
  CO_RETURN_IF_ERROR(co_await part->write());
  parts_.push_back(std::move(part));
  has_first_ = false;
  rows_.clear();
  order_.clear();
  held_.clear();
  co_return context_.cancel.status();
}

// A merge holds a block of each part, and a block is at least one row. All but the largest block
// must fit into half of the share.
size_t RowSorter::parts_at_once(size_t from) const {
  size_t count = 0, bytes = 0, largest = 0;
  for (; from + count < parts_.size() && count < kPartsAtOnceMax; ++count) {
    const size_t block = parts_[from + count]->largest_block();
    bytes += block;
    largest = std::max(largest, block);
    if (count >= 2 && bytes - largest > share_ / 2) break;
  }
  return count;
}

// Makes one part of several that follow one another.
Task<Status> RowSorter::merge_parts() {
  auto opened = co_await context_.files->open(context_.temporary_use);
  if (!opened.ok()) co_return opened.status();
  const size_t block_bytes = TemporaryRows::block_bytes_of(share_);
  std::vector<std::unique_ptr<TemporaryRows>> merged;
  for (size_t from = 0; from < parts_.size();) {
    const auto group = std::span(parts_).subspan(from, parts_at_once(from));
    from += group.size();
    Merge merge(keys_, group, width_);
    CO_RETURN_IF_ERROR(co_await merge.start());
    auto part = std::make_unique<TemporaryRows>(*opened, block_bytes);
    while (!merge.done() && part->rows() < bound_) {
      part->add(merge.row());
      if (part->full()) CO_RETURN_IF_ERROR(co_await part->write());
      if (!merge.step()) CO_RETURN_IF_ERROR(co_await merge.advance_first());
    }
    CO_RETURN_IF_ERROR(co_await part->write());
    CO_RETURN_IF_ERROR(context_.cancel.status());
    merged.push_back(std::move(part));
  }
  parts_ = std::move(merged);
  file_ = std::move(*opened);
  co_return Status();
}

Task<Status> RowSorter::finish() {
  if (parts_.empty()) co_return co_await sort();
  CO_RETURN_IF_ERROR(co_await write_part());
  rows_ = RowStore(width_);
  order_ = {};
  while (parts_at_once(0) < parts_.size()) CO_RETURN_IF_ERROR(co_await merge_parts());
  for (const auto& part : parts_) held_.add(part->largest_block());
  merge_ = std::make_unique<Merge>(keys_, parts_, width_);
  co_return co_await merge_->start();
}

Task<Status> RowSorter::next(RowBatch* out) {
  if (merge_ == nullptr) {
    for (; given_ < order_.size() && !out->full(); ++given_) {
      std::span<const Datum> from = sorted_row(given_);
      std::copy(from.begin(), from.end(), out->add().begin());
    }
    co_return Status();
  }
  for (; !merge_->done() && given_ < bound_ && !out->full(); ++given_) {
    std::span<const Datum> from = merge_->row();
    std::copy(from.begin(), from.end(), out->add().begin());
    out->pin(merge_->block(), merge_->block()->size());
    if (!merge_->step()) CO_RETURN_IF_ERROR(co_await merge_->advance_first());
  }
  co_return Status();
}

}  // namespace quorate::sql
