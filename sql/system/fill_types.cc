// pg_type, pg_proc, pg_operator and the other tables about types and functions: rows of the
// registry that the analyzer itself goes by.
#include "sql/catalog/extension.h"
#include "sql/catalog/index_method.h"
#include "sql/system/access/access.h"
#include "sql/system/catalog_view.h"
#include "sql/system/collations.h"
#include "sql/system/extensions.h"
#include "sql/system/io_functions.h"
#include "sql/system/routines.h"
#include "sql/system/rows.h"
#include "sql/system/system_tables.h"
#include "sql/system/user_types.h"
#include "values/functions/registry.h"
#include "values/types/btree_classes.h"
#include "values/types/ranges/ranges.h"

namespace quorate::sql::system {
namespace {

// Built-in rows, and then those of the installed extensions.
template <class Row>
std::vector<Row> with_members(const Source& s, std::span<const Row> ExtensionInfo::* members,
                              std::span<const Row> builtin = {}) {
  std::vector<Row> rows(builtin.begin(), builtin.end());
  for (const InstalledExtension& e : installed_extensions(s.catalog, s.database))
    std::ranges::copy(e.info->*members, std::back_inserter(rows));
  return rows;
}

// --- pg_type ---

Datum io_function(const TypeInfo& t, std::string_view suffix) {
  const std::string name = std::string(t.io_stem).append(suffix);
  if (find_extension_type(stored_as(t.oid)) != nullptr) {
    const auto own = functions_named(name, Visibility::of_all_extensions());
    return num(own.empty() ? 0 : own[0]->oid);
  }
  const IoFunction* f = find_io_function(name);
  return num(f != nullptr ? f->oid : 0);
}

// Arrays take their element's modifier functions.
Datum modifier_function(const TypeInfo& t, std::string_view suffix) {
  if (is_user_type(t.oid)) return num(0);
  const TypeInfo& of = t.is_array() && t.element != 0 ? type_info(t.element) : t;
  std::string stem(of.io_stem);
  if (!stem.empty() && stem.back() == '_') stem.pop_back();
  const IoFunction* f = find_io_function(stem + std::string(suffix));
  return num(f != nullptr ? f->oid : 0);
}

Oid subscript_handler(const TypeInfo& t) {
  if (t.category == 'A') return 6179;  // array
  if (t.element != 0) return 6180;     // raw array: name
  return t.oid == oid::kJsonb ? 6098 : 0;
}

void add_type(const Source& s, const TypeInfo& t, const TypeName& name, Rows* out) {
  const TypePtr domain = is_domain(t.oid) ? type_descriptor(s.catalog, t.oid) : nullptr;
  const bool has_default = domain && !domain->default_sql.empty();
  constexpr Oid kDomainIn = 2597, kDomainRecv = 2598;
  const Ownership ownership = type_ownership(s.catalog, t.oid);
  out->add({num(t.oid),
            text(name.name),
            num(name.schema),
            num(ownership.owner),
            num(t.len),
            flag(t.by_value),
            letter(t.kind),
            letter(type_info(stored_as(t.oid)).category),
            flag(t.preferred),
            flag(true),
            letter(array_delimiter(t.is_array() ? t.element : t.oid)),
            num(is_composite(t.oid) ? defining_object(t.oid) : 0),
            num(subscript_handler(t)),
            num(t.element),
            num(t.array),
            domain ? num(kDomainIn) : io_function(t, "in"),
            io_function(t, "out"),
            domain ? num(kDomainRecv) : io_function(t, "recv"),
            io_function(t, "send"),
            modifier_function(t, "typmodin"),
            modifier_function(t, "typmodout"),
            num(t.is_array() ? 3816 : 0),
            letter(t.align),
            letter(t.storage),
            flag(domain && domain->not_null),
            num(domain ? domain->base.oid : 0),
            num(domain ? domain->base.typmod : -1),
            num(domain && element_type(domain->base.oid) != 0),
            num(collation_of(s.catalog, t.oid)),
            has_default ? text(domain->default_sql) : null(),
            has_default ? text(CatalogView(s.catalog, s.database, s.path())
                                   .shown_expression(domain->default_sql))
                        : null(),
            acl_datum(s.catalog, ownership.acl)});
}

void add_type(const Source& s, const TypeInfo& t, Rows* out) {
  add_type(s, t, name_of_type(s.catalog, s.database, t.oid), out);
}

// Of a user type, which shares its TypeInfo with others.
TypeInfo own_row(Oid type) {
  TypeInfo row = type_info(type);
  row.oid = type;
  row.array = array_type(type);
  row.element = element_type(type);
  return row;
}

void fill_type(const Source& s, Rows* out) {
  for (const TypeInfo& t : all_types()) add_type(s, t, out);
  for (const ExtensionType& t : with_members(s, &ExtensionInfo::types)) {
    add_type(s, t.info, out);
    add_type(s, t.array, out);
  }
  for (Oid type : user_types(s)) add_type(s, own_row(type), out);
  // No value has these, but tools follow each pg_class.reltype.
  for (const ShapedTable* table : shaped_tables()) {
    TypeInfo row = own_row(row_type_of(table->oid()));
    row.array = 0;
    add_type(s, row, {system_schema_oid(table->schema()), std::string(table->name())}, out);
  }
}

void fill_range(const Source& s, Rows* out) {
  const auto add = [out](const RangeType& t, Oid collation, Oid difference) {
    out->add({num(t.range), num(t.subtype), num(t.multirange), num(collation),
              num(btree_class_of(t.subtype)->oid), num(t.canonical), num(difference)});
  };
  for (const RangeType& t : range_types()) add(t, 0, t.difference);
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database))
    if (const RangeType row = range_type_of(t->oid); row.range == t->oid)
      add(row, t->collation, t->difference);
}

