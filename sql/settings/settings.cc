#include "sql/settings/settings.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "sql/settings/cluster_settings.h"
#include "values/types/text/client_encoding.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql {
namespace {

bool same_name(std::string_view a, std::string_view b) {
  auto low = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [&](char x, char y) { return low(x) == low(y); });
}

// Of the built-in settings, by their names as the table spells them.
const absl::flat_hash_map<std::string_view, size_t>& places() {
  static const auto* const kPlaces = [] {
    auto* map = new absl::flat_hash_map<std::string_view, size_t>();
    const std::span<const SettingInfo> table = all_settings();
    for (size_t i = 0; i < table.size(); ++i) map->emplace(table[i].name, i);
    return map;
  }();
  return *kPlaces;
}

// "class.name", each a word: what extensions and applications may set without being known.
bool is_custom_name(std::string_view name) {
  size_t dot = name.find('.');
  if (dot == std::string_view::npos) return false;
  bool start = true;
  for (char c : name) {
    bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80) != 0;
    bool digit = (c >= '0' && c <= '9') || c == '$';
    if (c == '.') {
      if (start) return false;
      start = true;
      continue;
    }
    if (!letter && (start || !digit)) return false;
    start = false;
  }
  return !start;
}

// A canonical time of a setting in milliseconds: "90s", "0".
int64_t milliseconds(std::string_view v) {
  int64_t n = 0;
  auto [end, error] = std::from_chars(v.data(), v.data() + v.size(), n);
  std::string_view unit = v.substr(static_cast<size_t>(end - v.data()));
  if (unit == "d") return n * 86'400'000;
  if (unit == "h") return n * 3'600'000;
  if (unit == "min") return n * 60'000;
  if (unit == "s") return n * 1'000;
  return n;
}

// A canonical size in bytes: "64MB", "0".
uint64_t bytes_of(std::string_view v) {
  uint64_t n = 0;
  auto [end, error] = std::from_chars(v.data(), v.data() + v.size(), n);
  std::string_view unit = v.substr(static_cast<size_t>(end - v.data()));
  if (unit == "TB") return n << 40;
  if (unit == "GB") return n << 30;
  if (unit == "MB") return n << 20;
  return n << 10;
}

Status unknown(std::string_view name) {
  return not_found("unrecognized configuration parameter \"" + std::string(name) + "\"");
}

Status cannot_be_placed(std::string_view name) {
  if (name.find('.') == std::string_view::npos) return unknown(name);
  return invalid_argument("invalid configuration parameter name \"" + std::string(name) + "\"",
                          sqlstate::kInvalidName)
      .with_detail(
          "Custom parameter names must be two or more simple identifiers separated by dots.");
}

// PostgreSQL still accepts the former names of two settings.
std::string_view present_setting_name(std::string_view name) {
  if (same_name(name, "sort_mem")) return "work_mem";
  if (same_name(name, "vacuum_mem")) return "maintenance_work_mem";
  return same_name(name, "time zone") ? "TimeZone" : name;
}

}  // namespace

const SettingInfo* find_setting(std::string_view name) {
  name = present_setting_name(name);
  for (const std::span<const SettingInfo> table : {all_settings(), unused_settings()})
    for (const SettingInfo& info : table)
      if (same_name(info.name, name)) return &info;
  return nullptr;
}

std::span<const SettingInfo* const> listed_settings() {
  static const auto kListed = [] {
    std::vector<const SettingInfo*> out;
    for (const std::span<const SettingInfo> table : {all_settings(), unused_settings()})
      for (const SettingInfo& info : table)
        if (info.listed) out.push_back(&info);
    std::ranges::sort(out, {}, [](const SettingInfo* info) { return ascii_lower(info->name); });
    return out;
  }();
  return kListed;
}

Settings::Settings() {
  for (const SettingInfo& info : all_settings()) {
    std::string v(info.initial);
    values_.push_back({v, v, v});
  }
  changed_.resize(values_.size());
  for (size_t i = 0; i < values_.size(); ++i)
    apply_typed(all_settings()[i].name, values_[i].current);
  make_fingerprint();
}

std::optional<size_t> Settings::index(std::string_view name) const {
  if (const auto found = places().find(name); found != places().end()) return found->second;
  name = present_setting_name(name);
  std::span<const SettingInfo> table = all_settings();
  for (size_t i = 0; i < table.size(); ++i)
    if (same_name(table[i].name, name)) return i;
  for (size_t i = 0; i < custom_.size(); ++i)
    if (same_name(custom_[i], name)) return table.size() + i;
  return std::nullopt;
}

