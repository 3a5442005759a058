#include "replication/send/feeds.h"

#include <fmt/format.h>

#include <charconv>

#include "replication/send/feed.h"
#include "replication/send/hidden_publication.h"
#include "replication/send/positions.h"
#include "replication/send/sender.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/role.h"
#include "sql/catalog/slot_name.h"
#include "sql/context/past.h"

namespace quorate::replication {

using runtime::Task;
using sql::Datum;
using sql::SessionContext;

namespace {

// A session that has just ended may still be giving its slot back.
constexpr runtime::Duration kBusySlotPatience = std::chrono::milliseconds(500);
// A function may be waiting for its own transaction's bulk load.
constexpr runtime::Duration kSlotFunctionPatience = std::chrono::seconds(30);
constexpr size_t kTablesAwaitedAtOnce = 1000;

Status check_slot_use(const SessionContext& session) {
  const sql::RolePtr role = sql::find_role(*session.present(), session.roles.current());
  if (role == nullptr || !(role->superuser || role->replication))
    return sql::denied("must be superuser or replication role to use replication slots");
  return Status();
}

Status check_slot_snapshot(const SessionContext& session, Command::Snapshot snapshot) {
  const sql::TransactionState& t = session.transaction;
  const auto refusal = [](const char* kind, const char* rule) {
    return failed_precondition(
        fmt::format("CREATE_REPLICATION_SLOT ... (SNAPSHOT '{}') must {}", kind, rule),
        SqlState("25000"));
  };
  if (snapshot == Command::Snapshot::kExport && t.in_block())
    return refusal("export", "not be called inside a transaction");
  if (snapshot != Command::Snapshot::kUse) return Status();
  if (!t.in_block()) return refusal("use", "be called inside a transaction");
  if (t.modes.isolation.value_or(session.settings.typed().default_isolation) ==
      txn::Isolation::kReadCommitted)
    return refusal("use", "be called in REPEATABLE READ isolation mode transaction");
  if (t.txn != nullptr || t.modes.as_of) return refusal("use", "be called before any query");
  return Status();
}

// An open transaction may have written a table before it was published. No stream sends those changes,
// so they must be in the snapshot of a new slot (safety: slot-after-writers).
Task<Status> wait_for_published_writers(SessionContext* session) {
  const txn::Client& client = session->node.client;
  if (client.planted.has<"slot_beside_writers">()) co_return Status();
  CO_RETURN_IF_ERROR(co_await session->node.catalog.catch_up(session->cancel));
  const sql::CatalogPtr catalog = session->node.catalog.last_known();
  sql::TableUses tables;
  for (const sql::TablePtr& table : catalog->tables(session->state.own_database))
    if (sql::is_published(*catalog, table)) tables.push_back({table->oid, sql::TableMode::kShare});
  sql::normalize(&tables);
  for (std::span<const sql::TableUse> rest = tables; !rest.empty();) {
    const auto first = rest.first(std::min(rest.size(), kTablesAwaitedAtOnce));
    rest = rest.subspan(first.size());
    sql::TableUses awaited(first.begin(), first.end());
    CO_RETURN_IF_ERROR(co_await session->tables.wait_for_holders(std::move(awaited)));
  }
  co_return Status();
}

struct AnswerField {
  const char* name = nullptr;
  Datum value;
  sql::Oid type = sql::oid::kText;
};

Status answer_command(SessionContext& session, std::initializer_list<AnswerField> fields) {
  std::vector<sql::PlanColumn> columns;
  sql::RowBatch batch;
  batch.reset(static_cast<uint32_t>(fields.size()));
  const std::span<Datum> row = batch.add();
  for (const AnswerField& field : fields) {
    row[columns.size()] = field.value;
    columns.push_back({.name = field.name, .type = sql::Type{field.type}});
  }
  sql::ResultShape shape;
  shape.columns = columns;
  session.client->describe(shape);
  return session.client->add_rows(shape, batch, 0, 1, session.eval.io);
}

Status answer_new_slot(SessionContext& session, const Command& command, Timestamp position) {
  const std::string snapshot = fmt::format("{:016X}", position.packed);
  if (command.snapshot == Command::Snapshot::kUse)
    RETURN_IF_ERROR(sql::import_snapshot(session, snapshot));
  const bool exports = command.snapshot == Command::Snapshot::kExport;
  return answer_command(session, {{"slot_name", Datum::of_bytes(command.slot)},
                                  {"consistent_point", Datum::of_bytes(lsn_text(position.packed))},
                                  {"snapshot_name", exports ? Datum::of_bytes(snapshot) : Datum()},
                                  {"output_plugin", Datum::of_bytes(command.plugin)}});
}

Status answer_identity(SessionContext& session, uint64_t system, Timestamp position) {
  return answer_command(session, {{"systemid", Datum::of_bytes(std::to_string(system))},
                                  {"timeline", Datum::of_int(1), sql::oid::kInt4},
                                  {"xlogpos", Datum::of_bytes(lsn_text(position.packed))},
                                  {"dbname", Datum::of_bytes(session.database_name())}});
}

class ChangeRows final : public Feed::Consumer {
 public:
  ChangeRows(sql::KeptRows& rows, uint64_t most) : rows_(rows), most_(most) {}
  void take(const Decoder::Message& message) override {
    rows_.add(std::array{sql::lsn_value(message.lsn), Datum::of_int(message.xid),
                         Datum::view(message.data)});
  }
  bool is_full() const override { return rows_.full(); }
  Task<Status> flush() override { return rows_.relieve(); }
  bool has_enough() const override { return rows_.rows() >= most_; }

