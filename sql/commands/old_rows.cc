#include "sql/commands/old_rows.h"

#include <fmt/format.h>

#include "sql/catalog/catalog_store.h"
#include "sql/catalog/types.h"
#include "sql/context/past.h"
#include "values/types/compare.h"
#include "values/types/text_io.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

Status history_failure(Status failure) {
  if (failure.code() != StatusCode::kAborted) return failure;
  return failed_precondition("snapshot too old", sqlstate::kSnapshotTooOld)
      .with_detail("Row versions at that timestamp may have been garbage collected.")
      .with_hint("Restore the rows from a backup.");
}

std::vector<std::string> attribute_names(const CatalogSnapshot& catalog, Oid type) {
  std::vector<std::string> out;
  if (const TablePtr row = catalog.table(defining_object(type)))
    for (const ColumnDescriptor& column : row->columns)
      if (!column.dropped) out.push_back(column.name);
  return out;
}

// Whether a text means the same as a value of either type. For other pairs, only whoever changed the
// column knows how its values were converted.
bool reads_alike(const CatalogSnapshot& old_catalog, Oid old, const CatalogSnapshot& catalog,
                 Oid live) {
  const auto both_among = [old, live](std::initializer_list<Oid> types) {
    return std::ranges::count(types, old) > 0 && std::ranges::count(types, live) > 0;
  };
  if (!is_user_type(old) || !is_user_type(live))
    return both_among({oid::kInt2, oid::kInt4, oid::kInt8}) ||
           both_among({oid::kText, oid::kVarchar});
  return is_user_array(old) == is_user_array(live) &&
         name_of_type(old_catalog, old & ~Oid{1}).name ==
             name_of_type(catalog, live & ~Oid{1}).name &&
         attribute_names(old_catalog, old) == attribute_names(catalog, live);
}

}  // namespace

Task<Status> OldRows::open() {
  database_ = session_.state.database;
  if (statement_.url) {
    std::optional<Timestamp> moment;
    if (statement_.as_of) {
      CO_ASSIGN_OR_RETURN(const int64_t micros, moment_of(session_, *statement_.as_of));
      CO_ASSIGN_OR_RETURN(moment, timestamp_of_moment(micros));
    }
    Backups* const backups = session_.node.server->backups();
    if (backups == nullptr) co_return unimplemented("reading a backup on this server");
    const BackupLocation location{*statement_.url, statement_.passphrase.value_or("")};
    CO_ASSIGN_OR_RETURN(backup_, co_await backups->open(location, moment, session_.cancel));
    catalog_ = backup_->catalog;
  } else if (statement_.as_of) {
    CO_ASSIGN_OR_RETURN(const Timestamp moment, past_timestamp(session_, *statement_.as_of));
    CO_RETURN_IF_ERROR(co_await open_history(moment));
  }
  co_return is_live() ? Status() : choose_database();
}

Task<Status> OldRows::open_history(Timestamp moment) {
  history_ = session_.node.client.begin({.read_only = true, .as_of = moment});
  history_->set_cancel(session_.cancel);
  history_->begin_statement();
  const auto head = co_await catalog_store::read_head(history_.get(), txn::LockMode::kNone);
  if (!head.ok()) co_return history_failure(head.status());
  if (!head->present) co_return bad_moment("the timestamp is too far in the past");
  PastCatalogs& kept = session_.node.past_catalogs;
  catalog_ = kept.find(head->head.version);
  if (catalog_ != nullptr) co_return Status();
  auto loaded = co_await catalog_store::load(history_.get(), *head);
  if (!loaded.ok()) co_return history_failure(loaded.status());
  catalog_ = kept.keep(std::move(*loaded));
  co_return Status();
}

Status OldRows::choose_database() {
  const auto& old = static_cast<const CatalogData&>(*catalog_);
  const std::string name = statement_.database.value_or(session_.state.about.database);
  const DatabaseDescriptor* found = history_ ? session_.versions.own_database_in(old) : nullptr;
  if (found == nullptr) found = old.database(name);
  if (found == nullptr)
    return not_found("database \"" + name + "\" did not exist at that time",
                     sqlstate::kInvalidCatalogName);
  const DatabaseDescriptor* own = database_by_oid(
      static_cast<const CatalogData&>(*session_.transaction.catalog), session_.state.database);
  if (own->sql_ascii != found->sql_ascii)
    return unimplemented(fmt::format("bringing rows from a database in {} into one in {}",
                                     found->encoding(), own->encoding()));
  database_ = found->oid;
  return {};
}

bool OldRows::shares_oids() const {
  return is_live() ||
         (history_ != nullptr &&
          static_cast<const CatalogData&>(*catalog_).oid_floor() == session_.state.oid_floor);
}

// As in a query of the past, the name counts. A table that had another name then is found too.
Result<TablePtr> OldRows::table_for(const TableDescriptor& live) const {
  const CatalogPtr old = catalog();
  const std::string& schema_name =
      is_live() ? statement_.name : session_.transaction.catalog->schema(live.schema)->name;
  const SchemaDescriptor* schema = old->schema(database_, schema_name);
  TablePtr table = schema != nullptr ? old->table(schema->oid, live.name) : nullptr;
  if (table == nullptr && !is_live() && shares_oids()) table = old->table(live.oid);
  const std::string name = "\"" + schema_name + "." + live.name + "\"";
  if (table == nullptr)
    return not_found(
               "relation " + name + (is_live() ? " does not exist" : " did not exist at that time"),
               sqlstate::kUndefinedTable)
        .with_hint(live.parents.empty() ? "" : "To leave out child tables, write ONLY.");
  if (table->view || table->composite || !table->populated || (backup_ && is_attached(*table)))
    return invalid_argument(name + " has no rows to restore", sqlstate::kWrongObjectType);
  if (!table->children.empty() && live.partition_key)
    return unimplemented("restoring the rows of child tables into a partitioned table");
  return table;
}

