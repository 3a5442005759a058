#include "replication/send/window.h"

#include "range/interleaving.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/index_keys.h"

namespace quorate::replication {

using runtime::Task;
using sql::Datum;

namespace {

constexpr size_t kFeedSpansMax = 16;
constexpr size_t kCatalogVersionsOfWindowMax = 100'000;
// A sorted row: timestamp and rank as one number, key, before, after.
constexpr uint32_t kEntryWidth = 4;
constexpr int kEntryRankBits = 2;

std::optional<BytesView> version_value(const range::RowSet& rows, size_t i) {
  return rows.present(i) ? std::optional(rows.value(i)) : std::nullopt;
}

std::optional<BytesView> sorted_value(const Datum& value) {
  return value.is_null() ? std::nullopt : std::optional(value.as_bytes());
}

}  // namespace

void IndexSet::add(const std::vector<sql::TablePtr>& tables) {
  for (const sql::TablePtr& table : tables) prefixes_.insert(sql::primary_prefix(*table));
}

bool IndexSet::contains(BytesView stored_key) const {
  const Bytes key = range::keys::index_form(stored_key);
  const auto above = prefixes_.upper_bound(key);
  return above != prefixes_.begin() && key.starts_with(*std::prev(above));
}

std::vector<KeySpan> IndexSet::spans() const {
  std::vector<KeySpan> all, joined;
  for (const Bytes& prefix : prefixes_) {
    const KeySpan span = KeySpan::prefix(prefix);
    all.push_back(range::keys::in_index_form(prefix) ? range::keys::stored_hull(span) : span);
  }
  std::ranges::sort(all, {}, &KeySpan::start);
  const size_t each = (all.size() + kFeedSpansMax - 1) / kFeedSpansMax;
  for (size_t i = 0; i < all.size(); ++i) {
    if (i == 0 || (i % each == 0 && joined.back().end <= all[i].start))
      joined.push_back(all[i]);
    else
      joined.back().end = std::max(joined.back().end, all[i].end);
  }
  return joined;
}

ChangeWindow::ChangeWindow(const History& history, sql::ExecContext& exec, size_t share,
                           Timestamp after, Timestamp upto)
    : history_(history),
      exec_(exec),
      after_(after),
      upto_(upto),
      order_(1, sql::SortKey{.type = sql::Type{sql::oid::kInt8}}),
      sorter_(exec, order_, kEntryWidth, share) {}

// The sort is stable, and rows come by key. So their order does not depend on the window's bounds.
void ChangeWindow::add(const Entry& entry) {
  std::array<Datum, kEntryWidth> row;
  uint64_t place = (entry.at.packed - after_.packed) << kEntryRankBits;
  if (const auto& change = entry.change) {
    // An undone commit repeats the version before it. A real update has another xmin.
    if (change->before == change->after) return;
    place += 1 + change->rank();
    row[1] = Datum::view(change->key);
    if (change->before) row[2] = Datum::view(*change->before);
    if (change->after) row[3] = Datum::view(*change->after);
  }
  row[0] = Datum::of_int(static_cast<int64_t>(place));
  sorter_.add(row);
  ++size_;
  earliest_ = std::min(earliest_, entry.at);
  latest_.forward(entry.at);
}

// Ascending. This closes the catalog, so no table appears later that should have been read.
Task<Result<std::deque<Timestamp>>> ChangeWindow::catalog_times() {
  std::deque<Timestamp> times;
  const auto changes = History::changes(
      std::vector<KeySpan>(1, KeySpan::point(sql::catalog_store::head_key())), after_, upto_);
  for (;;) {
    CO_ASSIGN_OR_RETURN(const range::RowSet heads, co_await history_.next(changes));
    if (heads.size() == 0) co_return std::move(times);
    for (size_t i = 0; i < heads.size(); ++i) times.push_front(heads.ts(i));
    if (times.size() <= kCatalogVersionsOfWindowMax) continue;
    upto_ = Timestamp(end_lsn(times[kCatalogVersionsOfWindowMax - 1]));
    while (times.back() > upto_) times.pop_back();
  }
}

// A restore writes rows before the catalog names their table. They count as inserted with it.
Task<Status> ChangeWindow::add_earlier_rows(sql::TablePtr table, Timestamp at) {
  for (KeySpan rest = KeySpan::prefix(sql::primary_prefix(*table)); !rest.empty();) {
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await history_.scan(&rest, at.prev()));
    for (size_t i = 0; i < rows.size(); ++i) {
      const Bytes key = range::keys::stored_key(rows.key(i));
      add({at, StoredChange{key, std::nullopt, rows.value(i)}});
    }
    if (sorter_.full()) CO_RETURN_IF_ERROR(co_await sorter_.relieve());
  }
  co_return Status();
}

