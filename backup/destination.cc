#include "backup/destination.h"

#include "base/archive.h"
#include "range/keys.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/reserved_tables.h"
#include "sql/jobs/job_table.h"

namespace quorate::backup {
namespace {

template <class T>
runtime::Task<Result<T>> read_backup_row(txn::Transaction* txn, Bytes key, T value) {
  txn->begin_statement();
  CO_ASSIGN_OR_RETURN(const range::RowSet row,
                      co_await sql::catalog_store::get_row(txn, key, txn::LockMode::kNone));
  if (row.present(0)) CO_RETURN_IF_ERROR(decode(row.value(0), value));
  co_return std::move(value);
}

runtime::Task<Status> read_destination_into(Destination* out, txn::Transaction* txn) {
  CO_ASSIGN_OR_RETURN(*out, co_await read_destination(txn, out->url));
  co_return Status();
}

runtime::Task<Status> raise_stored_time(txn::Transaction* txn, Bytes key, Timestamp to) {
  CO_ASSIGN_OR_RETURN(const Timestamp before, co_await read_backup_row(txn, key, to));
  to.forward(before);
  co_return txn->put(key, encode(to), range::kAllColumns, std::nullopt);
}

}  // namespace

std::vector<LayerSummary> summarize(const Manifest& manifest) {
  std::vector<LayerSummary> out;
  for (const Layer& l : manifest.layers)
    out.push_back({l.kind, l.as_of, l.as_of, l.root.totals.rows, l.stored_bytes()});
  for (const Interval& i : restorable_intervals(manifest))
    if (i.from < i.to) out.push_back({{}, i.from, i.to, i.logs.rows, i.logs.stored_bytes});
  std::ranges::stable_sort(out, {}, &LayerSummary::to);
  return out;
}

std::string kind_name(LayerKind kind, bool continuous) {
  if (continuous) return "continuous";
  return kind == LayerKind::kFull ? "full" : "incremental";
}

Timestamp newest_moment(const Manifest& manifest) {
  const std::vector<Interval> intervals = restorable_intervals(manifest);
  return intervals.empty() ? Timestamp() : intervals.back().to;
}

Bytes destination_key(std::string_view url) {
  return range::keys::index_prefix(sql::reserved_table::kBackups, IndexId(1)).append(url);
}

Bytes recovery_point_key() {
  return range::keys::index_prefix(sql::reserved_table::kBackups, IndexId(2));
}

Bytes wanted_moment_key() {
  return range::keys::index_prefix(sql::reserved_table::kBackups, IndexId(3));
}

runtime::Task<Result<Destination>> read_destination(txn::Transaction* txn, std::string url) {
  return read_backup_row(txn, destination_key(url), Destination{.url = url});
}

runtime::Task<Result<Destination>> find_destination(txn::Client* client, std::string url,
                                                    runtime::CancelToken cancel) {
  Destination found;
  found.url = std::move(url);
  const sql::TransactionBody body = std::bind_front(read_destination_into, &found);
  CO_RETURN_IF_ERROR(co_await sql::in_transaction(client, &body, cancel));
  co_return std::move(found);
}

runtime::Task<Result<std::vector<Destination>>> read_destinations(txn::Transaction* txn) {
  txn->begin_statement();
  std::vector<Destination> out;
  for (KeySpan rest = KeySpan::prefix(destination_key("")); !rest.empty();) {
    txn::ScanOptions scan;
    scan.span = rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(scan, &rest));
    for (size_t i = 0; i < rows.size(); ++i)
      CO_RETURN_IF_ERROR(decode(rows.value(i), out.emplace_back()));
  }
  co_return std::move(out);
}

Status put_destination(txn::Transaction* txn, const Destination& destination) {
  return txn->put(destination_key(destination.url), encode(destination), range::kAllColumns,
                  std::nullopt);
}

runtime::Task<Result<Timestamp>> read_recovery_point(txn::Transaction* txn) {
  return read_backup_row(txn, recovery_point_key(), Timestamp());
}

runtime::Task<Status> raise_recovery_point(txn::Transaction* txn, Timestamp to) {
  return raise_stored_time(txn, recovery_point_key(), to);
}

runtime::Task<Result<Timestamp>> read_wanted_moment(txn::Transaction* txn) {
  return read_backup_row(txn, wanted_moment_key(), Timestamp());
}

runtime::Task<Status> raise_wanted_moment(txn::Transaction* txn, Timestamp to) {
  return raise_stored_time(txn, wanted_moment_key(), to);
}

}  // namespace quorate::backup
