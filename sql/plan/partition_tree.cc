#include "sql/plan/partition_tree.h"

#include <algorithm>
#include <numeric>

#include "base/lane_ids.h"
#include "base/ordered_encoding.h"
#include "base/stack.h"
#include "range/keys.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/routine.h"
#include "sql/plan/table_expressions.h"
#include "values/functions/partition_hash.h"
#include "values/types/key_encoding.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

uint32_t position_by_name(const TableDescriptor& table, std::string_view name) {
  const ColumnDescriptor* column = table.column(name);
  CHECK(column != nullptr);
  return static_cast<uint32_t>(column - table.columns.data());
}

// As in PostgreSQL, a nondeterministic collation hashes ICU's sort key in place of the text.
uint64_t add_column_hash(uint64_t hash, const PartitionColumn& column, const Datum& v) {
  if (column.order.is_bytewise() || v.is_null())
    return add_partition_hash(hash, column.type.oid, v);
  const Collation* order = collation_of_order(
      column.order.deterministic ? TextOrder{.ascii_letters = true} : column.order);
  return add_partition_hash(hash, oid::kText,
                            Datum::of_bytes(collated_key(stored_as(column.type.oid), *order, v)));
}

Result<PartitionLeaf> family_leaf(const TableDescriptor& family, const TablePtr& table,
                                  std::shared_ptr<const RowCodec> codec) {
  constexpr uint32_t kNone = PartitionLeaf::kNone;
  PartitionLeaf leaf{table, std::move(codec), std::vector(family.columns.size(), kNone),
                     std::vector(family.indexes.size(), kNone),
                     table->columns.size() == family.columns.size()};
  uint32_t extra = first_extra_column(family);
  for (uint32_t at = 0; at < table->columns.size(); ++at) {
    if (table->columns[at].dropped) continue;
    const ColumnDescriptor* shared = family.column(std::string_view(table->columns[at].name));
    const uint32_t place = shared ? static_cast<uint32_t>(shared - family.columns.data()) : extra++;
    if (place < leaf.columns.size()) leaf.columns[place] = at;
    leaf.same_layout &= shared != nullptr && place == at;
  }
  for (uint32_t place = 0; place < family.columns.size(); ++place)
    if (!family.columns[place].dropped && leaf.columns[place] == kNone)
      return failed_precondition(fmt::format("child table \"{}\" is missing column \"{}\"",
                                             table->name, family.columns[place].name),
                                 sqlstate::kDatatypeMismatch);
  return leaf;
}

}  // namespace

Status add_extra_columns(const TableDescriptor& top, const PartitionLeaf& leaf,
                         std::span<const Datum> row, std::span<Datum> leaf_row) {
  if (!is_family(top)) return {};
  const uint32_t first = first_extra_column(top);
  std::vector<uint32_t> extra(leaf.columns.begin() + first, leaf.columns.end());
  std::erase(extra, PartitionLeaf::kNone);
  if (extra.empty()) return {};
  return leaf.codec->decode_primary(PartitionLeaf::key_in(row.back()), row[first].as_bytes(), extra,
                                    leaf_row);
}

