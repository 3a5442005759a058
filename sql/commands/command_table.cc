#include "sql/commands/command_table.h"

#include <algorithm>

#include "sql/commands/handlers.h"

namespace quorate::sql::commands {

namespace {

template <class S, size_t kAt = 0>
constexpr size_t alternative_of() {
  if constexpr (std::is_same_v<S, std::variant_alternative_t<kAt, StatementBody>>)
    return kAt;
  else
    return alternative_of<S, kAt + 1>();
}

template <class S>
bool always(const S&) {
  return true;
}

template <class S, auto kRun, auto kWhen = always<S>>
constexpr CommandRow row(CommandRules rules = {}) {
  return {alternative_of<S>(), [](const StatementBody& body) { return kWhen(std::get<S>(body)); },
          rules,
          [](CommandContext call, const StatementBody* body) {
            return kRun(std::move(call), &std::get<S>(*body));
          }};
}

// Describe finds these by `rules.tag`.
template <class S, auto kRun, auto kDescribe, auto kWhen = always<S>>
constexpr CommandRow row_with_result(CommandRules rules) {
  CommandRow out = row<S, kRun, kWhen>(rules);
  out.describe = [](SessionContext* session, const StatementBody* body) {
    return kDescribe(session, &std::get<S>(*body));
  };
  return out;
}

bool alters_system(const SetStatement& s) { return s.is_system; }
bool sets_role(const SetStatement& s) {
  return s.name == "role" || s.name == "session_authorization";
}
bool is_discard_all(const DiscardStatement& s) { return s.what == DiscardStatement::What::kAll; }
bool with_consensus(const ExplainStatement& s) { return s.consensus; }
bool is_copy_from(const CopyStatement& s) { return s.from; }
bool is_notify(const ChannelStatement& s) { return s.kind == ChannelStatement::Kind::kNotify; }
bool is_vacuum(const VacuumStatement& s) { return s.vacuum; }
template <BackupStatement::Verb kVerb>
bool has_verb(const BackupStatement& s) {
  return s.verb == kVerb;
}
bool materializes(const Ddl& d) {
  const auto* view = std::get_if<CreateView>(&d);
  return (view != nullptr && view->materialized) || std::holds_alternative<RefreshView>(d);
}

template <BackupStatement::Verb kVerb, auto kRun = run_backup_job>
constexpr CommandRow backup_command(std::string_view tag) {
  using Verb = BackupStatement::Verb;
  return row_with_result<BackupStatement, kRun, describe_backup, has_verb<kVerb>>(
      {.tag = tag,
       .writes = kVerb == Verb::kRestore || kVerb == Verb::kAttach,
       .in_block = kVerb == Verb::kShow ? InBlock::kAllowed : InBlock::kAlone,
       .audited = true});
}

// The first row that applies counts.
constexpr CommandRow kCommands[] = {
    row<TransactionStatement, transaction_control>(),
    row<SetStatement, alter_system, alters_system>({.in_block = InBlock::kAlone, .audited = true}),
    row<SetStatement, set_variable, sets_role>({.audited = true}),
    row<SetStatement, set_variable>(),
    row_with_result<ShowStatement, show_variable, describe_show>({.tag = "SHOW"}),
    row<DiscardStatement, discard_all, is_discard_all>(
        {.in_block = InBlock::kRefused, .stays_in_session = true}),
    row<DiscardStatement, discard>({.stays_in_session = true}),

    row<PrepareStatement, prepare>({.stays_in_session = true}),
    row_with_result<ExecuteStatement, execute, describe_execute>(
        {.tag = "EXECUTE", .evaluates = true}),
    row<DeallocateStatement, deallocate>({.stays_in_session = true}),
    row_with_result<ExplainStatement, explain_consensus, describe_explain, with_consensus>(
        {.tag = "EXPLAIN", .evaluates = true}),
    row_with_result<ExplainStatement, explain, describe_explain>(
        {.tag = "EXPLAIN", .evaluates = true}),
    row<DeclareStatement, declare>(),
    row_with_result<FetchStatement, fetch, describe_fetch>({.tag = "FETCH"}),
    row<CloseStatement, close_cursor>({.stays_in_session = true}),
    row<CopyStatement, copy_from, is_copy_from>(
        {.tag = "COPY FROM", .writes = true, .evaluates = true}),
    row<CopyStatement, copy_to>({.evaluates = true}),

    row<Ddl, materialize, materializes>({.writes = true, .audited = true, .evaluates = true}),
    row<Ddl, ddl>({.writes = true, .audited = true, .evaluates = true}),
    row<CreateTableAsStatement, create_table_as>(
        {.tag = "CREATE TABLE AS", .writes = true, .audited = true, .evaluates = true}),
    row<LockTableStatement, lock_tables, hinders_others>(
        {.writes = true, .in_block = InBlock::kRequired}),
    row<LockTableStatement, lock_tables>({.in_block = InBlock::kRequired}),

    row<ChannelStatement, channel_statement, is_notify>(),
    row<ChannelStatement, channel_statement>({.stays_in_session = true}),
    row<VacuumStatement, vacuum, is_vacuum>({.in_block = InBlock::kRefused}),
    row<VacuumStatement, vacuum>(),
    row<ReindexStatement, reindex>({.writes = true, .audited = true, .evaluates = true}),
    row<NothingStatement, checkpoint>(),
    row<SplitAtStatement, split_at>({.writes = true, .audited = true}),
    backup_command<BackupStatement::Verb::kBackup>("BACKUP"),
    backup_command<BackupStatement::Verb::kShow, show_backups>("SHOW BACKUPS"),
    backup_command<BackupStatement::Verb::kCheck>("CHECK BACKUP"),
    backup_command<BackupStatement::Verb::kRestore>("RESTORE"),
    backup_command<BackupStatement::Verb::kAttach, attach_backup>("ATTACH BACKUP"),
    row_with_result<BackupStatement, restore_rows, describe_restore_rows,
                    has_verb<BackupStatement::Verb::kRestoreRows>>(
        {.tag = "RESTORE ROWS", .writes = true, .audited = true, .evaluates = true}),
    row<SubscriptionStatement, change_subscription>({.writes = true, .audited = true}),
    row<LargeObjectStatement, change_large_objects>({.writes = true, .audited = true}),
    row<JobStatement, control_job>(
        {.writes = true, .in_block = InBlock::kRefused, .audited = true}),
};

constexpr bool every_statement_has_a_row() {
  for (size_t i = 0; i < std::variant_size_v<StatementBody>; ++i) {
    const bool has_row = std::ranges::count(kCommands, i, &CommandRow::alternative) > 0;
    if (has_row == (i == alternative_of<std::unique_ptr<Query>>())) return false;
  }
  return true;
}
static_assert(every_statement_has_a_row());

}  // namespace

Result<const CommandRow*> command_row(const StatementBody& body) {
  for (const CommandRow& r : kCommands)
    if (r.alternative == body.index() && r.applies(body)) return &r;
  return internal_error("no command runs this statement");
}

bool may_give_rows(std::string_view tag) {
  return std::ranges::any_of(kCommands, [tag](const CommandRow& r) {
    return r.describe != nullptr && r.rules.tag == tag;
  });
}

}  // namespace quorate::sql::commands
