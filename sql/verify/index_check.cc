#include "sql/verify/index_check.h"

#include "runtime/fiber.h"
#include "sql/exec/write/deferrable_keys.h"
#include "sql/exec/write/exclusion.h"

namespace quorate::sql::verify {

class IndexCheck::ExtraPass final : public Pass {
 public:
  ExtraPass(const IndexCheck& check, size_t index)
      : check_(check), v_(check.v_), table_(check.table_), index_(index) {}
  std::string phase() const override { return "checking index " + name(); }

  Result<bool> step() override {
    if (counted_.empty()) return follow_entries();
    ASSIGN_OR_RETURN(const size_t more, v_.scan(&counted_, nullptr));
    count_ += more;
    if (!counted_.empty()) return true;
    v_.progress->rows_done = 0;
    return count_ != check_.tallies_[index_].found;
  }

 private:
  using Keys = std::set<Bytes, std::less<>>;
  const std::string& name() const { return check_.descriptor(index_).name; }

  Result<bool> follow_entries() {
    std::map<Bytes, Keys> by_row;
    RETURN_IF_ERROR(v_.scan(&followed_, [&](BytesView key, BytesView value) {
      Bytes row_key;
      if (table_.row_key_of(index_, key, value, &row_key).ok())
        by_row[row_key].emplace(key);
      else
        report({}, key, " cannot be decoded.");
      return Status();
    }));
    std::vector<Bytes> row_keys;
    row_keys.reserve(by_row.size());
    for (const auto& [row_key, keys] : by_row) row_keys.push_back(row_key);
    RETURN_IF_ERROR(v_.get(row_keys, [&](size_t at, const BytesView* value) {
      return judge(row_keys[at], value, &by_row[row_keys[at]]);
    }));
    return !followed_.empty();
  }

  // `keys`: entries that point to the row. What can't be decoded or computed was reported before.
  Status judge(BytesView row_key, const BytesView* value, Keys* keys) {
    if (value != nullptr) {
      std::vector<Datum> row;
      Bytes whole;
      ASSIGN_OR_RETURN(const BytesView stored, v_.with_large_values(row_key, *value, &whole));
      if (!table_.decode(row_key, stored, &row).ok()) return {};
      const Status computed = check_.entries(index_, row_key, row, [&](Entry& e) {
        keys->erase(e.key);
        return Status();
      });
      if (!computed.ok()) return is_fault_of_row(computed) ? Status() : computed;
    }
    for (const Bytes& key : *keys)
      report(row_key, key, value != nullptr ? " does not match its row." : " has no row.");
    return {};
  }

  void report(BytesView row_key, BytesView key, const char* what) {
    v_.report(problem::kExtraEntry, table_, name(), row_key, check_.entry_text(index_, key) + what);
  }

  const IndexCheck& check_;
  Verification& v_;
  const StoredTable& table_;
  const size_t index_;
  KeySpan counted_ = table_.span(index_), followed_ = counted_;  // what is left
  uint64_t count_ = 0;
};

class IndexCheck::DuplicatePass final : public Pass {
 public:
  DuplicatePass(const IndexCheck& check, size_t index)
      : check_(check), v_(check.v_), table_(check.table_), index_(index), sorted_(v_) {}
  std::string phase() const override {
    return "checking unique key " + check_.descriptor(index_).name;
  }

  Result<bool> step() override {
    if (rest_.empty())
      return sorted_.next([this](BytesView key, BytesView row_key) { return judge(key, row_key); });
    RETURN_IF_ERROR(v_.scan_rows(table_, &rest_, [this](BytesView key, std::span<const Datum> row) {
      return add(key, row);
    }));
    return true;
  }

 private:
  Status add(BytesView row_key, std::span<const Datum> row) {
    Bytes key;
    if (check_.descriptor(index_).deferrable != Deferrable::kNo) {
      if (const Result<Bytes> prefix = unique_prefix(*table_.codec, index_, row); prefix.ok())
        key = *prefix;
    } else {
      const Status computed = check_.entries(index_, row_key, row, [&](Entry& e) {
        if (e.unique) key = std::move(e.key);
        return Status();
      });
      if (!computed.ok() && !is_fault_of_row(computed)) return computed;
    }
    return key.empty() ? Status() : sorted_.add(key, row_key);
  }

  Status judge(BytesView key, BytesView row_key) {
    if (key != key_) {
      key_ = key;
      first_row_ = row_key;
      return {};
    }
    v_.report(problem::kUnique, table_, check_.descriptor(index_).name, row_key,
              "Key " + table_.key_text(index_, key) + " is also in the row " +
                  table_.key_text(0, first_row_) + ".");
    return {};
  }

  const IndexCheck& check_;
  Verification& v_;
  const StoredTable& table_;
  const size_t index_;
  KeySpan rest_ = table_.span(0);
  SortedKeys sorted_;
  Bytes key_, first_row_;
};

class IndexCheck::ExclusionPass final : public Pass {
 public:
  ExclusionPass(const IndexCheck& check, size_t index)
      : v_(check.v_),
        table_(check.table_),
        exclusion_(*table_.codec, check.expressions_, index, v_.eval()) {}
  std::string phase() const override {
    return "checking exclusion constraint " + exclusion_.descriptor().name;
  }

