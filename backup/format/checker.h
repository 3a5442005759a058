// Reads and decodes every byte of a manifest's layers and logs, one object at a time. `key` and the
// manifest were checked when they were read.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/format/folder.h"

namespace quorate::backup {

// Where a check goes on. It holds for later manifests of the folder too.
struct CheckPosition {
  bool in_logs = false;
  Timestamp layer;  // Layer::as_of or Log::after
  std::string id;
  Bytes key;
  uint32_t lists = 0;  // how many of the lists above `key` are done, from the root
  template <class Archive>
  void serialize(Archive& a) {
    a(in_logs, layer, id, key, lists);
  }
};

struct CheckedObject {
  std::string name;    // below the URL
  uint64_t bytes = 0;  // in all, they come to stored_bytes() of the manifest
  Status problem;      // ok, or XX001. What a bad list names is not reached
};

class ObjectCursor;

// What expires during the check is left out, and a log that is merged is read in its new place.
class Checker {
 public:
  Checker(Folder folder, Manifest manifest, CheckPosition from = {});
  Checker(const Checker&) = delete;
  ~Checker();

  // Nothing at the end. An error says nothing about the backup: go on with a new Checker.
  runtime::Task<Result<std::optional<CheckedObject>>> next(runtime::CancelToken cancel);
  // Behind the last object that next() gave.
  const CheckPosition& position() const { return position_; }

 private:
  using Step = runtime::Task<Result<std::optional<CheckedObject>>>;
  // Each gives an object, or only moves on.
  Step step(runtime::CancelToken cancel);
  Step step_in_tree(const ObjectRef* root, CheckPosition start, CheckPosition behind,
                    runtime::CancelToken cancel);
  Step open_bundle(std::vector<Log>::iterator place, runtime::CancelToken cancel);
  runtime::Task<Result<bool>> leave_if_dropped(runtime::CancelToken cancel);

  Folder folder_;
  Manifest manifest_;  // an open bundle is replaced by its logs
  CheckPosition position_;
  std::unique_ptr<ObjectCursor> objects_;
  bool ended_ = false;
};

}  // namespace quorate::backup
