// CREATE TYPE ... AS RANGE.
#include "sql/catalog/routine.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/types.h"
#include "values/types/ranges/ranges.h"
#include "values/types/scalar_io.h"

namespace quorate::sql {
namespace {

std::string multirange_name(std::string range) {
  const size_t at = range.find("range");
  if (at == range.npos) return make_object_name(range, "", "multirange");
  const Result<Datum> clipped = name_input(range.insert(at, "multi"));
  return std::string(clipped->as_bytes());
}

Status add_constructor(CatalogWriter& w, const TypeDescriptor& type, const std::vector<Oid>& inputs,
                       std::string body) {
  RoutineDescriptor r;
  r.parent = type.parent;
  r.name = type.name;
  r.language = Language::kInternal;
  r.body = std::move(body);
  r.result = type.oid;
  r.volatility = 'i';
  r.parallel = 's';
  r.cost = "1";
  r.strict = is_user_multirange(type.oid);
  for (const Oid input : inputs)
    r.parameters.push_back(
        {"", input, is_user_array(input) ? ParameterMode::kVariadic : ParameterMode::kIn, ""});
  for (const ObjectPtr& other : w.data().objects(ObjectKind::kRoutine, r.parent, r.name))
    if (object_as<RoutineDescriptor>(other)->input_types() == inputs)
      return ddl_error(sqlstate::kDuplicateFunction,
                       "function \"" + r.name + "\" already exists with same argument types");
  ASSIGN_OR_RETURN(r.oid, w.allocate_oid());
  return w.put(r);
}

Status add_constructors(CatalogWriter& w, const TypeDescriptor& range,
                        const TypeDescriptor& multi) {
  const Oid bound = range_subtype(range.oid);
  RETURN_IF_ERROR(add_constructor(w, range, {bound, bound}, "range_constructor2"));
  RETURN_IF_ERROR(add_constructor(w, range, {bound, bound, oid::kText}, "range_constructor3"));
  RETURN_IF_ERROR(add_constructor(w, multi, {}, "multirange_constructor0"));
  RETURN_IF_ERROR(add_constructor(w, multi, {range.oid}, "multirange_constructor1"));
  return add_constructor(w, multi, {array_type(range.oid)}, "multirange_constructor2");
}

}  // namespace

Status create_range_type(CatalogWriter& w, DdlContext& c, const RangeDefinition& s,
                         TypeDescriptor t) {
  t.format = 2;
  for (Oid tried = 0; t.oid == 0 || w.data().object(t.oid); ++tried) {
    if (tried == kDomainNumbers)
      return ddl_error(sqlstate::kProgramLimitExceeded, "too many range types over one type");
    t.oid = with_type_number(user_range_over(s.subtype), t.created + tried);
  }
  TypeDescriptor multi = t;
  multi.oid |= kMultirangeBit;
  ASSIGN_OR_RETURN(multi.created, w.allocate_oid());
  multi.name = multirange_name(t.name);
  if (!s.multirange.name.empty()) {
    ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w.data(), c, s.multirange));
    multi.parent = schema->oid;
    multi.name = s.multirange.name;
  }
  if (is_temporary_schema(w.data(), t.parent) != is_temporary_schema(w.data(), multi.parent))
    return unimplemented("a range type and its multirange of which only one is temporary");
  t.collation = s.collation;
  t.difference = s.difference;
  if (s.difference >= kFirstUserOid) {
    if (w.data().object(s.difference) == nullptr) return changed_since_analysis();
    t.depends_on.push_back(s.difference);
  }
  RETURN_IF_ERROR(w.put(t));
  RETURN_IF_ERROR(check_type_name_free(w.data(), multi.parent, multi.name));
  RETURN_IF_ERROR(w.put(multi));
  // As in PostgreSQL, they belong to the first superuser.
  w.set_creator(std::nullopt);
  const Status made = add_constructors(w, t, multi);
  w.set_creator(c.role);
  return made;
}

}  // namespace quorate::sql
