// The record of an online index build: who runs it and how far it has come. It is written with the index's descriptor and removed when the index is public or gone. Frozen: on disk.
#pragma once

#include "sql/catalog/catalog.h"
#include "txn/transaction.h"

namespace quorate::sql {

struct IndexBuild {
  uint8_t format = 1;
  Oid index = 0, table = 0, role = 0;
  bool concurrently = false;
  Timestamp started;
  NodeId node;
  int32_t pid = 0;       // of the session that began it
  uint32_t resumed = 0;  // how often a node has taken it over
  uint64_t rows = 0;
  Bytes next;  // the rows before this key have their entries; empty: none is known to
  template <class A>
  void serialize(A& a) {
    a(format, index, table, role, concurrently, started, node, pid, resumed, rows, next);
  }

  // Null if the index is public or gone.
  const IndexDescriptor* unfinished_in(const CatalogSnapshot& catalog) const;
};

Status put_index_build(txn::Transaction* txn, const IndexBuild& build);
Status remove_index_build(txn::Transaction* txn, Oid index);
runtime::Task<Result<std::optional<IndexBuild>>> find_index_build(txn::Transaction* txn, Oid index);
// Replaces the record in a transaction of its own. kNotFound unless it is there and was taken over `resumed` times.
runtime::Task<Status> update_index_build(txn::Client* client, const IndexBuild* build,
                                         uint32_t resumed);
runtime::Task<Result<std::vector<IndexBuild>>> list_index_builds(txn::Client* client,
                                                                 runtime::CancelToken cancel);

}  // namespace quorate::sql
