// Settings and the like: what belongs to the server rather than to a database.
#include "base/zone_files.h"
#include "sql/system/cluster_tables.h"
#include "sql/system/extensions.h"
#include "sql/system/rows.h"
#include "sql/system/session_lists.h"
#include "values/types/time/date_time_fields.h"
#include "values/types/time/interval.h"
#include "values/types/time/zone_abbreviations.h"
#include "values/types/time/zone_text.h"

namespace quorate::sql::system {
namespace {

void fill_settings(const Source& s, Rows* out) {
  if (s.session == nullptr) return;
  for (const SettingRow& r : s.session->settings()) {
    std::vector<Datum> choices(r.choices.size());
    std::ranges::transform(r.choices, choices.begin(), text);
    out->add({text(r.name), text(r.value), text_or_null(r.unit), text(""), text(r.description),
              null(), text(r.context), text(r.type), text(r.source), text_or_null(r.min),
              text_or_null(r.max),
              choices.empty() ? null() : Array::of(oid::kText, choices).to_datum(),
              text(r.boot_value), text(r.reset_value), null(), null(), flag(false)});
  }
}

void fill_file_settings(const Source& s, Rows* out) {
  if (s.session == nullptr) return;
  int64_t number = 0;
  for (const SystemSettingRow& r : s.session->system_settings())
    out->add({null(), null(), num(++number), text(r.name), text(r.value), flag(r.applied),
              r.applied ? null() : text("setting could not be applied")});
}

void fill_prepared_statements(const Source& s, Rows* out) {
  if (s.session == nullptr) return;
  for (const PreparedRow& r : s.session->prepared_statements())
    out->add({text(r.name), text(r.statement), num(r.prepared),
              number_array(oid::kRegtype, r.parameters), flag(r.from_sql), num(0), num(0)});
}

void fill_cursors(const Source& s, Rows* out) {
  if (s.session == nullptr) return;
  for (const CursorRow& r : s.session->cursors())
    out->add({text(r.name), text(r.statement), flag(r.holdable), flag(r.binary), flag(r.scrollable),
              num(r.created)});
}

Datum offset(int64_t seconds_east) {
  return Interval{seconds_east * kMicrosPerSecond, 0, 0}.to_datum();
}
int64_t now(const Source& s) { return s.eval != nullptr ? s.eval->io.transaction_micros : 0; }

void fill_timezone_names(const Source& s, Rows* out) {
  for (const std::string& name : zone_file_names()) {
    const auto zone = find_time_zone(name);
    if (zone == nullptr) continue;
    const ZoneOffset z = zone->at_utc(now(s));
    out->add({text(zone->name()), text(z.abbreviation), offset(z.seconds_east), flag(z.is_dst)});
  }
}
void fill_timezone_abbrevs(const Source& s, Rows* out) {
  for (const ZoneAbbreviation& a : kZoneAbbreviations) {
    const std::optional<ZoneText> zone = ZoneText::find_abbreviation(a.name);
    if (!zone) continue;
    const ZoneOffset z = zone->at_utc(now(s));
    out->add({text(ascii_upper(a.name)), offset(z.seconds_east), flag(z.is_dst)});
  }
}

constexpr bool kNoCatalog = false;
constexpr SystemRelation kServerTables[] = {
    {kPgCatalog, 3079, "pg_extension", 'r',
     "oid oid!, extname name!, extowner oid!, extnamespace oid!, extrelocatable bool!, "
     "extversion text!, extconfig _oid, extcondition _text",
     fill_extension},
    {kPgCatalog, 12016, "pg_available_extensions", 'v',
     "name name, default_version text, installed_version text, comment text",
     fill_available_extensions},
    {kPgCatalog, 12017, "pg_available_extension_versions", 'v',
     "name name, version text, installed bool, superuser bool, trusted bool, "
     "relocatable bool, schema name, requires _name, comment text",
     fill_extension_versions},
    {kPgCatalog, 12021, "pg_settings", 'v',
     "name text, setting text, unit text, category text, short_desc text, extra_desc text, "
     "context text, vartype text, source text, min_val text, max_val text, enumvals _text, "
     "boot_val text, reset_val text, sourcefile text, sourceline int4, pending_restart bool",
     fill_settings, nullptr, kNoCatalog},
    {kPgCatalog, 12022, "pg_file_settings", 'v',
     "sourcefile text, sourceline int4, seqno int4, name text, setting text, applied bool, "
     "error text",
     fill_file_settings, nullptr, kNoCatalog},
    {kPgCatalog, 12019, "pg_prepared_statements", 'v',
     "name text, statement text, prepare_time timestamptz, parameter_types _regtype, "
     "from_sql bool, generic_plans int8, custom_plans int8",
     fill_prepared_statements, nullptr, kNoCatalog},
    {kPgCatalog, 12015, "pg_cursors", 'v',
     "name text, statement text, is_holdable bool, is_binary bool, is_scrollable bool, "
     "creation_time timestamptz",
     fill_cursors, nullptr, kNoCatalog},
    {kPgCatalog, 12025, "pg_timezone_names", 'v',
     "name text, abbrev text, utc_offset interval, is_dst bool", fill_timezone_names, nullptr,
     kNoCatalog},
    {kPgCatalog, 12024, "pg_timezone_abbrevs", 'v', "abbrev text, utc_offset interval, is_dst bool",
     fill_timezone_abbrevs, nullptr, kNoCatalog},
};

}  // namespace

std::span<const SystemRelation> server_tables() { return kServerTables; }

}  // namespace quorate::sql::system
