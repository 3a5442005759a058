#include "backup/attach/attach.h"

#include "backup/attach/source.h"
#include "backup/format/reader.h"
#include "backup/restore/restore_source.h"
#include "backup/restore/restored_objects.h"
#include "backup/saved_keys.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/large_objects.h"
#include "sql/catalog/system_table.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "sql/jobs/job_table.h"
#include "sql/statistics/store.h"

namespace quorate::backup {

using runtime::Task;

namespace {

constexpr size_t kSchemaNameBytesMax = 63;
// Beyond this, only the numbers of rows are taken over.
constexpr size_t kAttachedStatisticsBytesMax = 8u << 20;

Result<Selection> select_attached(const sql::CatalogData& saved,
                                  const sql::AttachRequest& request) {
  const sql::DatabaseDescriptor* database = saved.database(request.database);
  if (database == nullptr)
    return not_found("database \"" + request.database + "\" does not exist in the backup",
                     sqlstate::kInvalidCatalogName)
        .with_hint("Name another one by WITH (database = '...').");
  Selection out{.source = database->oid,
                .target = request.target_database,
                .role = request.role,
                .bare = true};
  for (const sql::SchemaDescriptor* schema : saved.schemas(database->oid))
    out.schema_names[schema->oid] =
        schema->name == "public" ? request.name : request.name + "_" + schema->name;
  for (const sql::TablePtr& table : saved.tables(database->oid))
    if (!table->view && !table->composite && table->populated && !sql::is_attached(*table) &&
        !sql::is_temporary_schema(saved, table->schema) &&
        !sql::is_large_object_schema(saved, table->schema))
      out.relations.push_back(table->oid);
  if (!out.relations.empty()) return out;
  return not_found("database \"" + request.database + "\" has no tables in the backup",
                   sqlstate::kUndefinedTable)
      .with_hint("Name another one by WITH (database = '...').");
}

Status check_attached_names(const sql::CatalogData& present, const sql::AttachRequest& request,
                            const RestorePlan& plan) {
  if (!sql::attached_objects(present, request.target_database, request.name).empty())
    return invalid_argument("a backup is already attached as \"" + request.name + "\"",
                            sqlstate::kDuplicateObject);
  for (const auto& [name, oid] : plan.schemas) {
    if (name.starts_with("pg_"))
      return invalid_argument("unacceptable schema name \"" + name + "\"", sqlstate::kReservedName);
    if (name.size() > kSchemaNameBytesMax)
      return invalid_argument("schema name \"" + name + "\" is too long", sqlstate::kNameTooLong);
    if (present.schema(request.target_database, name) != nullptr || sql::is_system_schema(name))
      return invalid_argument("schema \"" + name + "\" already exists", sqlstate::kDuplicateSchema);
  }
  return {};
}

// Gives the source the types that stand in its table's values.
void add_source_types(const sql::CatalogData& saved, const Renumbering& numbers,
                      AttachedSource* source) {
  std::vector<sql::Oid> open;
  const auto add_columns = [&open](const sql::TableDescriptor& table) {
    for (const sql::ColumnDescriptor& column : table.columns)
      if (!column.dropped) open.push_back(column.type.oid);
  };
  source->numbers.keep_object_values();
  bool differ = false;
  for (add_columns(source->table); !open.empty();) {
    const sql::Oid type = open.back(), object = sql::defining_object(type);
    open.pop_back();
    if (!sql::is_user_type(type) || source->numbers.has(object)) continue;
    source->numbers.set(object, numbers(object));
    differ |= numbers(object) != object;
    if (const sql::TablePtr row = saved.table(object)) {
      source->types.push_back(sql::catalog_store::encode_descriptor(*row));
      add_columns(*row);
    } else if (const sql::TypePtr other = sql::type_descriptor(saved, object)) {
      source->types.push_back(sql::catalog_store::encode_descriptor(*other));
      open.push_back(other->base.oid);
    }
  }
  if (differ) return;
  source->types.clear();
  source->numbers = {};
}

// One statement. It has read all that it needs of the backup before it takes a lock.
class Attaching {
 public:
  Attaching(const Context& context, sql::AttachRequest request, runtime::CancelToken cancel)
      : context_(context), request_(std::move(request)), cancel_(std::move(cancel)) {}

  Task<Result<sql::AttachOutcome>> run() {
    CO_RETURN_IF_ERROR(co_await read_backup());
    const sql::TransactionBody body = [this](txn::Transaction* txn) { return publish(txn); };
    CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context_.client, &body, cancel_));
    (void)co_await context_.catalog.announce(version_);
    const Status known = co_await context_.catalog.wait_until_known(version_, cancel_);
    if (!known.ok()) notices_.emplace_back("some nodes may not know the attached backup yet");
    co_return sql::AttachOutcome{wall_time_, selection_.relations.size(), std::move(notices_)};
  }

