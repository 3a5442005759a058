#include "sql/verify/reference_check.h"

namespace quorate::sql::verify {

// Parents come first, without a row key, so each stands before the children that refer to it.
class ReferenceCheck::OrphanPass final : public Pass {
 public:
  explicit OrphanPass(ReferenceCheck& check) : check_(check), v_(check.v_), sorted_(v_) {}
  std::string phase() const override { return "checking foreign key " + check_.key_.name; }

  Result<bool> step() override {
    const size_t leaves = check_.tree_ ? check_.tree_->leaves().size() : 1;
    if (rest_.empty()) {
      if (begun_ > leaves)
        return sorted_.next([this](BytesView key, BytesView child) { return judge(key, child); });
      leaf_ = check_.tree_ && begun_ < leaves ? &check_.tree_->leaves()[begun_] : nullptr;
      table_ = leaf_ != nullptr  ? &v_.stored(leaf_->table)
               : begun_ < leaves ? check_.parent_
                                 : &check_.child_;
      rest_ = table_->span(0);
      ++begun_;
    }
    RETURN_IF_ERROR(v_.scan_rows(*table_, &rest_, [&](BytesView key, std::span<const Datum> row) {
      if (begun_ > leaves) return add_child(key, row);
      return leaf_ != nullptr ? add_parent(leaf_->from_leaf(row)) : add_parent(row);
    }));
    return true;
  }

 private:
  Status add_parent(std::span<const Datum> stored) {
    // Of the values that equal one of the child, parent_for() gives the first.
    std::vector<Datum> row(stored.begin(), stored.end());
    const IoContext& io = v_.eval()->io;
    for (const Column& c : check_.columns_) {
      Datum& value = row[c.of_parent];
      if (!c.conversion.ambiguous() || value.is_null()) continue;
      const std::optional<Datum> child = c.conversion.to_child(value, io);
      if (!child) return {};
      const std::vector<Datum> values = c.conversion.to_parent(*child, io);
      if (!values.empty()) value = values.front();
    }
    Bytes key;
    if (!check_.parent_->encode_prefix(check_.index_, row, &key).ok()) return {};
    return sorted_.add(key, {});
  }

  Status add_child(BytesView row_key, std::span<const Datum> row) {
    std::vector<Datum> parent;
    Bytes key;
    if (check_.nulls(row) > 0 || !check_.parent_for(row, &parent, &key)) return {};
    return sorted_.add(key, row_key);
  }

  Status judge(BytesView key, BytesView child) {
    if (child.empty()) last_parent_ = key;
    if (key != last_parent_) check_.orphan(child, check_.parent_->key_text(check_.index_, key));
    return {};
  }

