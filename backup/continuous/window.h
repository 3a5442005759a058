// Reads the changes of the saved keys.
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// The versions with a time in (after, upto].
struct Window {
  Timestamp after, upto;
  std::vector<KeySpan> left_out;  // from spans_left_out()
};

// Where a window may end now. It is the first Timestamp of a microsecond, so that AS OF SYSTEM TIME
// can name the end of the backup (safety: one-moment).
runtime::Task<Result<Timestamp>> choose_window_end(const Context* context,
                                                   runtime::CancelToken cancel);

// Until it is cancelled. A commit takes the time at which its transaction began, unless that is
// closed. So this bounds how far before its COMMIT a transaction appears in the backup.
runtime::Task<Status> keep_closing(const Context* context, std::vector<KeySpan> left_out,
                                   runtime::CancelToken cancel);

// Writes the window as a log. 72000: some of its versions have been collected.
runtime::Task<Result<Log>> write_window(const Context* context, Folder folder, Window window,
                                        runtime::CancelToken cancel);

}  // namespace quorate::backup
