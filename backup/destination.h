// What the cluster remembers of its backups: the indexes of reserved_table::kBackups. Frozen: on disk.
//
//   1  URL      Destination
//   2           the time of the newest backup to any URL
//
// Functions that read begin a statement in the transaction, which is SERIALIZABLE.
#pragma once

#include <string>
#include <vector>

#include "backup/format/folder_key.h"
#include "backup/format/manifest.h"
#include "txn/transaction.h"

namespace quorate::backup {

// What SHOW BACKUPS tells of a layer.
struct LayerSummary {
  LayerKind kind = LayerKind::kFull;
  Timestamp as_of;
  uint64_t rows = 0, bytes = 0;
  template <class A>
  void serialize(A& a) {
    a(kind, as_of, rows, bytes);
  }
};
std::vector<LayerSummary> summarize(const Manifest& manifest);
std::string kind_name(LayerKind kind);

struct Destination {
  uint8_t format = 1;
  std::string url;
  FolderKey key;  // of this cluster's folder, without the secret. No name: there is none yet
  bool encrypted = false;
  // The last manifest that was decided, which may not be written yet (safety: manifest-last).
  uint64_t number = 0;
  Bytes manifest;
  std::string layer;                 // the id of its newest layer
  Timestamp recovered;               // range::last_recovery() when that was scanned
  std::vector<LayerSummary> listed;  // of the last manifest that a job has seen written
  template <class A>
  void serialize(A& a) {
    a(format, url, key, encrypted, number, manifest, layer, recovered, listed);
  }
};

Bytes destination_key(std::string_view url);
Bytes recovery_point_key();

// Without a row, it has only the URL.
runtime::Task<Result<Destination>> read_destination(txn::Transaction* txn, std::string url);
runtime::Task<Result<std::vector<Destination>>> read_destinations(txn::Transaction* txn);
Status put_destination(txn::Transaction* txn, const Destination& destination);

// Zero: there has been no backup.
runtime::Task<Result<Timestamp>> read_recovery_point(txn::Transaction* txn);
runtime::Task<Status> raise_recovery_point(txn::Transaction* txn, Timestamp to);

}  // namespace quorate::backup
