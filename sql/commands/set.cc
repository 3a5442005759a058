// SET and RESET.
#include "sql/commands/handlers.h"
#include "sql/context/past.h"
#include "sql/context/staleness.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// SET, or RESET if `s` has no values.
Status set_value(CommandContext& call, const SetStatement& s) {
  SessionContext& session = call.session;
  if (s.name != "transaction_isolation" && s.name != "transaction_read_only" &&
      s.name != "transaction_deferrable")
    return call.services.change_setting(s.name, s.values, s.is_local);
  // These settings only show the transaction's modes.
  ASSIGN_OR_RETURN(const Settings::Shown shown, s.values.empty()
                                                    ? session.settings.show("default_" + s.name)
                                                    : session.settings.check(s.name, s.values));
  const std::string& value = shown.value;
  TransactionModes modes;
  if (s.name == "transaction_read_only") {
    modes.read_only = value == "on";
  } else if (s.name == "transaction_deferrable") {
    modes.deferrable = value == "on";
  } else {
    modes.isolation = value == "serializable"      ? range::Isolation::kSerializable
                      : value == "repeatable read" ? range::Isolation::kRepeatableRead
                                                   : range::Isolation::kReadCommitted;
    modes.uncommitted = value == "read uncommitted";
  }
  RETURN_IF_ERROR(session.block.set_modes(modes));
  session.block.show_modes();
  return Status();
}

Status set_characteristics(SessionContext& session, const TransactionModes& modes) {
  if (modes.isolation) {
    std::string_view level = *modes.isolation == range::Isolation::kSerializable ? "serializable"
                             : *modes.isolation == range::Isolation::kRepeatableRead
                                 ? "repeatable read"
                             : modes.uncommitted ? "read uncommitted"
                                                 : "read committed";
    RETURN_IF_ERROR(session.settings.set("default_transaction_isolation", level, false));
  }
  if (modes.read_only)
    RETURN_IF_ERROR(session.settings.set("default_transaction_read_only",
                                         *modes.read_only ? "on" : "off", false));
  if (modes.deferrable)
    RETURN_IF_ERROR(session.settings.set("default_transaction_deferrable",
                                         *modes.deferrable ? "on" : "off", false));
  return Status();
}

}  // namespace

Task<Status> set_variable(CommandContext call, const SetStatement* s) {
  SessionContext& session = call.session;
  using Kind = SetStatement::Kind;
  const bool alone = session.transaction.block == Block::kNone;
  if (session.transaction.in_block()) session.block.fix_modes();
  switch (s->kind) {
    case Kind::kValue:
    case Kind::kDefault:
      if (s->is_local && alone) {
        call.warn(sqlstate::kNoActiveSqlTransaction,
                  "SET LOCAL can only be used in transaction blocks");
      }
      CO_RETURN_IF_ERROR(set_value(call, *s));
      break;
    case Kind::kResetAll:
      session.settings.reset_all();
      break;
    case Kind::kTransaction:
      if (alone) {
        call.warn(sqlstate::kNoActiveSqlTransaction,
                  "SET TRANSACTION can only be used in transaction blocks");
      } else {
        if (!s->values.empty()) CO_RETURN_IF_ERROR(import_snapshot(session, s->values[0]));
        CO_RETURN_IF_ERROR(session.block.set_modes(s->modes));
        CO_RETURN_IF_ERROR(
            set_as_of(session, call.statement->parsed, {call.statement->params, call.params}));
        session.block.show_modes();
      }
      break;
    case Kind::kCharacteristics:
      CO_RETURN_IF_ERROR(set_characteristics(session, s->modes));
      break;
    case Kind::kConstraints:
      if (alone) {
        call.warn(sqlstate::kNoActiveSqlTransaction,
                  "SET CONSTRAINTS can only be used in transaction blocks");
      }
      CO_RETURN_IF_ERROR(co_await set_constraints(&session, s));
      break;
  }
  if (!session.transaction.in_block()) session.block.show_modes();
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