 private:
  Task<Status> read_backup() {
    CO_ASSIGN_OR_RETURN(const ImageAddress address,
                        co_await find_image(&context_, request_.location, request_.as_of, cancel_));
    moment_ = {address.url, address.key, address.image.as_of};
    wall_time_ = address.as_of;
    CO_ASSIGN_OR_RETURN(const OpenImage source, OpenImage::open(context_, address));
    CO_ASSIGN_OR_RETURN(saved_, co_await read_image_catalog(&source, cancel_));
    CO_ASSIGN_OR_RETURN(selection_, select_attached(saved_.data, request_));
    Reader reader(source.folder, source.image, saved_statistics(), cancel_);
    for (size_t bytes = 0;;) {
      CO_ASSIGN_OR_RETURN(const RowChunk rows, co_await reader.next());
      if (rows.empty()) co_return Status();
      bytes += rows.bytes();
      for (size_t i = 0; i < rows.size(); ++i) {
        sql::TableStatistics statistics;
        CO_RETURN_IF_ERROR(decode(rows.value(i), statistics));
        // Sample values of an encrypted backup must not get into this cluster's backups.
        if (bytes > kAttachedStatisticsBytesMax || !address.key.secret.empty())
          statistics = {
              .storage = statistics.storage, .taken = statistics.taken, .rows = statistics.rows};
        statistics_[statistics.storage] = statistics;
      }
      co_await runtime::yield(*context_.env.executor);
    }
  }

  Task<Status> publish(txn::Transaction* txn) {
    CO_RETURN_IF_ERROR(co_await context_.catalog.catch_up(cancel_));
    txn->begin_statement();
    sql::CatalogWriter writer(txn, context_.catalog);
    CO_ASSIGN_OR_RETURN(const RestorePlan plan,
                        co_await make_restore_plan(txn, &saved_.data, &writer.data(), selection_));
    CO_RETURN_IF_ERROR(check_attached_names(writer.data(), request_, plan));
    CO_ASSIGN_OR_RETURN(RestoredObjects objects,
                        restored_objects(saved_.data, writer.data(), plan));
    for (sql::SchemaDescriptor& schema : objects.schemas) {
      schema.attachment = request_.name;
      schema.comment = fmt::format("backup of database {} as of {} in {}", request_.database,
                                   image_time_text(wall_time_), moment_.url);
    }
    const std::vector<sql::TablePtr> originals = plan.tables(saved_.data);
    for (size_t i = 0; i < originals.size(); ++i) {
      sql::TableDescriptor& table = objects.tables[i];
      table.storage = TableId(plan.first_storage + i);
      if (table.composite) continue;
      table.storage = txn::attached_storage(table.storage);
      table.hints.parameters.clear();  // so its keys have the plain form
      CO_RETURN_IF_ERROR(put_source(txn, *originals[i], table.storage, plan.numbers));
      CO_RETURN_IF_ERROR(co_await txn->relieve());
      co_await runtime::yield(*context_.env.executor);
    }
    CO_RETURN_IF_ERROR(co_await put_restored_objects(&writer, &objects, context_.env.executor));
    CO_RETURN_IF_ERROR(co_await writer.prepare_commit());
    version_ = writer.new_version();
    notices_ = std::move(objects.notices);
    txn->set_cancel({});
    co_return writer.seal();
  }

  Status put_source(txn::Transaction* txn, const sql::TableDescriptor& original, TableId storage,
                    const Renumbering& numbers) const {
    AttachedSource source{.moment = moment_, .table = original};
    add_source_types(saved_.data, numbers, &source);
    RETURN_IF_ERROR(txn->put(sql::attached_source_key(storage), encode(source), range::kAllColumns,
                             std::nullopt));
    const auto known = statistics_.find(original.storage);
    if (known == statistics_.end()) return {};
    sql::TableStatistics statistics = known->second;
    statistics.storage = storage;
    statistics.taken = std::min(statistics.taken, txn->read_timestamp());
    return sql::statistics_store::add(txn, statistics);
  }

  const Context& context_;
  const sql::AttachRequest request_;
  const runtime::CancelToken cancel_;
  AttachedMoment moment_;
  Timestamp wall_time_;  // of that moment
  ImageCatalog saved_;
  Selection selection_;
  std::map<TableId, sql::TableStatistics> statistics_;  // by the backup's ids
  uint64_t version_ = 0;
  std::vector<std::string> notices_;
};

}  // namespace

Task<Result<sql::AttachOutcome>> attach_backup(const Context* context, sql::AttachRequest request,
                                               runtime::CancelToken cancel) {
  Attaching attaching(*context, std::move(request), std::move(cancel));
  co_return co_await attaching.run();
}

}  // namespace quorate::backup
