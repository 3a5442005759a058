#include "server/restore_flags.h"

#include "server/auth_files.h"
#include "sql/catalog/object.h"
#include "sql/context/past.h"
#include "values/types/time/date_time.h"

namespace quorate::server {
namespace {

// No time that counts from now: it would be another one for each node and at each start.
Result<Timestamp> parse_restore_to(const std::string& text) {
  const bool has_year = text.find_first_not_of("0123456789") == 4;
  const Result<sql::Datum> parsed = sql::timestamp_input(text, -1, true, sql::IoContext());
  if (has_year && parsed.ok()) {
    if (Result<Timestamp> at = sql::timestamp_of_moment(parsed->as_int()); at.ok()) return at;
  }
  return invalid_argument("--restore-to: \"" + text +
                          "\" is no time such as \"2027-01-05 10:00:00+00\"");
}

}  // namespace

Result<sql::RestoreRequest> RestoreFlags::request() const {
  sql::RestoreRequest out{.location = {.url = from}};
  if (!to.empty()) {
    ASSIGN_OR_RETURN(out.as_of, parse_restore_to(to));
  }
  if (passphrase_file.empty()) return out;
  ASSIGN_OR_RETURN(out.location.passphrase, read_first_line(passphrase_file));
  if (out.location.passphrase.empty())
    return invalid_argument(passphrase_file + ": the first line must be the passphrase");
  return out;
}

}  // namespace quorate::server