  ReferenceCheck& check_;
  Verification& v_;
  SortedKeys sorted_;
  size_t begun_ = 0;  // scans: those of the parent's leaves, then that of the child
  const PartitionLeaf* leaf_ = nullptr;
  const StoredTable* table_ = nullptr;
  KeySpan rest_ = KeySpan::nothing();
  Bytes last_parent_;
};

Status ReferenceCheck::compile() {
  const Status broken =
      invalid_argument("foreign key \"" + key_.name + "\" refers to a key that does not exist");
  const TablePtr parent = v_.catalog->table(key_.referenced_table);
  if (parent == nullptr) return broken;
  const auto index =
      std::ranges::find(parent->indexes, key_.referenced_index, &IndexDescriptor::id);
  if (index == parent->indexes.end() || index->columns.size() != key_.columns.size()) return broken;
  parent_ = &v_.stored(parent);
  index_ = static_cast<size_t>(index - parent->indexes.begin());
  for (size_t i = 0; i < key_.columns.size(); ++i) {
    const ColumnDescriptor *from = child_.table->column(key_.columns[i]),
                           *to = parent->column(key_.referenced_columns[i]);
    if (from == nullptr || to == nullptr) return broken;
    positions_.push_back(child_.position_of(from->id));
    columns_.push_back(
        {positions_.back(), parent_->position_of(to->id), KeyConversion(from->type, to->type)});
    in_doubt_ |= columns_.back().conversion.ambiguous();
  }
  if (parent->partition_key) {
    ASSIGN_OR_RETURN(tree_, v_.tree(parent));
  }
  return {};
}

size_t ReferenceCheck::nulls(std::span<const Datum> row) const {
  return static_cast<size_t>(
      std::ranges::count_if(positions_, [&](uint32_t at) { return row[at].is_null(); }));
}

bool ReferenceCheck::parent_for(std::span<const Datum> child, std::vector<Datum>* row,
                                Bytes* key) const {
  row->resize(parent_->codec->row_width());
  for (const Column& c : columns_) {
    const std::vector<Datum> values = c.conversion.to_parent(child[c.of_child], v_.eval()->io);
    if (values.empty()) return false;
    (*row)[c.of_parent] = values.front();
  }
  return parent_->encode_prefix(index_, *row, key).ok();
}

Status ReferenceCheck::add_row(BytesView key, std::span<const Datum> row) {
  if (const size_t count = nulls(row); count > 0) {
    if (key_.match_full && count < columns_.size())
      v_.report(problem::kForeignKey, child_, key_.name, key,
                "Key " + child_.columns_text(positions_, row) +
                    " mixes null and other values, which MATCH FULL does not allow.");
    return {};
  }
  std::vector<Datum> parent;
  Bytes wanted;
  if (!parent_for(row, &parent, &wanted)) {
    orphan(key, child_.columns_text(positions_, row));
    return {};
  }
  if (in_doubt_) return {};
  Probe probe{parent_, index_, {}};
  if (tree_) {
    // A unique key holds all partition keys, and none of them is an expression.
    const PartitionLevel* last = nullptr;
    ASSIGN_OR_RETURN(const uint32_t at, tree_->route(parent, v_.eval(), &last));
    const PartitionLeaf* leaf = at == PartitionLeaf::kNone ? nullptr : &tree_->leaves()[at];
    in_doubt_ = leaf == nullptr || leaf->indexes[index_] == PartitionLeaf::kNone;
    if (in_doubt_) return {};
    probe.table = &v_.stored(leaf->table);
    probe.index = leaf->indexes[index_];
    RETURN_IF_ERROR(probe.table->encode_prefix(probe.index, leaf->to_leaf(parent), &wanted));
  }
  probes_.try_emplace(std::move(wanted), std::move(probe)).first->second.children.emplace_back(key);
  return ++waiting_ >= kPendingKeysMax ? look_up() : Status();
}

Status ReferenceCheck::look_up() {
  const std::map<Bytes, Probe> probes = std::exchange(probes_, {});
  waiting_ = 0;
  std::vector<Bytes> keys, row_keys;
  std::vector<size_t> entry_of;  // for each of row_keys
  keys.reserve(probes.size());
  for (const auto& [key, probe] : probes) keys.push_back(key);
  RETURN_IF_ERROR(v_.get(keys, [&](size_t at, const BytesView* value) {
    const Probe& probe = probes.at(keys[at]);
    if (value == nullptr && index_ == 0 && !tree_) {
      for (const Bytes& child : probe.children) orphan(child, parent_->key_text(0, keys[at]));
    } else if (value == nullptr) {
      in_doubt_ = true;
    } else if (probe.index != 0) {
      entry_of.push_back(at);
      in_doubt_ |=
          !probe.table->row_key_of(probe.index, keys[at], *value, &row_keys.emplace_back()).ok();
    }
    return Status();
  }));
  if (in_doubt_) return {};
  std::vector<Datum> row;
  Bytes own_key;
  return v_.get(row_keys, [&](size_t at, const BytesView* value) {
    const Bytes& key = keys[entry_of[at]];
    const Probe& probe = probes.at(key);
    in_doubt_ |= value == nullptr || !probe.table->decode(row_keys[at], *value, &row).ok() ||
                 !probe.table->encode_prefix(probe.index, row, &own_key).ok() || own_key != key;
    return Status();
  });
}

void ReferenceCheck::orphan(BytesView row_key, const std::string& values) {
  v_.report(problem::kForeignKey, child_, key_.name, row_key,
            "Key " + values + " is not present in table " + parent_->name + ".");
}

Status ReferenceCheck::finish(Passes* later) {
  if (!in_doubt_) RETURN_IF_ERROR(look_up());
  if (in_doubt_) later->push_back(std::make_unique<OrphanPass>(*this));
  return {};
}

}  // namespace quorate::sql::verify
