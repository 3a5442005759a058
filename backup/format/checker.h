// Reads and decodes every byte of a manifest's layers, one object at a time. `key` and the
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
  Timestamp layer;
  Bytes key;
  uint32_t lists = 0;  // how many of the lists above `key` are done, from the root
  template <class Archive>
  void serialize(Archive& a) {
    a(layer, key, lists);
  }
};

struct CheckedObject {
  std::string name;    // below the URL
  uint64_t bytes = 0;  // in all, they come to Layer::stored_bytes()
  Status problem;      // ok, or XX001. What a bad list names is not reached
};

class ObjectCursor;

class Checker {
 public:
  Checker(Folder folder, std::vector<Layer> layers, CheckPosition from = {});
  Checker(const Checker&) = delete;
  ~Checker();

  // Nothing at the end. An error says nothing about the backup: go on with a new Checker.
  runtime::Task<Result<std::optional<CheckedObject>>> next(runtime::CancelToken cancel);
  // Behind the last object that next() gave.
  const CheckPosition& position() const { return position_; }

 private:
  Folder folder_;
  std::vector<Layer> layers_;
  CheckPosition position_;
  std::unique_ptr<ObjectCursor> objects_;
};

}  // namespace quorate::backup
