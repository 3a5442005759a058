#include "sql/system/collations.h"

#include "sql/catalog/catalog_store.h"
#include "sql/catalog/role.h"

namespace quorate::sql::system {
namespace {

constexpr int kUtf8Encoding = 6, kAnyEncoding = -1;

Datum version_or_null(const std::string& version) {
  return version.empty() ? null() : text(version);
}

void add_collation_row(const CollationDescriptor& d, int encoding, Rows* out) {
  const CollationRules& r = d.rules;
  const bool libc = r.provider == CollationProvider::kLibc;
  out->add({num(d.oid), text(d.name), num(d.parent), num(d.ownership.owner),
            letter(static_cast<char>(r.provider)), flag(r.deterministic), num(encoding),
            libc ? text(r.locale) : null(), libc ? text(r.ctype) : null(),
            r.provider == CollationProvider::kIcu ? text(r.locale) : null(),
            version_or_null(d.version)});
}

Result<Datum> collation_actual_version(const CatalogReader& r, Args a) {
  const Oid oid = oid_of(a[0]);
  const Collation* c =
      find_collation(Collations(&r.view().catalog(), r.view().database()).of_oid(oid));
  if (c == nullptr) return not_found(fmt::format("collation with OID {} does not exist", oid));
  return version_or_null(c->rules().version());
}

Result<Datum> database_collation_actual_version(const CatalogReader& r, Args a) {
  const DatabaseDescriptor* d = r.view().catalog().database(oid_of(a[0]));
  if (d == nullptr)
    return not_found(fmt::format("database with OID {} does not exist", oid_of(a[0])));
  return version_or_null(default_rules(*d).version());
}

Result<Datum> collation_is_visible(const CatalogReader& r, Args a) {
  const std::string name = name_of_collation(r.view().catalog(), oid_of(a[0])).second;
  return name.empty() ? null() : flag(collation_names(r.view()).find("", name) == oid_of(a[0]));
}

Result<Datum> collation_for(EvalContext& context, Args) {
  const Oid type = context.arg_types[0].oid;
  if (context.collation == kConflictingCollation) return null();
  if (type == oid::kUnknown && context.collation == 0) return null();
  if (type != oid::kUnknown && !is_collatable(type))
    return invalid_argument("collations are not supported by type " + format_type(type),
                            sqlstate::kDatatypeMismatch);
  const Oid oid =
      context.collation == 0 ? kDefaultCollation : find_collation(context.collation)->oid();
  ASSIGN_OR_RETURN(const CatalogReader reader, CatalogSession::reader_of(context));
  return text(collation_names(reader.view()).shown(oid));
}

constexpr FunctionInfo kCollationFunctions[] = {
    // clang-format off
    catalog_function<collation_actual_version>(3448, "pg_collation_actual_version", oid::kText, {oid::kOid}, Volatility::kVolatile),
    {.oid = 3162, .name = "pg_collation_for", .result = oid::kText, .args = {oid::kAny}, .volatility = Volatility::kStable, .strict = false, .fn = collation_for, .wants_types = true},
    catalog_function<collation_is_visible>(3815, "pg_collation_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<database_collation_actual_version>(6249, "pg_database_collation_actual_version", oid::kText, {oid::kOid}, Volatility::kVolatile),
    // clang-format on
};

}  // namespace

void fill_collation(const Source& s, Rows* out) {
  CollationDescriptor builtin;
  builtin.parent = kPgCatalog;
  for (const Collation& c : all_collations()) {
    builtin.oid = c.oid();
    builtin.name = c.name();
    builtin.rules = c.rules();
    const bool of_utf8 =
        c.name() == "ucs_basic" || (c.provider() == CollationProvider::kLibc && !c.by_bytes());
    add_collation_row(builtin, of_utf8 ? kUtf8Encoding : kAnyEncoding, out);
  }
  for (const CollationPtr& d : collations_in(s.catalog, s.database))
    add_collation_row(
        *d, d->rules.provider == CollationProvider::kIcu ? kAnyEncoding : kUtf8Encoding, out);
}

std::span<const FunctionInfo> collation_functions() { return kCollationFunctions; }

Oid collation_of(const CatalogSnapshot& catalog, Oid type, std::string_view declared) {
  if (!is_collatable(type)) return 0;
  const Collation* c = find_collation(Collations(&catalog, 0).of_column(type, declared));
  return c != nullptr ? c->oid() : 0;
}

std::pair<Oid, std::string> name_of_collation(const CatalogSnapshot& catalog, Oid oid) {
  if (const CollationPtr d = object_as<CollationDescriptor>(catalog.object(oid)))
    return {d->parent, d->name};
  const Collation* builtin = oid < kFirstUserOid ? find_collation(oid) : nullptr;
  return {kPgCatalog, builtin != nullptr ? builtin->name() : ""};
}

}  // namespace quorate::sql::system
