// What sessions ask of replication slots. replication/send/feeds.h answers, on the session's reactor.
//
// A position is a Timestamp, and as a number it is an LSN (replication/lsn.h).
// The calls that take a session check its role.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runtime/cancel.h"
#include "runtime/task.h"
#include "sql/system/replication_slots.h"

namespace quorate::sql {

class KeptRows;
class SessionContext;

struct NewSlot {
  std::string name, plugin;
  bool temporary = false;
};

// Of pg_logical_slot_get_changes() and its like. Both limits are tested after each transaction.
struct SlotReading {
  std::string slot;
  uint64_t upto_lsn = UINT64_MAX, rows_max = UINT64_MAX;
  std::vector<std::pair<std::string, std::optional<std::string>>> options;
  bool binary = false, consumes = false;
};

class Feeds {
 public:
  virtual ~Feeds() = default;

  // Whether a query of a replication connection is a command of that protocol, and not SQL.
  virtual bool is_command(std::string_view text) const = 0;
  virtual runtime::Task<Status> run_command(SessionContext* session, std::string_view text) = 0;

  // No acknowledged commit lies above it. It may be a little in the future.
  virtual runtime::Task<Result<Timestamp>> current_position() = 0;
  // By name.
  virtual runtime::Task<Result<std::vector<ReplicationSlot>>> slots(
      runtime::CancelToken cancel) = 0;

  // These two give the slot's position.
  virtual runtime::Task<Result<Timestamp>> create_slot(SessionContext* session, NewSlot slot) = 0;
  virtual runtime::Task<Result<Timestamp>> advance_slot(SessionContext* session, std::string name,
                                                        uint64_t lsn) = 0;
  virtual runtime::Task<Status> drop_slot(SessionContext* session, std::string name,
                                          bool waits) = 0;
  // Adds rows of LSN, xid and data.
  virtual runtime::Task<Status> read_slot(SessionContext* session, SlotReading reading,
                                          KeptRows* rows) = 0;
};

}  // namespace quorate::sql
