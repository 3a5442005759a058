#include "replication/send/feed.h"

#include <algorithm>

#include "base/ordered_encoding.h"
#include "range/row_view.h"
#include "replication/send/positions.h"
#include "sql/catalog/xmin.h"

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
  slot_.position.forward(slot_.quiet_until);
}

Task<Status> Feed::open(PluginOptions options) {
  const Timestamp after = streamed_after(position().packed);
  CO_ASSIGN_OR_RETURN(catalog_, co_await history_.catalog(catalog_, after));
  CO_ASSIGN_OR_RETURN(std::unique_ptr<Decoder> decoder, make_decoder(options));
  const auto names =
      std::ranges::find(options, "publication_names", &PluginOptions::value_type::first);
  if (names != options.end()) {
    const std::string before = slot_.publications.at(position());
    const std::string wanted = names->second.value_or("");
    slot_.publications = {Timestamp(end_lsn(position())), before.empty() ? wanted : before, wanted};
    if (slot_.publications.at(position()) != wanted) {
      next_decoder_ = std::move(decoder);
      names->second = before;
      CO_ASSIGN_OR_RETURN(decoder, make_decoder(options));
    }
  }
  use_decoder(std::move(decoder));
  co_return Status();
}

Result<std::unique_ptr<Decoder>> Feed::make_decoder(PluginOptions options) {
  Decoder::Setup setup;
  setup.plugin = slot_.plugin;
  setup.options = std::move(options);
  setup.only_local = session_.settings.show("quorate.stream_origin")->value == "none";
  setup.database = slot_.database;
  setup.planted = session_.node.client.planted;
  setup.catalog = catalog_;
  setup.present = [this] { return session_.node.catalog.last_known(); };
  setup.io = session_.eval.io;
  setup.search_path = session_.search_path();
  return Decoder::create(std::move(setup), this);
}

void Feed::use_decoder(std::unique_ptr<Decoder> decoder) {
  decoder_ = std::move(decoder);
  decoder_->change_catalog(catalog_);
  tables_ = ReadTables(slot_.database, decoder_->tables(*catalog_));
}

// A backlog is one window if the disk has room to sort it, since each window searches the tables anew.
Task<Status> Feed::advance(Timestamp end) {
  while (position() < end && !consumer_.has_enough()) {
    if (next_decoder_ && position() >= publications().since) use_decoder(std::move(next_decoder_));
    const Timestamp to = next_decoder_ ? std::min(end, publications().since) : end;
    const Timestamp after = streamed_after(position().packed);
    const uint64_t micros = std::min(window_micros_, to.micros() - after.micros());
    ChangeWindow window(history_, exec_, share_, after,
                        after.add_micros(static_cast<int64_t>(micros)));
    const Result<uint64_t> entries = co_await window.read(decoder_.get(), catalog_, &tables_);
    if (lacks_temporary_space(entries.status()) && window.is_divisible()) {
      window_micros_ = micros / 2;
      continue;
    }
    if (!entries.ok()) co_return entries.status();
    window_micros_ = std::max(window_micros_, 2 * micros);
    if (*entries > 0) CO_RETURN_IF_ERROR(co_await decode(&window, to));
    if (!consumer_.has_enough()) slot_.position = std::min(window.upto(), to);
  }
  co_return Status();
}

Task<Status> Feed::decode(ChangeWindow* window, Timestamp to) {
  // After the window was read, and before any of it is sent (safety: recover-marked).
  CO_ASSIGN_OR_RETURN(const Timestamp recovered, co_await history_.recovered());
  if (recovered != slot_.recovered) slot_.lost = kLostByRecovery;
  CO_RETURN_IF_ERROR(check_not_lost(slot_));
  for (;;) {
    CO_ASSIGN_OR_RETURN(const auto entries, co_await window->next());
    if (entries.empty()) break;
    for (const Entry& entry : entries) {
      if (in_record_ && entry.kind != Entry::Kind::kNextPiece) decoder_->end_record();
      in_record_ = entry.kind == Entry::Kind::kFirstPiece || entry.kind == Entry::Kind::kNextPiece;
      if (net_at_ && entry.at != net_at_) CO_RETURN_IF_ERROR(co_await end_net_changes());
      if (entry.at.micros() != microsecond_.micros) {
        end_transaction();
        microsecond_ = {};
        microsecond_.micros = entry.at.micros();
      }
      if (entry.kind <= Entry::Kind::kNetChanges) {
        announce(entry);
        continue;
      }
      if (begins_transaction(entry)) {
        end_transaction();
        if (consumer_.has_enough()) co_return Status();
        CO_RETURN_IF_ERROR(begin_transaction(entry));
        if (open_->commit >= to.packed) co_return Status();
      }
      if (entry.kind == Entry::Kind::kCatalog) {
        CO_RETURN_IF_ERROR(co_await decode_catalog(&entry));
      } else if (skips_) {
        continue;
      } else if (in_record_) {
        CO_RETURN_IF_ERROR(co_await decode_piece(&entry));
      } else if (entry.kind == Entry::Kind::kSole) {
        CO_RETURN_IF_ERROR(decoder_->add_sole(entry.change));
      } else {
        net_at_ = entry.at;
        CO_RETURN_IF_ERROR(co_await decode_net(&entry));
      }
      if (needs_relief()) CO_RETURN_IF_ERROR(co_await relieve());
    }
  }
  if (std::exchange(in_record_, false)) decoder_->end_record();
  if (net_at_) CO_RETURN_IF_ERROR(co_await end_net_changes());
  end_transaction();
  co_return Status();
}