 private:
  sql::KeptRows& rows_;
  const uint64_t most_;
};

class ReactorFeeds final : public sql::Feeds {
 public:
  ReactorFeeds(const StoreSide& store, uint64_t system) : store_(store), system_(system) {}

  bool is_command(std::string_view text) const override { return is_replication_command(text); }

  Task<Status> run_command(SessionContext* session, std::string_view text) override {
    CO_ASSIGN_OR_RETURN(const Command command, parse_command(text));
    if (session->transaction.block == sql::Block::kFailed) co_return sql::in_failed_block();
    if (command.kind == Command::Kind::kStart) {
      CO_RETURN_IF_ERROR(co_await start(session, &command));
    } else if (command.kind == Command::Kind::kDropSlot) {
      CO_RETURN_IF_ERROR(co_await drop_slot(session, command.slot, command.waits));
    } else if (command.kind == Command::Kind::kCreateSlot) {
      CO_RETURN_IF_ERROR(check_slot_snapshot(*session, command.snapshot));
      const sql::NewSlot slot{command.slot, command.plugin, command.temporary};
      CO_ASSIGN_OR_RETURN(const Timestamp position, co_await create_slot(session, slot));
      CO_RETURN_IF_ERROR(answer_new_slot(*session, command, position));
    } else {
      CO_ASSIGN_OR_RETURN(const Timestamp position, co_await current_position());
      CO_RETURN_IF_ERROR(answer_identity(*session, system_, position));
    }
    session->client->complete(command.tag);
    co_return Status();
  }

  Position current_position() override { return store_.call({}, above_all_commits, store_.router); }

  Task<Result<std::vector<Slot>>> slots(runtime::CancelToken cancel) override {
    return store_.call(std::move(cancel), &Slots::list, store_.slots);
  }

