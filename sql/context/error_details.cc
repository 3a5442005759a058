#include "sql/context/error_details.h"

#include <fmt/format.h>

#include "base/conflicts.h"
#include "sql/context/context.h"
#include "sql/monitor/consensus_info.h"
#include "sql/monitor/wording.h"

namespace quorate::sql {
namespace {

constexpr size_t kStatementsShownMax = 3;

struct ConflictWords {
  std::string_view detail;  // the other transaction, the row
  std::string_view hint;
};

ConflictWords conflict_words(ConflictKind kind) {
  switch (kind) {
    case ConflictKind::kChangedRead:
      return {"{} changed {}, which this transaction's reads depend on.",
              "The transaction might succeed if retried. Reading with FOR UPDATE makes other "
              "writers wait."};
    case ConflictKind::kUpdate:
    case ConflictKind::kDelete:
      return {"{} changed {} while this transaction ran.",
              "The transaction might succeed if retried. Locking the row earlier makes other "
              "writers wait."};
    case ConflictKind::kDeadlock:
      return {"{} holds the lock on {}, which this transaction waited for.",
              "Retry the transaction. To avoid deadlocks, lock rows in the same order everywhere."};
    case ConflictKind::kNoWait:
      return {"{} holds the lock on {}.",
              "Retry when that transaction has ended, or leave out NOWAIT to wait for it."};
    case ConflictKind::kLockTimeout:
      return {"{} holds the lock on {}.",
              "Retry when that transaction has ended, or raise lock_timeout."};
    case ConflictKind::kNone:
      break;
  }
  return {};
}

// Its last statements that name the table, or else its last ones.
std::string statements_text(std::vector<WriterRow> all, const std::string& table,
                            const Rights& rights) {
  std::erase_if(all, [&](const WriterRow& s) {
    return !rights.acts_as(s.key.role) && !rights.acts_as(kReadAllStatsRole);
  });
  const auto elsewhere = [&](const WriterRow& s) { return s.query.find(table) == s.query.npos; };
  if (!std::all_of(all.begin(), all.end(), elsewhere)) std::erase_if(all, elsewhere);
  std::string out;
  for (size_t i = all.size() - std::min(all.size(), kStatementsShownMax); i < all.size(); ++i)
    out += fmt::format("\nIts process {} ran: {}", all[i].pid, all[i].query);
  return out;
}

Status with_reachability(Status error, RangeId range, NodeId self, const Reachability& found) {
  std::string detail = error.fields().detail;
  const auto add = [&](const std::string& line) { detail += (detail.empty() ? "" : "\n") + line; };
  const size_t quorum = found.voters.size() / 2 + 1;
  if (!found.voters.empty())
    add(fmt::format("Range {} has replicas on {} and needs {} of them.", range.value,
                    nodes_text(found.voters), quorum));
  if (!found.silent.empty())
    add(fmt::format("This is node {}, which cannot reach {}.", self.value,
                    nodes_text(found.silent)));
  std::string hint = error.fields().hint;
  if (error.code() == StatusCode::kAmbiguous)
    hint =
        "The transaction may have committed. Before you retry, read its rows, or call "
        "pg_xact_status() with its pg_current_xact_id().";
  else if (hint.empty() && !found.silent.empty() &&
           found.voters.size() < quorum + found.silent.size())
    hint =
        "Restart or reconnect those nodes, or connect to a node that reaches a majority. Then "
        "retry.";
  else if (hint.empty())
    hint = "Retry in a few seconds.";
  return std::move(error).with_detail(std::move(detail)).with_hint(std::move(hint));
}

runtime::Task<Status> explain_obstacle(SessionContext* session, Status error) {
  const txn::Obstacle obstacle = session->block.take_obstacle();
  if (session->node.server->consensus() == nullptr) co_return error;
  if (error.code() == StatusCode::kAmbiguous || (error.code() == StatusCode::kUnavailable &&
                                                 error.sqlstate() == sqlstate::kCannotConnectNow)) {
    auto asking = session->node.server->consensus()->reachability(obstacle.range, session->cancel);
    const Reachability found = co_await asking;
    co_return with_reachability(std::move(error), obstacle.range, session->node.catalog.node(),
                                found);
  }
  const ConflictKind kind = conflict_of(error);
  if (kind == ConflictKind::kNone || obstacle.key.empty()) co_return error;
  const ConflictWords words = conflict_words(kind);
  std::vector<WriterRow> statements;
  if (obstacle.txn && obstacle.node) {
    auto asking =
        session->node.server->consensus()->statements(obstacle.node, obstacle.txn, session->cancel);
    statements = co_await asking;
  }
  // The rollback may have undone a SET ROLE.
  const SessionRoles::Switch as_statement(session->roles, session->meter.key().role);
  const Rights rights = session->rights();
  const RowNames names(session->present(), rights, session->eval.io);
  std::string detail =
      fmt::format(fmt::runtime(words.detail), transaction_text(obstacle.txn, obstacle.node),
                  names.row(obstacle.key));
  detail[0] = static_cast<char>(detail[0] - 'a' + 'A');
  if (!obstacle.txn && kind == ConflictKind::kUpdate)
    detail += " Or this transaction's lock on the row was lost with its leaseholder.";
  if (kind == ConflictKind::kDeadlock) detail = error.fields().detail + "\n" + detail;
  // Tenants may share a role.
  if (!names.is_hidden(obstacle.key))
    detail += statements_text(std::move(statements), names.table(obstacle.key), rights);
  co_return std::move(error).with_detail(std::move(detail)).with_hint(std::string(words.hint));
}

}  // namespace

runtime::Task<Status> explain_error(SessionContext* session, Status error) {
  if (error.sqlstate() == sqlstate::kDeadlockDetected)
    ++session->usage.of_database()[Use::kDeadlocks];
  const bool unchosen = session->block.take_unchosen_level();
  Status explained = co_await explain_obstacle(session, std::move(error));
  if (!unchosen || explained.sqlstate() != sqlstate::kSerializationFailure) co_return explained;
  std::string hint = explained.fields().hint;
  if (!hint.empty()) hint += '\n';
  hint +=
      "This transaction named no isolation level. For an application that expects READ COMMITTED, "
      "as in PostgreSQL, use ALTER SYSTEM SET default_transaction_isolation = 'read committed', "
      "the same with ALTER DATABASE or ALTER ROLE, or the flag --default-isolation.";
  co_return std::move(explained).with_hint(std::move(hint));
}

}  // namespace quorate::sql