// --- pg_proc ---

struct Procedure {
  Oid oid = 0;
  std::string_view name;
  Oid result = 0;
  const TypeList* args = nullptr;
  char kind = 'f', volatility = 'i';
  bool strict = true, returns_set = false;
  Oid variadic = 0;
  int64_t defaults = 0;
};

// The modes of a variadic function's parameters: 'v' for the last.
Datum variadic_modes(size_t count) {
  std::vector<Datum> modes(count, letter('i'));
  if (!modes.empty()) modes.back() = letter('v');
  return Array::of(oid::kChar, std::move(modes)).to_datum();
}

void add_procedure(const Procedure& p, Rows* out, Oid schema = kPgCatalog) {
  const bool variadic = p.variadic != 0;
  const size_t dot = p.name.find('.');
  const bool qualified = dot != p.name.npos;
  out->add({num(p.oid),
            text(qualified ? p.name.substr(dot + 1) : p.name),
            num(qualified ? system_schema_oid(p.name.substr(0, dot)) : schema),
            num(kSuperuser),
            num(12),
            real(1),
            real(p.returns_set ? 1000 : 0),
            num(p.variadic),
            num(0),
            letter(p.kind),
            flag(false),
            flag(false),
            flag(p.strict),
            flag(p.returns_set),
            letter(p.volatility),
            letter('s'),
            num(static_cast<int64_t>(p.args->size())),
            num(p.defaults),
            num(p.result),
            oidvector(*p.args),
            variadic ? number_array(oid::kOid, *p.args) : null(),
            variadic ? variadic_modes(p.args->size()) : null(),
            null(),
            null(),
            null(),
            text(p.name),
            null(),
            null(),
            null(),
            null()});
}

char volatility_letter(Volatility v) {
  switch (v) {
    case Volatility::kImmutable:
      return 'i';
    case Volatility::kStable:
      return 's';
    case Volatility::kVolatile:
      break;
  }
  return 'v';
}

void fill_proc(const Source& s, Rows* out) {
  for (const InstalledExtension& e : installed_extensions(s.catalog, s.database))
    for (const FunctionInfo& f : e.info->functions)
      add_procedure({f.oid, f.name, f.result, &f.args, 'f', volatility_letter(f.volatility),
                     f.strict, f.returns_set(), f.variadic, f.defaults},
                    out, e.schema);
  add_user_procedures(s, out);
  for (const IoFunction& f : io_functions())
    if (find_function(f.oid) == nullptr)
      add_procedure({f.oid, f.name, f.result, &f.args, 'f', f.volatility}, out);
  for (const FunctionInfo* f : all_functions())
    add_procedure({f->oid, f->name, f->result, &f->args, 'f', volatility_letter(f->volatility),
                   f->strict, f->returns_set(), f->variadic, f->defaults},
                  out);
  for (const AggregateInfo& a : with_members(s, &ExtensionInfo::aggregates, all_aggregates()))
    add_procedure({a.oid, a.name, a.result, &a.args, 'a', 'i', false}, out,
                  member_schema(s.catalog, s.database, a.oid));
}

void fill_aggregate(const Source& s, Rows* out) {
  add_user_aggregates(s, out);
  for (const AggregateInfo& a : with_members(s, &ExtensionInfo::aggregates, all_aggregates()))
    out->add({num(a.oid),  letter('n'), num(0),      num(0), num(0),        num(0),
              num(0),      num(0),      num(0),      num(0), num(0),        flag(false),
              flag(false), letter('r'), letter('r'), num(0), num(a.result), num(0),
              num(0),      num(0),      null(),      null()});
}

// --- pg_operator, pg_cast ---

bool can_merge(const OperatorInfo& o) { return o.comparison == ComparisonKind::kEqual; }

