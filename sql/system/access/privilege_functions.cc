// has_*_privilege(), pg_has_role() and the functions that make an aclitem.
#include "sql/catalog/language.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/types.h"
#include "sql/system/access/access.h"
#include "sql/system/catalog_functions.h"
#include "values/functions/text/quote.h"
#include "values/types/scalar_io.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time_fields.h"
#include "values/types/user_oid.h"

namespace quorate::sql::system {
namespace {

constexpr size_t kNameCharsKept = 256;  // more than the name of any privilege or object has

struct Asked {
  uint32_t privileges = 0, options = 0;
};
constexpr uint32_t kMember = privilege::kEnd;

// "SELECT, INSERT WITH GRANT OPTION"
Result<Asked> asked_for(std::string_view list, uint32_t valid) {
  Asked out;
  for (size_t at = 0; at <= list.size();) {
    std::string_view given = list.substr(at, list.find(',', at) - at);
    at += given.size() + 1;
    count_work(kCallWork);
    for (; given.starts_with(' '); given.remove_prefix(1)) count_work(kByteWork);
    for (; given.ends_with(' '); given.remove_suffix(1)) count_work(kByteWork);
    given = given.substr(0, utf8_prefix(given, kNameCharsKept));
    std::string word = ascii_upper(given);
    const bool option = word.ends_with(" WITH GRANT OPTION") ||
                        ((valid & kMember) && word.ends_with(" WITH ADMIN OPTION"));
    if (option) word.resize(word.rfind(" WITH "));
    if (word == "RULE" && valid == privilege::kOfTable) continue;
    const uint32_t bit = valid & (word == "MEMBER" ? kMember : privilege_named(word));
    if (bit == 0)
      return invalid_argument(std::string("unrecognized privilege type: \"").append(given) + "\"");
    (option ? out.options : out.privileges) |= bit;
  }
  return out;
}

// A view may guard its rows by these functions, so a read of the past must not revive a right.
const CatalogSnapshot& rights_catalog(const CatalogReader& r) {
  return r.facts().present ? *r.facts().present : r.view().catalog();
}

// What was dropped since is left to its owner.
Securable with_present_rights(const CatalogReader& r, Securable object) {
  if (!r.facts().present) return object;
  if (std::optional<Securable> now = find_securable(*r.facts().present, object.oid)) return *now;
  Acl acl = object.acl();
  std::erase_if(acl, [&](const Grant& g) { return g.grantee != object.ownership.owner; });
  object.ownership.acl = std::move(acl);
  return object;
}

Result<Oid> role_argument(const CatalogReader& r, const Datum& v) {
  if (v.holds_int()) return oid_of(v);
  return role_named(rights_catalog(r), v.as_bytes());
}

// Of the role in front of `others` arguments, or of the current one.
Result<Rights> subject(const CatalogReader& r, Args a, size_t others) {
  Oid role = a.size() > others ? 0 : r.facts().role;
  if (a.size() > others && (a[0].holds_int() || a[0].as_bytes() != "public")) {
    ASSIGN_OR_RETURN(role, role_argument(r, a[0]));
  }
  return Rights(rights_catalog(r), r.view().database(), role);
}

Result<Datum> row_security_active(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(const Oid relation, a[0].holds_int()
                                           ? Result<Oid>(oid_of(a[0]))
                                           : r.resolve(oid::kRegclass, a[0].as_bytes()));
  ASSIGN_OR_RETURN(const Rights rights, subject(r, a, 1));
  const TablePtr table = rights_catalog(r).table(relation);
  return flag(table && rights.is_under_policies(*table));
}

Result<Oid> object_named(const CatalogReader& r, AclKind kind, const std::string& name) {
  const std::string plain = name.substr(0, utf8_prefix(name, kNameCharsKept));
  switch (kind) {
    case AclKind::kSchema:
      return r.resolve(oid::kRegnamespace, quoted_identifier(plain));
    case AclKind::kRoutine:
      return r.resolve(oid::kRegprocedure, name);
    case AclKind::kType: {
      IoContext io;
      io.catalog = &r;
      ASSIGN_OR_RETURN(const Datum type, input_text(Type{oid::kRegtype, -1}, name, io));
      return oid_of(type);
    }
    case AclKind::kDatabase:
      if (const auto* d = r.view().catalog().database(plain)) return d->oid;
      return not_found("database \"" + plain + "\" does not exist", sqlstate::kInvalidCatalogName);
    case AclKind::kLanguage: {
      ASSIGN_OR_RETURN(const BuiltinLanguage language, language_named(plain));
      return language.oid;
    }
    case AclKind::kTablespace: {
      ASSIGN_OR_RETURN(const TablespacePtr t, tablespace_named(r.view().catalog(), plain));
      return t->oid;
    }
    default:
      return r.resolve(oid::kRegclass, name);
  }
}

// nullopt for an oid that is no such object's.
Result<std::optional<Securable>> object_argument(const CatalogReader& r, AclKind kind,
                                                 const Datum& v) {
  ASSIGN_OR_RETURN(Oid id, v.holds_int() ? Result<Oid>(oid_of(v))
                                         : object_named(r, kind, copy_counted(v.as_bytes())));
  if (kind == AclKind::kLanguage) {
    const auto* language = std::ranges::find(kLanguages, id, &BuiltinLanguage::oid);
    if (language == std::end(kLanguages)) return std::optional<Securable>();
    id = stored_language(r.view().catalog(), r.view().database(), language->name);
  }
  std::optional<Securable> out = find_securable(r.view().catalog(), defining_object(id));
  if (out && out->kind == kind) return std::optional(with_present_rights(r, *out));
  out = Securable{id, kind, "", "", 0, {}};
  if (kind == AclKind::kTable || kind == AclKind::kSequence) {
    const std::optional<Relation> relation = r.view().relation(id);
    if (!relation) return std::optional<Securable>();
    out->name = relation->name;
    if (kind == AclKind::kSequence)
      return invalid_argument("\"" + out->name + "\" is not a sequence",
                              sqlstate::kWrongObjectType);
    out->ownership = ownership_of(*relation);
    if (relation->system != nullptr)
      out = system_securable(relation->system->schema(), relation->name);
    out->oid = id;
    if (find_securable(r.view().catalog(), id))
      out->ownership = with_present_rights(r, *out).ownership;
  }
  if (kind == AclKind::kSchema) out->ownership.acl = Acl{{0, kPostgresRole, privilege::kUsage, 0}};
  const bool is_type = is_system_row_type(id) ? r.view().relation(defining_object(id)).has_value()
                       : is_user_type(id)     ? name_of_type(r.view().catalog(), id).schema != 0
                                              : find_type(id) != nullptr;
  if (kind == AclKind::kDatabase || kind == AclKind::kTablespace ||
      (kind == AclKind::kType && !is_type) ||
      (kind == AclKind::kSchema && r.name_of(oid::kRegnamespace, id).empty()) ||
      (kind == AclKind::kRoutine && r.name_of(oid::kRegprocedure, id).empty()))
    out.reset();
  return out;
}

bool holds(const Rights& rights, const auto& on, const Asked& asked) {
  return (rights.held(on, false) & asked.privileges) || (rights.held(on, true) & asked.options);
}

// [role,] object, privileges. kColumn: on a table or any of its columns.
Result<Datum> has_privilege_on(const CatalogReader& r, AclKind kind, Args a) {
  ASSIGN_OR_RETURN(const Rights rights, subject(r, a, 2));
  ASSIGN_OR_RETURN(
      const auto object,
      object_argument(r, kind == AclKind::kColumn ? AclKind::kTable : kind, a[a.size() - 2]));
  ASSIGN_OR_RETURN(const Asked asked, asked_for(a.back().as_bytes(), all_privileges(kind)));
  if (!object) return null();
  if (const TablePtr t = rights_catalog(r).table(object->oid); t && kind == AclKind::kColumn)
    for (const ColumnDescriptor& c : t->columns)
      if (!c.dropped && holds(rights, c.acl, asked)) return flag(true);
  return flag(holds(rights, *object, asked));
}

// A view or a policy may guard its rows by the answer, or by its negation. So in the past neither
// answer is safe for a right that was granted since.
template <class Question>
Result<Datum> unless_granted_since(const CatalogReader& r, const Question& ask) {
  ASSIGN_OR_RETURN(const Datum now, ask(r));
  const CatalogPtr& present = r.facts().present;
  if (!present || now.is_null() || !now.as_bool() ||
      Rights(*present, r.view().database(), r.facts().role).superuser())
    return now;
  const CatalogReader past(CatalogPtr(CatalogPtr(), &r.view().catalog()), r.view().database(),
                           r.view().path(), {.role = r.facts().role});
  const Result<Datum> then = ask(past);
  if (then.ok() && !then->is_null() && then->as_bool()) return now;
  return denied("the privilege was not held at the time that the transaction reads");
}

template <AclKind kKind>
Result<Datum> has_privilege(const CatalogReader& r, Args a) {
  return unless_granted_since(
      r, [&](const CatalogReader& at) { return has_privilege_on(at, kKind, a); });
}

Result<Datum> has_privilege_on_column(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(const Rights rights, subject(r, a, 3));
  ASSIGN_OR_RETURN(const auto object, object_argument(r, AclKind::kTable, a[a.size() - 3]));
  ASSIGN_OR_RETURN(const Asked asked, asked_for(a.back().as_bytes(), privilege::kOfColumn));
  if (!object) return null();
  const Datum& column = a[a.size() - 2];
  const auto is = [&](std::string_view name, int64_t number) {
    return column.holds_int() ? column.as_int() == number : column.as_bytes() == name;
  };
  const bool whole = holds(rights, *object, asked);
  int64_t number = 0;
  for (std::string_view name : {"ctid", "xmin", "cmin", "xmax", "cmax", "tableoid"})
    if (is(name, --number)) return flag(whole);
  if (const TablePtr t = rights_catalog(r).table(object->oid)) {
    for (const ColumnDescriptor& c : t->columns)
      if (!c.dropped && is(c.name, c.id)) return flag(whole || holds(rights, c.acl, asked));
  } else if (const ShapedTable* system = find_system_table(object->oid)) {
    number = 0;
    for (const SystemColumn& c : system->columns())
      if (is(c.name, ++number)) return flag(whole);
  } else {
    return flag(whole);
  }
  if (column.holds_int() || column.as_bytes().starts_with("........pg.dropped.")) return null();
  return not_found(std::string("column \"").append(column.as_bytes()) + "\" of relation \"" +
                       object->name + "\" does not exist",
                   sqlstate::kUndefinedColumn);
}

Result<Datum> has_column_privilege(const CatalogReader& r, Args a) {
  return unless_granted_since(
      r, [&](const CatalogReader& at) { return has_privilege_on_column(at, a); });
}

Result<Datum> has_privilege_on_role(const CatalogReader& r, Args a) {
  const CatalogSnapshot& catalog = rights_catalog(r);
  ASSIGN_OR_RETURN(const Rights rights, subject(r, a, 2));
  ASSIGN_OR_RETURN(const Oid role, role_argument(r, a[a.size() - 2]));
  ASSIGN_OR_RETURN(const Asked asked, asked_for(a.back().as_bytes(), privilege::kUsage | kMember));
  return flag((asked.options != 0 && is_role_admin(catalog, rights.role(), role)) ||
              ((asked.privileges & kMember) &&
               is_role_member(catalog, r.view().database(), rights.role(), role)) ||
              ((asked.privileges & privilege::kUsage) && rights.acts_as(role)));
}

Result<Datum> has_role(const CatalogReader& r, Args a) {
  return unless_granted_since(
      r, [&](const CatalogReader& at) { return has_privilege_on_role(at, a); });
}

Result<Datum> acl_default(const CatalogReader& r, Args a) {
  const std::string_view kind = a[0].as_bytes();
  if (kind.size() != 1 || kind.find_first_of("crsdflLnptFST") != 0)
    return invalid_argument("unrecognized object type abbreviation");
  Acl acl = default_acl(static_cast<AclKind>(kind[0]), oid_of(a[1]));
  if (kind == "L") acl[0].privileges = privilege::kSelect | privilege::kUpdate;
  if (kind == "p") acl[0].privileges = privilege_named("SET") | privilege_named("ALTER SYSTEM");
  return acl_datum(r.view().catalog(), acl);
}

Result<Datum> make_acl_item(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(const Asked asked, asked_for(a[2].as_bytes(), privilege::kEnd - 1));
  const Datum list = acl_datum(
      r.view().catalog(),
      Acl{{oid_of(a[0]), oid_of(a[1]), asked.privileges, a[3].as_bool() ? asked.privileges : 0}});
  return text(Array::open(list).values[0].as_bytes());
}

// No privilege on a parameter can be granted, so only superusers have one.
Result<Datum> has_parameter_privilege(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(const Rights rights, subject(r, a, 2));
  RETURN_IF_ERROR(
      asked_for(a.back().as_bytes(), privilege_named("SET") | privilege_named("ALTER SYSTEM"))
          .status());
  return flag(rights.superuser());
}

constexpr FunctionInfo kPrivilegeFunctions[] = {
    // clang-format off
    catalog_function<row_security_active>(3298, "row_security_active", oid::kBool, {oid::kOid}),
    catalog_function<row_security_active>(3299, "row_security_active", oid::kBool, {oid::kText}),
    catalog_function<acl_default>(3943, "acldefault", oid::kAclItemArray, {oid::kChar, oid::kOid}),
    catalog_function<has_privilege<AclKind::kColumn>>(3024, "has_any_column_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kColumn>>(3025, "has_any_column_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kColumn>>(3026, "has_any_column_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kColumn>>(3027, "has_any_column_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kColumn>>(3028, "has_any_column_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kColumn>>(3029, "has_any_column_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_column_privilege>(3012, "has_column_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText, oid::kText}),
    catalog_function<has_column_privilege>(3013, "has_column_privilege", oid::kBool, {oid::kName, oid::kText, oid::kInt2, oid::kText}),
    catalog_function<has_column_privilege>(3014, "has_column_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_column_privilege>(3015, "has_column_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kInt2, oid::kText}),
    catalog_function<has_column_privilege>(3016, "has_column_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText, oid::kText}),
    catalog_function<has_column_privilege>(3017, "has_column_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kInt2, oid::kText}),
    catalog_function<has_column_privilege>(3018, "has_column_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_column_privilege>(3019, "has_column_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kInt2, oid::kText}),
    catalog_function<has_column_privilege>(3020, "has_column_privilege", oid::kBool, {oid::kText, oid::kText, oid::kText}),
    catalog_function<has_column_privilege>(3021, "has_column_privilege", oid::kBool, {oid::kText, oid::kInt2, oid::kText}),
    catalog_function<has_column_privilege>(3022, "has_column_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_column_privilege>(3023, "has_column_privilege", oid::kBool, {oid::kOid, oid::kInt2, oid::kText}),
    catalog_function<has_privilege<AclKind::kDatabase>>(2250, "has_database_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kDatabase>>(2251, "has_database_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kDatabase>>(2252, "has_database_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kDatabase>>(2253, "has_database_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kDatabase>>(2254, "has_database_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kDatabase>>(2255, "has_database_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kRoutine>>(2256, "has_function_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kRoutine>>(2257, "has_function_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kRoutine>>(2258, "has_function_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kRoutine>>(2259, "has_function_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kRoutine>>(2260, "has_function_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kRoutine>>(2261, "has_function_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kLanguage>>(2262, "has_language_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kLanguage>>(2263, "has_language_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kLanguage>>(2264, "has_language_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kLanguage>>(2265, "has_language_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kLanguage>>(2266, "has_language_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kLanguage>>(2267, "has_language_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_parameter_privilege>(6205, "has_parameter_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_parameter_privilege>(6206, "has_parameter_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_parameter_privilege>(6207, "has_parameter_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kSchema>>(2268, "has_schema_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kSchema>>(2269, "has_schema_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kSchema>>(2270, "has_schema_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kSchema>>(2271, "has_schema_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kSchema>>(2272, "has_schema_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kSchema>>(2273, "has_schema_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kSequence>>(2181, "has_sequence_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kSequence>>(2182, "has_sequence_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kSequence>>(2183, "has_sequence_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kSequence>>(2184, "has_sequence_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kSequence>>(2185, "has_sequence_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kSequence>>(2186, "has_sequence_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kTable>>(1922, "has_table_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kTable>>(1923, "has_table_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kTable>>(1924, "has_table_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kTable>>(1925, "has_table_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kTable>>(1926, "has_table_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kTable>>(1927, "has_table_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kTablespace>>(2390, "has_tablespace_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kTablespace>>(2391, "has_tablespace_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kTablespace>>(2392, "has_tablespace_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kTablespace>>(2393, "has_tablespace_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kTablespace>>(2394, "has_tablespace_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kTablespace>>(2395, "has_tablespace_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kType>>(3138, "has_type_privilege", oid::kBool, {oid::kName, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kType>>(3139, "has_type_privilege", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kType>>(3140, "has_type_privilege", oid::kBool, {oid::kOid, oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kType>>(3141, "has_type_privilege", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_privilege<AclKind::kType>>(3142, "has_type_privilege", oid::kBool, {oid::kText, oid::kText}),
    catalog_function<has_privilege<AclKind::kType>>(3143, "has_type_privilege", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<make_acl_item>(1365, "makeaclitem", oid::kAclItem, {oid::kOid, oid::kOid, oid::kText, oid::kBool}),
    catalog_function<has_role>(2705, "pg_has_role", oid::kBool, {oid::kName, oid::kName, oid::kText}),
    catalog_function<has_role>(2706, "pg_has_role", oid::kBool, {oid::kName, oid::kOid, oid::kText}),
    catalog_function<has_role>(2707, "pg_has_role", oid::kBool, {oid::kOid, oid::kName, oid::kText}),
    catalog_function<has_role>(2708, "pg_has_role", oid::kBool, {oid::kOid, oid::kOid, oid::kText}),
    catalog_function<has_role>(2709, "pg_has_role", oid::kBool, {oid::kName, oid::kText}),
    catalog_function<has_role>(2710, "pg_has_role", oid::kBool, {oid::kOid, oid::kText}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> privilege_functions() { return kPrivilegeFunctions; }

}  // namespace quorate::sql::system