// A key's versions descend, and may go on in the following page. What its oldest one replaced is read.
Task<Status> ChangeWindow::add_page(const range::RowSet* page, const range::RowSet* following,
                                    const IndexSet* indexes) {
  struct Version {
    size_t index = 0;
    bool oldest = false;
    std::optional<BytesView> before;
  };
  std::vector<Version> versions;
  std::vector<Bytes> keys;
  for (size_t i = 0; i < page->size(); ++i) {
    if (!indexes->contains(page->key(i))) continue;
    const size_t next = (i + 1) % page->size();
    const range::RowSet& rows = next == 0 ? *following : *page;
    const bool oldest = rows.size() == 0 || rows.key(next) != page->key(i);
    versions.push_back({i, oldest, oldest ? std::nullopt : version_value(rows, next)});
    if (oldest) keys.emplace_back(page->key(i));
  }
  std::span<const Bytes> unread = keys;
  range::RowSet replaced;
  size_t used = 0;
  for (Version& v : versions) {
    if (v.oldest && used == replaced.size()) {
      CO_ASSIGN_OR_RETURN(replaced, co_await history_.get(unread, after_));
      unread = unread.subspan(replaced.size());
      used = 0;
    }
    if (v.oldest) v.before = version_value(replaced, used++);
    add({page->ts(v.index),
         StoredChange{page->key(v.index), v.before, version_value(*page, v.index)}});
    if (sorter_.full()) CO_RETURN_IF_ERROR(co_await sorter_.relieve());
  }
  co_return co_await sql::breathe(exec_);
}

Task<Status> ChangeWindow::add_versions(const IndexSet* indexes) {
  const auto changes = History::changes(indexes->spans(), after_, upto_);
  CO_ASSIGN_OR_RETURN(range::RowSet page, co_await history_.next(changes));
  while (page.size() > 0) {
    CO_ASSIGN_OR_RETURN(range::RowSet following, co_await history_.next(changes));
    CO_RETURN_IF_ERROR(co_await add_page(&page, &following, indexes));
    page = std::move(following);
  }
  co_return Status();
}

Task<Result<uint64_t>> ChangeWindow::read(const Decoder* decoder, CatalogVersion catalog,
                                          const IndexSet* indexes) {
  CO_ASSIGN_OR_RETURN(const std::deque<Timestamp> times, co_await catalog_times());
  IndexSet all;
  if (!times.empty()) all = *std::exchange(indexes, &all);
  for (const Timestamp at : times) {
    const CatalogVersion earlier = catalog;
    CO_ASSIGN_OR_RETURN(catalog, co_await history_.catalog(earlier, at));
    if (catalog == earlier) continue;
    add({at, std::nullopt});
    const std::vector<sql::TablePtr> tables = decoder->tables(*catalog);
    if (!exec_.client->planted.has<"feed_misses_new_storage">()) all.add(tables);
    for (const sql::TablePtr& table : tables) {
      if (earlier->table(table->oid) == nullptr)
        CO_RETURN_IF_ERROR(co_await add_earlier_rows(table, at));
    }
    CO_RETURN_IF_ERROR(co_await sql::breathe(exec_));
  }
  CO_RETURN_IF_ERROR(co_await add_versions(indexes));
  CO_RETURN_IF_ERROR(co_await sorter_.finish());
  co_return size_;
}

Task<Result<std::span<const ChangeWindow::Entry>>> ChangeWindow::next() {
  CO_RETURN_IF_ERROR(co_await sql::breathe(exec_));
  batch_.reset(kEntryWidth);
  CO_RETURN_IF_ERROR(co_await sorter_.next(&batch_));
  entries_.clear();
  for (size_t i = 0; i < batch_.rows(); ++i) {
    const std::span<const Datum> row = batch_.row(i);
    Entry& entry = entries_.emplace_back();
    entry.at.packed = after_.packed + (static_cast<uint64_t>(row[0].as_int()) >> kEntryRankBits);
    if (!row[1].is_null())
      entry.change = StoredChange{row[1].as_bytes(), sorted_value(row[2]), sorted_value(row[3])};
  }
  co_return std::span<const Entry>(entries_);
}

}  // namespace quorate::replication
