// CREATE, ALTER and DROP SUBSCRIPTION. A statement first asks the publisher, with no lock held. Then
// it changes the descriptor, the state and the job in one transaction. replication/subscribe/ runs
// the job.
#include "sql/analyze/subscription.h"

#include <fmt/ranges.h>

#include "sql/catalog/change_record.h"
#include "sql/catalog/subscription.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/commands/dispatch.h"
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"
#include "sql/context/publishers.h"
#include "sql/jobs/job_table.h"
#include "sql/jobs/subscription_state.h"
#include "sql/system/replication_slots.h"
#include "values/functions/text/quote.h"
#include "values/types/text_io.h"
#include "values/types/type_ops.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

Status change_publication_list(const SubscriptionOrder& order, std::vector<std::string>* list) {
  using List = SubscriptionOrder::List;
  if (order.list == List::kSet) list->clear();
  for (const std::string& name : order.publications) {
    const bool had = std::erase(*list, name) > 0;
    if (had != (order.list == List::kDrop))
      return invalid_argument(
          fmt::format("publication \"{}\" is {} in subscription \"{}\"", name,
                      had ? "already" : "not", order.name),
          had ? sqlstate::kDuplicateObject : sqlstate::kInvalidObjectDefinition);
    if (!had) list->push_back(name);
  }
  if (!list->empty()) return Status();
  return invalid_argument("cannot drop all the publications from a subscription",
                          sqlstate::kInvalidObjectDefinition);
}

Status check_order_against(const SubscriptionOrder& order, const SubscriptionState& state) {
  if (order.enabled == true && order.slot.value_or(state.slot).empty())
    return failed_precondition("cannot enable subscription that does not have a slot name");
  if (order.slot == "" && state.job != 0)
    return failed_precondition("cannot set slot_name = NONE for enabled subscription");
  const auto lsn_text = [](uint64_t lsn) {
    return to_text(Type{oid::kPgLsn, -1}, lsn_value(lsn), IoContext());
  };
  if (order.skip_lsn > 0u && order.skip_lsn < state.position)
    return invalid_argument(
        fmt::format("skip WAL location (LSN {}) must be greater than origin LSN {}",
                    lsn_text(*order.skip_lsn), lsn_text(state.position)));
  if (!order.refresh || order.kind == SubscriptionOrder::Kind::kCreate || state.job != 0)
    return Status();
  if (order.list == SubscriptionOrder::List::kKeep)
    return failed_precondition(
        "ALTER SUBSCRIPTION ... REFRESH is not allowed for disabled subscriptions");
  return failed_precondition(
             "ALTER SUBSCRIPTION with refresh is not allowed for disabled subscriptions")
      .with_hint("Use ALTER SUBSCRIPTION ... SET PUBLICATION ... WITH (refresh = false).");
}

class SubscriptionCommand {
 public:
  SubscriptionCommand(CommandContext call, SubscriptionOrder order)
      : call_(std::move(call)), order_(std::move(order)) {}
  Task<Status> run();

 private:
  using Ask = PublisherRequest::Kind;
  using Kind = SubscriptionOrder::Kind;

  Task<Status> create();
  Task<Status> alter();
  Task<Status> drop();
  Task<Status> refresh_sequences();

  Status check_alone(const std::string& what) const;
  Status check_rights() const;
  Task<Status> describe();
  Task<Result<PublisherAnswer>> ask(Ask kind);
  Task<Status> list_tables();
  Task<Status> store(bool removes);
  Task<Status> store_tables(const SubscriptionRows* rows);
  Task<Status> accept_gaps(const SubscriptionRows* rows);
  Task<Status> control_job(Oid subscription);
  Task<Status> commit_if_alone();

  const CommandContext call_;
  SessionContext& session_ = call_.session;
  const Oid database_ = session_.state.database;
  const bool alone_ = runs_alone(call_);
  SubscriptionOrder order_;
  SubscriptionPtr before_;
  SubscriptionDescriptor after_;
  SubscriptionState state_;
  uint64_t slot_start_ = 0;  // if this statement has created the slot
  std::set<Oid> tables_;     // that are published
  SubscribedNames names_;
  std::vector<PublishedName> sequences_;
};

Status SubscriptionCommand::check_alone(const std::string& what) const {
  if (alone_) return Status();
  return failed_precondition(
      what + (session_.in_routine() ? " cannot be executed from a function"
                                    : " cannot run inside a transaction block"),
      sqlstate::kActiveSqlTransaction);
}

