// What a function call may look at besides its arguments.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "values/types/type.h"
#include "values/types/user_type.h"

namespace quorate::sql {

struct EvalContext;
class RowGenerator;

// Calls the routines of users (sql/routine). The last argument is the routine's OID.
class RoutineCalls {
 public:
  virtual ~RoutineCalls() = default;
  virtual Result<Datum> call(const EvalContext& caller, std::span<const Datum> args) = 0;
  virtual Result<std::unique_ptr<RowGenerator>> call_set(const EvalContext& caller,
                                                         std::span<const Datum> args) = 0;
  virtual int32_t trigger_depth() const = 0;
  // For a built-in function that is given a query as text. `check` sees the types of its columns
  // once, before any row is read.
  using ColumnCheck = std::function<Status(std::span<const Type>)>;
  using RowReader = std::function<Status(std::span<const Datum>)>;
  virtual Status read_query(std::string_view sql, const ColumnCheck& check,
                            const RowReader& read) = 0;
};

// What only a session can answer. Implemented by SessionServices of sql/services. A method that needs
// the cluster, as for a sequence's next value, waits on the statement's fiber.
class SessionFunctions {
 public:
  virtual ~SessionFunctions() = default;
  RoutineCalls* routines = nullptr;

  // Microseconds since 2000-01-01 UTC, now: clock_timestamp().
  virtual int64_t clock_micros() = 0;
  virtual uint64_t random_u64() = 0;
  // random() after setseed() must repeat: the state is the session's.
  virtual void set_seed(double seed) = 0;
  virtual double random_double() = 0;  // [0, 1)

  virtual std::string current_database() = 0;
  virtual std::string current_user() = 0;
  virtual std::string session_user() = 0;
  // The search path's existing schemas in order, with pg_catalog when `implicit`.
  virtual std::vector<std::string> current_schemas(bool implicit) = 0;
  virtual int32_t backend_pid() = 0;
  // pg_postmaster_start_time() and the like may be added here.

  // nextval() as the default of an identity column, which needs no privilege.
  virtual Result<int64_t> identity_value(Oid sequence) = 0;

  // Tells the client. A statement tells each message once, and only its first few.
  virtual void notice(const Status&) {}

  virtual Result<std::string> setting(std::string_view name) = 0;  // SHOW
  virtual Result<std::string> set_setting(std::string_view name, std::string_view value,
                                          bool local) = 0;
};

enum class Alphabet : uint8_t;
class RegexCache;

// One per executing statement; calls change nothing in it but `types` (set by the caller) and
// caches.
struct EvalContext {
  IoContext io;                         // io.transaction_micros is now()
  int64_t statement_micros = 0;         // statement_timestamp()
  SessionFunctions* session = nullptr;  // not owned; null only where no function asks for it
                                        // (constant folding of immutable functions, tests)
  // The types of the call being made, argument by argument, and its result's. Must be set before a
  // call of a function whose FunctionInfo::wants_types is true (polymorphic ones, "any"); others
  // don't look.
  std::span<const Type> arg_types;
  Type result_type;
  const RowFields* result_fields = nullptr;  // of a function in FROM that returns rows
  // The collation to go by, where it isn't the default one (0); see Expr::input_collation.
  Oid collation = 0;
  uint64_t waits = 0;  // calls that have waited for the cluster
  // The value is computed only to see what that reads (sql/exec/look_ahead.h), so a call that may
  // have an effect fails.
  bool rehearses = false;

  EvalContext();
  ~EvalContext();
  EvalContext(const EvalContext&) = delete;
  EvalContext& operator=(const EvalContext&) = delete;
  // In which order the call compares text; null: by bytes. 42P22 where its arguments leave that
  // open.
  Result<const Collation*> order() const {
    if (collation == 0) return nullptr;
    return open_order();
  }
  // The same where only equality counts; null: bytes decide it.
  Result<const Collation*> equality() const {
    if (collation == 0) return nullptr;
    return open_equality();
  }
  // 0A000 if the collation is nondeterministic. `what`: "LIKE", "substring searches".
  Status check_deterministic(std::string_view what) const {
    return collation == 0 ? Status() : refuse_nondeterministic(what);
  }
  // Whose letters the call knows; `what` names it in the error: "lower() function".
  Result<const Collation*> letters(std::string_view what) const;
  // The same for a function that goes by the database's letters, so its inputs can't conflict.
  Alphabet alphabet() const;
  // Compiled LIKE, SIMILAR and ~ patterns, bounded; made at the first use.
  RegexCache& regexes();

 private:
  Result<const Collation*> open_order() const;
  Result<const Collation*> open_equality() const;
  Status refuse_nondeterministic(std::string_view what) const;

  std::unique_ptr<RegexCache> regexes_;
};

}  // namespace quorate::sql
