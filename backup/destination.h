// What the cluster remembers of its backups: the indexes of reserved_table::kBackups. Frozen: on disk.
//
//   1  URL      Destination
//   2           the time of the newest backup to any URL
//   3           the newest moment that a reader has wanted of a continuous backup
//   9  storage  AttachedSource (attach/source.h)
//
// Functions that read begin a statement in the transaction, which is SERIALIZABLE.
#pragma once

#include <string>
#include <vector>

#include "backup/format/folder_key.h"
#include "backup/format/manifest.h"
#include "txn/transaction.h"

namespace quorate::backup {

// What SHOW BACKUPS tells of an image, or of the logs of an interval.
struct LayerSummary {
  LayerKind kind = LayerKind::kFull;  // of an image
  Timestamp from, to;                 // equal for an image
  uint64_t rows = 0, bytes = 0;
  bool operator==(const LayerSummary&) const = default;
  template <class A>
  void serialize(A& a) {
    a(kind, from, to, rows, bytes);
  }
};
// By their ends.
std::vector<LayerSummary> summarize(const Manifest& manifest);
std::string kind_name(LayerKind kind, bool continuous);
// Zero if it has no image.
Timestamp newest_moment(const Manifest& manifest);

// The image that a continuous backup is taking.
struct NextImage {
  Layer layer;                   // without its root
  Timestamp recovered;           // range::last_recovery() at its start
  bool begins_interval = false;  // no log leads to it
  explicit operator bool() const { return !layer.id.empty(); }
  template <class A>
  void serialize(A& a) {
    a(layer, recovered, begins_interval);
  }
};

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
  NextImage next_image;
  template <class A>
  void serialize(A& a) {
    a(format, url, key, encrypted, number, manifest, layer, recovered, listed, next_image);
  }
};

Bytes destination_key(std::string_view url);
Bytes recovery_point_key();
Bytes wanted_moment_key();

// Without a row, it has only the URL.
runtime::Task<Result<Destination>> read_destination(txn::Transaction* txn, std::string url);
// The same in a transaction of its own.
runtime::Task<Result<Destination>> find_destination(txn::Client* client, std::string url,
                                                    runtime::CancelToken cancel);
runtime::Task<Result<std::vector<Destination>>> read_destinations(txn::Transaction* txn);
Status put_destination(txn::Transaction* txn, const Destination& destination);

// Zero: there has been no backup.
runtime::Task<Result<Timestamp>> read_recovery_point(txn::Transaction* txn);
runtime::Task<Status> raise_recovery_point(txn::Transaction* txn, Timestamp to);

runtime::Task<Result<Timestamp>> read_wanted_moment(txn::Transaction* txn);
runtime::Task<Status> raise_wanted_moment(txn::Transaction* txn, Timestamp to);

}  // namespace quorate::backup
