// The RowWriter of a partitioned table writes nothing itself. It is the router of its leaves'
// writers, which it makes when their first row comes.
#include <algorithm>

#include "sql/catalog/privileges.h"
#include "sql/exec/write/row_writer.h"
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

RowWriter* RowWriter::writer_for(const TableWrite* write) {
  RowWriter& all = top();
  if (write == &all.write_) return &all;
  auto& writer = all.others_[write];
  if (writer == nullptr) {
    writer.reset(new RowWriter(*write, context_, &all));
    all.writers_.push_back(writer.get());
  }
  return writer.get();
}

RowWriter* RowWriter::leaf_writer(uint32_t leaf) {
  RowWriter* const writer = writer_for(write_.leaves[leaf]);
  if (writer->router_ == this) return writer;
  writer->router_ = this;
  writer->leaf_ = &write_.partitions->leaves()[leaf];
  if (triggers_ && !finishing_) {
    std::vector<uint32_t> assigned;
    for (uint32_t c : write_.assigned) assigned.push_back(writer->leaf_->columns[c]);
    writer->triggers_->set_assigned(assigned);
  }
  return writer;
}

RowWriter* RowWriter::holder_of(std::span<const Datum> row) {
  return leaf_writer(write_.partitions->leaf_of_key(PartitionLeaf::key_in(row.back())));
}

const RowWriter& RowWriter::writer_of_key(BytesView key) const {
  return *top().others_.at(write_.leaves[write_.partitions->leaf_of_key(key)]);
}

size_t RowWriter::index_of(const IndexEntry& entry) const {
  if (!write_.partitions) return entry.index;
  const std::vector<uint32_t>& indexes = writer_of_key(entry.key).leaf_->indexes;
  return static_cast<size_t>(std::ranges::find(indexes, entry.index) - indexes.begin());
}

Status RowWriter::check_bound(std::span<const Datum> row) const {
  ASSIGN_OR_RETURN(const bool fits, write_.bound->holds(row, context_.eval));
  if (fits) return {};
  return invalid_argument(
             "new row for relation \"" + write_.table->name + "\" violates partition constraint",
             sqlstate::kCheckViolation)
      .with_detail(failing_row(row))
      .with_table(write_.schema, write_.table->name);
}

Status RowWriter::prepare_routed(NewRow* row) {
  if (write_.bound) RETURN_IF_ERROR(check_bound(row->values));
  const PartitionLevel* last = nullptr;
  ASSIGN_OR_RETURN(const uint32_t leaf,
                   write_.partitions->route(row->values, context_.eval, &last));
  if (leaf == PartitionLeaf::kNone) return no_partition(*last, row->values, context_);
  if (context_.lock_partition && writer_for(write_.leaves[leaf])->router_ != this)
    RETURN_IF_ERROR(context_.lock_partition(*write_.partitions, leaf));
  RowWriter* const writer = leaf_writer(leaf);
  NewRow stored;
  stored.values = writer->leaf_->to_leaf(row->values);
  RETURN_IF_ERROR(writer->prepare(&stored));
  skipped_ = writer->skipped_;
  if (skipped_) return {};
  row->entries = std::move(stored.entries);
  row->values = writer->leaf_->from_leaf(stored.values);
  row->values.back() = writer->leaf_->address(row->entries[0].key);
  return {};
}

Status RowWriter::insert_routed(const NewRow& row, bool loads) {
  RowWriter* const writer = holder_of(row.values);
  NewRow stored;
  stored.values = writer->leaf_->to_leaf(row.values);
  stored.entries = row.entries;
  return loads ? writer->load(stored) : writer->insert(stored);
}