  Position create_slot(SessionContext* session, sql::NewSlot wanted) override {
    CO_RETURN_IF_ERROR(check_slot_use(*session));
    CO_RETURN_IF_ERROR(sql::check_slot_name(wanted.name));
    CO_RETURN_IF_ERROR(Decoder::check_plugin(wanted.plugin));
    if (session->transaction.has_writes()) {
      co_return failed_precondition(
          "cannot create logical replication slot in transaction that has performed writes",
          sqlstate::kActiveSqlTransaction);
    }
    // test_decoding need not wait, since it sends the earlier writes of open transactions too.
    Task<Status> preparing =
        needs_hidden_publication(wanted.plugin)
            ? renew_hidden_publication(&session->node.catalog, session->state.own_database,
                                       session->cancel)
            : wait_for_published_writers(session);
    CO_RETURN_IF_ERROR(co_await preparing);
    Slot slot;
    slot.name = wanted.name;
    slot.plugin = wanted.plugin;
    slot.temporary = wanted.temporary;
    slot.database = session->state.own_database;
    slot.catalog_version = session->present()->version();
    ++session->statement.irreversible_calls;
    auto creating =
        store_.call(session->cancel, &Slots::create, store_.slots, slot, session->state.about.pid);
    CO_ASSIGN_OR_RETURN(const SlotHold hold, co_await creating);
    if (slot.temporary)
      session->state.temporary_slots[slot.name] = hold;
    else
      (void)co_await give_back(hold);
    const Timestamp position = hold->lock()->slot.position;
    co_return position;
  }

  Position advance_slot(SessionContext* session, std::string name, Lsn lsn) override {
    CO_RETURN_IF_ERROR(check_slot_use(*session));
    if (lsn == 0) co_return invalid_argument("invalid target WAL LSN");
    CO_ASSIGN_OR_RETURN(const SlotHold hold, co_await acquire_to_read(session, name));
    const Timestamp from = hold->lock()->slot.position;
    if (lsn < from.packed) {
      co_return failed_precondition(
          fmt::format("cannot advance replication slot to {}, minimum is {}", lsn_text(lsn),
                      lsn_text(from.packed)));
    }
    CO_ASSIGN_OR_RETURN(const Timestamp to, co_await present_or(session, lsn));
    auto closing =
        store_.call(session->cancel, close_tables, store_.router, Timestamp(end_lsn(to)));
    CO_RETURN_IF_ERROR(co_await closing);
    hold->lock()->slot.position.forward(to);
    CO_RETURN_IF_ERROR(co_await give_back(hold));
    co_return to;
  }

  Task<Status> drop_slot(SessionContext* session, std::string name, bool waits) override {
    const runtime::Duration patience = waits ? runtime::Duration::max() : kBusySlotPatience;
    CO_ASSIGN_OR_RETURN(const SlotHold hold, co_await acquire(session, name, patience));
    ++session->statement.irreversible_calls;
    session->state.temporary_slots.erase(name);
    auto removing =
        store_.call(session->cancel, &Slots::save, store_.slots, hold, Slots::Then::kRemove);
    co_return co_await removing;
  }

  Task<Status> read_slot(SessionContext* session, sql::SlotReading reading,
                         sql::KeptRows* rows) override {
    CO_ASSIGN_OR_RETURN(const SlotHold hold, co_await acquire_to_read(session, reading.slot));
    const Result<Timestamp> reached = co_await read_rows(session, hold, &reading, rows);
    if (reached.ok() && reading.consumes) {
      ++session->statement.irreversible_calls;
      hold->lock()->slot.position.forward(*reached);
    }
    const Status saved = co_await give_back(hold);
    if (!reached.ok()) co_return explain(hold, reached.status());
    // The position may have moved, so the rows must reach the client.
    if (!saved.ok() && reading.consumes)
      session->statement.warnings.push_back(saved.with_context("these changes may come again"));
    co_return Status();
  }

 private:
  Task<Result<SlotHold>> acquire(SessionContext* session, std::string name,
                                 runtime::Duration patience) const {
    CO_RETURN_IF_ERROR(check_slot_use(*session));
    auto& own = session->state.temporary_slots;
    if (const auto it = own.find(name); it != own.end()) {
      const SlotHold hold = std::static_pointer_cast<SlotHold::element_type>(it->second);
      const bool stands = hold->lock()->ended.ok();
      if (stands) co_return hold;
      own.erase(it);
    }
    auto acquiring = store_.call(session->cancel, &Slots::acquire, store_.slots, name,
                                 session->state.about.pid, patience);
    co_return co_await acquiring;
  }

