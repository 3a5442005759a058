#include "sql/catalog/index_build.h"

#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql {
namespace {

Bytes index_builds_prefix() {
  return range::keys::index_prefix(reserved_table::kIndexBuilds, IndexId(1));
}

Bytes index_build_key(Oid index) {
  Bytes key = index_builds_prefix();
  put_ordered_u32(index, key);
  return key;
}

}  // namespace

const IndexDescriptor* IndexBuild::unfinished_in(const CatalogSnapshot& catalog) const {
  if (const TablePtr t = catalog.table(table))
    for (const IndexDescriptor& i : t->indexes)
      if (i.oid == index && i.state != SchemaState::kPublic) return &i;
  return nullptr;
}

Status put_index_build(txn::Transaction* txn, const IndexBuild& build) {
  return txn->put(index_build_key(build.index), encode(build), range::kAllColumns, std::nullopt);
}

Status remove_index_build(txn::Transaction* txn, Oid index) {
  return txn->remove(index_build_key(index), std::nullopt);
}

runtime::Task<Result<std::optional<IndexBuild>>> find_index_build(txn::Transaction* txn,
                                                                  Oid index) {
  std::vector<Bytes> keys(1, index_build_key(index));
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  std::optional<IndexBuild> out;
  if (found.present(0)) CO_RETURN_IF_ERROR(decode(found.value(0), out.emplace()));
  co_return std::move(out);
}

runtime::Task<Status> update_index_build(txn::Client* client, const IndexBuild* build,
                                         uint32_t resumed) {
  const auto txn = client->begin({});
  txn->begin_statement();
  std::vector<Bytes> keys(1, index_build_key(build->index));
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  IndexBuild stored;
  if (found.present(0)) CO_RETURN_IF_ERROR(decode(found.value(0), stored));
  if (!found.present(0) || stored.resumed != resumed)
    co_return not_found("another node has taken over the index build");
  CO_RETURN_IF_ERROR(txn->put(found.key(0), encode(*build), range::kAllColumns, found.ts(0)));
  co_return co_await txn->commit();
}

runtime::Task<Result<std::vector<IndexBuild>>> list_index_builds(txn::Client* client,
                                                                 runtime::CancelToken cancel) {
  txn::TxnOptions reading;
  reading.read_only = true;
  const auto txn = client->begin(reading);
  txn->set_cancel(cancel);
  txn->begin_statement();
  std::vector<IndexBuild> out;
  for (KeySpan rest = KeySpan::prefix(index_builds_prefix()); !rest.empty();) {
    txn::ScanOptions options;
    options.span = rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->scan(std::move(options), &rest));
    for (size_t i = 0; i < found.size(); ++i)
      CO_RETURN_IF_ERROR(decode(found.value(i), out.emplace_back()));
  }
  co_return std::move(out);
}

}  // namespace quorate::sql
