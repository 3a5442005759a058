#include "replication/send/feed.h"

#include "replication/send/positions.h"

namespace quorate::replication {

using runtime::Task;

namespace {

bool lacks_temporary_space(const Status& error) {
  return error.sqlstate() == sqlstate::kDiskFull ||
         error.sqlstate() == sqlstate::kConfigurationLimitExceeded;
}

}  // namespace

int64_t setting_number(const sql::SessionContext& session, std::string_view name) {
  return std::stoll(
      sql::in_base_unit(*sql::find_setting(name), session.settings.show(name)->value));
}

Feed::Feed(sql::SessionContext& session, const History& history, Slot slot, Consumer& consumer,
           runtime::CancelToken cancel)
    : session_(session),
      history_(history),
      slot_(std::move(slot)),
      consumer_(consumer),
      share_(std::min<size_t>(1024 * setting_number(session, "logical_decoding_work_mem"),
                              session.node.space.share_max)),
      transactions_(session.node.client.env().metrics->counter(
          "quorate_replication_sent_transactions_total",
          "Transactions that this node has decoded for replication slots")),
      bytes_(session.node.client.env().metrics->counter(
          "quorate_replication_sent_bytes_total",
          "Bytes that this node has decoded for replication slots")) {
  session.runner.fill_exec(&exec_, {});
  exec_.system.catalog = nullptr;
  exec_.cancel = std::move(cancel);
}

Task<Status> Feed::open(PluginOptions options) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await history_.catalog(catalog_, position()));
  Decoder::Setup setup;
  setup.plugin = slot_.plugin;
  setup.options = std::move(options);
  setup.database = slot_.database;
  setup.planted = session_.node.client.planted;
  setup.catalog = catalog_;
  setup.io = session_.eval.io;
  setup.search_path = session_.search_path();
  CO_ASSIGN_OR_RETURN(decoder_, Decoder::create(std::move(setup), this));
  indexes_.add(decoder_->tables(*catalog_));
  co_return Status();
}

Task<Status> Feed::follow_catalog(Timestamp at) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await history_.catalog(catalog_, at));
  indexes_ = IndexSet();
  indexes_.add(decoder_->tables(*catalog_));
  co_return Status();
}

// A backlog is one window if the disk has room to sort it, since each window searches the tables anew.
Task<Status> Feed::advance(Timestamp to) {
  while (position() < to && !consumer_.has_enough()) {
    const uint64_t micros = std::min(window_micros_, to.micros() - position().micros());
    ChangeWindow window(history_, exec_, share_, position(),
                        position().add_micros(static_cast<int64_t>(micros)));
    const Result<uint64_t> entries = co_await window.read(decoder_.get(), catalog_, &indexes_);
    if (lacks_temporary_space(entries.status()) && window.is_divisible()) {
      window_micros_ = micros / 2;
      continue;
    }
    if (!entries.ok()) co_return entries.status();
    window_micros_ = std::max(window_micros_, 2 * micros);
    if (*entries > 0) CO_RETURN_IF_ERROR(co_await decode(&window));
    if (!consumer_.has_enough()) slot_.position = window.upto();
  }
  co_return Status();
}

Task<Status> Feed::decode(ChangeWindow* window) {
  // After the window was read, and before any of it is sent (safety: recover-marked).
  CO_ASSIGN_OR_RETURN(const Timestamp recovered, co_await history_.recovered());
  if (recovered != slot_.recovered) slot_.lost = kLostByRecovery;
  CO_RETURN_IF_ERROR(check_not_lost(slot_));
  for (;;) {
    CO_ASSIGN_OR_RETURN(const auto entries, co_await window->next());
    if (entries.empty()) co_return co_await end_step(Timestamp::max());
    for (const ChangeWindow::Entry& entry : entries) {
      if (entry.at != step_) {
        if (step_) CO_RETURN_IF_ERROR(co_await end_step(entry.at));
        if (!step_ && consumer_.has_enough()) co_return Status();
        if (!std::exchange(step_, entry.at)) decoder_->begin(entry.at);
        if (!entry.change) CO_RETURN_IF_ERROR(co_await follow_catalog(entry.at));
        CO_RETURN_IF_ERROR(decoder_->begin_step(catalog_));
      }
      if (entry.change) CO_RETURN_IF_ERROR(decoder_->add(*entry.change));
      if (needs_relief()) CO_RETURN_IF_ERROR(co_await relieve());
    }
  }
}

// And the transaction, unless the next step is in the same microsecond.
Task<Status> Feed::end_step(Timestamp next) {
  CO_RETURN_IF_ERROR(decoder_->end_step());
  const std::unique_ptr<sql::KeptRows> rows = std::move(postponed_);
  sql::RowBatch batch;
  for (uint64_t done = 0; rows != nullptr && done < rows->rows(); done += batch.rows()) {
    batch.reset(2);
    CO_RETURN_IF_ERROR(co_await rows->read(done, &batch));
    for (size_t i = 0; i < batch.rows(); ++i) {
      const std::span<const sql::Datum> row = batch.row(i);
      CO_RETURN_IF_ERROR(decoder_->add_postponed(row[0].as_bytes(), row[1].as_bytes()));
    }
    CO_RETURN_IF_ERROR(co_await relieve());
    CO_RETURN_IF_ERROR(co_await sql::breathe(exec_));
  }
  if (next.micros() == step_.micros()) co_return Status();
  if (decoder_->commit()) transactions_.add();
  slot_.position = Timestamp(end_lsn(std::exchange(step_, Timestamp())));
  co_return Status();
}

Task<Status> Feed::relieve() {
  if (postponed_ && postponed_->full()) CO_RETURN_IF_ERROR(co_await postponed_->relieve());
  if (consumer_.is_full()) CO_RETURN_IF_ERROR(co_await consumer_.flush());
  co_return Status();
}

void Feed::message(Lsn lsn, BytesView data, bool describes) {
  bytes_.add(data.size());
  consumer_.take(lsn, data, describes);
}

void Feed::postpone(BytesView key, BytesView value) {
  if (postponed_ == nullptr) postponed_ = std::make_unique<sql::KeptRows>(exec_, 2);
  postponed_->add(std::array{sql::Datum::view(key), sql::Datum::view(value)});
}

}  // namespace quorate::replication