void fill_operator(const Source& s, Rows* out) {
  for (const RoutinePtr& r : routines_in(s.catalog, s.database, kUserOperatorClass)) {
    const bool prefix = r->parameters.size() == 1;
    out->add({num(r->oid), text(r->name), num(r->parent), num(r->ownership.owner),
              letter(prefix ? 'l' : 'b'), flag(false), flag(false),
              num(prefix ? 0 : r->parameters[0].type), num(r->parameters.back().type),
              num(r->result), num(0), num(0), num(r->implementation), num(0), num(0)});
  }
  for (const OperatorInfo& o : with_members(s, &ExtensionInfo::operators, all_operators()))
    out->add({num(o.oid), text(o.name), num(member_schema(s.catalog, s.database, o.oid)),
              num(kSuperuser), letter(o.left == 0 ? 'l' : 'b'), flag(can_merge(o)),
              flag(can_merge(o)), num(o.left), num(o.right), num(o.result), num(o.commutator),
              num(o.negator), num(o.function), num(0), num(0)});
}

char context_letter(CastContext c) {
  switch (c) {
    case CastContext::kImplicit:
      return 'i';
    case CastContext::kAssignment:
      return 'a';
    case CastContext::kExplicit:
      break;
  }
  return 'e';
}

void fill_cast(const Source& s, Rows* out) {
  for (const RoutinePtr& r : routines_in(s.catalog, s.database, kUserCastClass))
    out->add({num(r->oid), num(r->parameters[0].type), num(r->result), num(r->implementation),
              letter(context_letter(r->cast_context)), letter(r->implementation != 0 ? 'f' : 'i')});
  std::vector<CastInfo> casts(all_casts().begin(), all_casts().end());
  for (const ExtensionType& t : with_members(s, &ExtensionInfo::types))
    std::ranges::copy(t.casts, std::back_inserter(casts));
  for (const CastInfo& c : casts)
    if (c.oid != 0)
      out->add({num(c.oid), num(c.source), num(c.target), num(c.function),
                letter(context_letter(c.context)), letter(c.method)});
}

// --- access methods, languages ---

void fill_am(const Source&, Rows* out) {
  out->add({num(kHeapAm), text("heap"), num(3), letter('t')});
  for (const IndexMethodInfo& m : index_methods())
    out->add({num(method_oid(m.method)), text(m.name), num(m.handler), letter('i')});
}

void fill_opclass(const Source& s, Rows* out) {
  for (const BtreeClass& c : btree_classes())
    if (const Oid schema = member_schema(s.catalog, s.database, c.oid))
      out->add({num(c.oid), num(kBtreeAm), text(c.name), num(schema), num(kSuperuser),
                num(c.family), num(c.type), flag(c.is_default), num(0)});
  for (const IndexClass& c : index_classes())
    if (const Oid schema = member_schema(s.catalog, s.database, c.oid))
      out->add({num(c.oid), num(method_oid(c.method)), text(c.name), num(schema), num(kSuperuser),
                num(c.family), num(c.type), flag(c.is_default), num(c.key_type)});
  add_user_classes(s, out);
}

void fill_opfamily(const Source& s, Rows* out) {
  std::set<Oid> done;
  for (const BtreeClass& c : btree_classes())
    if (const Oid schema = member_schema(s.catalog, s.database, c.oid);
        schema != 0 && done.insert(c.family).second)
      out->add({num(c.family), num(kBtreeAm), text(c.family_name), num(schema), num(kSuperuser)});
  for (const IndexClass& c : index_classes()) {
    const Oid schema = member_schema(s.catalog, s.database, c.oid);
    if (schema != 0 && done.insert(c.family).second)
      out->add({num(c.family), num(method_oid(c.method)),
                text(c.family_name.empty() ? c.name : c.family_name), num(schema),
                num(kSuperuser)});
  }
}

void fill_language(const Source& s, Rows* out) {
  for (const BuiltinLanguage& l : kLanguages) {
    const ObjectPtr stored = s.catalog.object(stored_language(s.catalog, s.database, l.name));
    const auto function = [&](std::string_view role) {
      const IoFunction* f = find_io_function(
          fmt::format("{}{}_{}", l.oid == kPlpgsqlLanguage ? "" : "fmgr_", l.name, role));
      return num(f != nullptr ? f->oid : 0);
    };
    out->add({num(l.oid), text(l.name), num(kSuperuser), flag(l.oid == kPlpgsqlLanguage),
              flag(l.trusted), function("call_handler"), function("inline_handler"),
              function("validator"),
              stored ? acl_datum(s.catalog, stored->ownership.acl) : null()});
  }
}

