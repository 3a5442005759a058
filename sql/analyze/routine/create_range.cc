// CREATE TYPE ... AS RANGE, which names functions and makes some.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/routine/routine_analyzer.h"
#include "values/types/btree_classes.h"
#include "values/types/ranges/ranges.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// The grammar reads an option's value as the name of a type, unless it is in single quotes.
PgQuery__TypeName option_as_name(const PgQuery__DefElem& option) {
  PgQuery__TypeName name{};
  if (option.arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME) {
    name = *option.arg->type_name;
  } else {
    name.names = const_cast<Node**>(&option.arg);
    name.n_names = 1;
  }
  name.location = -1;
  return name;
}

}  // namespace

Status RoutineAnalyzer::range_order(Options& options, RangeDefinition* range) {
  const BtreeClass* usual = btree_class_of(range->subtype);
  if (usual == nullptr)
    return not_found("data type " + format_type(range->subtype) +
                     " has no default operator class for access method \"btree\"")
        .with_hint(
            "You must specify an operator class for the range type or define a default operator "
            "class for the subtype.");
  if (const PgQuery__DefElem* option = options["subtype_opclass"]) {
    const PgQuery__TypeName name = option_as_name(*option);
    if (name_of({name.names, name.n_names}).name != usual->name)
      return unimplemented("a range type with another operator class than the default one");
  }
  Oid collation = is_collatable(range->subtype) ? a_.collations().of_type(range->subtype) : 0;
  if (options["collation"] != nullptr) {
    if (collation == 0)
      return a_.fail(sqlstate::kWrongObjectType,
                     "range collation specified but subtype does not support collation");
    const PgQuery__TypeName name = option_as_name(*options["collation"]);
    PgQuery__CollateClause clause{};
    clause.collname = name.names;
    clause.n_collname = name.n_names;
    clause.location = -1;
    ASSIGN_OR_RETURN(collation, a_.collation_clause(clause, range->subtype));
    if (collation == kDefaultCollation) collation = a_.collations().database_default();
  }
  if (order_of_collation(collation) != nullptr)
    return unimplemented("a range type in the order of a collation other than \"C\"")
        .with_hint("Add the option COLLATION = \"C\".");
  range->collation = collation != 0 ? find_collation(collation)->oid() : 0;
  return {};
}

Result<std::optional<Ddl>> RoutineAnalyzer::create_range(const PgQuery__CreateRangeStmt& s) {
  static constexpr std::string_view kOptions[] = {"subtype",      "subtype_opclass",
                                                  "collation",    "canonical",
                                                  "subtype_diff", "multirange_type_name"};
  Options options;
  for (const Node* n : Nodes(s.params, s.n_params)) {
    const PgQuery__DefElem& d = *n->def_elem;
    const std::string name = d.defname;
    if (std::ranges::count(kOptions, name) == 0)
      return a_.fail(sqlstate::kSyntaxError, "type attribute \"" + name + "\" not recognized");
    if (!options.emplace(name, &d).second)
      return a_.fail(sqlstate::kSyntaxError, "conflicting or redundant options", d.location);
    if (d.arg == nullptr) return a_.fail(sqlstate::kSyntaxError, name + " requires a parameter");
    if (d.arg->node_case != PG_QUERY__NODE__NODE_TYPE_NAME &&
        d.arg->node_case != PG_QUERY__NODE__NODE_STRING)
      return a_.fail(sqlstate::kSyntaxError, "argument of " + name + " must be a name");
  }
  if (options["subtype"] == nullptr)
    return a_.fail(sqlstate::kSyntaxError, "type attribute \"subtype\" is required");
  CreateType out;
  out.name = name_of({s.type_name, s.n_type_name});
  RangeDefinition& range = out.range.emplace();
  ASSIGN_OR_RETURN(const Type subtype, a_.type_name(option_as_name(*options["subtype"])));
  range.subtype = subtype.oid;
  if (type_info(subtype.oid).is_pseudo())
    return a_.fail(sqlstate::kDatatypeMismatch,
                   "range subtype cannot be " + format_type(subtype.oid));
  RETURN_IF_ERROR(range_order(options, &range));
  if (user_range_over(subtype.oid) == 0)
    return unimplemented("a range over type " + format_type(subtype.oid));
  if (options["canonical"] != nullptr)
    return unimplemented("a range type with a canonical function");
  if (const PgQuery__DefElem* option = options["subtype_diff"]) {
    ASSIGN_OR_RETURN(const Support f, support_function(option->arg, {subtype.oid, subtype.oid}));
    const RoutinePtr own = find_routine(*context_.catalog, f.oid);
    if (f.result != oid::kFloat8 || (own && own->volatility != 'i'))
      return a_.fail(
          sqlstate::kInvalidObjectDefinition,
          fmt::format("range subtype diff function {0}({1}, {1}) must {2}", value_of(option->arg),
                      format_type(subtype.oid),
                      f.result != oid::kFloat8 ? "return type double precision" : "be immutable"));
    range.difference = f.oid;
  }
  if (const PgQuery__DefElem* option = options["multirange_type_name"]) {
    const PgQuery__TypeName name = option_as_name(*option);
    range.multirange = name_of({name.names, name.n_names});
  }
  return std::optional<Ddl>(std::move(out));
}

}  // namespace quorate::sql
