#include "values/types/acl_item.h"

#include <algorithm>
#include <bit>

#include "base/work_meter.h"
#include "values/types/time/date_time_fields.h"
#include "values/types/type.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kAclLetters = "arwdDxtXUCTcsA";
constexpr std::string_view kAclNames[] = {
    "INSERT",  "SELECT", "UPDATE", "DELETE",    "TRUNCATE", "REFERENCES", "TRIGGER",
    "EXECUTE", "USAGE",  "CREATE", "TEMPORARY", "CONNECT",  "SET",        "ALTER SYSTEM"};

bool is_acl_word(char c) {
  return c == '_' || (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z');
}

std::string acl_quoted(const std::string& name) {
  std::string out(1, '"');
  for (char c : name) out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

std::string take_acl_name(std::string_view& text) {
  std::string out;
  while (text.starts_with(' ')) text.remove_prefix(1);
  for (bool quoted = false; !text.empty(); text.remove_prefix(1)) {
    count_work(kByteWork);
    if (quoted && text.starts_with("\"\"")) {
      text.remove_prefix(1);
    } else if (text[0] == '"') {
      quoted = !quoted;
      continue;
    } else if (!quoted && !is_acl_word(text[0])) {
      break;
    }
    out += text[0];
  }
  while (text.starts_with(' ')) text.remove_prefix(1);
  return out;
}

}  // namespace

std::string_view privilege_name(uint32_t bits) { return kAclNames[std::countr_zero(bits)]; }

uint32_t privilege_named(std::string_view name) {
  const std::string upper = ascii_upper(name);
  for (size_t i = 0; i < std::size(kAclNames); ++i)
    if (kAclNames[i] == upper) return 1u << i;
  return upper == "TEMP" ? privilege::kTemporary : 0;
}

std::string AclItem::text() const {
  const auto shown = [](const std::string& name) {
    return std::all_of(name.begin(), name.end(), is_acl_word) ? name : acl_quoted(name);
  };
  std::string out = shown(grantee) + '=';
  for (size_t i = 0; i < kAclLetters.size(); ++i) {
    if (privileges >> i & 1) out += kAclLetters[i];
    if (grant_options >> i & 1) out += '*';
  }
  return out + '/' + shown(grantor);
}

Result<AclItem> parse_acl_item(std::string_view text, const CatalogNames* catalog) {
  const auto bad = [](std::string message) {
    return invalid_argument(std::move(message), sqlstate::kInvalidTextRepresentation);
  };
  AclItem out;
  out.grantee = take_acl_name(text);
  if (!text.starts_with('=')) {
    if (out.grantee != "group" && out.grantee != "user")
      return bad("unrecognized key word: \"" + out.grantee + "\"")
          .with_hint("ACL key word must be \"group\" or \"user\".");
    out.grantee = take_acl_name(text);
    if (!text.starts_with('=')) return bad("missing \"=\" sign");
  }
  uint32_t last = 0;
  for (text.remove_prefix(1); !text.empty() && text[0] != '/'; text.remove_prefix(1)) {
    const size_t at = kAclLetters.find(text[0]);
    if (text[0] == '*')
      out.grant_options |= last;
    else if (at == kAclLetters.npos)
      return bad("invalid mode character: must be one of \"arwdDxtXUCTcsA\"");
    else
      out.privileges |= last = 1u << at;
  }
  if (text.empty()) return unimplemented("an aclitem without a grantor");
  text.remove_prefix(1);
  out.grantor = take_acl_name(text);
  if (out.grantor.empty()) return bad("a name must follow the \"/\" sign");
  if (!text.empty()) return bad("extra garbage at the end of the ACL specification");
  for (const std::string* role : {&out.grantee, &out.grantor})
    if (catalog != nullptr && !role->empty())
      RETURN_IF_ERROR(catalog->resolve(oid::kRegrole, acl_quoted(*role)));
  return out;
}

}  // namespace quorate::sql