std::optional<size_t> Settings::place(std::string_view name) {
  if (const std::optional<size_t> at = index(name)) return at;
  const SettingInfo* info = find_setting(name);
  if (info == nullptr && !is_custom_name(name)) return std::nullopt;
  const std::string initial(info != nullptr ? info->initial : "");
  custom_.emplace_back(info != nullptr ? info->name : name);
  values_.push_back({initial, initial, initial});
  changed_.push_back(false);
  return values_.size() - 1;
}

const SettingInfo* Settings::info_of(size_t at) const {
  if (at < all_settings().size()) return &all_settings()[at];
  return is_custom_name(name_of(at)) ? nullptr : find_setting(name_of(at));
}

std::string_view Settings::name_of(size_t at) const {
  size_t known = all_settings().size();
  return at < known ? all_settings()[at].name : std::string_view(custom_[at - known]);
}

Status Settings::check_changeable(size_t at, SettingInput input) const {
  if (info_of(at) == nullptr) return Status();
  const SettingInfo& info = *info_of(at);
  std::string name(info.name);
  if (info.context == SettingContext::kInternal && name != "session_authorization")
    return failed_precondition("parameter \"" + name + "\" cannot be changed",
                               sqlstate::kCantChangeRuntimeParam);
  if (info.context == SettingContext::kSighup)
    return failed_precondition("parameter \"" + name + "\" cannot be changed now",
                               sqlstate::kCantChangeRuntimeParam)
        .with_hint(is_custom_name(name) ? "ALTER SYSTEM sets it for the whole cluster." : "");
  if (info.context == SettingContext::kBackend && input != SettingInput::kStartup)
    return failed_precondition("parameter \"" + name + "\" cannot be set after connection start",
                               sqlstate::kCantChangeRuntimeParam);
  if (info.context == SettingContext::kPostmaster)
    return failed_precondition(
        "parameter \"" + name + "\" cannot be changed without restarting the server",
        sqlstate::kCantChangeRuntimeParam);
  return Status();
}

Result<Settings::Shown> Settings::check(std::string_view name, std::span<const std::string> values,
                                        SettingInput input) {
  const std::optional<size_t> at = place(name);
  if (!at) return cannot_be_placed(name);
  RETURN_IF_ERROR(check_changeable(*at, input));
  const SettingInfo* info = info_of(*at);
  if (info == nullptr && values.size() > 1)
    return invalid_argument(fmt::format("SET {} takes only one argument", name));
  if (info == nullptr || values.empty())
    return Shown{name_of(*at), values.empty() ? std::string() : values[0]};
  const SettingReading reading{values_[*at].current, values_[*at].initial, input};
  ASSIGN_OR_RETURN(std::string v, canonical_setting(*info, values, reading));
  if (!is_done_here(*info, v)) return unimplemented(std::string(info->name) + " = " + v);
  return Shown{info->name, std::move(v)};
}

Result<Settings::Shown> Settings::check_for_catalog(std::string_view name,
                                                    std::span<const std::string> values) {
  if (values.empty()) return place(name) ? show(name) : cannot_be_placed(name);
  ASSIGN_OR_RETURN(Shown meant, check(name, values));
  if (meant.name == "seed") return unimplemented("a stored seed");
  for (const std::string& text : {fmt::format("{}", fmt::join(values, ", ")), meant.value}) {
    const Result<Shown> read = check(name, {&text, 1}, SettingInput::kCatalog);
    if (read.ok() && read->value == meant.value) return Shown{meant.name, text};
  }
  return unimplemented(fmt::format("storing {} = {}", meant.name, meant.value));
}

Status Settings::set(std::string_view name, std::span<const std::string> values, bool local,
                     SettingInput input) {
  Result<Shown> result = check(name, values, input);
  // A missing privilege is reported before an invalid value.
  if (const std::optional<size_t> known = index(name);
      known && guard != nullptr && result.status().sqlstate() == sqlstate::kInvalidParameterValue)
    RETURN_IF_ERROR(guard->check_setting(name_of(*known), nullptr));
  ASSIGN_OR_RETURN(Shown checked, std::move(result));
  const size_t at = *index(checked.name);
  if (guard != nullptr && info_of(at) != nullptr)
    RETURN_IF_ERROR(guard->check_setting(checked.name, &checked.value));
  if (checked.name == "seed") return Status();  // it has no value to show
  if (checked.name == "session_authorization") change(*index("role"), "none", local);
  change(at, std::move(checked.value), local);
  return Status();
}

