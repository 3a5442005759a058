// The messages of a slot's plugin from a position on, window after window. It holds no lease on the catalog.
//
// Each change record and each sole change is a transaction. Net changes can't be told apart, so a
// microsecond that has any is sent as one transaction.
//
// After an error it must not be used again.
#pragma once

#include "replication/send/window.h"
#include "sql/context/context.h"
#include "sql/exec/spill/kept_rows.h"

namespace quorate::replication {

// A setting of the session in its base unit.
int64_t setting_number(const sql::SessionContext& session, std::string_view name);

class Feed final : private Decoder::Output {
 public:
  class Consumer {
   public:
    virtual ~Consumer() = default;
    virtual void take(const Decoder::Message& message) = 0;
    // Then flush() comes before the next change.
    virtual bool is_full() const = 0;
    virtual runtime::Task<Status> flush() = 0;
    // Asked between transactions.
    virtual bool has_enough() const { return false; }
  };

  // Begins at the slot's position, or where its quiet time ends. `cancel` is that of `history`.
  Feed(sql::SessionContext& session, const History& history, Slot slot, Consumer& consumer,
       runtime::CancelToken cancel);

  // If the position lies within a microsecond, the rest of that is read with the publications by
  // which the consumer got there (safety: same-numbers).
  runtime::Task<Status> open(PluginOptions options);
  // After open(). The slot must have them before any position of this feed is relied on.
  const sql::SlotPublications& publications() const { return slot_.publications; }
  bool is_binary() const { return decoder_->is_binary(); }
  // For a consumer that may want only the beginning of a long backlog.
  void begin_with_short_windows() { window_micros_ = 1'000'000; }

  // Until that position, or until the consumer has enough. Only the last call may end within a
  // microsecond.
  runtime::Task<Status> advance(Timestamp end);
  // The consumer has been given all transactions whose commit LSN is below it (safety: slot-position).
  Timestamp position() const { return slot_.position; }

 private:
  using Entry = ChangeWindow::Entry;
  // The transactions of the microsecond that is being decoded.
  struct Microsecond {
    uint64_t micros = 0;
    std::vector<uint64_t> sizes;  // of those that are announced
    uint64_t total = 0;
    bool is_one = false;
    std::vector<TransactionLsns> lsns;  // empty until all are announced
    size_t begun = 0;
  };

  void message(const Decoder::Message& message) override;
  void postpone(BytesView key, BytesView value) override;

  Result<std::unique_ptr<Decoder>> make_decoder(PluginOptions options);
  void use_decoder(std::unique_ptr<Decoder> decoder);
  runtime::Task<Status> decode(ChangeWindow* window, Timestamp to);
  void announce(const Entry& entry);
  bool begins_transaction(const Entry& entry) const;
  Status begin_transaction(const Entry& entry);
  void end_transaction();
  runtime::Task<Status> decode_piece(const Entry* entry);
  runtime::Task<Status> decode_net(const Entry* entry);
  runtime::Task<Status> decode_catalog(const Entry* entry);
  runtime::Task<Status> end_net_changes();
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
  ReadTables tables_;  // of that version
  std::unique_ptr<Decoder> decoder_;
  std::unique_ptr<Decoder> next_decoder_;  // takes over at `publications().since`

  Microsecond microsecond_;
  std::optional<TransactionLsns> open_;  // the transaction that is being decoded
  bool skips_ = false;                   // it lies before the position at which the feed began
  bool in_record_ = false;
  sql::RecordReader record_;
  Timestamp net_at_;  // of the net changes that the decoder is taking; zero: none
  std::unique_ptr<sql::KeptRows> postponed_;
  Counter &transactions_, &bytes_;
};

}  // namespace quorate::replication
