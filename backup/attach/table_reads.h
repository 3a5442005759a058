// Gets and scans of one attached table, as a transaction asks for them.
#pragma once

#include "backup/attach/attached_table.h"
#include "backup/format/cached_image.h"
#include "txn/read/attached_rows.h"

namespace quorate::backup {

// It outlives the task of run(), which may be destroyed at any wait.
class TableRead {
 public:
  TableRead(runtime::Env& env, const AttachedTable& table, CachedImage& image,
            const txn::AttachedRead& request, runtime::CancelToken cancel)
      : env_(env), table_(table), image_(image), request_(request), cancel_(std::move(cancel)) {}

  runtime::Task<Result<txn::AttachedAnswer>> run() {
    return request_.keys.empty() ? scan() : get();
  }

 private:
  struct Lookup {
    Bytes saved_key;
    std::optional<Bytes> value;
  };

  runtime::Task<Result<txn::AttachedAnswer>> get();
  runtime::Task<Status> look_up(std::span<Lookup*> lookups);
  runtime::Task<Result<txn::AttachedAnswer>> scan();
  // Counts an entry. True: others should run now.
  bool tired(size_t bytes);

  runtime::Env& env_;
  runtime::Executor& executor_ = *env_.executor;
  const AttachedTable& table_;
  CachedImage& image_;
  const txn::AttachedRead& request_;
  const runtime::CancelToken cancel_;
  size_t found_bytes_ = 0, work_ = 0;
};

}  // namespace quorate::backup
