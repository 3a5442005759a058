// What a session and its delegate on another node tell each other. They are exchanged in the form of
// base/archive.h, and only between programs of one version.
#pragma once

#include "base/feature.h"
#include "sql/context/unseen_changes.h"
#include "sql/services/session_sequences.h"
#include "sql/statistics/usage.h"
#include "txn/transaction.h"

namespace quorate::sql {

inline constexpr Feature kDelegation{Version::kFifthRelease,
                                     "a statement that runs on another node"};

// A delegate gives up after so long, and beyond so much output or work of its transaction.
inline constexpr runtime::Duration kDelegateTime = std::chrono::milliseconds(1500);
inline constexpr size_t kDelegateOutputMax = 1u << 20, kDelegateWorkMax = 4u << 20;

void append_value(const Datum& value, Bytes* out);
// False: `in` begins with none.
bool take_value(BytesView* in, Datum* out);

struct DelegatedStatement {
  std::string text;  // empty: as the statement before, but for `values`
  // Its literals are its parameters, except those of `baked` (sql/parse/lift.h).
  bool lifts = false;
  std::vector<uint32_t> baked = {};
  std::vector<Type> types = {};
  bool is_repeated = false;  // its plan is worth keeping
  Bytes values = {};         // of its parameters
  template <class A>
  void serialize(A& a) {
    a(text, lifts, baked, types, is_repeated, values);
  }
};

// What statements change in their session and its transaction.
struct LentState {
  Bytes txn;  // txn::Transaction::image()
  SessionSequences::Values sequences = {};
  UnseenChanges unseen = {};
  template <class A>
  void serialize(A& a) {
    a(txn, sequences.current, sequences.last, unseen);
  }
};

struct DelegateRequest {
  Version version = kNewestVersion;
  Oid database = 0, oid_floor = 0, login_role = 0;
  std::string database_name, user;
  int32_t pid = 0;
  Bytes settings;  // Settings::differences()
  uint64_t catalog_version = 0;
  int64_t transaction_micros = 0, statement_micros = 0;
  bool read_only = false;
  LentState state;
  std::vector<DelegatedStatement> statements;
  template <class A>
  void serialize(A& a) {
    a(version, database, oid_floor, login_role, database_name, user, pid, settings, catalog_version,
      transaction_micros, statement_micros, read_only, state, statements);
  }
};

struct DelegatedResult {
  std::vector<std::pair<std::string, Status>> notices;  // with their severities
  uint32_t width = 0;
  uint64_t rows = 0, rows_affected = 0;
  Bytes values;
  template <class A>
  void serialize(A& a) {
    a(notices, width, rows, rows_affected, values);
  }
};

struct DelegateAnswer {
  // Only the locks of the transaction count. The session must run the statements itself.
  bool declined = false;
  Status error;  // of the first statement; a later one's makes the delegate decline
  std::vector<DelegatedResult> results;
  LentState state;  // without a transaction if the delegate has not begun
  TableUses tables;
  std::vector<UsageRow> usage;
  template <class A>
  void serialize(A& a) {
    a(declined, error, results, state, tables, usage);
  }
};

}  // namespace quorate::sql