Result<PartitionLevel> PartitionLevel::build(const CatalogPtr& catalog, TablePtr parent,
                                             const std::vector<Oid>& partitions,
                                             const TablePtr& shape) {
  PartitionLevel out;
  for (const PartitionColumn& c : parent->partition_key->columns) {
    ExprPtr e;
    if (c.column != 0) {
      e = make_column(0, position_by_name(*shape, parent->column(c.column)->name), c.type);
    } else {
      ASSIGN_OR_RETURN(e, bind_stored(c.expression_sql, shape, catalog));
    }
    ASSIGN_OR_RETURN(out.keys_.emplace_back(), compile_over_row(*e));
  }
  for (const PartitionColumn& c : parent->partition_key->columns) {
    if (c.operator_class < kFirstUserOid) continue;
    const std::string call =
        fmt::format("CASE WHEN ({0}) IS DISTINCT FROM NULL THEN {1}{2}({0}, {3}) END",
                    c.expression_sql, kStoredRoutinePrefix,
                    find_routine(*catalog, c.operator_class)->implementation, kPartitionSeed);
    ASSIGN_OR_RETURN(const ExprPtr e, bind_stored(call, shape, catalog));
    ASSIGN_OR_RETURN(out.keys_.emplace_back(), compile_over_row(*e));
  }
  for (Oid oid : partitions) {
    const TablePtr partition = with_current_bound(*parent->partition_key, catalog->table(oid));
    const PartitionBound& bound = partition->bound;
    if (bound.is_default) out.default_ = oid;
    if (bound.modulus != 0) out.hashed_[bound.modulus][bound.remainder] = oid;
    if (!bound.lower.empty())
      out.intervals_.push_back({range_bound_key(bound.lower), range_bound_key(bound.upper), oid});
    for (const BoundValue& v : bound.values)
      out.intervals_.push_back({v.key, prefix_successor(v.key), oid});
  }
  std::ranges::sort(out.intervals_, {}, &Interval::lower);
  std::set<Oid> seen;
  for (const Interval& i : out.intervals_)
    if (seen.insert(i.partition).second) out.ordered_.push_back(i.partition);
  for (const auto& [modulus, remainders] : out.hashed_)
    for (const auto& [remainder, oid] : remainders) out.ordered_.push_back(oid);
  if (out.default_ != 0) out.ordered_.push_back(out.default_);
  out.table_ = std::move(parent);
  return out;
}

Result<std::vector<Datum>> PartitionLevel::key_of(std::span<const Datum> row,
                                                  EvalContext* context) const {
  std::vector<Datum> key(keys_.size());
  for (size_t i = 0; i < key.size(); ++i) {
    if (const auto slot = keys_[i].plain_slot()) {
      key[i] = row[*slot];
      continue;
    }
    Frame frame;
    frame.row = row;
    frame.context = context;
    // As for an index key, no setting may change the value.
    const IoContext settings = std::exchange(context->io, IoContext());
    context->io.types = settings.types;
    const bool done = keys_[i].eval(frame, &key[i]);
    context->io = settings;
    if (!done) return frame.error;
  }
  return key;
}

Bytes PartitionLevel::encoded(std::span<const Datum> key) const {
  Bytes out;
  for (size_t i = 0; i < key.size(); ++i)
    encode_key(partition_key_type(table_->partition_key->columns[i]), key[i], false, false, out);
  return out;
}

Oid PartitionLevel::find(std::span<const Datum> key) const {
  const PartitionKey& by = *table_->partition_key;
  if (by.strategy == PartitionStrategy::kHash) {
    uint64_t hash = 0;
    for (size_t i = 0, own = by.columns.size(); i < by.columns.size(); ++i) {
      if (by.columns[i].operator_class < kFirstUserOid)
        hash = add_column_hash(hash, by.columns[i], key[i]);
      else if (const Datum& column = key[own++]; !column.is_null())
        hash = add_partition_hash(hash, static_cast<uint64_t>(column.as_int()));
    }
    for (const auto& [modulus, remainders] : hashed_)
      if (const auto found = remainders.find(hash % modulus); found != remainders.end())
        return found->second;
    return 0;
  }
  if (by.strategy == PartitionStrategy::kRange && std::ranges::any_of(key, &Datum::is_null))
    return default_;
  const Bytes bytes = encoded(key);
  const auto at = std::ranges::upper_bound(intervals_, bytes, {}, &Interval::upper);
  return at != intervals_.end() && at->lower <= bytes ? at->partition : default_;
}

void PartitionLevel::add_overlapping(Bytes lower, const Bytes& upper, std::vector<Oid>* out) const {
  if (lower >= upper) return;
  bool gap = keys_.size() > 1;  // a later column may be null
  for (auto at = std::ranges::upper_bound(intervals_, lower, {}, &Interval::upper);
       at != intervals_.end() && at->lower < upper; ++at) {
    gap |= at->lower > lower;
    lower = at->upper;
    out->push_back(at->partition);
  }
  if (gap || lower < upper) out->push_back(default_);
}

