// What the statements of one reactor share. Made by the node as a part of NodeServices; outlives its
// sessions.
//
// A node has one of these a reactor. What must be one for the whole node is taken from `first` in
// the constructor, and must be safe for several threads (base/shared.h).
#pragma once

#include <string>
#include <vector>

#include "runtime/store_lock.h"
#include "sql/auth/login.h"
#include "sql/auth/session_directory.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/system_table.h"
#include "sql/context/node_interface.h"
#include "sql/context/past_catalogs.h"
#include "sql/context/plan_cache.h"
#include "sql/exec/catalog_row_cache.h"
#include "sql/exec/spill/statement_memory.h"
#include "sql/exec/spill/temporary_rows.h"
#include "sql/monitor/statement_stats.h"
#include "sql/settings/server_defaults.h"
#include "sql/statistics/statistics.h"
#include "sql/system/system_tables.h"
#include "txn/transaction.h"

namespace quorate::sql {

// A session as others of its reactor see it.
class SessionHandle {
 public:
  virtual ~SessionHandle() = default;
  // Cancels what runs now with this reason; nothing when nothing runs.
  virtual void cancel(Status reason) = 0;
  // pg_terminate_backend(): what runs is cancelled, then the connection ends. False: it can't.
  virtual bool terminate() = 0;
  // Its row in pg_stat_activity.
  virtual SessionRow activity() const = 0;
};

// What a node's statements have for sorting, hashing and keeping rows.
struct StatementSpace {
  uint64_t memory = 1u << 30;                // --sql-memory, which no statement may exceed
  size_t share_max = SIZE_MAX;               // of one sort or hash table, whatever work_mem says
  uint64_t disk_kept_free = 0;               // what temporary files leave on the disk
  runtime::TemporarySpace* files = nullptr;  // where these are; null: on the node's disk, if it can
};

struct NodeContext {
  // `first`: the store reactor's, where this is a session reactor's.
  NodeContext(txn::Client& client, CatalogManager& catalog, StatementSpace space,
              NodeContext* first)
      : client(client),
        catalog(catalog),
        space(space),
        directory(first != nullptr ? first->directory : SessionDirectory()),
        table_statistics(first != nullptr ? first->table_statistics
                                          : std::make_shared<StatisticsCache>()),
        defaults(first != nullptr ? first->defaults : std::make_shared<ServerDefaults>()) {
    if (first == nullptr)
      catalog.node_locks().meets_session = std::bind_front(&SessionDirectory::meets, directory);
    runtime::Env& env = client.env();
    runtime::TemporarySpace* disk = space.files;
    if (disk == nullptr) disk = runtime::temporary_space(env.disk);
    if (disk != nullptr)
      files = std::make_unique<TemporaryFiles>(*disk, *env.metrics, space.disk_kept_free);
  }
  NodeContext(const NodeContext&) = delete;

  txn::Client& client;
  CatalogManager& catalog;
  const StatementSpace space;
  const runtime::CoreId core = runtime::this_core();
  std::unique_ptr<TemporaryFiles> files;
  const SystemTables* system_tables = &sql::system_tables();
  NodeInterface no_server;
  NodeInterface* server = &no_server;
  uint64_t started_micros = static_cast<uint64_t>(client.wall_micros());
  SessionDirectory directory;  // of the whole node
  const std::shared_ptr<StatisticsCache> table_statistics;
  const std::shared_ptr<ServerDefaults> defaults;
  // Those of this reactor only.
  ReactorUsage usage;
  std::vector<SessionHandle*> sessions;
  AuthConfig auth;
  PlanCache plans;
  CatalogRowCache catalog_rows;
  PastCatalogs past_catalogs;
  StatementStats statements{client.env()};
  // Codecs of table versions, shared by plans.
  CodecCache codecs;
};

}  // namespace quorate::sql