  Task<Result<SlotHold>> acquire_to_read(SessionContext* session, std::string name) const {
    CO_ASSIGN_OR_RETURN(const SlotHold hold, co_await acquire(session, name, kBusySlotPatience));
    const Slot slot = hold->lock()->slot;
    Status refusal = check_not_lost(slot);
    if (slot.database != session->state.own_database) {
      refusal = failed_precondition(
          fmt::format("replication slot \"{}\" was not created in this database", name));
    }
    if (refusal.ok()) co_return hold;
    // The slot must be free when the client has the error.
    (void)co_await give_back(hold);
    co_return refusal;
  }

  // Also for a statement that is cancelled. A temporary slot stays with its session.
  Task<Status> give_back(const SlotHold& hold) const {
    const bool stays = hold->lock()->slot.temporary;
    return store_.call({}, &Slots::save, store_.slots, hold,
                       stays ? Slots::Then::kKeep : Slots::Then::kRelease);
  }

  // After give_back(). A read that garbage collection has overtaken does not know why.
  static Status explain(const SlotHold& hold, Status error) {
    RETURN_IF_ERROR(check_not_lost(hold->lock()->slot));
    return error;
  }

  Position present_or(SessionContext* session, Lsn lsn) const {
    const Timestamp wanted(lsn);
    if (end_lsn(wanted) < session->node.client.now().packed) co_return wanted;
    Position reaching = store_.call(session->cancel, reach_present, store_.router);
    CO_ASSIGN_OR_RETURN(const Timestamp present, co_await reaching);
    co_return std::min(present, wanted);
  }

  Position read_rows(SessionContext* session, SlotHold hold, const sql::SlotReading* reading,
                     sql::KeptRows* rows) const {
    const Slot slot = hold->lock()->slot;
    const History history(store_, session->node.client, kSlotFunctionPatience, session->cancel);
    ChangeRows consumer(*rows, reading->rows_max);
    Feed feed(*session, history, slot, consumer, session->cancel);
    CO_RETURN_IF_ERROR(co_await feed.open(reading->options));
    if (feed.is_binary() && !reading->binary) {
      co_return invalid_argument(
          fmt::format(
              "logical decoding output plugin \"{}\" produces binary output, but function "
              "\"pg_logical_slot_{}_changes(name,pg_lsn,integer,text[])\" expects textual data",
              slot.plugin, reading->consumes ? "get" : "peek"),
          sqlstate::kFeatureNotSupported);
    }
    if (reading->rows_max != UINT64_MAX) feed.begin_with_short_windows();
    CO_ASSIGN_OR_RETURN(const Timestamp upto, co_await present_or(session, reading->upto_lsn));
    CO_RETURN_IF_ERROR(co_await feed.advance(upto));
    if (reading->consumes) hold->lock()->publications = feed.publications();
    co_return feed.position();
  }

  Task<Status> start(SessionContext* session, const Command* command) const {
    if (session->transaction.in_block()) {
      co_return failed_precondition("START_REPLICATION cannot run inside a transaction block",
                                    sqlstate::kActiveSqlTransaction);
    }
    CO_ASSIGN_OR_RETURN(const SlotHold hold, co_await acquire_to_read(session, command->slot));
    CO_ASSIGN_OR_RETURN(const Timestamp from, co_await present_or(session, command->start));
    // All commits until then would be left out.
    if (from < streamed_after(command->start)) {
      co_return invalid_argument(
          fmt::format("requested starting point {} is ahead of the current position {}",
                      lsn_text(command->start), lsn_text(from.packed)));
    }
    const Status outcome = co_await stream_slot(session, &store_, hold, command);
    (void)co_await give_back(hold);
    co_return outcome.ok() ? outcome : explain(hold, outcome);
  }

  const StoreSide& store_;
  const uint64_t system_;
};

}  // namespace

std::unique_ptr<sql::Feeds> make_feeds(const StoreSide& store) {
  const std::string_view digits = std::string_view(store.cluster).substr(0, 15);  // fits an int8
  uint64_t system = 0;
  std::from_chars(digits.begin(), digits.end(), system, 16);
  return std::make_unique<ReactorFeeds>(store, system);
}

}  // namespace quorate::replication