std::vector<Oid> PartitionLevel::matching(const std::vector<KeyRestriction>& restrictions) const {
  constexpr size_t kCombinationsMax = 10'000;
  if (keys_.size() > table_->partition_key->columns.size())
    return ordered_;  // pruning calls no routine
  std::vector<std::vector<Datum>> prefixes(1);
  size_t fixed = 0;
  for (; fixed < keys_.size() && restrictions[fixed].one_of; ++fixed) {
    const std::vector<Datum>& values = *restrictions[fixed].one_of;
    if (prefixes.size() * values.size() > kCombinationsMax) break;
    for (const std::vector<Datum>& prefix : std::exchange(prefixes, {}))
      for (const Datum& v : values) prefixes.emplace_back(prefix).push_back(v);
  }
  if (fixed < keys_.size() && !hashed_.empty()) return ordered_;
  std::vector<Oid> out;
  for (const std::vector<Datum>& prefix : prefixes) {
    if (fixed == keys_.size()) {
      out.push_back(find(prefix));
      continue;
    }
    const KeyRestriction& next = restrictions[fixed];
    const Bytes bytes = encoded(prefix);
    add_overlapping(bytes + next.lower, bytes + (next.upper.empty() ? "\xff" : next.upper), &out);
  }
  std::erase(out, Oid{0});
  return out;
}

Result<std::shared_ptr<const PartitionConstraint>> PartitionConstraint::build(
    const CatalogPtr& catalog, const TablePtr& partition) {
  auto out = std::make_shared<PartitionConstraint>();
  const std::vector<TablePtr> path = with_ancestors(*catalog, partition);
  // From the root down: the key of a lower level may fail for rows that don't belong there.
  for (size_t i = path.size(); i-- > 1;) {
    const TableDescriptor& child = *path[i - 1];
    const std::vector<Oid> alone{child.oid};
    ASSIGN_OR_RETURN(
        PartitionLevel level,
        PartitionLevel::build(catalog, path[i],
                              child.bound.is_default ? path[i]->partitions : alone, partition));
    out->levels_.emplace_back(std::move(level), child.oid);
  }
  return std::shared_ptr<const PartitionConstraint>(std::move(out));
}

Result<bool> PartitionConstraint::holds(std::span<const Datum> row, EvalContext* context) const {
  for (const auto& [level, partition] : levels_) {
    ASSIGN_OR_RETURN(const std::vector<Datum> key, level.key_of(row, context));
    if (level.find(key) != partition) return false;
  }
  return true;
}

Datum PartitionLeaf::address(BytesView key) const {
  int64_t id = 0;
  if (table->hidden_rowid && !table->has_former_key() && key.size() > sizeof id) {
    BytesView last = key.substr(key.size() - sizeof id);
    CHECK(take_ordered_i64(last, id));
  }
  Bytes out(reinterpret_cast<const char*>(&table->oid), sizeof(Oid));
  put_ordered_i64(id < 0 ? ordinary_id_after(id) : id, out);
  return Datum::of_bytes(out.append(key));
}

std::vector<Datum> PartitionLeaf::to_leaf(std::span<const Datum> row) const {
  std::vector<Datum> out(codec->row_width());
  for (size_t i = 0; i < columns.size(); ++i)
    if (columns[i] != kNone) out[columns[i]] = row[i];
  if (table->hidden_rowid && !row.back().is_null()) {
    TableId storage;
    IndexId index;
    BytesView rest;
    const bool read =
        range::keys::parse_table_key(key_in(row.back()), storage, index, rest) &&
        decode_index_key(*table, table->indexes[0].columns[0], rest, &out.back()).ok();
    CHECK(read);
  }
  return out;
}

