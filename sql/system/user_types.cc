#include "sql/system/user_types.h"

#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/extension_members.h"
#include "sql/system/access/access.h"
#include "sql/system/collations.h"
#include "sql/system/publications.h"
#include "sql/system/routines.h"
#include "sql/system/text_search.h"
#include "sql/system/views.h"

namespace quorate::sql::system {

std::vector<Oid> user_types(const Source& s) {
  std::vector<Oid> out;
  const auto add = [&](Oid type) {
    out.push_back(type);
    out.push_back(array_type(type));
  };
  for (const TablePtr& t : s.catalog.tables(s.database)) add(row_type_of(t->oid));
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database)) add(t->oid);
  return out;
}

// In order of creation, as PostgreSQL stores them: Sequelize reads them without ORDER BY.
void fill_enum(const Source& s, Rows* out) {
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database)) {
    std::vector<EnumLabel> labels = t->labels;
    std::ranges::sort(labels, {}, &EnumLabel::oid);
    for (const EnumLabel& l : labels)
      out->add({num(l.oid), num(t->oid), real(static_cast<float>(l.position) / EnumLabel::kStep),
                text(l.name)});
  }
}

void add_type_dependencies(const Source& s, Rows* depend) {
  // Of a routine, collation, configuration or dictionary; else 0.
  const auto class_of = [&](Oid object) -> Oid {
    if (object_as<CollationDescriptor>(s.catalog.object(object))) return kCollationClass;
    if (const SearchPtr d = object_as<SearchDescriptor>(s.catalog.object(object)))
      return search_class(*d);
    const RoutinePtr routine = find_routine(s.catalog, object);
    return routine ? catalog_of(routine) : 0;
  };
  const auto add = [&](Oid cls, Oid object, ColumnId column, Oid on, char kind) {
    const Oid on_class = is_user_type(on) ? kTypeClass
                         : extension_of(on) != nullptr
                             ? find_member(on, {s.catalog, s.database, s.path()}).catalog
                         : s.catalog.schema(on) ? kNamespaceClass
                         : s.catalog.object(on) ? class_of(on)
                                                : kRelationClass;
    depend->add({num(cls), num(object), num(column), num(on_class), num(on), num(0), letter(kind)});
  };
  for (Oid type : user_types(s)) {
    const TablePtr t = s.catalog.table(defining_object(type));
    if (is_user_array(type)) {
      add(kTypeClass, type, 0, element_type(type), 'i');
    } else if (!t) {
      for (const CheckDescriptor& c : type_descriptor(s.catalog, type)->checks)
        add(kConstraintClass, c.oid, 0, type, 'a');
    } else if (t->composite) {
      add(kRelationClass, t->oid, 0, type, 'i');
      add(kTypeClass, type, 0, t->schema, 'n');
    } else {
      add(kTypeClass, type, 0, t->oid, 'i');
      if (t->of_type != 0) add(kRelationClass, t->oid, 0, t->of_type, 'n');
    }
  }
  for (const RoutinePtr& r : routines_in(s.catalog, s.database)) {
    if (!r->bound) continue;
    add_index_dependencies(s, kProcClass, r->oid, r->bound->names, depend);
    std::vector<Oid> keys = r->bound->names.grouped_keys;
    for (const auto& [location, constant] : r->bound->names.constants)
      if (constant.type == oid::kOid) keys.push_back(static_cast<Oid>(std::stoul(constant.text)));
    for (Oid key : keys)
      depend->add({num(kProcClass), num(r->oid), num(0), num(kConstraintClass), num(key), num(0),
                   letter('n')});
  }
  using Kind = ObjectPart::Kind;
  for (Dependency d : all_dependencies(s.catalog, s.database)) {
    if (d.member != 0) d.on = d.member;
    const auto& [object, kind, id] = d.dependent;
    if (d.member == 0 && !is_user_type(d.on) && !is_user_type(object) && class_of(d.on) == 0 &&
        class_of(object) == 0)
      continue;
    if (d.on == s.database || (d.column != 0 && find_routine(s.catalog, object))) continue;
    if (is_user_range(object) && d.on == (object | kMultirangeBit)) continue;
    if (kind == Kind::kTrigger)
      add(kTriggerClass, id, 0, d.on, 'n');
    else if (kind == Kind::kPublicationEntry)
      add(kPublishedTableClass, id, 0, d.on, 'n');
    else if (kind == Kind::kPolicy)
      add(kPolicyClass, id, 0, d.on, 'n');
    else if (kind == Kind::kCheck || kind == Kind::kIndex)
      add(kind == Kind::kCheck ? kConstraintClass : kRelationClass, id, 0, d.on, 'n');
    else if (kind == Kind::kDefault)
      add(kAttrdefClass, default_oid(object, id), 0, d.on, 'n');
    else
      add(is_user_type(object)      ? kTypeClass
          : s.catalog.table(object) ? kRelationClass
                                    : class_of(object),
          object, id, d.on, d.on == owning_type(s.catalog.object(object)) ? 'i' : 'n');
  }
}

}  // namespace quorate::sql::system
