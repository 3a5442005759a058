// What sessions of one node share. Made by the server; outlives every session. One executor.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/system_table.h"
#include "sql/exec/memory_budget.h"
#include "sql/exec/temporary_rows.h"
#include "sql/session/advisory/node_locks.h"
#include "sql/session/auth/login.h"
#include "sql/session/notify/node_queue.h"
#include "sql/session/plan_cache.h"
#include "sql/session/sequences.h"
#include "sql/system/system_tables.h"
#include "txn/transaction.h"

namespace quorate::sql {

class Session;

// What a node's statements have for sorting, hashing and keeping rows.
struct StatementSpace {
  uint64_t memory = 1u << 30;                // all together
  size_t share_max = SIZE_MAX;               // of one sort or hash table, whatever work_mem says
  uint64_t disk_kept_free = 0;               // what temporary files leave on the disk
  runtime::TemporarySpace* files = nullptr;  // where these are; null: on the node's disk, if it can
};

struct NodeServices {
  NodeServices(txn::Client& client, CatalogManager& catalog, StatementSpace space = {})
      : client(client),
        catalog(catalog),
        space(space),
        memory(space.memory, client.env().metrics),
        sequences(client),
        advisory_locks(client, catalog.node()) {
    runtime::Env& env = client.env();
    runtime::TemporarySpace* disk = space.files;
    if (disk == nullptr) disk = runtime::temporary_space(env.disk);
    if (disk != nullptr)
      files = std::make_unique<TemporaryFiles>(*disk, *env.metrics, space.disk_kept_free);
  }
  NodeServices(const NodeServices&) = delete;

  txn::Client& client;
  CatalogManager& catalog;
  const StatementSpace space;
  MemoryBudget memory;
  std::unique_ptr<TemporaryFiles> files;
  const SystemTables* system_tables = &sql::system_tables();
  void* system_node = nullptr;  // SystemTableContext::node
  // ALTER TABLE ... SPLIT AT: ranges are to begin at these keys. Empty: this server can't.
  std::function<runtime::Task<Status>(std::vector<Bytes> keys)> split_at;
  // quorate.transfer_lease(): returns when the range's lease is at the node. Empty: this server
  // can't.
  std::function<runtime::Task<Status>(uint64_t range, uint64_t node)> transfer_lease;
  // An estimate of a table's rows, for the planner.
  std::function<double(const TableDescriptor&)> table_rows = [](const TableDescriptor&) {
    return 1000.0;
  };
  // Those that are open, in the order in which they were opened.
  std::vector<Session*> sessions;
  AuthConfig auth;
  PlanCache plans;
  SequenceCache sequences;
  advisory::NodeLocks advisory_locks;
  // Codecs of table versions, shared by plans.
  CodecCache codecs;
  notify::NodeQueue notifications{client};
};

}  // namespace quorate::sql