void Feed::announce(const Entry& entry) {
  Microsecond& m = microsecond_;
  m.total += entry.count;
  m.is_one |= entry.kind == Entry::Kind::kNetChanges ||
              m.sizes.size() == kTransactionsOfMicrosecondMax ||
              session_.node.client.planted.has<"microsecond_as_one">();
  if (!m.is_one) m.sizes.push_back(entry.count);
}

bool Feed::begins_transaction(const Entry& entry) const {
  if (microsecond_.is_one) return microsecond_.begun == 0;
  return entry.kind == Entry::Kind::kFirstPiece || entry.kind == Entry::Kind::kSole;
}

Status Feed::begin_transaction(const Entry& entry) {
  Microsecond& m = microsecond_;
  if (m.is_one) m.sizes.assign(1, m.total);
  if (m.begun == 0) m.lsns = place_transactions(entry.at, m.sizes);
  TransactionFrame frame;
  open_ = frame.lsns = m.lsns.at(m.begun++);
  skips_ = open_->commit < position().packed;
  frame.committed = session_.time_of(entry.at);
  if (m.is_one) {
    frame.xid = xid_of(entry.at);
  } else if (entry.kind == Entry::Kind::kSole) {
    frame.xid = sql::xmin_of(*entry.change.after);
  } else {
    BytesView piece = entry.bytes;
    ASSIGN_OR_RETURN(sql::RecordHead head, sql::take_record_head(&piece));
    frame.xid = head.xid;
    frame.transactional = head.transactional;
    frame.origin = std::move(head.origin);
    frame.origin_lsn = head.origin_lsn;
    if (head.origin_time != 0) frame.committed = head.origin_time;
  }
  decoder_->begin(std::move(frame));
  return Status();
}

void Feed::end_transaction() {
  if (!open_) return;
  if (decoder_->commit()) transactions_.add();
  slot_.position.forward(Timestamp(open_->end()));
  open_.reset();
}

Task<Status> Feed::decode_piece(const Entry* entry) {
  BytesView piece = entry->bytes;
  if (entry->kind == Entry::Kind::kFirstPiece) {
    CO_ASSIGN_OR_RETURN(const sql::RecordHead head, sql::take_record_head(&piece));
    decoder_->begin_record(head);
  }
  for (record_.add(piece);;) {
    CO_ASSIGN_OR_RETURN(const std::optional<sql::RecordEntry> recorded, record_.next());
    if (!recorded) co_return Status();
    CO_RETURN_IF_ERROR(decoder_->add_recorded(*recorded));
    if (needs_relief()) CO_RETURN_IF_ERROR(co_await relieve());
  }
}

// A net change may be sent as an insert, so its rows need their large values.
Task<Status> Feed::decode_net(const Entry* entry) {
  StoredChange change = entry->change;
  Bytes before, after;
  if (change.before && range::has_references(*change.before)) {
    CO_ASSIGN_OR_RETURN(before,
                        co_await history_.whole_row(change.key, *change.before, entry->at.prev()));
    change.before = before;
  }
  if (change.after && range::has_references(*change.after)) {
    CO_ASSIGN_OR_RETURN(after, co_await history_.whole_row(change.key, *change.after, entry->at));
    change.after = after;
  }
  co_return decoder_->add_net(change);
}

Task<Status> Feed::decode_catalog(const Entry* entry) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await history_.catalog(catalog_, entry->at));
  tables_ = ReadTables(slot_.database, decoder_->tables(*catalog_));
  decoder_->change_catalog(catalog_);
  std::vector<TableId> truncated;
  BytesView ids = entry->bytes;
  for (uint64_t id = 0; take_ordered_u64(ids, id);) truncated.emplace_back(id);
  co_return decoder_->add_net_truncation(truncated);
}

Task<Status> Feed::end_net_changes() {
  net_at_ = Timestamp();
  CO_RETURN_IF_ERROR(decoder_->end_net());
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
  co_return Status();
}

Task<Status> Feed::relieve() {
  if (postponed_ && postponed_->full()) CO_RETURN_IF_ERROR(co_await postponed_->relieve());
  if (consumer_.is_full()) CO_RETURN_IF_ERROR(co_await consumer_.flush());
  co_return Status();
}

void Feed::message(const Decoder::Message& message) {
  bytes_.add(message.data.size());
  consumer_.take(message);
}

void Feed::postpone(BytesView key, BytesView value) {
  if (postponed_ == nullptr) postponed_ = std::make_unique<sql::KeptRows>(exec_, 2);
  postponed_->add(std::array{sql::Datum::view(key), sql::Datum::view(value)});
}

}  // namespace quorate::replication
