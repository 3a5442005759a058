// What the jobs in backup/ need of their node. All of it outlives them, on the store's reactor.
#pragma once

#include <functional>

#include "backup/options.h"
#include "objects/store.h"
#include "range/route/range_router.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/context/backups.h"
#include "sql/system/cluster_info.h"

namespace quorate::backup {

struct Context {
  runtime::Env& env;
  runtime::Hlc& clock;
  runtime::Rpc& rpc;
  range::Cluster& cluster;
  range::RangeRouter& router;
  txn::Client& client;
  sql::CatalogManager& catalog;
  objects::Stores* stores;  // null: the node has none
  // With their sizes. They may overlap, or leave gaps.
  std::function<runtime::Task<Result<std::vector<sql::RangeRow>>>()> ranges;
  Options options;
  // Makes a range begin at the key. It may merge again.
  std::function<runtime::Task<Status>(Bytes)> split;
  // Runs a statement in a database as the superuser, in a session of its own.
  std::function<runtime::Task<Status>(sql::Oid, std::string, runtime::CancelToken)> run_sql;

  Result<std::unique_ptr<objects::Store>> open(std::string_view url) const {
    if (stores == nullptr) return failed_precondition("this node has no object storage");
    return stores->open(url);
  }
  Folder folder(objects::Store& store, FolderKey key) const {
    return Folder(env, store, std::move(key), client.planted);
  }
  // Whether this node finds that folder at the URL.
  runtime::Task<Status> check_folder(std::string url, FolderKey key) const {
    CO_ASSIGN_OR_RETURN(const auto store, open(url));
    const Folder found = folder(*store, std::move(key));
    const runtime::CancelToken never;
    co_return co_await found.check_key(never);
  }
  uint32_t cluster_version() const { return version_number(cluster.version().gate().version()); }
  // For the wall times of a backup. This cluster may have learned more since it wrote its own.
  ClockOffsets clock_offsets(const Manifest& manifest) const {
    if (manifest.cluster != cluster.identity().cluster) return ClockOffsets(manifest.clock_offsets);
    return client.clock_offsets()->with(manifest.clock_offsets);
  }
  // Read-only, with a statement begun.
  std::unique_ptr<txn::Transaction> begin_reading(runtime::CancelToken cancel,
                                                  std::optional<Timestamp> as_of = {}) const {
    auto txn = client.begin({.read_only = true, .as_of = as_of});
    txn->set_cancel(std::move(cancel));
    txn->begin_statement();
    return txn;
  }
};

inline Passphrase passphrase_of(const sql::BackupLocation& location) {
  return location.passphrase.empty() ? Passphrase() : location.passphrase;
}

}  // namespace quorate::backup
