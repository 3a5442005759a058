// A session's settings: PostgreSQL's names, forms and rules (what SET, SHOW, RESET, start-up
// parameters and set_config() work on).
//
// A value is kept in its canonical text, as SHOW gives it; what the hot path reads is kept typed
// beside it. Changes inside a transaction are undone with it: begin() marks its start, savepoints
// are marks in the log of changes, SET LOCAL ends with the transaction.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "range/api.h"
#include "runtime/keep_alive.h"
#include "sql/catalog/name_list.h"
#include "sql/monitor/trace_span.h"
#include "values/types/io_context.h"
#include "values/types/time/time_zone.h"

namespace quorate::sql {

enum class SettingKind : uint8_t { kBool, kInt, kReal, kEnum, kString };
enum class SettingUnit : uint8_t {
  kNone,
  kMilliseconds,
  kSeconds,
  kKilobytes,
  kBlocks,
  kMinutes,
  kBytes,
  kMegabytes
};
// Who may change it, by PostgreSQL's words.
enum class SettingContext : uint8_t { kUser, kPostmaster, kInternal, kSighup, kBackend };
// Where a value comes from. A later one overrides an earlier one.
enum class SettingSource : uint8_t {
  kDefault,
  kFlag,
  kSystem,
  kDatabase,
  kRole,
  kRoleInDatabase,
  kClient,
  kSession
};
// Who gives a value.
enum class SettingInput : uint8_t {
  kStatement,
  kStartup,  // the client's first message, which may also give settings of SettingContext::kBackend
  // The catalog: a role, database or routine. These values are read as release 0.3 read them:
  // numbers are decimal and are rounded only to the base unit, and "none" is no role in any case.
  kCatalog
};
// Canonical names and values.
using SettingValues = std::map<std::string, std::string>;

// One row of pg_settings.
struct SettingInfo {
  std::string_view name;  // in canonical case: "DateStyle"
  SettingKind kind;
  std::string_view initial;  // canonical text
  double min = 0, max = 0;   // kInt, kReal, in the unit
  SettingUnit unit = SettingUnit::kNone;
  std::string_view choices;  // kEnum: separated by blanks
  SettingContext context = SettingContext::kUser;
  // What it may be set to beyond being valid, separated by '|' and without regard to case; "x*"
  // begins with x. Anything else is refused by name, as nothing here would do it. Null: all.
  const char* only = nullptr;
  bool bare = false;      // SHOW gives the number without its unit
  bool reported = false;  // ParameterStatus
  bool in_plans = false;  // plans made under different values differ
  bool listed = true;     // in pg_settings and SHOW ALL
  std::string_view description;
};

// Every session has a value of these.
std::span<const SettingInfo> all_settings();
// Of these only once it has set one.
std::span<const SettingInfo> unused_settings();
// Those of both tables that pg_settings shows, by name.
std::span<const SettingInfo* const> listed_settings();
// In both tables, without regard to case. Null: unknown, or an application's own.
const SettingInfo* find_setting(std::string_view name);

// A value that names an object, together with what that name means now. The meaning stays with the
// value through RESET and rollbacks. Only Settings::meaning() gives it, and no client sees it.
std::string with_meaning(std::string_view value, std::string_view meaning);

// Decides who may change what.
class SettingGuard {
 public:
  virtual ~SettingGuard() = default;
  // `value` is null for RESET.
  // It may qualify a name in the value, or attach a meaning to the value.
  virtual Status check_setting(std::string_view name, std::string* value) = 0;
  // After "role" or "session_authorization" has changed, also by a rollback.
  virtual void roles_changed() = 0;
};

class Settings {
 public:
  Settings();
  SettingGuard* guard = nullptr;  // null: everything is allowed

  // 42704, 22023, 55P02 with PostgreSQL's messages. `values` are joined with commas; names in them
  // are already quoted (sql/catalog/name_list.h). `local` needs a transaction.
  Status set(std::string_view name, std::span<const std::string> values, bool local,
             SettingInput input = SettingInput::kStatement);
  Status set(std::string_view name, std::string_view value, bool local,
             SettingInput input = SettingInput::kStatement) {
    std::string v(value);
    return set(name, std::span<const std::string>(&v, 1), local, input);
  }
  Status reset(std::string_view name, bool local);
  void reset_all();
  // Makes a value the one that RESET goes back to: start-up parameters.
  void make_default(std::string_view name, SettingSource source);
  // Replaces the defaults of these two sources. Not while a change may be undone.
  void set_server_defaults(const SettingValues& flags, const SettingValues& system);
  // For values that only the server changes: is_superuser, session_authorization.
  void force(std::string_view name, std::string value);

  // SHOW: its canonical name and value. 42704.
  struct Shown {
    std::string_view name;
    std::string value;
  };
  Result<Shown> show(std::string_view name) const;
  std::optional<std::string> find(std::string_view name) const;
  // What with_meaning() has attached to the current value. Empty: nothing.
  std::string_view meaning(std::string_view name) const;
  SettingSource source(std::string_view name) const;
  std::string reset_value(const SettingInfo& info) const;

