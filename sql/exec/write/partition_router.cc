#include "sql/exec/write/partition_router.h"

#include "sql/catalog/inheritance.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/write/row_checks.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/partition_tree.h"
#include "values/types/text_io.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

Status no_partition(const PartitionLevel& level, std::span<const Datum> row, ExecContext& context) {
  constexpr size_t kValueBytesMax = 64;
  const TableDescriptor& table = level.table();
  const IoContext& io = context.eval->io;
  ASSIGN_OR_RETURN(const std::vector<Datum> key, level.key_of(row, context.eval));
  const TypeScope types(io);
  std::string names, values;
  bool shown = true;
  for (size_t i = 0; i < table.partition_key->columns.size(); ++i) {
    const PartitionColumn& c = table.partition_key->columns[i];
    shown &= may_show(io, table, c.column);
    std::string text = key[i].is_null() ? "null" : to_text(c.type, key[i], io);
    if (size_t end = kValueBytesMax; text.size() > end) {
      while (end > 0 && (text[end] & 0xc0) == 0x80) --end;  // no half character
      text = text.substr(0, end) + "...";
    }
    names += (i > 0 ? ", " : "") + partition_column_text(table, c, true);
    values += (i > 0 ? ", " : "") + text;
  }
  const SchemaDescriptor* schema =
      context.system.catalog ? context.system.catalog->schema(table.schema) : nullptr;
  return invalid_argument("no partition of relation \"" + table.name + "\" found for row",
                          sqlstate::kCheckViolation)
      .with_detail(shown ? "Partition key of the failing row contains (" + names + ") = (" +
                               values + ")."
                         : "")
      .with_table(schema != nullptr ? schema->name : "", table.name);
}

Status check_movable(const TableWrite& leaf, const PartitionTree& tree) {
  const TableDescriptor& top = *tree.top();
  for (const ChildStep& step : leaf.children) {
    const auto level = tree.levels().find(step.ancestor);
    if (level == tree.levels().end() || step.ancestor == top.oid) continue;
    return invalid_argument(
               "cannot move tuple across partitions when a non-root ancestor of the source "
               "partition is directly referenced in a foreign key",
               sqlstate::kFeatureNotSupported)
        .with_detail("A foreign key points to ancestor \"" + level->second.table().name +
                     "\" but not the root ancestor \"" + top.name + "\".")
        .with_hint("Consider defining the foreign key on table \"" + top.name + "\".");
  }
  return {};
}

}  // namespace

PartitionRouter::Way PartitionRouter::way_to(uint32_t leaf) {
  const PartitionLeaf& of_tree = write_.partitions->leaves()[leaf];
  TableWriter*& writer = leaves_[leaf];
  if (writer == nullptr) {
    writer = &statement_.table(*write_.leaves[leaf]);
    if (triggers_ && !statement_.is_finishing()) {
      std::vector<uint32_t> assigned;
      for (uint32_t c : write_.assigned) assigned.push_back(of_tree.columns[c]);
      writer->triggers()->set_assigned(assigned);
    }
  }
  return {writer, {this, &of_tree}};
}

PartitionRouter::Way PartitionRouter::way_of(Row row) {
  return way_to(write_.partitions->leaf_of_key(PartitionLeaf::key_in(row.back())));
}

Status PartitionRouter::lock_leaf(uint32_t leaf) const {
  if (!context_.lock_partition || leaves_.contains(leaf)) return {};
  return context_.lock_partition(*write_.partitions, leaf);
}

// --- new rows ---

Status PartitionRouter::prepare(NewRow* row, bool moves) {
  RETURN_IF_ERROR(check_bound(context_, write_, row->values, [&] {
    return failing_row(*write_.table, row->values, context_.eval->io);
  }));
  const PartitionLevel* last = nullptr;
  ASSIGN_OR_RETURN(const uint32_t leaf,
                   write_.partitions->route(row->values, context_.eval, &last));
  if (leaf == PartitionLeaf::kNone) return no_partition(*last, row->values, context_);
  RETURN_IF_ERROR(lock_leaf(leaf));
  auto [writer, route] = way_to(leaf);
  route.moves = moves;
  NewRow stored;
  stored.values = route.leaf->to_leaf(row->values);
  RETURN_IF_ERROR(writer->prepare(&stored, route));
  if (statement_.skipped()) return {};
  row->entries = std::move(stored.entries);
  row->values = route.leaf->from_leaf(stored.values);
  row->values.back() = route.leaf->address(row->entries[0].key);
  return {};
}

Status PartitionRouter::insert(const NewRow& row, bool moves) {
  auto [writer, route] = way_of(row.values);
  route.moves = moves;
  return writer->insert({route.leaf->to_leaf(row.values), row.entries}, route);
}

Status PartitionRouter::load(const NewRow& row) {
  const auto [writer, route] = way_of(row.values);
  return writer->load({route.leaf->to_leaf(row.values), row.entries});
}

