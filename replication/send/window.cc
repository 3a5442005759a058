#include "replication/send/window.h"

#include "base/ordered_encoding.h"
#include "range/change_record_key.h"
#include "range/interleaving.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/xmin.h"

namespace quorate::replication {

using runtime::Task;
using sql::Datum;

namespace {

using WindowKind = ChangeWindow::Entry::Kind;

constexpr size_t kCatalogVersionsOfWindowMax = 100'000;
// A sorted row: its place, its kind and count as one number, its bytes or key, before, after.
constexpr uint32_t kEntryWidth = 5, kDeletionWidth = 3;
// A place is the microsecond, then one bit that is clear for announcements, the logical part, and a rank.
constexpr int kEntryRankBits = 3, kEntryKindBits = 3;
constexpr int kPlaceInMicrosecondBits = 1 + Timestamp::kLogicalBits + kEntryRankBits;

std::optional<BytesView> version_value(const range::RowSet& rows, size_t i) {
  return rows.present(i) ? std::optional(rows.value(i)) : std::nullopt;
}

std::optional<BytesView> sorted_value(const Datum& value) {
  return value.is_null() ? std::nullopt : std::optional(value.as_bytes());
}

Datum value_to_sort(std::optional<BytesView> value) {
  return value ? Datum::view(*value) : Datum::null();
}

uint64_t place_in_microsecond(const ChangeWindow::Entry& entry) {
  const bool announces = entry.kind <= WindowKind::kNetChanges;
  const uint64_t rank = entry.kind == WindowKind::kNet       ? 2 + entry.change.rank()
                        : entry.kind == WindowKind::kCatalog ? 1
                                                             : 0;
  const uint64_t part = announces ? 0 : uint64_t{1} << Timestamp::kLogicalBits;
  return (part | entry.at.logical()) << kEntryRankBits | rank;
}

TableId storage_of_version(BytesView key) {
  TableId storage;
  IndexId index;
  BytesView rest;
  const Bytes seen = range::keys::index_form(key);
  CHECK(range::keys::parse_table_key(seen, storage, index, rest));
  return storage;
}

}  // namespace

ChangeWindow::ChangeWindow(const History& history, sql::ExecContext& exec, size_t share,
                           Timestamp after, Timestamp upto)
    : history_(history),
      exec_(exec),
      after_(after),
      upto_(upto),
      by_time_(1, sql::SortKey{.type = sql::Type{sql::oid::kInt8}}),
      by_key_{by_time_[0], sql::SortKey{.slot = 1, .type = sql::Type{sql::oid::kBytea}}},
      sorter_(exec, by_time_, kEntryWidth, share - share / 4),
      deletions_(exec, by_key_, kDeletionWidth, share / 4) {}

// The sort is stable, and versions come by key. So their order does not depend on the window's bounds,
// and records come in the order in which they are announced.
void ChangeWindow::add(const Entry& entry) {
  const uint64_t place = (entry.at.micros() - after_.micros()) << kPlaceInMicrosecondBits |
                         place_in_microsecond(entry);
  const uint64_t what = entry.count << kEntryKindBits | static_cast<uint64_t>(entry.kind);
  const bool is_change = entry.kind == Entry::Kind::kSole || entry.kind == Entry::Kind::kNet;
  sorter_.add(std::array{Datum::of_int(static_cast<int64_t>(place)),
                         Datum::of_int(static_cast<int64_t>(what)),
                         Datum::view(is_change ? entry.change.key : entry.bytes),
                         value_to_sort(entry.change.before), value_to_sort(entry.change.after)});
  ++size_;
  earliest_ = std::min(earliest_, entry.at);
  latest_.forward(entry.at);
}

void ChangeWindow::add_change(Entry::Kind kind, Timestamp at, const StoredChange& change) {
  // An undone commit repeats the version before it. A real update has another xmin.
  if (change.before == change.after) return;
  // A net update may have to be sent as a delete and an insert.
  const bool is_sole = kind == Entry::Kind::kSole;
  add({is_sole ? Entry::Kind::kTransaction : Entry::Kind::kNetChanges, at,
       !is_sole && change.before && change.after ? uint64_t{2} : uint64_t{1}});
  add({.kind = kind, .at = at, .change = change});
}

void ChangeWindow::add_deletion(Timestamp at, BytesView key, std::optional<BytesView> before) {
  deletions_.add(std::array{Datum::of_int(static_cast<int64_t>(at.packed - after_.packed)),
                            Datum::view(key), value_to_sort(before)});
  earliest_ = std::min(earliest_, at);
  latest_.forward(at);
}

Task<Status> ChangeWindow::relieve() {
  if (sorter_.full()) CO_RETURN_IF_ERROR(co_await sorter_.relieve());
  if (deletions_.full()) CO_RETURN_IF_ERROR(co_await deletions_.relieve());
  co_return Status();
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

Task<Status> ChangeWindow::follow_catalog(const Decoder* decoder, CatalogVersion catalog,
                                          std::deque<Timestamp> times, ReadTables* tables) {
  for (const Timestamp at : times) {
    const CatalogVersion earlier = catalog;
    CO_ASSIGN_OR_RETURN(catalog, co_await history_.catalog(earlier, at));
    if (catalog == earlier) continue;
    steps_.push_back({at, {}});
    const std::vector<sql::TablePtr> wanted = decoder->tables(*catalog);
    const PlantedBugs& planted = exec_.client->planted;
    if (!planted.has<"feed_misses_new_storage">())
      tables->follow(at, planted.has<"rewrite_sent">() ? *catalog : *earlier, wanted);
    for (const sql::TablePtr& table : wanted) {
      const sql::TablePtr old = earlier->table(table->oid);
      if (old == nullptr && !table->partition_key)
        CO_RETURN_IF_ERROR(co_await add_earlier_rows(table, at));
      if (old != nullptr && old->storage != table->storage && !sql::is_rewritten(*old, *table))
        steps_.back().truncated.push_back(table->storage);
    }
    CO_RETURN_IF_ERROR(co_await sql::breathe(exec_));
  }
  co_return Status();
}

void ChangeWindow::add_catalog_step(const CatalogStep& step) {
  Bytes unrecorded;
  for (const TableId storage : step.truncated)
    if (!recorded_storage_.contains(storage) && !is_unpublished(step.at, storage))
      put_ordered_u64(storage.value, unrecorded);
  if (!unrecorded.empty()) add({Entry::Kind::kNetChanges, step.at, 1});
  add({.kind = Entry::Kind::kCatalog, .at = step.at, .bytes = unrecorded});
}

// A restore writes rows before the catalog names their table. They count as inserted with it.
Task<Status> ChangeWindow::add_earlier_rows(sql::TablePtr table, Timestamp at) {
  for (KeySpan rest = KeySpan::prefix(sql::primary_prefix(*table)); !rest.empty();) {
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await history_.scan(&rest, at.prev()));
    for (size_t i = 0; i < rows.size(); ++i) {
      const Bytes key = range::keys::stored_key(rows.key(i));
      add_change(Entry::Kind::kNet, at, {key, std::nullopt, rows.value(i)});
    }
    CO_RETURN_IF_ERROR(co_await relieve());
  }
  co_return Status();
}

Status ChangeWindow::add_piece(BytesView key, Timestamp at, BytesView piece) {
  const bool is_first = range::keys::change_record_piece(key) == 0;
  add({.kind = is_first ? Entry::Kind::kFirstPiece : Entry::Kind::kNextPiece,
       .at = at,
       .bytes = piece});
  if (is_first) {
    if (record_.ends_within_entry()) return corruption("a change record lacks its last piece");
    ASSIGN_OR_RETURN(const sql::RecordHead head, sql::take_record_head(&piece));
    add({Entry::Kind::kTransaction, at, head.entries});
    recorded_storage_.insert(head.new_storage.begin(), head.new_storage.end());
    late_in_record_.clear();
    for (const sql::LateTable& table : head.late) {
      late_[{at, table.storage}].insert(table.xmin);
      if (sends_unpublished_) late_in_record_.insert(table.storage);
    }
  }
  for (record_.add(piece);;) {
    ASSIGN_OR_RETURN(const std::optional<sql::RecordEntry> entry, record_.next());
    if (!entry) return Status();
    if (entry->old_key.empty()) continue;
    const Bytes deleted = range::keys::stored_key(entry->old_key);
    if (tables_->version_of(deleted, at) != ReadTables::Version::kUnwanted &&
        (late_in_record_.empty() || !late_in_record_.contains(storage_of_version(deleted))))
      add_deletion(at, deleted, std::nullopt);
  }
}

bool ChangeWindow::is_unpublished(Timestamp at, TableId storage) const {
  return !sends_unpublished_ && late_.contains({at, storage});
}

// None if the version is not wanted, or if a record describes it. A deletion can't tell the latter.
std::optional<WindowKind> ChangeWindow::kind_of_version(const range::RowSet& page, size_t i) const {
  const sql::RowNote note = page.present(i) ? sql::row_note_of(page.value(i)) : sql::RowNote::kNone;
  if (note == sql::RowNote::kRecorded && steps_.empty() && late_.empty()) return std::nullopt;
  const Timestamp at = page.ts(i);
  const ReadTables::Version version = tables_->version_of(page.key(i), at);
  if (version == ReadTables::Version::kUnwanted) return std::nullopt;
  if (version == ReadTables::Version::kChange && note == sql::RowNote::kSoleChange)
    return Entry::Kind::kSole;
  // Records with new storage or late tables lie in the shared home, which has been read by now.
  const TableId storage = storage_of_version(page.key(i));
  if (is_unpublished(at, storage)) return std::nullopt;
  const auto late = late_.find({at, storage});
  const bool is_described =
      version == ReadTables::Version::kOfNewStorage
          ? recorded_storage_.contains(storage)
          : note == sql::RowNote::kRecorded &&
                (late == late_.end() || !late->second.contains(sql::xmin_of(page.value(i))));
  return is_described ? std::nullopt : std::optional(Entry::Kind::kNet);
}

// A key's versions descend, and may go on in the following page. What its oldest one replaced is read.
Task<Status> ChangeWindow::add_page(const range::RowSet* page, const range::RowSet* following) {
  struct Version {
    size_t index = 0;
    std::optional<Entry::Kind> kind;  // none: a piece of a record
    bool oldest = false;
    std::optional<BytesView> before;
  };
  std::vector<Version> versions;
  std::vector<Bytes> keys;
  const auto is_piece = [&](size_t i) {
    return page->present(i) && range::keys::is_change_record(page->key(i)) &&
           tables_->wants_record(page->key(i), page->ts(i));
  };
  for (size_t i = 0; i < page->size(); ++i) {
    if (is_piece(i)) {
      versions.push_back({i, std::nullopt, false, std::nullopt});
      continue;
    }
    const std::optional<Entry::Kind> kind = kind_of_version(*page, i);
    if (!kind) continue;
    const size_t next = (i + 1) % page->size();
    const range::RowSet& rows = next == 0 ? *following : *page;
    const bool oldest = rows.size() == 0 || rows.key(next) != page->key(i);
    versions.push_back({i, kind, oldest, oldest ? std::nullopt : version_value(rows, next)});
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
    const BytesView key = page->key(v.index);
    const Timestamp at = page->ts(v.index);
    if (!v.kind)
      CO_RETURN_IF_ERROR(add_piece(key, at, page->value(v.index)));
    else if (page->present(v.index))
      add_change(*v.kind, at, {key, v.before, page->value(v.index)});
    else if (v.before)
      add_deletion(at, key, v.before);
    if (is_full()) CO_RETURN_IF_ERROR(co_await relieve());
  }
  co_return co_await sql::breathe(exec_);
}

// No page holds keys of two spans.
Task<Status> ChangeWindow::add_versions() {
  const auto changes = History::changes(tables_->spans(), after_, upto_);
  CO_ASSIGN_OR_RETURN(range::RowSet page, co_await history_.next(changes));
  while (page.size() > 0) {
    CO_ASSIGN_OR_RETURN(range::RowSet following, co_await history_.next(changes));
    CO_RETURN_IF_ERROR(co_await add_page(&page, &following));
    page = std::move(following);
  }
  if (record_.ends_within_entry()) co_return corruption("a change record lacks its last piece");
  co_return Status();
}

Task<Status> ChangeWindow::add_unrecorded_deletions() {
  CO_RETURN_IF_ERROR(co_await deletions_.finish());
  Timestamp at;
  Bytes key;
  std::optional<Bytes> before;
  bool is_recorded = false;
  const auto end_key = [&] {
    if (before && !is_recorded) add_change(Entry::Kind::kNet, at, {key, *before, std::nullopt});
    before.reset();
    is_recorded = false;
  };
  for (;;) {
    batch_.reset(kDeletionWidth);
    CO_RETURN_IF_ERROR(co_await deletions_.next(&batch_));
    if (batch_.rows() == 0) break;
    for (size_t i = 0; i < batch_.rows(); ++i) {
      const std::span<const Datum> row = batch_.row(i);
      const Timestamp time(after_.packed + static_cast<uint64_t>(row[0].as_int()));
      if (time != at || row[1].as_bytes() != key) end_key();
      at = time;
      key = row[1].as_bytes();
      if (row[2].is_null())
        is_recorded = !exec_.client->planted.has<"deletion_sent_twice">();
      else
        before = row[2].as_bytes();
    }
    if (sorter_.full()) CO_RETURN_IF_ERROR(co_await sorter_.relieve());
    CO_RETURN_IF_ERROR(co_await sql::breathe(exec_));
  }
  end_key();
  deletions_.clear();
  co_return Status();
}

Task<Result<uint64_t>> ChangeWindow::read(const Decoder* decoder, CatalogVersion catalog,
                                          const ReadTables* tables) {
  CO_ASSIGN_OR_RETURN(std::deque<Timestamp> times, co_await catalog_times());
  sends_unpublished_ = decoder->sends_unpublished();
  ReadTables changing;
  tables_ = times.empty() ? tables : &(changing = *tables);
  if (!times.empty())
    CO_RETURN_IF_ERROR(co_await follow_catalog(decoder, catalog, std::move(times), &changing));
  CO_RETURN_IF_ERROR(co_await add_versions());
  tables_ = nullptr;
  CO_RETURN_IF_ERROR(co_await add_unrecorded_deletions());
  for (const CatalogStep& step : steps_) add_catalog_step(step);
  CO_RETURN_IF_ERROR(co_await sorter_.finish());
  co_return size_;
}

Task<Result<std::span<const ChangeWindow::Entry>>> ChangeWindow::next() {
  CO_RETURN_IF_ERROR(co_await sql::breathe(exec_));
  batch_.reset(kEntryWidth);
  CO_RETURN_IF_ERROR(co_await sorter_.next(&batch_));
  entries_.clear();
  constexpr uint32_t kLogicalMask = (1u << Timestamp::kLogicalBits) - 1;
  for (size_t i = 0; i < batch_.rows(); ++i) {
    const std::span<const Datum> row = batch_.row(i);
    const auto place = static_cast<uint64_t>(row[0].as_int());
    const auto what = static_cast<uint64_t>(row[1].as_int());
    Entry& entry = entries_.emplace_back();
    entry.kind = static_cast<Entry::Kind>(what & ((1u << kEntryKindBits) - 1));
    entry.at =
        Timestamp::from_micros(after_.micros() + (place >> kPlaceInMicrosecondBits),
                               static_cast<uint32_t>(place >> kEntryRankBits) & kLogicalMask);
    entry.count = what >> kEntryKindBits;
    entry.bytes = row[2].as_bytes();
    entry.change = {entry.bytes, sorted_value(row[3]), sorted_value(row[4])};
  }
  co_return std::span<const Entry>(entries_);
}

}  // namespace quorate::replication
