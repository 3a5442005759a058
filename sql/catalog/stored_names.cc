#include "sql/catalog/stored_names.h"

#include <algorithm>
#include <charconv>

#include "fmt/format.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/types.h"
#include "values/functions/quote.h"
#include "values/types/text_io.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kStoredCast = "::pg_type.t";

struct StoredName {
  Oid oid = 0;
  size_t begin = 0, end = 0;                // of a cast to a user type
  size_t literal = std::string_view::npos;  // where the constant before the cast begins
};

std::vector<StoredName> scan_stored_names(std::string_view sql) {
  std::vector<StoredName> out;
  size_t quote = 0;
  for (size_t i = 0; i < sql.size(); ++i) {
    StoredName name;
    if (sql[i] == '\'' || sql[i] == '"') {
      quote = i;
      i = std::min(sql.find(sql[i], i + 1), sql.size());
      if (sql.substr(i).starts_with("'::regclass"))
        std::from_chars(sql.data() + quote + 1, sql.data() + i, name.oid);
    } else if (i > 0 && sql.substr(i).starts_with(kStoredCast)) {
      const char* end =
          std::from_chars(sql.data() + i + kStoredCast.size(), sql.data() + sql.size(), name.oid)
              .ptr;
      name.begin = i;
      name.end = static_cast<size_t>(end - sql.data());
      if (sql[i - 1] == '\'') name.literal = quote;
    }
    if (name.oid != 0) out.push_back(name);
  }
  return out;
}

}  // namespace

std::string stored_type_name(Oid type) { return fmt::format("{}.t{}", kStoredTypeSchema, type); }

Oid stored_type_oid(std::string_view name) {
  Oid type = 0;
  std::from_chars(name.data() + 1, name.data() + name.size(), type);
  return type;
}

std::string stored_constant(Oid type, const Datum& v) {
  Bytes bytes;
  encode_value(type, v, bytes);
  return to_text(Type{oid::kBytea}, Datum::view(bytes), IoContext()).substr(2);
}

Result<Datum> read_stored_constant(Oid type, std::string_view hex) {
  ASSIGN_OR_RETURN(const Datum bytes,
                   input_text(Type{oid::kBytea}, fmt::format("\\x{}", hex), IoContext()));
  ASSIGN_OR_RETURN(const Datum v, decode_value(type, bytes.as_bytes()));
  return v.own();
}

std::vector<Oid> stored_references(std::string_view sql) {
  std::vector<Oid> out = routines_called(sql);
  for (const StoredName& name : scan_stored_names(sql)) out.push_back(name.oid);
  return out;
}

std::string with_type_names(std::string_view sql) {
  std::string out;
  size_t done = 0;
  for (const StoredName& name : scan_stored_names(sql)) {
    if (name.end == 0) continue;
    out += sql.substr(done, std::min(name.begin, name.literal) - done);
    if (name.literal != sql.npos) {
      const Result<Datum> v = read_stored_constant(
          name.oid, sql.substr(name.literal + 1, name.begin - name.literal - 2));
      CHECK(v.ok());
      out += quoted_literal(to_text(Type{name.oid}, *v, IoContext()));
    }
    out.append("::").append(format_type(name.oid));
    done = name.end;
  }
  out.append(sql.substr(done));
  const auto* names = dynamic_cast<const CatalogTypes*>(TypeScope::current());
  return names != nullptr && out.find(kStoredRoutinePrefix) != out.npos
             ? names->with_routine_names(out)
             : out;
}

}  // namespace quorate::sql