Status Settings::reset(std::string_view name, bool local) {
  ASSIGN_OR_RETURN(const Shown checked, check(name, {}));
  if (guard != nullptr) RETURN_IF_ERROR(guard->check_setting(checked.name, nullptr));
  if (checked.name == "session_authorization") change_back(*index("role"), local);
  change_back(*index(checked.name), local);
  return Status();
}

void Settings::reset_all() {
  for (size_t i = 0; i < values_.size(); ++i) {
    if (outlasts_reset_all(name_of(i)) || !check_changeable(i).ok()) continue;
    if (values_[i].current_is_set || values_[i].is_set) change_back(i, false);
  }
}

void Settings::make_default(std::string_view name, SettingSource source) {
  const std::optional<size_t> at = index(name);
  if (!at) return;
  Value& v = values_[*at];
  v.initial = v.session;
  v.source = source;
  v.is_set = v.current_is_set = false;
}

void Settings::set_server_defaults(const SettingValues& flags, const SettingValues& system) {
  std::map<size_t, std::pair<std::string_view, SettingSource>> wanted;
  for (size_t at = 0; at < values_.size(); ++at) {
    if (values_[at].source != SettingSource::kSystem) continue;
    const SettingInfo* info = info_of(at);
    wanted[at] = {info != nullptr ? info->initial : "", SettingSource::kDefault};
  }
  for (const auto& [name, value] : flags)
    if (const auto at = place(name)) wanted[*at] = {value, SettingSource::kFlag};
  for (const auto& [name, value] : system) {
    const std::optional<size_t> at = place(name);
    if (at && (check_changeable(*at).ok() || follows_alter_system(*info_of(*at))))
      wanted[*at] = {value, SettingSource::kSystem};
  }
  for (const auto& [at, given] : wanted) {
    Value& v = values_[at];
    if (v.source > SettingSource::kSystem) continue;
    v.initial = given.first;
    v.source = given.second;
    if (v.is_set || v.current == v.initial) continue;
    v.current = v.session = v.initial;
    apply(at);
  }
}

void Settings::force(std::string_view name, std::string value) {
  std::optional<size_t> at = index(name);
  CHECK(at.has_value());
  if (values_[*at].current == value) return;
  values_[*at] = {value, value, value};
  apply(*at);
}

Settings::Differences Settings::differences() const {
  Differences out;
  for (size_t at = 0; at < values_.size(); ++at)
    if (at >= all_settings().size() || values_[at].current != all_settings()[at].initial)
      out.emplace(name_of(at), values_[at].current);
  return out;
}

void Settings::adopt(const Differences& differences) {
  CHECK(log_.empty());
  ++changes_;
  custom_.clear();
  values_.resize(all_settings().size());
  changed_.resize(values_.size());
  for (const auto& [name, value] : this->differences())
    if (!differences.contains(name)) force(name, std::string(find_setting(name)->initial));
  for (const auto& [name, value] : differences)
    if (place(name)) force(name, value);
}

// No text from a client has a zero byte, so that separates the two.
std::string with_meaning(std::string_view value, std::string_view meaning) {
  return std::string(value).append(1, '\0').append(meaning);
}

static std::string without_meaning(const std::string& value) {
  return value.substr(0, value.find('\0'));
}

std::string_view Settings::meaning(std::string_view name) const {
  const std::string_view value = values_[index(name).value()].current;
  const size_t separator = value.find('\0');
  return separator == value.npos ? std::string_view() : value.substr(separator + 1);
}

Result<Settings::Shown> Settings::show(std::string_view name) const {
  std::optional<size_t> at = index(name);
  if (at) return Shown{name_of(*at), without_meaning(values_[*at].current)};
  const SettingInfo* info = find_setting(name);
  if (info == nullptr) return unknown(name);
  return Shown{info->name, std::string(info->initial)};
}

std::optional<std::string> Settings::find(std::string_view name) const {
  std::optional<size_t> at = index(name);
  if (!at) return std::nullopt;
  return without_meaning(values_[*at].current);
}

SettingSource Settings::source(std::string_view name) const {
  const std::optional<size_t> at = index(name);
  if (!at) return SettingSource::kDefault;
  const Value& v = values_[*at];
  return v.current_is_set ? SettingSource::kSession : v.source;
}

std::string Settings::reset_value(const SettingInfo& info) const {
  const std::optional<size_t> at = index(info.name);
  return at ? without_meaning(values_[*at].initial) : std::string(info.initial);
}