Status SubscriptionCommand::check_rights() const {
  const Rights rights = session_.rights();
  RETURN_IF_ERROR(rights.require_owner(*session_.present(), before_->oid));
  if (order_.owner)
    RETURN_IF_ERROR(check_subscription_owner(*session_.present(), before_->oid, *order_.owner));
  if (rights.superuser()) return Status();
  if (order_.skip_lsn) return denied("must be superuser to skip transaction");
  if (order_.connection || order_.owner)
    return denied("must be superuser to change the connection or owner of a subscription");
  return Status();
}

// Makes after_ what the statement asks for.
Task<Status> SubscriptionCommand::describe() {
  after_.parent = database_;
  after_.name = order_.new_name.value_or(order_.name);
  after_.ownership.owner = order_.owner.value_or(after_.ownership.owner);
  after_.comment = order_.comment.value_or(after_.comment);
  after_.connection = order_.connection.value_or(after_.connection);
  after_.binary = order_.binary.value_or(after_.binary);
  after_.disable_on_error = order_.disable_on_error.value_or(after_.disable_on_error);
  after_.skips_replicated = order_.skips_replicated.value_or(after_.skips_replicated);
  after_.format = after_.skips_replicated ? 2 : 1;
  if (order_.synchronous_commit) {
    const std::vector<std::string> value(1, *order_.synchronous_commit);
    CO_RETURN_IF_ERROR(session_.settings.check("synchronous_commit", value));
    after_.synchronous_commit = value[0];
  }
  if (order_.connection) CO_RETURN_IF_ERROR(co_await ask(Ask::kCheck));
  co_return change_publication_list(order_, &after_.publications);
}

Task<Result<PublisherAnswer>> SubscriptionCommand::ask(Ask kind) {
  const PublisherRequest request{kind,
                                 after_.name,
                                 after_.connection,
                                 order_.slot.value_or(state_.slot),
                                 after_.publications,
                                 sequences_};
  if (alone_) session_.versions.drop_catalog();
  co_return co_await session_.node.server->ask_publisher(&request, session_.cancel);
}

Task<Status> SubscriptionCommand::list_tables() {
  CO_ASSIGN_OR_RETURN(const PublisherAnswer answer, co_await ask(Ask::kTables));
  if (const auto& missing = answer.missing_publications; !missing.empty())
    call_.warn(sqlstate::kUndefinedObject,
               fmt::format("publication{} \"{}\" {} not exist on the publisher",
                           missing.size() > 1 ? "s" : "", fmt::join(missing, "\", \""),
                           missing.size() > 1 ? "do" : "does"));
  CO_RETURN_IF_ERROR(co_await session_.versions.need_catalog());
  for (const PublishedName& name : answer.tables) {
    CO_ASSIGN_OR_RETURN(const TablePtr table, subscribed_table(*session_.transaction.catalog,
                                                               database_, name.schema, name.name));
    tables_.insert(table->oid);
    names_.add(*session_.transaction.catalog, table->oid);
  }
  co_return Status();
}

Task<Status> SubscriptionCommand::store_tables(const SubscriptionRows* rows) {
  session_.block.begin_statement();  // it may have waited for the state's lock
  CO_ASSIGN_OR_RETURN(const SubscribedTables stored, co_await rows->tables());
  for (const auto& entry : stored)
    if (!tables_.contains(entry.first)) CO_RETURN_IF_ERROR(rows->remove(entry.second));
  for (const Oid table : tables_) {
    const SubscribedTable added{.table = table, .needs_copy = order_.copy_data};
    if (!stored.contains(table)) CO_RETURN_IF_ERROR(rows->put(added));
  }
  co_return rows->put(names_);
}

// Whoever names the slot accepts that changes are missing, also those that a recovery has lost.
Task<Status> SubscriptionCommand::accept_gaps(const SubscriptionRows* rows) {
  session_.block.begin_statement();  // it may have waited for the state's lock
  CO_ASSIGN_OR_RETURN(const SubscribedTables stored, co_await rows->tables());
  for (const auto& entry : stored) CO_RETURN_IF_ERROR(rows->put(entry.second));
  co_return Status();
}

