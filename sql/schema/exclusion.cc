#include "sql/schema/exclusion.h"

#include "sql/catalog/extent_index.h"
#include "sql/schema/changes.h"
#include "values/types/btree_classes.h"

namespace quorate::sql {

Status add_exclusion(CatalogWriter& w, DdlContext& c, TableDescriptor* t,
                     const KeyDefinition& key) {
  size_t at = 0;
  RETURN_IF_ERROR(add_plain_index(w, c, t, *key.exclusion, SchemaState::kPublic, &at));
  t->indexes[at].constraint = true;
  t->indexes[at].deferrable = key.deferrable;
  return {};
}

Status check_exclusion_operator(const TableDescriptor& t, const IndexColumn& key) {
  if (key.excluded_by.empty() || exclusion_operator(t, key) != nullptr) return {};
  const Oid type = indexed_type(t, key);
  Visibility all = Visibility::of_all_extensions();
  all.builtin = true;
  const Result<ResolvedOperator> found = resolve_operator(key.excluded_by, type, type, all);
  if (!found.ok()) return found.status();
  const OperatorInfo& op = *found->op;
  const std::string shown =
      fmt::format("operator {}({},{})", op.name, format_type(op.left), format_type(op.right));
  if (op.commutator != op.oid)
    return ddl_error(sqlstate::kWrongObjectType, shown + " is not commutative")
        .with_detail("Only commutative operators can be used in exclusion constraints.");
  const IndexClass* c = class_of(t, key);
  const BtreeClass* usual = btree_class_of(type);
  if (usual == nullptr && extent_kind(c) == ExtentKind::kNone)
    return unimplemented("an exclusion constraint on type " + format_type(type));
  const std::string_view family = c == nullptr             ? usual->family_name
                                  : c->family_name.empty() ? c->name
                                                           : c->family_name;
  return ddl_error(sqlstate::kWrongObjectType,
                   fmt::format("{} is not a member of operator family \"{}\"", shown, family))
      .with_detail(
          "The exclusion operator must be related to the index operator class for the constraint.");
}

}  // namespace quorate::sql
