#include "backup/restore/database_copy.h"

#include "backup/attach/saved_attachments.h"
#include "backup/restore/partial_restore.h"
#include "backup/restore/renumbered_rows.h"
#include "backup/restore/restore.h"
#include "backup/restore/restore_copy.h"
#include "backup/sequences_ahead.h"
#include "range/interleaving.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/large_value.h"
#include "sql/catalog/role.h"
#include "sql/catalog/storage_use.h"

namespace quorate::backup {

using runtime::Task;

namespace {

// So much is written by the commit itself. A load takes a proposal for each index.
constexpr size_t kCopyBufferedBytesMax = 1u << 20;

class DatabaseCopy {
 public:
  DatabaseCopy(const Context& context, sql::CopyDatabaseRequest request,
               runtime::CancelToken cancel)
      : context_(context), request_(std::move(request)), cancel_(std::move(cancel)) {}

  Task<Result<std::vector<std::string>>> run() {
    CO_RETURN_IF_ERROR(co_await read_catalog());
    CO_RETURN_IF_ERROR(choose_what_is_copied());
    const sql::TransactionBody reserve = std::bind_front(&DatabaseCopy::make_plan, this);
    CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context_.client, &reserve, cancel_));
    writer_ = context_.client.begin({.isolation = txn::Isolation::kReadCommitted});
    writer_->set_cancel(cancel_);
    writer_->begin_statement();
    CO_RETURN_IF_ERROR(co_await copy_rows());
    CO_RETURN_IF_ERROR(co_await read_sequences());
    CO_RETURN_IF_ERROR(co_await context_.catalog.catch_up(cancel_));
    CO_ASSIGN_OR_RETURN(auto notices, co_await publish_partial_restore(&context_, writer_.get(),
                                                                       &saved_, &plan_, &keys_));
    writer_->set_cancel({});
    CO_RETURN_IF_ERROR(co_await writer_->commit());
    const Status known = co_await make_restored_known(&context_, cancel_);
    if (!known.ok()) notices.emplace_back("some nodes may not know the database yet");
    co_return std::move(notices);
  }

 private:
  std::shared_ptr<const sql::CatalogData> present() const {
    return std::static_pointer_cast<const sql::CatalogData>(context_.catalog.last_known());
  }

  Task<Status> read_catalog() {
    const auto known = present();
    reader_ = context_.begin_reading(cancel_);
    CO_RETURN_IF_ERROR(co_await reader_->observe_all_nodes());
    CO_ASSIGN_OR_RETURN(const auto head, co_await sql::catalog_store::read_head(
                                             reader_.get(), txn::LockMode::kNone));
    CO_ASSIGN_OR_RETURN(saved_.data,
                        co_await sql::catalog_store::load_after(reader_.get(), head, known.get()));
    saved_.data.set_lease(nullptr);
    co_return Status();
  }

  // As in PostgreSQL, the template's own settings, privileges and comment are not.
  Status choose_what_is_copied() {
    const sql::DatabaseDescriptor* source = sql::database_by_oid(saved_.data, request_.source);
    if (source == nullptr) return aborted("the template database was dropped");
    sql::DatabaseDescriptor database = request_.database;
    database.oid = source->oid;
    database.name = source->name;
    saved_.data.put(std::move(database));
    for (const sql::RolePtr& role : sql::all_roles(saved_.data)) {
      if (!role->settings.contains(request_.source)) continue;
      const auto without = std::make_shared<sql::RoleDescriptor>(*role);
      without->settings.erase(request_.source);
      saved_.data.put(without);
    }
    for (const sql::TablePtr& table : saved_.data.tables(request_.source))
      leave_out_unfinished(*table, &saved_);
    leave_out_attachments(&saved_.data, &saved_.oids);
    return check_constraints_are_copied();
  }

  // Without such an index the copy would accept rows that the template refuses.
  Status check_constraints_are_copied() const {
    for (const sql::TablePtr& table : saved_.data.tables(request_.source))
      for (const sql::IndexDescriptor& index : table->indexes)
        if ((index.declared_unique() || index.excludes()) &&
            needs_new_build(saved_.data, *table, index))
          return unimplemented("copying a template with a constraint that depends on OIDs")
              .with_detail("Index \"" + index.name + "\" would have to be built again.")
              .with_hint("Copy the database with pg_dump.");
    return {};
  }