  // It ends at what can't be decoded or computed, which was reported before.
  Result<bool> step() override {
    const auto found = runtime::Fiber::wait(sweep_.next(&v_.host.reader()));
    if (const Status& s = found.status(); !s.ok())
      return s.code() == StatusCode::kCorruption || is_fault_of_row(s) ? Result<bool>(false) : s;
    for (const auto& [row, other] : *found)
      v_.report(problem::kExclusion, table_, exclusion_.descriptor().name, row.key,
                "Key " + exclusion_.key_text(row) + " conflicts with the row " +
                    table_.key_text(0, other.key) + ".");
    return !sweep_.done();
  }

 private:
  Verification& v_;
  const StoredTable& table_;
  const Exclusion exclusion_;
  ExclusionSweep sweep_{exclusion_};
};

Status IndexCheck::compile() {
  ASSIGN_OR_RETURN(expressions_, TableExpressions::compile(table_.table, v_.catalog));
  return {};
}

Status IndexCheck::entries(size_t index, BytesView row_key, std::span<const Datum> row,
                           const std::function<Status(Entry&)>& visit) const {
  const TableDescriptor& t = *table_.table;
  Entry entry;
  if (!is_gin(descriptor(index))) {
    ASSIGN_OR_RETURN(const auto made, expressions_.encode(*table_.codec, index, row, v_.eval(),
                                                          &entry.key, &entry.value));
    entry.unique = made == TableExpressions::Entry::kUnique;
    return made == TableExpressions::Entry::kNone ? Status() : visit(entry);
  }
  ASSIGN_OR_RETURN(const GinTerms terms, expressions_.terms(t, index, row, v_.eval()));
  for (uint64_t term : terms) {
    ASSIGN_OR_RETURN(entry.key, gin_key(t, index, term, row_key));
    entry.value = kGinValue;
    RETURN_IF_ERROR(v_.tick());
    RETURN_IF_ERROR(visit(entry));
  }
  return {};
}

// A term is a hash, which tells nothing.
std::string IndexCheck::entry_text(size_t index, BytesView key) const {
  return !is_btree(descriptor(index)) ? "An entry" : "The entry " + table_.key_text(index, key);
}

Status IndexCheck::add_row(BytesView key, std::span<const Datum> row) {
  for (size_t index = 1; index < tallies_.size(); ++index) {
    Status read;
    const Status computed = entries(index, key, row, [&](Entry& e) {
      expected_bytes_ += e.value.size();
      keys_.push_back(std::move(e.key));
      expected_.push_back({index, std::move(e.value), Bytes(key)});
      if (keys_.size() >= kPendingKeysMax || expected_bytes_ >= limits::kScanBytesMax)
        read = look_up();
      return read;
    });
    if (computed.ok()) continue;
    if (!read.ok() || !is_fault_of_row(computed)) return computed;
    missing(index, key, "The entry cannot be computed. " + error_detail(computed));
  }
  return {};
}

Status IndexCheck::look_up() {
  RETURN_IF_ERROR(v_.get(keys_, [this](size_t at, const BytesView* value) {
    compare(expected_[at], keys_[at], value);
    return Status();
  }));
  keys_.clear();
  expected_.clear();
  expected_bytes_ = 0;
  return {};
}

void IndexCheck::compare(const Expected& expected, BytesView key, const BytesView* value) {
  const size_t index = expected.index;
  if (value == nullptr)
    return missing(index, expected.row_key, entry_text(index, key) + " is not in the index.");
  const bool same = *value == expected.value;
  if (Bytes row_key; !same && (!table_.row_key_of(index, key, *value, &row_key).ok() ||
                               row_key != expected.row_key))
    return missing(index, expected.row_key, entry_text(index, key) + " points to another row.");
  ++tallies_[index].found;
  if (!same)
    v_.report(problem::kWrongEntry, table_, descriptor(index).name, expected.row_key,
              entry_text(index, key) + " holds other values than its row.");
}

// Once for a row, however many entries it has.
void IndexCheck::missing(size_t index, BytesView row_key, std::string detail) {
  if (descriptor(index).state != SchemaState::kPublic || tallies_[index].last_missing == row_key)
    return;
  tallies_[index].last_missing = row_key;
  v_.report(problem::kMissingEntry, table_, descriptor(index).name, row_key, std::move(detail));
}

Status IndexCheck::finish(Passes* later) {
  RETURN_IF_ERROR(look_up());
  for (size_t index = 1; index < tallies_.size(); ++index) {
    const IndexDescriptor& d = descriptor(index);
    later->push_back(std::make_unique<ExtraPass>(*this, index));
    if (d.excludes()) later->push_back(std::make_unique<ExclusionPass>(*this, index));
    const bool proved = d.unique && tallies_[index].last_missing.empty();
    if (d.declared_unique() && d.state == SchemaState::kPublic && !proved)
      later->push_back(std::make_unique<DuplicatePass>(*this, index));
  }
  return {};
}

}  // namespace quorate::sql::verify