// A job that is no longer the state's ends by itself, but not while it is paused.
Task<Status> SubscriptionCommand::control_job(Oid subscription) {
  txn::Transaction* const txn = session_.transaction.txn.get();
  if (state_.job != 0 && (order_.enabled || order_.skip_lsn || order_.slot))
    CO_RETURN_IF_ERROR(remove_job_request(txn, state_.job));
  if (order_.enabled == false) state_.job = 0;
  if (order_.enabled != true) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto old, co_await find_unfinished_job(txn, state_.job));
  if (old && old->state == JobState::kRunning) co_return Status();
  const NewJob job{JobType::kSubscription, after_.ownership.owner, after_.name,
                   encode(subscription), session_.node.catalog.node()};
  CO_ASSIGN_OR_RETURN(state_.job, co_await create_job(txn, job));
  co_return Status();
}

Task<Status> SubscriptionCommand::store(bool removes) {
  // The worker rewrites the state all the time.
  if (alone_) session_.transaction.modes.isolation = txn::Isolation::kReadCommitted;
  CO_RETURN_IF_ERROR(co_await session_.versions.need_catalog());
  const Ddl change = ReplaceSubscription{before_, removes ? nullptr : after_.clone()};
  DdlContext context = session_.ddl_context();
  CO_RETURN_IF_ERROR(co_await ddl_in_block(call_, &change, &context));
  if (order_.comment) co_return Status();
  const Oid oid =
      before_ != nullptr
          ? before_->oid
          : find_subscription(*session_.transaction.catalog, database_, after_.name)->oid;
  session_.block.begin_statement();
  const SubscriptionRows rows(session_.transaction.txn.get(), oid);
  CO_ASSIGN_OR_RETURN(state_, co_await rows.lock());
  CO_RETURN_IF_ERROR(check_order_against(order_, state_));
  ++state_.generation;
  state_.pid = 0;
  state_.slot_is_new |= order_.slot.has_value() && slot_start_ == 0;
  state_.position = std::max(state_.position, slot_start_);
  state_.slot = order_.slot.value_or(state_.slot);
  state_.skip_lsn = order_.skip_lsn.value_or(state_.skip_lsn);
  CO_RETURN_IF_ERROR(co_await control_job(oid));
  if (order_.kind == Kind::kAlter && order_.slot && !order_.slot->empty())
    CO_RETURN_IF_ERROR(co_await accept_gaps(&rows));
  if (order_.refresh || removes) CO_RETURN_IF_ERROR(co_await store_tables(&rows));
  co_return removes ? rows.remove(state_) : rows.put(state_);
}

Task<Status> SubscriptionCommand::commit_if_alone() {
  if (!alone_) co_return Status();
  CO_RETURN_IF_ERROR(co_await session_.block.commit_all());
  if (state_.job != 0) (void)co_await session_.node.server->wake_jobs();
  co_return Status();
}

Task<Status> SubscriptionCommand::create() {
  if (order_.create_slot)
    CO_RETURN_IF_ERROR(check_alone("CREATE SUBSCRIPTION ... WITH (create_slot = true)"));
  if (!session_.rights().superuser()) co_return denied("must be superuser to create subscriptions");
  CO_RETURN_IF_ERROR(check_subscription_name_free(*session_.present(), database_, order_.name));
  order_.owner = session_.roles.current();
  CO_RETURN_IF_ERROR(co_await describe());
  if (order_.refresh) {
    CO_RETURN_IF_ERROR(co_await list_tables());
  } else {
    call_.warn(sqlstate::kWarning,
               "tables were not subscribed, you will have to run ALTER SUBSCRIPTION ... REFRESH "
               "PUBLICATION to subscribe the tables");
  }
  if (order_.create_slot) {
    CO_ASSIGN_OR_RETURN(const PublisherAnswer made, co_await ask(Ask::kCreateSlot));
    slot_start_ = made.slot_start;
  }
  Status stored = co_await store(false);
  if (stored.ok()) stored = co_await commit_if_alone();
  if (!order_.create_slot) co_return stored;
  if (!stored.ok() && stored.code() != StatusCode::kAmbiguous) {
    co_await session_.block.rollback_all();
    const Result<PublisherAnswer> dropped = co_await ask(Ask::kDropSlot);
    if (dropped.ok()) co_return stored;
  }
  call_.inform("created replication slot \"" + *order_.slot + "\" on publisher");
  co_return stored;
}

