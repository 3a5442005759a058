// Writes one log. A small one is a single object.
#pragma once

#include <optional>

#include "backup/format/writer.h"

namespace quorate::backup {

// Takes one call at a time, and is of no use after an error or a destroyed task.
class LogWriter {
 public:
  // `id` is from new_layer_id().
  LogWriter(const Folder& folder, std::string id, WriterOptions options = {})
      : id_(std::move(id)), data_(folder, id_, options), list_(folder, id_, options) {}

  // Only copies. No value: a deletion. Keys ascend and the times of a key descend, or the next
  // flush() or finish() fails.
  void add(BytesView key, Timestamp time, std::optional<BytesView> value);
  // The same for a row of another log.
  void add_row(BytesView version_key, std::optional<BytesView> value);
  // Call it after about each megabyte.
  runtime::Task<Status> flush(runtime::CancelToken cancel) { return data_.flush(cancel); }
  // For append_log(). Writes nothing if there was no version. Fails if one is not in (after, upto].
  runtime::Task<Result<Log>> finish(Timestamp after, Timestamp upto, uint32_t cluster_version,
                                    runtime::CancelToken cancel);

 private:
  std::string id_;
  DataWriter data_;
  ListWriter list_;
  Bytes key_;
  Timestamp oldest_ = Timestamp::max(), newest_;
};

}  // namespace quorate::backup
