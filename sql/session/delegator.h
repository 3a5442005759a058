// Has a statement, or the rest of a pipeline, run on the node that holds its rows, if it has needed
// several round trips to that node before, or is bound to (docs/decisions/0135-delegated-statements.md).
//
// The session lends its transaction, takes it back with the results, and commits it as ever.
#pragma once

#include "sql/context/delegation.h"
#include "sql/services/services.h"
#include "sql/session/delegate_messages.h"
#include "sql/session/delegation_hints.h"

namespace quorate::sql {

class Delegator final : public Delegation {
 public:
  Delegator(SessionContext& session, SessionServices& services)
      : s_(session), services_(services) {}

  bool may_delegate(const Invocation& r) override;
  runtime::Task<Result<std::unique_ptr<Execution>>> run(const Invocation* r) override;
  void note_trips(uint64_t trips) override;

 private:
  struct Batch {
    NodeId peer;
    uint64_t trips = 0;  // that its statements would need here
    std::vector<DelegatedStatement> statements;
    const CachedStatement* last = nullptr;
    void add(const CachedStatement& statement, std::span<const Datum> params);
  };

  uint64_t least_trips() const;
  bool is_session_plain() const;
  void foresee(const Plan& plan);
  void add_following(const Invocation& r, Batch* batch);
  bool add_upcoming(const UpcomingStatement& next, StatementRef* unnamed, Batch* batch);
  Bytes make_request(std::vector<DelegatedStatement> statements);
  runtime::Task<Status> delegate(Batch batch, bool only_reads);
  bool take_tables(TableUses tables, uint64_t claims);
  Status take_over(DelegateAnswer answer, uint64_t claims);

  SessionContext& s_;
  SessionServices& services_;
  DelegationHints hints_;
  size_t looked_at_ = 0;  // so many of the next statements were not worth a batch
  Bytes settings_;        // encoded
  std::optional<uint64_t> settings_as_of_;
};

}  // namespace quorate::sql