runtime::Task<Result<bool>> PartitionRouter::is_excluded(const NewRow* row,
                                                         std::span<const uint32_t> arbiters) {
  const Way way = way_of(row->values);
  if (!arbiters.empty() || way.writer->exclusions() == nullptr) co_return false;
  const NewRow stored{way.route.leaf->to_leaf(row->values), row->entries};
  co_return co_await way.writer->is_excluded(&stored, arbiters);
}

// --- rows that exist ---

Result<std::vector<Datum>> PartitionRouter::in_leaf(const PartitionLeaf& leaf, Row row, Row old,
                                                    Version version) const {
  std::vector<Datum> out = leaf.to_leaf(row);
  RETURN_IF_ERROR(add_extra_columns(*write_.table, leaf, old, out));
  if (std::ranges::any_of(out, &Datum::deferred))
    adopt_large_values(context_, out,
                       time_of_version(*context_.txn, version.value_or(Timestamp())));
  return out;
}

runtime::Task<Status> PartitionRouter::update(Row old, Version version, NewRow* updated) {
  const Way way = way_of(old);
  const PartitionLeaf& leaf = *way.route.leaf;
  CO_ASSIGN_OR_RETURN(const std::vector<Datum> before, in_leaf(leaf, old, old, version));
  NewRow stored;
  CO_ASSIGN_OR_RETURN(stored.values, in_leaf(leaf, updated->values, old, version));
  stored.may_move = updated->may_move;
  CO_RETURN_IF_ERROR(co_await way.writer->update(before, version, &stored, way.route));
  if (statement_.skipped()) co_return Status();
  updated->values = leaf.from_leaf(stored.values);
  const BytesView key =
      stored.entries.empty() ? PartitionLeaf::key_in(old.back()) : BytesView(stored.entries[0].key);
  const PartitionTree& tree = *write_.partitions;
  updated->values.back() = tree.leaves()[tree.leaf_of_key(key)].address(key);
  updated->entries = std::move(stored.entries);
  co_return Status();
}

runtime::Task<Status> PartitionRouter::remove(Row old, Version version) {
  const Way way = way_of(old);
  CO_ASSIGN_OR_RETURN(const std::vector<Datum> before, in_leaf(*way.route.leaf, old, old, version));
  co_return co_await way.writer->remove(before, version, way.route);
}

// The leaves see a DELETE and an INSERT. The partitioned table, with its transition tables and the
// foreign keys that reference it, sees an UPDATE.
runtime::Task<Status> PartitionRouter::move_row(Way from, Row old, Version version,
                                                NewRow* updated) {
  const TableWrite& source = from.writer->write();
  const PartitionLeaf& leaf = *from.route.leaf;
  CO_RETURN_IF_ERROR(check_movable(source, *write_.partitions));
  from.route.moves = true;
  CO_RETURN_IF_ERROR(co_await from.writer->remove(old, version, from.route));
  if (statement_.skipped()) co_return Status();
  NewRow row;
  row.values = leaf.from_leaf(updated->values);
  CO_RETURN_IF_ERROR(prepare(&row, true));
  if (statement_.skipped()) co_return statement_.actions().note_parent(source, old, nullptr, true);
  const std::span<NewRow> one(&row, 1);
  CO_RETURN_IF_ERROR(co_await statement_.keys().probe(write_.codec.get(), one));
  CO_RETURN_IF_ERROR(insert(row, true));
  row.values.back() = Datum::null();
  updated->values = leaf.to_leaf(row.values);
  updated->entries = std::move(row.entries);
  CO_RETURN_IF_ERROR(statement_.actions().note_parent(source, old, &updated->values, true));
  if (!triggers_) co_return Status();
  co_return triggers_->after(TriggerEvent::kUpdate, leaf.from_leaf(old),
                             leaf.from_leaf(updated->values));
}

Status PartitionRouter::foresee_update(Row old, std::vector<Datum> updated) {
  const auto [writer, route] = way_of(old);
  // The row's version is not known here, and the real update does not rest on this.
  if (is_family(*write_.table) &&
      range::has_references(old[first_extra_column(*write_.table)].as_bytes()))
    return Status();
  ASSIGN_OR_RETURN(const std::vector<Datum> before, in_leaf(*route.leaf, old, old, {}));
  ASSIGN_OR_RETURN(std::vector<Datum> after, in_leaf(*route.leaf, updated, old, {}));
  return writer->foresee_update(before, std::move(after), route);
}

Status PartitionRouter::foresee_move(Row row) {
  const PartitionLevel* last = nullptr;
  ASSIGN_OR_RETURN(const uint32_t leaf, write_.partitions->route(row, context_.eval, &last));
  // The real move reports a leaf that is missing, or that cannot be locked.
  if (leaf == PartitionLeaf::kNone || !lock_leaf(leaf).ok()) return Status();
  const auto [writer, route] = way_to(leaf);
  const TableWrite& write = writer->write();
  std::vector<Datum> stored = route.leaf->to_leaf(row);
  if (write.table->hidden_rowid) stored.back() = make_row_id(*write.table, 0);
  RETURN_IF_ERROR(write.expressions.generate(stored, context_.eval));
  return writer->foresee_keys(stored, nullptr, {});
}

}  // namespace quorate::sql
