// CREATE OPERATOR CLASS, as far as it gives PARTITION BY HASH a function of the user's.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/routine/routine_analyzer.h"

namespace quorate::sql {

Status RoutineAnalyzer::add_class_member(const PgQuery__CreateOpClassItem& item,
                                         RoutineDescriptor* r) {
  constexpr int kOperatorItem = 1, kFunctionItem = 2;  // of the grammar
  const bool compares =
      item.itemtype == kOperatorItem && item.number == 1 && item.n_order_family == 0;
  const bool hashes = item.itemtype == kFunctionItem && item.number == 2;
  if (compares ? r->equality != 0 : !hashes || r->implementation != 0)
    return unimplemented("an operator class with other members than OPERATOR 1 and FUNCTION 2");
  const Oid type = r->parameters[0].type;
  for (const Node* n : compares ? Nodes(item.name->objargs, item.name->n_objargs)
                                : Nodes(item.class_args, item.n_class_args)) {
    ASSIGN_OR_RETURN(const Oid named, n->node_case == PG_QUERY__NODE__NODE_TYPE_NAME
                                          ? signature_type(*n->type_name)
                                          : Result<Oid>(Oid{0}));
    if (named != type) return unimplemented("an operator class with a member for another type");
  }
  if (hashes) {
    ASSIGN_OR_RETURN(const RoutinePtr f, find(*item.name, PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION));
    if (f->input_types().size() != 2 || f->result != oid::kInt8)
      return a_.fail(sqlstate::kInvalidObjectDefinition,
                     f->input_types().size() != 2 ? "hash function 2 must have two arguments"
                                                  : "hash function 2 must return bigint");
    if (f->input_types() != std::vector<Oid>{type, oid::kInt8} || f->returns_set ||
        f->is_aggregate() || f->volatility != 'i')
      return unimplemented(
          "a hash function other than an immutable one of the class's type and bigint");
    r->implementation = f->oid;
    return {};
  }
  const ObjectName name = name_of({item.name->objname, item.name->n_objname});
  for (const RoutinePtr& own : routine_path(context_).find(name.schema, name.name, true)) {
    if (own->input_types() != std::vector<Oid>{type, type}) continue;
    r->equality = own->oid;
    return {};
  }
  ASSIGN_OR_RETURN(const auto builtin, resolve_operator(name.name, type, type));
  r->equality = builtin.op->oid;
  return {};
}

Result<CreateRoutine> RoutineAnalyzer::create_class(const PgQuery__CreateOpClassStmt& s) {
  if (text_of(s.amname) != "hash")
    return unimplemented("CREATE OPERATOR CLASS for another method than hash");
  if (s.is_default || s.n_opfamilyname > 0)
    return unimplemented("CREATE OPERATOR CLASS with DEFAULT or FAMILY");
  CreateRoutine out{name_of({s.opclassname, s.n_opclassname}), false, {}};
  RoutineDescriptor& r = out.routine;
  r.format = 3;
  r.name = out.name.name;
  r.routine_kind = RoutineKind::kHashClass;
  r.language = Language::kInternal;
  r.result = oid::kInt8;
  ASSIGN_OR_RETURN(r.parameters.emplace_back().type, signature_type(*s.datatype));
  for (const Node* item : Nodes(s.items, s.n_items))
    RETURN_IF_ERROR(add_class_member(*item->create_op_class_item, &r));
  if (r.implementation == 0 || r.equality == 0)
    return unimplemented("an operator class without OPERATOR 1 and FUNCTION 2");
  add_dependencies(&r);
  return out;
}

Result<RoutinePtr> RoutineAnalyzer::find_class(Nodes method_and_name) {
  const std::string method = string_of(method_and_name[0]);
  const ObjectName name = name_of(method_and_name.subspan(1));
  RETURN_IF_ERROR(schema_named(name.schema));
  if (RoutinePtr r = routine_path(context_).find_class(name.schema, name.name);
      r && method == "hash")
    return r;
  return not_found(fmt::format("operator class \"{}\" does not exist for access method \"{}\"",
                               dotted(method_and_name.subspan(1)), method));
}

}  // namespace quorate::sql
