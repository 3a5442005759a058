// For each moment of its window, a log has each sequence's furthest value from that moment until the
// window was closed (safety: sequence-ahead). So a reader takes it like any other row.
//
//   as it was   10 ─── 20 ─── setval 1 ─── 5 ──┤upto├── 8
//   logged      20 ────────── 8
//
// The next log has the version 8 again, so a sequence that rests comes to have its true value.
// An image hides the versions before its time, so no window may reach over that.
#pragma once

#include "backup/continuous/window.h"
#include "backup/format/log_writer.h"

namespace quorate::backup {

// Call it when the window is closed for all tables.
runtime::Task<Status> log_sequences(const Context* context, Window window, LogWriter* writer,
                                    runtime::CancelToken cancel);

}  // namespace quorate::backup
