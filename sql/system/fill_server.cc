// Tablespaces and settings: what belongs to the server rather than to a database.
#include "base/zone_files.h"
#include "sql/system/extensions.h"
#include "sql/system/rows.h"
#include "sql/system/session_lists.h"
#include "values/types/date_time_fields.h"
#include "values/types/interval.h"
#include "values/types/zone_abbreviations.h"
#include "values/types/zone_text.h"

namespace quorate::sql::system {
namespace {

void fill_tablespace(const Source&, Rows* out) {
  out->add({num(kDefaultTablespace), text("pg_default"), num(kSuperuser), null(), null()});
  out->add({num(1664), text("pg_global"), num(kSuperuser), null(), null()});
}

void fill_settings(const Source& s, Rows* out) {
  if (s.eval == nullptr || s.eval->session == nullptr) return;
  for (const SettingRow& r : s.eval->session->all_settings())
    out->add({text(r.name), text(r.value), r.unit.empty() ? null() : text(r.unit), text(r.category),
              text(r.description), null(), text(r.context), text(r.type),
              text(r.value == r.reset_value ? "default" : "session"), null(), null(), null(),
              text(r.boot_value), text(r.reset_value), null(), null(), flag(false)});
}

const SessionLists* lists_of(const Source& s) {
  return s.eval != nullptr ? dynamic_cast<const SessionLists*>(s.eval->session) : nullptr;
}

void fill_prepared_statements(const Source& s, Rows* out) {
  const SessionLists* session = lists_of(s);
  if (session == nullptr) return;
  for (const PreparedRow& r : session->prepared_statements())
    out->add({text(r.name), text(r.statement), num(r.prepared),
              number_array(oid::kRegtype, r.parameters), flag(r.from_sql), num(0), num(0)});
}

void fill_cursors(const Source& s, Rows* out) {
  const SessionLists* session = lists_of(s);
  if (session == nullptr) return;
  for (const CursorRow& r : session->cursors())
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

constexpr Filler kServerFillers[] = {
    {"pg_tablespace", fill_tablespace},
    {"pg_extension", fill_extension},
    {"pg_available_extensions", fill_available_extensions},
    {"pg_available_extension_versions", fill_extension_versions},
    {"pg_settings", fill_settings},
    {"pg_prepared_statements", fill_prepared_statements},
    {"pg_cursors", fill_cursors},
    {"pg_timezone_names", fill_timezone_names},
    {"pg_timezone_abbrevs", fill_timezone_abbrevs},
};

}  // namespace

std::span<const Filler> server_fillers() { return kServerFillers; }

}  // namespace quorate::sql::system
