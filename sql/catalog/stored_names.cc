#include "sql/catalog/stored_names.h"

#include <algorithm>
#include <charconv>

#include "fmt/format.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/types.h"
#include "values/functions/text/quote.h"
#include "values/types/array.h"
#include "values/types/text_io.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kStoredCast = "::pg_type.t";

}  // namespace

bool holds_object_ids(Oid type) {
  return type_info(element_type(type) != 0 ? element_type(type) : type).name.starts_with("reg");
}

std::vector<StoredName> scan_stored_names(std::string_view sql) {
  std::vector<StoredName> out;
  size_t quote = 0;
  for (size_t i = 0; i < sql.size(); ++i) {
    StoredName name;
    if (sql[i] == '\'' || sql[i] == '"') {
      quote = i;
      i = std::min(sql.find(sql[i], i + 1), sql.size());
      if (!sql.substr(i).starts_with("'::reg")) continue;
      name.literal = quote;
      name.begin = i + 1;
      name.end = std::min(sql.find_first_not_of("abcdefghijklmnopqrstuvwxyz", i + 3), sql.size());
      const TypeInfo* type = find_type_by_name(sql.substr(i + 3, name.end - i - 3));
      if (type == nullptr) continue;
      const bool array = sql.substr(name.end).starts_with("[]");
      name.type = array ? type->array : type->oid;
      name.end += array ? 2 : 0;
    } else if (i > 0 && sql.substr(i).starts_with(kStoredCast)) {
      const char* end =
          std::from_chars(sql.data() + i + kStoredCast.size(), sql.data() + sql.size(), name.type)
              .ptr;
      name.begin = i;
      name.end = static_cast<size_t>(end - sql.data());
      if (sql[i - 1] == '\'' && is_user_type(name.type)) name.literal = quote;
    }
    if (name.type != 0) out.push_back(name);
  }
  return out;
}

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

std::string stored_literal(Type type, const Datum& v, const IoContext& io) {
  // The text of a regtype is a name even without a catalog.
  const auto is_user = [](const Datum& d) {
    return !d.is_null() && (is_user_type(static_cast<Oid>(d.as_int())) ||
                            is_extension_type(static_cast<Oid>(d.as_int())));
  };
  if (type.oid == oid::kRegtype && is_user(v)) return std::to_string(v.as_int());
  if (type.oid != oid::kRegtypeArray) return to_text(type, v, io);
  Array types = Array::open(v);
  if (std::ranges::any_of(types.values, is_user)) types.element = oid::kOid;
  return to_text(Type{array_type(types.element)}, types.to_datum(), io);
}

std::string shown_literal(Oid type, std::string_view stored, const CatalogNames* names) {
  if (!is_user_type(type) && !holds_object_ids(type)) return quoted_literal(stored);
  IoContext io;
  const Result<Datum> v =
      is_user_type(type) ? read_stored_constant(type, stored) : input_text(Type{type}, stored, io);
  CHECK(v.ok() || !is_user_type(type));
  if (!v.ok()) return fmt::format("'{}'", stored);  // it holds names already
  io.catalog = names;
  return quoted_literal(to_text(Type{type}, *v, io));
}

Oid object_named_by(Oid type, Oid value) {
  if (!holds_object_ids(type) || type == oid::kRegrole) return 0;
  return value >= kFirstUserOid || value == kPublicSchema ? defining_object(value) : 0;
}

bool has_object(const CatalogSnapshot& catalog, Oid object) {
  const Oid o = defining_object(object);
  return catalog.table(o) || catalog.sequence(o) || catalog.schema(o) || catalog.object(o);
}

std::vector<Oid> stored_references(std::string_view sql) {
  std::vector<Oid> out = routines_called(sql);
  for (const std::string_view name : stored_collation_names(sql))
    out.push_back(stored_collation(name));
  for (const StoredName& name : scan_stored_names(sql)) {
    if (is_extension_type(name.type)) continue;
    if (is_user_type(name.type)) {
      out.push_back(name.type);
      continue;
    }
    Oid value = 0;  // stays for an array: as in PostgreSQL, that depends on nothing
    const std::string_view text = name.constant(sql);
    std::from_chars(text.data(), text.data() + text.size(), value);
    if (const Oid object = object_named_by(name.type, value)) out.push_back(object);
  }
  return out;
}

std::string with_type_names(std::string_view sql, const CatalogNames* names) {
  std::string out;
  size_t done = 0;
  for (const StoredName& name : scan_stored_names(sql)) {
    out += sql.substr(done, std::min(name.begin, name.literal) - done);
    if (name.literal != sql.npos) out += shown_literal(name.type, name.constant(sql), names);
    out.append("::").append(format_type(name.type));
    done = name.end;
  }
  out.append(sql.substr(done));
  const auto* types = dynamic_cast<const CatalogTypes*>(TypeScope::current());
  return types != nullptr ? types->with_routine_names(out) : out;
}

}  // namespace quorate::sql