  // What SHOW would give after set(), or the error of set(). Without values it checks as reset()
  // does, and gives only the name. It changes no value and does not ask the guard.
  Result<Shown> check(std::string_view name, std::span<const std::string> values,
                      SettingInput input = SettingInput::kStatement);
  // The same, but with the value that the catalog should store. That is the value as written, as in
  // PostgreSQL, unless SettingInput::kCatalog would read it differently.
  Result<Shown> check_for_catalog(std::string_view name, std::span<const std::string> values);

  // The present values that are not the built-in ones, by name.
  using Differences = std::map<std::string, std::string>;
  Differences differences() const;
  // Takes those of another session as they are. Not while a change may be undone.
  void adopt(const Differences& differences);

  // --- transactions ---
  void begin() { log_.clear(); }
  void commit();
  void rollback() { rollback_to(0); }
  size_t mark() const { return log_.size(); }
  void rollback_to(size_t mark);
  // Ends the local changes between two marks. What was set for the session since then stays.
  void take_back(size_t first, size_t last);

  // Reported settings that changed since the last call, in order of the table.
  std::vector<std::pair<std::string_view, std::string>> take_reports();
  std::vector<std::pair<std::string_view, std::string>> reported() const;

  // Whether take_reports() may have something to tell: asked after each statement.
  bool has_reports() const { return has_reports_; }
  // Grows with each change of a value.
  uint64_t changes() const { return changes_; }
  // What plans depend on, as one text; changes with each relevant change.
  const std::string& plan_fingerprint() const { return fingerprint_; }

  // --- typed ---
  struct Typed {
    IoContext io;                          // its times and catalog are not ours
    std::vector<std::string> search_path;  // "$user" as it stands
    int64_t statement_timeout_ms = 0, lock_timeout_ms = 0, idle_in_transaction_ms = 0,
            idle_session_ms = 0;
    range::Isolation default_isolation = range::Isolation::kSerializable;
    bool default_uncommitted = false;  // READ UNCOMMITTED, which is READ COMMITTED by another name
    bool default_read_only = false, default_deferrable = false;
    runtime::KeepAlive keep_alive;
    int64_t client_check_ms = 0;
    size_t statement_memory = 0;  // bytes; 0: no limit of its own
    bool foreign_keys = true;     // checked and followed
    int log_statements = 0;       // 1 ddl, 2 mod, 3 all
    int64_t log_min_duration_ms = -1;
    bool log_duration = false, log_plans = false;
    int64_t slow_statement_ms = -1;
    std::optional<TraceParent> trace_parent;
    bool logs() const { return log_statements > 0 || log_min_duration_ms >= 0 || log_duration; }
    size_t work_mem = 0;  // bytes, as the next one
    uint64_t temp_file_limit = UINT64_MAX;
    int64_t lock_queue_timeout_ms = 5000, deadlock_timeout_ms = 1000;
    bool guess_writes = true, delegate = true;
    bool skip_damaged_rows = false;
    bool trace_consensus = false;
    bool restricts_views = false;
    int64_t max_staleness_ms = 0;
    double hash_mem_multiplier = 1;
    size_t hash_mem() const {
      return static_cast<size_t>(static_cast<double>(work_mem) * hash_mem_multiplier);
    }
    int client_min_messages = 0;  // 0 notices and less, 1 warnings, 2 errors alone
  };
  const Typed& typed() const { return typed_; }

 private:
  struct Change {
    size_t at;
    std::string current, session;
    bool is_set, current_is_set;
    bool local;  // the change itself; the other fields are from before it
  };
  struct Value {
    std::string current, session, initial;
    SettingSource source = SettingSource::kDefault;  // of `initial`
    bool is_set = false;                             // `session` is from SET
    bool current_is_set = false;                     // `current` is from SET or SET LOCAL
  };
  std::optional<size_t> index(std::string_view name) const;
  // Makes room for an unused or custom one.
  std::optional<size_t> place(std::string_view name);
  const SettingInfo* info_of(size_t at) const;  // null: a custom one
  void change_back(size_t at, bool local);
  std::string_view name_of(size_t at) const;
  void change(size_t at, std::string value, bool local);
  void apply(size_t at);
  void apply_typed(std::string_view name, const std::string& v);
  void make_fingerprint();
  Status check_changeable(size_t at, SettingInput input = SettingInput::kStatement) const;

  std::vector<Value> values_;  // of all_settings(), then of unused and custom ones
  std::vector<std::string> custom_;
  std::vector<Change> log_;
  std::vector<bool> changed_;
  bool has_reports_ = false;
  uint64_t changes_ = 0;
  std::string fingerprint_;
  Typed typed_;
  std::shared_ptr<const TimeZone> zone_;
};

struct SettingReading {
  std::string_view current = {}, reset = {};  // for the parts that a DateStyle leaves open
  SettingInput input = SettingInput::kStatement;
};
// The canonical text of a value, or PostgreSQL's error.
Result<std::string> canonical_setting(const SettingInfo& info, std::span<const std::string> values,
                                      const SettingReading& reading = {});
// A canonical value as pg_settings has it: "1s" is "1000".
std::string in_base_unit(const SettingInfo& info, std::string_view canonical);
std::string_view base_unit(SettingUnit unit);
std::vector<std::string> choices_of(const SettingInfo& info);
// Whether SettingInfo::only has it.
bool is_done_here(const SettingInfo& info, std::string_view canonical);
// What a canonical DateStyle says.
void parse_date_style(std::string_view canonical, DateStyle* style, DateOrder* order);

}  // namespace quorate::sql
