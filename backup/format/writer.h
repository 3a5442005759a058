// Writes a layer. Any number of DataWriters, on any nodes, each write the rows of one span. Then
// one ListWriter gets all their objects in key order, and gives the layer's root.
//
// A writer takes one call at a time, and is of no use after an error or a destroyed task.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "backup/format/folder.h"

namespace quorate::backup {

// Tests lower them, down to 1.
struct WriterOptions {
  size_t object_bytes = 16u << 20;  // compressed
  size_t block_bytes = 64u << 10;   // before compression
  size_t list_bytes = 128u << 10;
};

// Holds one object, and the rows since the last flush().
class DataWriter {
 public:
  DataWriter(Folder folder, std::string layer_id, WriterOptions options = {});
  ~DataWriter();

  // Both only copy. A key that does not ascend, or a row above the store's limits, fails the next
  // flush() or finish().
  void add(BytesView key, BytesView value);
  // The value is that of the layer before. Its size counts for Totals and cut_points() only.
  void add_as_before(BytesView key, size_t value_size);
  // In a log.
  void add_deleted(BytesView key) { add_as_before(key, 0); }
  // Compresses the full blocks, and stores the full objects. Call it after about each megabyte.
  runtime::Task<Status> flush(runtime::CancelToken cancel);
  // Stores the rest. Gives all objects in key order: none if there was no row.
  runtime::Task<Result<std::vector<ObjectRef>>> finish(runtime::CancelToken cancel);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

// Builds a tree of lists, and holds one list for each level.
class ListWriter {
 public:
  ListWriter(Folder folder, std::string layer_id, WriterOptions options = {})
      : folder_(std::move(folder)), layer_id_(std::move(layer_id)), options_(options) {}

  // Its keys must lie above all earlier ones, or this call or a later one fails.
  runtime::Task<Status> add(ObjectRef object, runtime::CancelToken cancel);
  // The root, also of no objects.
  runtime::Task<Result<ObjectRef>> finish(runtime::CancelToken cancel);

 private:
  struct Level {
    std::vector<ObjectRef> objects;
    size_t bytes = 0;
  };
  runtime::Task<Result<ObjectRef>> store_level(uint32_t height, runtime::CancelToken cancel);

  Folder folder_;
  std::string layer_id_;
  WriterOptions options_;
  std::vector<Level> levels_ = std::vector<Level>(1);  // by the height of their objects
};

}  // namespace quorate::backup