std::vector<Datum> PartitionLeaf::from_leaf(std::span<const Datum> row) const {
  if (row.empty()) return {};
  std::vector<Datum> out(columns.size() + 1);
  for (size_t i = 0; i < columns.size(); ++i)
    if (columns[i] != kNone) out[i] = row[columns[i]];
  return out;
}

Result<PartitionTreePtr> PartitionTree::build(const CatalogPtr& catalog, const TablePtr& top,
                                              const Codecs& codecs) {
  auto out = std::make_shared<PartitionTree>();
  out->top_ = top;
  if (is_family(*top)) {
    for (const TablePtr& member : with_partitions(*catalog, top)) {
      out->by_oid_[member->oid] = out->by_storage_[member->storage] =
          static_cast<uint32_t>(out->leaves_.size());
      ASSIGN_OR_RETURN(out->leaves_.emplace_back(), family_leaf(*top, member, codecs(member)));
    }
    return PartitionTreePtr(std::move(out));
  }
  std::vector<uint32_t> indexes(top->indexes.size());
  std::iota(indexes.begin(), indexes.end(), 0u);
  RETURN_IF_ERROR(out->add(catalog, top, indexes, codecs));
  return PartitionTreePtr(std::move(out));
}

Status PartitionTree::add(const CatalogPtr& catalog, const TablePtr& table,
                          const std::vector<uint32_t>& indexes, const Codecs& codecs) {
  check_stack();
  constexpr uint32_t kNone = PartitionLeaf::kNone;
  if (!table->partition_key) {
    by_oid_[table->oid] = by_storage_[table->storage] = static_cast<uint32_t>(leaves_.size());
    PartitionLeaf leaf{
        table, codecs(table), {}, indexes, table->columns.size() == top_->columns.size()};
    for (const ColumnDescriptor& c : top_->columns) {
      leaf.columns.push_back(c.dropped ? kNone : position_by_name(*table, c.name));
      leaf.same_layout &= c.dropped || leaf.columns.back() + 1 == leaf.columns.size();
    }
    leaves_.push_back(std::move(leaf));
    return {};
  }
  PartitionLevel& level = levels_[table->oid];
  ASSIGN_OR_RETURN(level,
                   PartitionLevel::build(catalog, table, table->attached_partitions(), top_));
  for (Oid oid : level.partitions()) {
    const TablePtr child = catalog->table(oid);
    std::vector<uint32_t> below(indexes.size(), kNone);
    for (size_t i = 0; i < indexes.size(); ++i) {
      const Oid above = indexes[i] == kNone ? 0 : table->indexes[indexes[i]].oid;
      for (uint32_t k = 0; above != 0 && k < child->indexes.size(); ++k)
        if (child->indexes[k].parent == above) below[i] = k;
    }
    RETURN_IF_ERROR(add(catalog, child, below, codecs));
  }
  return {};
}

uint32_t PartitionTree::leaf_of_key(BytesView key) const {
  const uint32_t leaf = find_leaf_of_key(key);
  CHECK(leaf != PartitionLeaf::kNone);
  return leaf;
}

uint32_t PartitionTree::find_leaf_of_key(BytesView key) const {
  TableId storage;
  IndexId index;
  BytesView rest;
  const bool known =
      range::keys::parse_table_key(key, storage, index, rest) && by_storage_.contains(storage);
  return known ? by_storage_.at(storage) : PartitionLeaf::kNone;
}

Result<uint32_t> PartitionTree::route(std::span<const Datum> row, EvalContext* context,
                                      const PartitionLevel** last) const {
  for (Oid at = top_->oid; at != 0;) {
    const auto level = levels_.find(at);
    if (level == levels_.end()) return leaf_of(at);
    *last = &level->second;
    ASSIGN_OR_RETURN(const std::vector<Datum> key, level->second.key_of(row, context));
    at = level->second.find(key);
  }
  return PartitionLeaf::kNone;
}

}  // namespace quorate::sql
