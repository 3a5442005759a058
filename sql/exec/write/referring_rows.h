// Finds the children of a parent: by an index if the foreign key has one, else by a scan, which
// serves many parents at once.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <map>

#include "sql/exec/look_ahead.h"

namespace quorate::sql {

// A referenced key, in the order of the step's columns. No value is null.
using KeyValues = std::vector<Datum>;
using PrimaryKeys = std::vector<Bytes>;

// How many keys one search of this step can serve.
size_t keys_per_search(const ChildStep& step);

// The rows that refer to each key. It answers for the first key, and for some of the next
// ones. Of each it may give just `enough`.
runtime::Task<Result<std::vector<PrimaryKeys>>> referring_rows(ExecContext* context,
                                                               const ChildStep* step,
                                                               std::vector<KeyValues> keys,
                                                               size_t enough);

// A referenced key that a statement has deleted or changed. It holds the row's lock.
struct PendingChild {
  const TableWrite* parent;
  const ChildStep* step;
  KeyValues values;
  KeyValues updated;  // what it has become; empty: deleted
  bool deleted;

  ForeignKeyAction action() const { return deleted ? step->on_delete : step->on_update; }
  bool removes() const { return deleted && action() == ForeignKeyAction::kCascade; }
  bool writes() const {
    return action() != ForeignKeyAction::kNoAction && action() != ForeignKeyAction::kRestrict;
  }
};

class SoughtKeys;

// The searches of one statement. It keeps what a scan has found for later parents.
class ChildSearch {
 public:
  explicit ChildSearch(ExecContext* context);
  ~ChildSearch();

  // The parents that the caller asks for next, in this order and at one snapshot. Their searches share
  // round trips, and so do the locks on their children.
  void begin_group(std::span<const PendingChild> parents);
  // All children of `parent` if its action writes, else at least one. The caller asks for `later`
  // next, in that order, and tells of every write until then.
  runtime::Task<Result<PrimaryKeys>> children_of(const PendingChild* parent,
                                                 std::span<const PendingChild> later);
  // Locks the children that were found, and gives their rows.
  runtime::Task<Result<range::RowSet>> lock_children(const PendingChild* parent, PrimaryKeys keys);
  // Calls `each(parent, rows, row)` for the children that lock_children() has locked for later parents,
  // once.
  template <class Each>
  void visit_locked_ahead(Each each) {
    for (const auto& [parent, key] : std::exchange(locked_ahead_, {})) {
      if (const auto at = locked_.find(key); at != locked_.end() && at->second)
        each(*parent, locked_rows_, *at->second);
    }
  }
  void note_removed(Oid table, BytesView primary, std::span<const Datum> row);
  void note_written(Oid table, BytesView primary, std::span<const Datum> row);

 private:
  size_t place_of(const PendingChild* parent) const {
    return static_cast<size_t>(parent - group_.data());
  }
  runtime::Task<Status> scan_for(const PendingChild* parent, std::span<const PendingChild> later);
  runtime::Task<Status> add_later_children(const PendingChild* parent, PrimaryKeys* keys);
  void outdate_locked(BytesView primary);
  bool take_locked(const PrimaryKeys& keys, range::RowSet* out) const;

  ExecContext* context_;
  std::span<const PendingChild> group_;
  Foresight later_parents_;
  // Children that were locked ahead for the parents before `locked_until_`.
  range::RowSet locked_rows_;
  // Their places there. None: the statement has written the row since.
  absl::flat_hash_map<Bytes, std::optional<size_t>> locked_;
  std::vector<std::pair<const PendingChild*, Bytes>> locked_ahead_;  // those that will be updated
  size_t locked_until_ = 0;
  bool locks_ahead_ = true;  // false: the rows are too large
  std::map<const ChildStep*, const PendingChild*> scanned_in_group_;  // by the group's first parent
  std::map<Oid, std::map<const ChildStep*, std::unique_ptr<SoughtKeys>>> scans_;  // by child
  size_t scans_kept_ = 0;
};

}  // namespace quorate::sql