Result<std::vector<OldColumn>> OldRows::columns_for(const TableDescriptor& old,
                                                    const TableDescriptor& live) const {
  // Within one table, the ids of columns tell a rename from a drop.
  const bool by_id = shares_oids() && old.oid == live.oid;
  std::vector<OldColumn> out;
  const ColumnDescriptor* added = nullptr;
  for (const ColumnDescriptor& column : live.columns) {
    if (column.dropped || !column.generated_sql.empty()) continue;
    const ColumnDescriptor* source = by_id ? old.column(column.id) : nullptr;
    if (source == nullptr || source->dropped) source = old.column(column.name);
    if (by_id && source != nullptr && source->id != column.id) {
      const ColumnDescriptor* now = live.column(source->id);
      if (now != nullptr && !now->dropped) source = nullptr;
    }
    if (source == nullptr) {
      added = &column;
      continue;
    }
    ASSIGN_OR_RETURN(const OldColumn::Transfer transfer, transfer_of(*source, column, live.name));
    out.push_back({column.name, source->name, column.type, source->type, transfer});
  }
  for (const ColumnDescriptor& column : old.columns) {
    if (by_id || added == nullptr || column.dropped || live.column(column.name) != nullptr)
      continue;
    return not_found(
               fmt::format(R"(the old rows of table "{}" have a column "{}" but no column "{}")",
                           live.name, column.name, added->name),
               sqlstate::kUndefinedColumn)
        .with_detail("The column may have been renamed.")
        .with_hint("Restore the table INTO SCHEMA, and rename or drop the column of that copy.");
  }
  return out;
}

Result<OldColumn::Transfer> OldRows::transfer_of(const ColumnDescriptor& old,
                                                 const ColumnDescriptor& live,
                                                 const std::string& table) const {
  using enum OldColumn::Transfer;
  const Oid type = old.type.oid;
  if (backup_ && backup_->types_with_oids.contains(type))
    return unimplemented("restoring rows with object identifiers directly from a backup")
        .with_hint("Restore the table INTO SCHEMA, and the rows FROM SCHEMA.");
  if (type == live.type.oid && (is_live() || !is_user_type(type))) return kCopy;
  // Reading the text applies the constraints that its domains have gained.
  if (type == live.type.oid && shares_oids()) return kByLiveText;
  if (reads_alike(*catalog(), type, *session_.transaction.catalog, live.type.oid))
    return kByOldText;
  return invalid_argument(
             fmt::format(R"(column "{}" of table "{}" has changed its type)", live.name, table),
             sqlstate::kDatatypeMismatch)
      .with_hint(
          "Make a copy of the old rows in another schema, convert its column, and restore the "
          "rows FROM SCHEMA.");
}

Result<Datum> OldRows::convert(const OldColumn& column, const Datum& old) const {
  IoContext io;
  io.types = session_.eval.io.types;
  if (old.is_null()) {
    RETURN_IF_ERROR(check_domain(column.type.oid, old, io));
    return old;
  }
  if (column.transfer == OldColumn::Transfer::kCopy) {
    if (!needs_length_coercion(column.old_type, column.type)) return old;
    ASSIGN_OR_RETURN(Datum fitted, length_coercion(io, column.type, false, old));
    if (equal(column.type.oid, old, fitted)) return fitted;
    return invalid_argument(
               "column \"" + column.name + "\" can no longer hold an old value without rounding it",
               sqlstate::kDatatypeMismatch)
        .with_hint("Give the column its old precision again.");
  }
  Bytes text;
  if (column.transfer == OldColumn::Transfer::kByLiveText) {
    output_text(column.type, old, io, text);
  } else {
    const std::vector<std::string> no_path;
    const CatalogPtr old_catalog = catalog();
    const CatalogTypeScope old_types(old_catalog.get(), database_, no_path);
    output_text(column.old_type, old, IoContext(), text);
  }
  ASSIGN_OR_RETURN(Datum value, input_text(column.type, text, io));
  return std::move(value).own();
}

// A source can only be scanned.
Task<Result<range::RowSet>> OldRows::read_pieces(std::vector<Bytes> keys) {
  size_t count = 1;
  while (count < keys.size() && keys[count] > keys[count - 1]) ++count;
  range::RowSet out;
  for (KeySpan rest{keys[0], key_successor(keys[count - 1])}; !rest.empty();) {
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await scan(&rest));
    for (size_t i = 0; i < rows.size() && out.size() < count; ++i)
      if (rows.key(i) == keys[out.size()]) out.add(rows.key(i), rows.value(i), rows.ts(i));
  }
  if (out.size() == 0) out.add_absent(keys[0], Timestamp());
  co_return std::move(out);
}

Task<Result<range::RowSet>> OldRows::scan(KeySpan* rest) {
  if (backup_) {
    Backups* const backups = session_.node.server->backups();
    CO_ASSIGN_OR_RETURN(SavedChunk chunk,
                        co_await backups->read(backup_->address, *rest, session_.cancel));
    *rest = std::move(chunk.rest);
    co_return std::move(chunk.rows);
  }
  txn::ScanOptions options;
  options.span = *rest;
  txn::Transaction* const txn = history_ ? history_.get() : session_.transaction.txn.get();
  Result<range::RowSet> rows = co_await txn->scan(options, rest);
  if (!rows.ok() && history_) co_return history_failure(rows.status());
  co_return std::move(rows);
}

}  // namespace quorate::sql::commands
