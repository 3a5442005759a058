#include "sql/services/notify/session_part.h"

#include "sql/services/functions.h"
#include "values/functions/row_list.h"

namespace quorate::sql::notify {

using runtime::Task;

namespace {

class PendingNotifications final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kNotifications;
  PendingNotifications(SessionContext& session, SessionChannels& channels)
      : s_(session), channels_(channels) {}

  bool has_work() const override { return channels_.pending(); }
  // The limits of SessionChannels keep both counts far below 2^32.
  uint64_t mark() const override {
    const SessionChannels::Mark mark = channels_.mark();
    return uint64_t{mark.sent} << 32 | mark.changes;
  }
  void undo_statement(uint64_t mark) override {
    channels_.rollback_to({.sent = mark >> 32, .changes = mark & UINT32_MAX});
  }
  bool needs_txn() const override { return channels_.pending(); }
  Task<Status> prepare(Timestamp* deadline) override {
    if (!channels_.pending()) co_return Status();
    const int64_t age = s_.clock_micros() - s_.eval.io.transaction_micros;
    co_return co_await channels_.prepare(s_.transaction.txn.get(), age, deadline, s_.cancel);
  }
  Task<void> end(TransactionEnd how) override { return channels_.finish(how.committed, s_.cancel); }

 private:
  SessionContext& s_;
  SessionChannels& channels_;
};

Result<Datum> send_notification(SessionServices& services, Args args) {
  const auto text = [](const Datum& d) { return d.is_null() ? "" : std::string(d.as_bytes()); };
  const SessionState& state = services.session.state;
  RETURN_IF_ERROR(in_transaction(services).notify(
      {state.own_database, state.about.pid, text(args[0]), text(args[1])}));
  return void_value();
}

RowsResult listening_channels(SessionServices& services, Args) {
  std::vector<Datum> names;
  for (const std::string& c : services.channels.channels()) names.push_back(Datum::of_bytes(c));
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(names)));
}

Result<Datum> queue_usage(SessionServices& services, Args) {
  return Datum::of_double(services.channels.usage());
}

constexpr FunctionInfo kFunctions[] = {
    session_function<listening_channels>(3035, "pg_listening_channels", oid::kText, {},
                                         {.volatility = Volatility::kStable}),
    session_function<queue_usage>(3296, "pg_notification_queue_usage", oid::kFloat8, {}),
    session_function<send_notification>(3036, "pg_notify", oid::kVoid, {oid::kText, oid::kText},
                                        {.strict = false}),
};

}  // namespace

std::span<const FunctionInfo> functions() { return kFunctions; }

SessionChannels& in_transaction(SessionServices& services) {
  SessionContext& session = services.session;
  session.transaction.participants.join<PendingNotifications>(session, services.channels);
  return services.channels;
}

}  // namespace quorate::sql::notify