void Settings::commit() {
  for (const Change& c : log_) {
    values_[c.at].current_is_set = values_[c.at].is_set;
    if (values_[c.at].current == values_[c.at].session) continue;
    values_[c.at].current = values_[c.at].session;
    apply(c.at);
  }
  log_.clear();
}

void Settings::take_back(size_t first, size_t last) {
  for (size_t i = last; i-- > first;) {
    const Change c = std::move(log_[i]);
    const auto rest = log_.erase(log_.begin() + static_cast<ptrdiff_t>(i));
    const auto later = std::ranges::find(rest, log_.end(), c.at, &Change::at);
    if (later != log_.end()) {
      later->current = c.current;
      later->current_is_set = c.current_is_set;
    }
    const auto for_session = [&c](const Change& other) { return other.at == c.at && !other.local; };
    if (std::any_of(later, log_.end(), for_session)) continue;
    Value& v = values_[c.at];
    v.current_is_set = c.current_is_set;
    if (std::exchange(v.current, c.current) != c.current) apply(c.at);
  }
}

void Settings::rollback_to(size_t mark) {
  while (log_.size() > mark) {
    Change& c = log_.back();
    values_[c.at].session = std::move(c.session);
    values_[c.at].is_set = c.is_set;
    values_[c.at].current_is_set = c.current_is_set;
    bool differs = values_[c.at].current != c.current;
    values_[c.at].current = std::move(c.current);
    size_t at = c.at;
    log_.pop_back();
    if (differs) apply(at);
  }
}

std::vector<std::pair<std::string_view, std::string>> Settings::take_reports() {
  has_reports_ = false;
  std::vector<std::pair<std::string_view, std::string>> out;
  std::span<const SettingInfo> table = all_settings();
  for (size_t i = 0; i < table.size(); ++i) {
    if (changed_[i] && table[i].reported)
      out.emplace_back(table[i].name, without_meaning(values_[i].current));
    changed_[i] = false;
  }
  return out;
}

std::vector<std::pair<std::string_view, std::string>> Settings::reported() const {
  std::vector<std::pair<std::string_view, std::string>> out;
  std::span<const SettingInfo> table = all_settings();
  for (size_t i = 0; i < table.size(); ++i)
    if (table[i].reported) out.emplace_back(table[i].name, without_meaning(values_[i].current));
  return out;
}

void Settings::change(size_t at, std::string value, bool local) {
  Value& v = values_[at];
  log_.push_back({at, v.current, v.session, v.is_set, v.current_is_set, local});
  v.current_is_set = true;
  v.is_set |= !local;
  if (!local) v.session = value;
  if (v.current == value) return;
  v.current = std::move(value);
  apply(at);
}

void Settings::change_back(size_t at, bool local) {
  change(at, values_[at].initial, local);
  values_[at].current_is_set = false;
  if (!local) values_[at].is_set = false;
}

void Settings::apply(size_t at) {
  ++changes_;
  changed_[at] = true;
  has_reports_ = true;
  if (at >= all_settings().size()) return;
  apply_typed(all_settings()[at].name, values_[at].current);
  if (all_settings()[at].in_plans) make_fingerprint();
  if (guard != nullptr && (name_of(at) == "role" || name_of(at) == "session_authorization"))
    guard->roles_changed();
}

