// The messages of a slot's plugin from a position on, window after window. It holds no lease on the catalog.
//
// After an error it must not be used again.
#pragma once

#include "replication/send/window.h"
#include "sql/context/context.h"
#include "sql/exec/kept_rows.h"

namespace quorate::replication {

// A setting of the session in its base unit.
int64_t setting_number(const sql::SessionContext& session, std::string_view name);

class Feed final : private Decoder::Output {
 public:
  class Consumer {
   public:
    virtual ~Consumer() = default;
    // As Decoder::Output.
    virtual void take(Lsn lsn, BytesView data, bool describes) = 0;
    // Then flush() comes before the next change.
    virtual bool is_full() const = 0;
    virtual runtime::Task<Status> flush() = 0;
    // Asked between transactions.
    virtual bool has_enough() const { return false; }
  };

  // Begins at the slot's position. `cancel` is that of `history`.
  Feed(sql::SessionContext& session, const History& history, Slot slot, Consumer& consumer,
       runtime::CancelToken cancel);

  runtime::Task<Status> open(PluginOptions options);
  bool is_binary() const { return decoder_->is_binary(); }
  // For a consumer that may want only the beginning of a long backlog.
  void begin_with_short_windows() { window_micros_ = 1'000'000; }

  // Until that position, or until the consumer has enough.
  runtime::Task<Status> advance(Timestamp to);
  // The consumer has been given all transactions up to here (safety: slot-position).
  Timestamp position() const { return slot_.position; }

 private:
  void message(Lsn lsn, BytesView data, bool describes) override;
  void postpone(BytesView key, BytesView value) override;

  runtime::Task<Status> follow_catalog(Timestamp at);
  runtime::Task<Status> decode(ChangeWindow* window);
  runtime::Task<Status> end_step(Timestamp next);
  bool needs_relief() const { return consumer_.is_full() || (postponed_ && postponed_->full()); }
  runtime::Task<Status> relieve();

  sql::SessionContext& session_;
  const History& history_;
  Slot slot_;
  Consumer& consumer_;
  sql::ExecContext exec_;
  const size_t share_;
  uint64_t window_micros_ = UINT64_MAX;  // at most
  CatalogVersion catalog_;
  IndexSet indexes_;  // of that version
  std::unique_ptr<Decoder> decoder_;
  Timestamp step_;  // zero between transactions
  std::unique_ptr<sql::KeptRows> postponed_;
  Counter &transactions_, &bytes_;
};

}  // namespace quorate::replication
