#include "txn/history/history_settings.h"

#include "base/archive.h"
#include "range/keys.h"
#include "runtime/sync.h"
#include "txn/retry.h"
#include "txn/transaction.h"

namespace quorate::txn {

using runtime::Task;

namespace {

// Frozen: on disk.
struct HistoryRow {
  static constexpr uint8_t kFormat = 1;
  uint8_t format = kFormat;
  HistorySettings settings;
  template <class A>
  void serialize(A& a) {
    a(format, settings.history, settings.max_protection);
  }
};

Bytes history_row_key() { return range::keys::system_key("history"); }

Task<Status> change_history_row(Client* client, Transaction* txn, HistorySettings::Field field,
                                uint32_t seconds) {
  HistoryRow row;
  row.settings = {seconds, seconds};
  if (field != nullptr) {
    CO_ASSIGN_OR_RETURN(row.settings, co_await read_history_settings(client, txn));
    row.settings.*field = seconds;
  }
  CO_RETURN_IF_ERROR(txn->put(history_row_key(), encode(row), range::kAllColumns, std::nullopt));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  client->history_settings->learn(txn->commit_timestamp(), row.settings);
  co_return Status();
}

}  // namespace

void KnownHistorySettings::learn(Timestamp at, HistorySettings settings) {
  auto newest = newest_.lock();
  if (at >= newest->first) *newest = {at, settings};
}

Task<Result<HistorySettings>> read_history_settings(Client* client, Transaction* txn) {
  std::vector<Bytes> keys(1, history_row_key());
  const ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  HistoryRow row;
  if (found.present(0) && (!decode(found.value(0), row).ok() || row.format != HistoryRow::kFormat))
    co_return corruption("the cluster's history settings cannot be read")
        .with_hint("ALTER SYSTEM RESET ALL writes them anew.");
  client->history_settings->learn(txn->read_timestamp(), row.settings);
  co_return row.settings;
}

Task<Status> write_history_setting(Client* client, HistorySettings::Field field, uint32_t seconds,
                                   runtime::CancelToken cancel) {
  runtime::Env& env = client->env();
  for (uint64_t attempt = 0;; ++attempt) {
    const auto txn = client->begin({});
    txn->set_cancel(cancel);
    txn->begin_statement();
    const Status done = co_await change_history_row(client, txn.get(), field, seconds);
    if (done.code() != StatusCode::kAborted || attempt == kRestartsMax) co_return done;
    const runtime::Duration pause = backoff(attempt, *env.random);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, pause, cancel));
  }
}

}  // namespace quorate::txn