void Settings::apply_typed(std::string_view name, const std::string& v) {
  Typed& t = typed_;
  if (name == "DateStyle") {
    parse_date_style(v, &t.io.date_style, &t.io.date_order);
  } else if (name == "IntervalStyle") {
    t.io.interval_style = v == "postgres_verbose" ? IntervalStyle::kPostgresVerbose
                          : v == "sql_standard"   ? IntervalStyle::kSqlStandard
                          : v == "iso_8601"       ? IntervalStyle::kIso8601
                                                  : IntervalStyle::kPostgres;
  } else if (name == "client_encoding" || name == "server_encoding") {
    const Encoding* client = find_encoding(*find("client_encoding"));
    t.io.client_encoding =
        client != nullptr ? ClientEncoding::of(*client, *find("server_encoding") == "SQL_ASCII")
                          : nullptr;
  } else if (name == "bytea_output") {
    t.io.bytea_output = v == "escape" ? ByteaOutput::kEscape : ByteaOutput::kHex;
  } else if (name == "xmloption") {
    t.io.xml_option = v == "document" ? XmlOption::kDocument : XmlOption::kContent;
  } else if (name == "extra_float_digits") {
    t.io.extra_float_digits = static_cast<int>(milliseconds(v));
  } else if (name == "TimeZone") {
    zone_ = find_time_zone(v);
    t.io.time_zone = zone_.get();
  } else if (name == "search_path") {
    t.search_path = split_identifiers(v).value_or(std::vector<std::string>());
  } else if (name == "statement_timeout" || name == "quorate.max_statement_time") {
    const int64_t own = milliseconds(*find("statement_timeout")),
                  most = milliseconds(*find("quorate.max_statement_time"));
    t.statement_timeout_ms = own == 0 || most == 0 ? own + most : std::min(own, most);
  } else if (name == "quorate.max_statement_memory") {
    t.statement_memory = bytes_of(v);
  } else if (name == "quorate.delegate") {
    t.delegate = v == "on";
  } else if (name == "quorate.guess_writes") {
    t.guess_writes = v == "on";
  } else if (name == "quorate.skip_damaged_rows") {
    t.skip_damaged_rows = v == "on";
  } else if (name == "restrict_nonsystem_relation_kind") {
    t.restricts_views = ascii_lower(v).find("view") != std::string::npos;
  } else if (name == "quorate.trace_consensus") {
    t.trace_consensus = v == "on";
  } else if (name == "quorate.max_staleness") {
    t.max_staleness_ms = milliseconds(v);
  } else if (name == "quorate.lock_queue_timeout") {
    t.lock_queue_timeout_ms = milliseconds(v);
  } else if (name == "deadlock_timeout") {
    t.deadlock_timeout_ms = milliseconds(v);
  } else if (name == "lock_timeout") {
    t.lock_timeout_ms = milliseconds(v);
  } else if (name == "idle_in_transaction_session_timeout") {
    t.idle_in_transaction_ms = milliseconds(v);
  } else if (name == "idle_session_timeout") {
    t.idle_session_ms = milliseconds(v);
  } else if (name == "default_transaction_isolation") {
    t.default_isolation = v == "serializable"      ? range::Isolation::kSerializable
                          : v == "repeatable read" ? range::Isolation::kRepeatableRead
                                                   : range::Isolation::kReadCommitted;
    t.default_uncommitted = v == "read uncommitted";
  } else if (name == "default_transaction_read_only") {
    t.default_read_only = v == "on";
  } else if (name == "default_transaction_deferrable") {
    t.default_deferrable = v == "on";
  } else if (name == "tcp_keepalives_idle") {
    t.keep_alive.idle_s = std::stoi(v);
  } else if (name == "tcp_keepalives_interval") {
    t.keep_alive.interval_s = std::stoi(v);
  } else if (name == "tcp_keepalives_count") {
    t.keep_alive.count = std::stoi(v);
  } else if (name == "tcp_user_timeout") {
    t.keep_alive.unacknowledged_ms = std::stoi(v);
  } else if (name == "client_connection_check_interval") {
    t.client_check_ms = milliseconds(v);
  } else if (name == "session_replication_role") {
    t.foreign_keys = v != "replica";
  } else if (name == "quorate.slow_statement_time") {
    t.slow_statement_ms = milliseconds(v);
  } else if (name == "quorate.traceparent") {
    t.trace_parent = TraceParent::parse(v);
  } else if (name == "log_statement") {
    t.log_statements = v == "all" ? 3 : v == "mod" ? 2 : v == "ddl" ? 1 : 0;
  } else if (name == "log_min_duration_statement") {
    t.log_min_duration_ms = milliseconds(v);
  } else if (name == "log_duration") {
    t.log_duration = v == "on";
  } else if (name == "debug_print_plan") {
    t.log_plans = v == "on";
  } else if (name == "work_mem") {
    t.work_mem = bytes_of(v);
  } else if (name == "hash_mem_multiplier") {
    std::from_chars(v.data(), v.data() + v.size(), t.hash_mem_multiplier);
  } else if (name == "temp_file_limit") {
    t.temp_file_limit = v == "-1" ? UINT64_MAX : bytes_of(v);
  } else if (name == "client_min_messages") {
    t.client_min_messages = v == "warning" ? 1 : v == "error" ? 2 : 0;
  }
}

void Settings::make_fingerprint() {
  fingerprint_.clear();
  std::span<const SettingInfo> table = all_settings();
  for (size_t i = 0; i < table.size(); ++i) {
    if (!table[i].in_plans) continue;
    fingerprint_ += values_[i].current;
    fingerprint_.push_back('\0');
  }
}

}  // namespace quorate::sql