runtime::Task<Status> RowWriter::update_routed(std::span<const Datum> old,
                                               std::optional<Timestamp> version, NewRow* updated) {
  RowWriter* const writer = holder_of(old);
  const PartitionLeaf& leaf = *writer->leaf_;
  std::vector<Datum> before = leaf.to_leaf(old);
  CO_RETURN_IF_ERROR(add_extra_columns(*write_.table, leaf, old, before));
  NewRow stored;
  stored.values = leaf.to_leaf(updated->values);
  CO_RETURN_IF_ERROR(add_extra_columns(*write_.table, leaf, old, stored.values));
  stored.may_move = updated->may_move;
  CO_RETURN_IF_ERROR(co_await writer->update_row(before, version, &stored));
  skipped_ = writer->skipped_;
  if (skipped_) co_return Status();
  updated->values = leaf.from_leaf(stored.values);
  const BytesView key =
      stored.entries.empty() ? PartitionLeaf::key_in(old.back()) : BytesView(stored.entries[0].key);
  updated->values.back() = writer_of_key(key).leaf_->address(key);
  updated->entries = std::move(stored.entries);
  co_return Status();
}

runtime::Task<Status> RowWriter::remove_routed(std::span<const Datum> old,
                                               std::optional<Timestamp> version) {
  RowWriter* const writer = holder_of(old);
  std::vector<Datum> before = writer->leaf_->to_leaf(old);
  CO_RETURN_IF_ERROR(add_extra_columns(*write_.table, *writer->leaf_, old, before));
  CO_RETURN_IF_ERROR(co_await writer->remove_row(before, version));
  skipped_ = writer->skipped_;
  co_return Status();
}

// The leaves see a DELETE and an INSERT. The partitioned table, with its transition tables and the
// foreign keys that reference it, sees an UPDATE.
runtime::Task<Status> RowWriter::move_row(std::span<const Datum> old,
                                          std::optional<Timestamp> version, NewRow* updated) {
  if (!updated->may_move)
    co_return invalid_argument("invalid ON UPDATE specification", sqlstate::kFeatureNotSupported)
        .with_detail(
            "The result tuple would appear in a different partition than the original tuple.");
  if (router_ == nullptr) co_return check_bound(updated->values);
  CO_RETURN_IF_ERROR(check_movable(write_, *router_->write_.partitions));
  router_->moving_ = true;
  const Status moved = co_await reinsert(old, version, updated);
  router_->moving_ = false;
  if (!moved.ok() || skipped_ || !triggers_) co_return moved;
  co_return router_->triggers_->after(TriggerEvent::kUpdate, leaf_->from_leaf(old),
                                      leaf_->from_leaf(updated->values));
}

runtime::Task<Status> RowWriter::reinsert(std::span<const Datum> old,
                                          std::optional<Timestamp> version, NewRow* updated) {
  CO_RETURN_IF_ERROR(co_await remove_row(old, version));
  if (skipped_) co_return Status();
  std::vector<NewRow> rows(1);
  NewRow& row = rows[0];
  row.values = leaf_->from_leaf(updated->values);
  CO_RETURN_IF_ERROR(router_->prepare(&row));
  skipped_ = router_->skipped_;
  if (skipped_) co_return note_children(old, nullptr);
  CO_RETURN_IF_ERROR(co_await router_->probe(&rows));
  CO_RETURN_IF_ERROR(router_->insert(row));
  row.values.back() = Datum::null();
  updated->values = leaf_->to_leaf(row.values);
  updated->entries = std::move(row.entries);
  co_return note_children(old, &updated->values);
}

Status RowWriter::begin_action(TriggerEvent event, const std::vector<uint32_t>& assigned) {
  if (router_ == nullptr) return triggers_->begin(static_cast<uint8_t>(event), assigned);
  triggers_->set_assigned(assigned);
  std::vector<uint32_t> above;
  for (uint32_t c = 0; c < leaf_->columns.size(); ++c)
    if (std::ranges::count(assigned, leaf_->columns[c]) > 0) above.push_back(c);
  return router_->triggers_->begin(static_cast<uint8_t>(event), above);
}

}  // namespace quorate::sql