constexpr SystemRelation kTypeTables[] = {
    {kPgCatalog, 1247, "pg_type", 'r',
     "oid oid!, typname name!, typnamespace oid!, typowner oid!, typlen int2!, "
     "typbyval bool!, typtype char!, typcategory char!, typispreferred bool!, "
     "typisdefined bool!, typdelim char!, typrelid oid!, typsubscript regproc!, "
     "typelem oid!, typarray oid!, typinput regproc!, typoutput regproc!, "
     "typreceive regproc!, typsend regproc!, typmodin regproc!, typmodout regproc!, "
     "typanalyze regproc!, typalign char!, typstorage char!, typnotnull bool!, "
     "typbasetype oid!, typtypmod int4!, typndims int4!, typcollation oid!, "
     "typdefaultbin pg_node_tree, typdefault text, typacl _aclitem",
     fill_type},
    {kPgCatalog, 1255, "pg_proc", 'r',
     "oid oid!, proname name!, pronamespace oid!, proowner oid!, prolang oid!, "
     "procost float4!, prorows float4!, provariadic oid!, prosupport regproc!, "
     "prokind char!, prosecdef bool!, proleakproof bool!, proisstrict bool!, "
     "proretset bool!, provolatile char!, proparallel char!, pronargs int2!, "
     "pronargdefaults int2!, prorettype oid!, proargtypes oidvector!, proallargtypes _oid, "
     "proargmodes _char, proargnames _text, proargdefaults pg_node_tree, protrftypes _oid, "
     "prosrc text!, probin text, prosqlbody pg_node_tree, proconfig _text, proacl _aclitem",
     fill_proc},
    {kPgCatalog, 2600, "pg_aggregate", 'r',
     "aggfnoid regproc!, aggkind char!, aggnumdirectargs int2!, aggtransfn regproc!, "
     "aggfinalfn regproc!, aggcombinefn regproc!, aggserialfn regproc!, "
     "aggdeserialfn regproc!, aggmtransfn regproc!, aggminvtransfn regproc!, "
     "aggmfinalfn regproc!, aggfinalextra bool!, aggmfinalextra bool!, "
     "aggfinalmodify char!, aggmfinalmodify char!, aggsortop oid!, aggtranstype oid!, "
     "aggtransspace int4!, aggmtranstype oid!, aggmtransspace int4!, agginitval text, "
     "aggminitval text",
     fill_aggregate},
    {kPgCatalog, 2617, "pg_operator", 'r',
     "oid oid!, oprname name!, oprnamespace oid!, oprowner oid!, oprkind char!, "
     "oprcanmerge bool!, oprcanhash bool!, oprleft oid!, oprright oid!, oprresult oid!, "
     "oprcom oid!, oprnegate oid!, oprcode regproc!, oprrest regproc!, oprjoin regproc!",
     fill_operator},
    {kPgCatalog, 2605, "pg_cast", 'r',
     "oid oid!, castsource oid!, casttarget oid!, castfunc oid!, castcontext char!, "
     "castmethod char!",
     fill_cast},
    {kPgCatalog, 2601, "pg_am", 'r', "oid oid!, amname name!, amhandler regproc!, amtype char!",
     fill_am},
    {kPgCatalog, 2616, "pg_opclass", 'r',
     "oid oid!, opcmethod oid!, opcname name!, opcnamespace oid!, opcowner oid!, "
     "opcfamily oid!, opcintype oid!, opcdefault bool!, opckeytype oid!",
     fill_opclass},
    {kPgCatalog, 2753, "pg_opfamily", 'r',
     "oid oid!, opfmethod oid!, opfname name!, opfnamespace oid!, opfowner oid!", fill_opfamily},
    {kPgCatalog, 3456, "pg_collation", 'r',
     "oid oid!, collname name!, collnamespace oid!, collowner oid!, collprovider char!, "
     "collisdeterministic bool!, collencoding int4!, collcollate text, collctype text, "
     "colliculocale text, collversion text",
     fill_collation},
    {kPgCatalog, 2612, "pg_language", 'r',
     "oid oid!, lanname name!, lanowner oid!, lanispl bool!, lanpltrusted bool!, "
     "lanplcallfoid oid!, laninline oid!, lanvalidator oid!, lanacl _aclitem",
     fill_language},
    {kPgCatalog, 3501, "pg_enum", 'r',
     "oid oid!, enumtypid oid!, enumsortorder float4!, enumlabel name!", fill_enum},
    {kPgCatalog, 3541, "pg_range", 'r',
     "rngtypid oid!, rngsubtype oid!, rngmultitypid oid!, rngcollation oid!, "
     "rngsubopc oid!, rngcanonical regproc!, rngsubdiff regproc!",
     fill_range},
};

}  // namespace

std::span<const SystemRelation> type_tables() { return kTypeTables; }

}  // namespace quorate::sql::system
