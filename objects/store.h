// Object storage: named, immutable strings of bytes under one URL.
//
// A name is relative to the URL, with '/' between its parts. All on one executor. Calls may overlap,
// and their tasks may be destroyed at any wait.
//
// Errors are one sentence with a SQLSTATE and without a secret. kUnavailable has been retried for a
// bounded time, and may pass; a write that got it may still arrive. No other error passes by itself.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/status.h"
#include "runtime/cancel.h"
#include "runtime/task.h"

namespace quorate::objects {

struct Listing {
  std::vector<std::string> objects, folders;  // their last parts, ascending
};

class Store {
 public:
  virtual ~Store() = default;
  // Whole and durable, or not at all. Succeeds also if the object has these bytes already.
  // kAlreadyExists: it has others, and keeps them.
  virtual runtime::Task<Status> create(std::string name, Bytes content,
                                       runtime::CancelToken cancel) = 0;
  // Up to `length` bytes, fewer only at the object's end. kNotFound: there is no such object.
  virtual runtime::Task<Result<Bytes>> get(std::string name, uint64_t offset, size_t length,
                                           runtime::CancelToken cancel) = 0;
  // The first `limit` entries directly in `folder` ("" is the URL itself). An absent one is empty.
  virtual runtime::Task<Result<Listing>> list(std::string folder, size_t limit,
                                              runtime::CancelToken cancel) = 0;
  // Succeeds also if it is absent.
  virtual runtime::Task<Status> remove(std::string name, runtime::CancelToken cancel) = 0;
  // One spelling for each place, fit to be shown, stored and opened again.
  virtual std::string url() const = 0;
};

// The stores that a node can reach. Outlives them.
class Stores {
 public:
  virtual ~Stores() = default;
  // file://folder or s3://bucket/folder. Checks the URL and the node's flags, and sends nothing.
  virtual Result<std::unique_ptr<Store>> open(std::string_view url) = 0;
};

}  // namespace quorate::objects