  Task<Status> make_plan(txn::Transaction* txn) {
    const Selection all{.source = request_.source,
                        .new_database = request_.database.name,
                        .role = request_.database.ownership.owner};
    const auto now = present();
    CO_ASSIGN_OR_RETURN(plan_, co_await make_restore_plan(txn, &saved_.data, now.get(), all));
    co_return Status();
  }

  Task<Status> copy_rows() {
    const std::vector<sql::TablePtr> tables = plan_.tables(saved_.data);
    keys_ = RestoredKeys(tables, TableId(plan_.first_storage));
    const RenumberedTables renumbered = include_tables(saved_.data, tables, &plan_.numbers, &keys_);
    for (const sql::TablePtr& table : tables) {
      if (!sql::has_storage(*table) || sql::is_attached(*table)) continue;
      const auto found = renumbered.find(table->storage);
      const RenumberedRows* changing = found != renumbered.end() ? &found->second : nullptr;
      const size_t before = bytes_;
      for (const sql::IndexDescriptor& index : table->indexes) {
        const KeySpan span = KeySpan::prefix(sql::index_prefix(*table, index));
        CO_RETURN_IF_ERROR(co_await copy_index(span, changing));
        if (bytes_ == before) break;  // it has no rows
      }
      if (bytes_ == before) continue;
      const KeySpan pieces = KeySpan::prefix(sql::large_values_prefix(*table));
      CO_RETURN_IF_ERROR(co_await copy_index(pieces, changing));
    }
    co_return co_await writer_->settle();
  }

  Task<Status> copy_index(KeySpan rest, const RenumberedRows* changing) {
    for (txn::ScanOptions scan; !rest.empty();) {
      scan.span = rest;
      CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await reader_->scan(scan, &rest));
      for (size_t i = 0; i < rows.size(); ++i) {
        const BytesView key = rows.key(i), value = rows.value(i);
        if (changing == nullptr) {
          CO_RETURN_IF_ERROR(write(key, value));
          continue;
        }
        CO_ASSIGN_OR_RETURN(const auto entries,
                            co_await renumbered_entries(&context_, changing, key, value));
        for (const RenumberedRows::Entry& e : entries) CO_RETURN_IF_ERROR(write(e.key, e.value));
        CO_RETURN_IF_ERROR(co_await writer_->relieve());
      }
      CO_RETURN_IF_ERROR(co_await writer_->relieve());
      co_await runtime::yield(*context_.env.executor);
      CO_RETURN_IF_ERROR(cancel_.status());
    }
    co_return Status();
  }

  Status write(BytesView old_key, BytesView value) {
    Bytes key;
    if (!keys_.translate(range::keys::stored_key(old_key), &key)) return {};
    bytes_ += key.size() + value.size();
    if (bytes_ > kCopyBufferedBytesMax) return writer_->load(key, value, false);
    return writer_->put(key, value, range::kAllColumns, std::nullopt);
  }

  // safety: sequence-ahead
  Task<Status> read_sequences() {
    const std::vector<sql::SequencePtr> sequences = saved_.data.sequences(request_.source);
    if (sequences.empty()) co_return Status();
    std::vector<Bytes> keys;
    keys.reserve(sequences.size());
    for (const sql::SequencePtr& s : sequences)
      keys.push_back(sql::catalog_store::sequence_key(s->oid));
    const txn::ReadOptions plain;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await reader_->get(std::move(keys), plain));
    const Timestamp as_of = reader_->read_timestamp();
    CO_ASSIGN_OR_RETURN(const auto states,
                        co_await sequences_ahead(&context_, &rows, as_of, cancel_));
    for (size_t i = 0; i < states.size(); ++i) saved_.sequences[sequences[i]->oid] = states[i];
    co_return Status();
  }

  const Context& context_;
  const sql::CopyDatabaseRequest request_;
  const runtime::CancelToken cancel_;
  std::unique_ptr<txn::Transaction> reader_, writer_;
  ImageCatalog saved_;
  RestorePlan plan_;
  RestoredKeys keys_{{}, TableId()};
  size_t bytes_ = 0;  // written so far
};

}  // namespace

Task<Result<std::vector<std::string>>> copy_live_database(const Context* context,
                                                          sql::CopyDatabaseRequest request,
                                                          runtime::CancelToken cancel) {
  DatabaseCopy copy(*context, std::move(request), std::move(cancel));
  co_return co_await copy.run();
}

}  // namespace quorate::backup
