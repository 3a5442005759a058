#include "backup/continuous/logged_sequences.h"

#include <map>

#include "backup/saved_keys.h"
#include "backup/sequences_ahead.h"
#include "base/archive.h"
#include "txn/history/change_reader.h"

namespace quorate::backup {
namespace {

// Goes back in time through the versions of one sequence after another.
class SequenceLogger {
 public:
  SequenceLogger(const Context& context, Window window, LogWriter& writer,
                 runtime::CancelToken cancel)
      : context_(context), window_(window), writer_(writer), cancel_(std::move(cancel)) {}

  runtime::Task<Status> run() {
    CO_RETURN_IF_ERROR(co_await look_ahead());
    std::vector<KeySpan> spans(1, saved_sequences());
    txn::ChangeReader reader(context_.router, std::move(spans), window_.after, window_.upto);
    for (;;) {
      CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await reader.next(cancel_));
      if (rows.size() == 0) break;
      for (size_t i = 0; i < rows.size(); ++i) {
        if (rows.key(i) != key_) {
          CO_RETURN_IF_ERROR(co_await finish_sequence());
          begin_sequence(rows.key(i));
        }
        if (rows.present(i)) CO_RETURN_IF_ERROR(co_await go_back_to(rows.ts(i), rows.value(i)));
        if (!rows.present(i)) log_deletion(rows.ts(i));
      }
      CO_RETURN_IF_ERROR(co_await writer_.flush(cancel_));
    }
    CO_RETURN_IF_ERROR(co_await finish_sequence());
    log_only_ahead(saved_sequences().end);
    co_return Status();
  }

 private:
  runtime::Task<Status> look_ahead() {
    for (KeySpan rest = saved_sequences(); !rest.empty();) {
      txn::ScanOptions scan;
      scan.span = rest;
      const auto txn = context_.begin_reading(cancel_, window_.upto);
      CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(scan, &rest));
      CO_ASSIGN_OR_RETURN(const std::vector<Bytes> values,
                          co_await sequences_ahead(&context_, &rows, window_.upto, cancel_));
      for (size_t i = 0; i < rows.size(); ++i)
        if (values[i] != rows.value(i)) ahead_.emplace(rows.key(i), values[i]);
    }
    co_return Status();
  }

  // Those below `limit` that have no version in the window.
  void log_only_ahead(BytesView limit) {
    for (auto it = ahead_.begin(); it != ahead_.end() && it->first < limit; it = ahead_.erase(it))
      writer_.add(it->first, window_.after.next(), it->second);
  }

  void begin_sequence(BytesView key) {
    log_only_ahead(key);
    key_ = key;
    const auto ahead = ahead_.extract(key_);
    furthest_ = ahead ? ahead.mapped() : Bytes();
    since_ = Timestamp();
    defined_ = {.since = Timestamp::max()};
  }

  // Of equal values in a row, only the oldest is logged.
  runtime::Task<Status> go_back_to(Timestamp time, BytesView value) {
    if (time < defined_.since) {
      CO_ASSIGN_OR_RETURN(defined_, co_await define_sequence(&context_, key_, time, cancel_));
    }
    Bytes further(value);
    if (!furthest_.empty() && defined_.sequence != nullptr) {
      CO_ASSIGN_OR_RETURN(further, further_state(*defined_.sequence, value, furthest_));
    }
    if (since_ && further != furthest_) writer_.add(key_, since_, furthest_);
    furthest_ = std::move(further);
    since_ = time;
    co_return Status();
  }

  // The newest version, or what an undone commit has left before the sequence was made.
  void log_deletion(Timestamp time) {
    if (since_) writer_.add(key_, std::exchange(since_, Timestamp()), furthest_);
    writer_.add(key_, time, std::nullopt);
  }

  runtime::Task<Status> finish_sequence() {
    if (key_.empty()) co_return Status();
    const Timestamp first = window_.after.next();
    const auto txn = context_.begin_reading(cancel_, first);
    const std::vector<Bytes> keys(1, key_);
    const txn::ReadOptions plain;
    CO_ASSIGN_OR_RETURN(const range::RowSet row, co_await txn->get(keys, plain));
    if (row.present(0) && since_ != first)
      CO_RETURN_IF_ERROR(co_await go_back_to(first, row.value(0)));
    if (since_) writer_.add(key_, since_, furthest_);
    co_await runtime::yield(*context_.env.executor);
    co_return Status();
  }

  const Context& context_;
  const Window window_;
  LogWriter& writer_;
  const runtime::CancelToken cancel_;
  std::map<Bytes, Bytes> ahead_;  // those that have gone further since the window's end
  Bytes key_;
  DefinedSequence defined_;
  Bytes furthest_;   // empty: none yet
  Timestamp since_;  // of the oldest version so far. Zero: none yet
};

}  // namespace

runtime::Task<Status> log_sequences(const Context* context, Window window, LogWriter* writer,
                                    runtime::CancelToken cancel) {
  SequenceLogger logger(*context, window, *writer, std::move(cancel));
  co_return co_await logger.run();
}

}  // namespace quorate::backup