Task<Status> SubscriptionCommand::alter() {
  CO_RETURN_IF_ERROR(co_await describe());
  if (order_.refresh) {
    CO_RETURN_IF_ERROR(check_order_against(order_, state_));
    CO_RETURN_IF_ERROR(check_alone(order_.list == SubscriptionOrder::List::kKeep
                                       ? "ALTER SUBSCRIPTION ... REFRESH"
                                       : "ALTER SUBSCRIPTION with refresh"));
    CO_RETURN_IF_ERROR(co_await list_tables());
  }
  CO_RETURN_IF_ERROR(co_await store(false));
  co_return co_await commit_if_alone();
}

Task<Status> SubscriptionCommand::drop() {
  order_.enabled = false;
  if (!state_.slot.empty()) {
    CO_RETURN_IF_ERROR(check_alone("DROP SUBSCRIPTION"));
    // The worker lets go of the slot when it sees this.
    if (state_.job != 0) CO_RETURN_IF_ERROR(co_await alter());
    const Result<PublisherAnswer> answer = co_await ask(Ask::kDropSlot);
    if (!answer.ok())
      co_return Status(answer.status())
          .with_hint(
              "The subscription is disabled. To drop it without its slot, use ALTER SUBSCRIPTION "
              "... SET (slot_name = NONE) first.");
    if (answer->slot_was_there)
      call_.inform("dropped replication slot \"" + state_.slot + "\" on publisher");
  }
  CO_RETURN_IF_ERROR(co_await store(true));
  co_return co_await commit_if_alone();
}

// No sequence goes back, since it may have given values here.
Task<Status> SubscriptionCommand::refresh_sequences() {
  std::vector<SequencePtr> own = session_.present()->sequences(database_);
  std::erase_if(own, [this](const SequencePtr& s) {
    return is_temporary_schema(*session_.present(), s->schema);
  });
  for (const SequencePtr& s : own)
    sequences_.push_back({session_.present()->schema(s->schema)->name, s->name});
  CO_ASSIGN_OR_RETURN(const PublisherAnswer answer, co_await ask(Ask::kSequences));
  if (alone_) session_.transaction.modes.isolation = txn::Isolation::kReadCommitted;
  const std::vector<Type> no_types;
  const std::span<const Datum> no_values;
  for (const PublisherAnswer::Sequence& theirs : answer.sequences) {
    const PublishedName& name = sequences_[theirs.asked];
    const std::string text = fmt::format(
        "SELECT pg_catalog.setval('{0}', '{1}', {2}) FROM {3}.{4} WHERE last_value {5} '{1}' OR "
        "last_value = '{1}' AND NOT is_called",
        own[theirs.asked]->oid, theirs.last_value, theirs.is_called, quoted_identifier(name.schema),
        quoted_identifier(name.name), own[theirs.asked]->increment > 0 ? '<' : '>');
    CO_ASSIGN_OR_RETURN(const ParsedStatement parsed, parse_one(text, nullptr));
    CO_ASSIGN_OR_RETURN(const StatementRef query,
                        co_await session_.preparer.make_statement(parsed, no_types, false));
    CO_RETURN_IF_ERROR(co_await session_.block.need_txn());
    CO_RETURN_IF_ERROR(co_await session_.runner.run_to_end(query->plan, no_values));
    session_.block.end_statement();
  }
  co_return Status();
}

Task<Status> SubscriptionCommand::run() {
  if (order_.kind == Kind::kCreate) co_return co_await create();
  before_ = find_subscription(*session_.transaction.catalog, database_, order_.name);
  if (before_ == nullptr) {
    const std::string missing = "subscription \"" + order_.name + "\" does not exist";
    if (!order_.if_exists) co_return not_found(missing);
    call_.inform(missing + ", skipping");
    co_return Status();
  }
  after_ = *before_;
  CO_RETURN_IF_ERROR(check_rights());
  if (session_.transaction.writer != nullptr) session_.block.begin_statement();
  {
    const auto reading = call_.services.state_reader();
    const SubscriptionRows rows(reading.get(), before_->oid);
    CO_ASSIGN_OR_RETURN(state_, co_await rows.read());
  }
  if (order_.kind == Kind::kDrop) co_return co_await drop();
  if (order_.kind == Kind::kAlter) co_return co_await alter();
  co_return co_await refresh_sequences();
}

}  // namespace

Task<Status> change_subscription(CommandContext call, const SubscriptionStatement* s) {
  SubscriptionCommand command(call, *s->order);
  CO_RETURN_IF_ERROR(co_await command.run());
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
