// A replication slot, as replication/send/slots.h stores it and the views show it. Frozen: on disk.
#pragma once

#include <optional>
#include <string>

#include "base/ids.h"
#include "base/timestamp.h"
#include "values/types/type.h"

namespace quorate::sql {

// A row of pg_stat_replication. Times are in microseconds since 2000-01-01; 0 is null.
struct SlotStream {
  Oid role = 0;
  std::string user, application, address;
  int32_t port = 0;
  int64_t started = 0, replied = 0;
  bool caught_up = false;
  uint64_t sent = 0, written = 0, flushed = 0, replayed = 0;  // LSNs
  template <class A>
  void serialize(A& a) {
    a(role, user, application, address, port, started, replied, caught_up, sent, written, flushed,
      replayed);
  }
};

// The session that uses a slot.
struct SlotHolder {
  NodeId node;
  uint64_t token = 0;  // random
  int32_t pid = 0;
  Timestamp expiry;
  std::optional<SlotStream> stream;
  template <class A>
  void serialize(A& a) {
    a(node, token, pid, expiry, stream);
  }
};

// The option publication_names of a slot's consumer, on which the LSNs within a microsecond depend
// (docs/decisions/0122-a-slot-remembers-its-publications.md). An empty list is an unknown one.
struct SlotPublications {
  Timestamp since;  // the end of a microsecond
  std::string before, after;
  const std::string& at(Timestamp position) const { return position < since ? before : after; }
  template <class A>
  void serialize(A& a) {
    a(since, before, after);
  }
};

struct ReplicationSlot {
  uint8_t format = 1;
  std::string name, plugin;
  Oid database = 0;
  uint64_t catalog_version = 0;  // one that has the database
  bool temporary = false;
  Timestamp position;   // the client has confirmed all up to here
  Timestamp recovered;  // range::last_recovery() before its creation
  std::optional<SlotHolder> holder;
  std::string lost;  // why it can't be used any more. Not stored: its reader works it out
  // There is nothing to send between `position` and this. It is stored as the time of the slot's
  // protection.
  Timestamp quiet_until;
  SlotPublications publications;  // since format 2
  template <class A>
  void serialize(A& a) {
    a(format, name, plugin, database, catalog_version, temporary, position, recovered, holder);
    if (format >= 2) a(publications);
  }
};

// Of the type pg_lsn.
Datum lsn_value(uint64_t lsn);
uint64_t lsn_number(const Datum& value);

}  // namespace quorate::sql
