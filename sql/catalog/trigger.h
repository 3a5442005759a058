// A trigger, which its table's descriptor holds. Frozen: on disk.
#pragma once

#include <string>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

// The numbers are the bits of pg_trigger.tgtype.
enum class TriggerEvent : uint8_t { kInsert = 4, kDelete = 8, kUpdate = 16, kTruncate = 32 };
enum class TriggerTiming : uint8_t { kAfter = 0, kBefore = 2, kInstead = 64 };
enum class TriggerMode : char { kOrigin = 'O', kDisabled = 'D', kReplica = 'R', kAlways = 'A' };

inline constexpr TriggerEvent kTriggerEvents[] = {TriggerEvent::kInsert, TriggerEvent::kDelete,
                                                  TriggerEvent::kUpdate, TriggerEvent::kTruncate};

inline const char* keyword_of(TriggerEvent e) {
  return e == TriggerEvent::kInsert   ? "INSERT"
         : e == TriggerEvent::kDelete ? "DELETE"
         : e == TriggerEvent::kUpdate ? "UPDATE"
                                      : "TRUNCATE";
}
inline const char* keyword_of(TriggerTiming t) {
  return t == TriggerTiming::kAfter    ? "AFTER"
         : t == TriggerTiming::kBefore ? "BEFORE"
                                       : "INSTEAD OF";
}

inline constexpr Oid kSuppressRedundantUpdates = 1291, kUpdateVector = 3752,
                     kUpdateVectorByColumn = 3753;
inline constexpr std::pair<Oid, std::string_view> kBuiltinTriggerFunctions[] = {
    {kSuppressRedundantUpdates, "suppress_redundant_updates_trigger"},
    {kUpdateVector, "tsvector_update_trigger"},
    {kUpdateVectorByColumn, "tsvector_update_trigger_column"}};

// Empty for a user's function.
inline std::string_view builtin_trigger_name(Oid function) {
  for (const auto& [oid, name] : kBuiltinTriggerFunctions)
    if (oid == function) return name;
  return {};
}

struct TriggerDescriptor {
  Oid oid = 0;  // also of its row in pg_constraint
  std::string name;
  Oid function = 0;
  std::vector<std::string> arguments;
  TriggerTiming timing = TriggerTiming::kAfter;
  uint8_t events = 0;
  bool for_each_row = false;
  TriggerMode mode = TriggerMode::kOrigin;
  std::vector<uint32_t> columns;       // UPDATE OF, by id
  std::string when_sql;                // over `old` and `new`; empty: always
  std::vector<uint32_t> when_columns;  // that it names, by id
  std::string old_table, new_table;    // REFERENCING
  bool constraint = false, deferrable = false, initially_deferred = false;
  Oid referenced_table = 0;  // FROM
  std::string comment;
  Oid parent = 0;  // of a partition: the trigger that this is a copy of. Stored by the table

  bool fires_on(TriggerEvent e) const { return (events & static_cast<uint8_t>(e)) != 0; }
  std::vector<uint32_t> columns_used() const {
    std::vector<uint32_t> all = columns;
    all.insert(all.end(), when_columns.begin(), when_columns.end());
    return all;
  }

  template <class A>
  void serialize(A& a) {
    a(oid, name, function, arguments, timing, events, for_each_row, mode, columns, when_sql,
      when_columns, old_table, new_table, constraint, deferrable, initially_deferred,
      referenced_table, comment);
  }
};

inline Status no_such_trigger(const std::string& name, const std::string& table) {
  return not_found("trigger \"" + name + "\" for table \"" + table + "\" does not exist");
}

}  // namespace quorate::sql
