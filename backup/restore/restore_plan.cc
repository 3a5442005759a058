#include "backup/restore/restore_plan.h"

#include "backup/restore/counterparts.h"
#include "backup/restore/renumbered_descriptors.h"
#include "backup/restore/restored_parts.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/next_oid.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/role.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"

namespace quorate::backup {

using runtime::Task;
using sql::Oid;

namespace {

class RestorePlanner {
 public:
  RestorePlanner(const sql::CatalogData& saved, const sql::CatalogData& present,
                 Selection selection, Oid* next)
      : saved_(saved), present_(present), plan_{std::move(selection)}, next_(*next) {}

  Result<RestorePlan> make() {
    if (wanted_.bare) numbers_.keep_object_values();
    match_by_name();
    take_selected();
    counterparts_ = find_counterparts(saved_, present_, plan_);
    RETURN_IF_ERROR(take_needed());
    for (const auto& [object, here] : counterparts_)
      if (!wanted_.bare || plan_.reused.contains(object)) numbers_.set(object, here);
    number_schemas();
    RETURN_IF_ERROR(number_anew(plan_.copied));
    if (!wanted_.bare) RETURN_IF_ERROR(number_the_rest());
    plan_.first_storage = next_;
    for (const Oid object : plan_.copied) next_ += saved_.table(object) != nullptr;
    if (next_ > sql::kObjectOidMax) return resource_exhausted("out of object identifiers");
    return std::move(plan_);
  }

 private:
  bool whole() const { return !wanted_.new_database.empty(); }
  const sql::SchemaDescriptor* schema_here(Oid saved_schema) const {
    const sql::SchemaDescriptor* old = saved_.schema(saved_schema);
    return old != nullptr ? present_.schema(wanted_.target, old->name) : nullptr;
  }

  void match_by_name() {
    numbers_.set(wanted_.source, whole() ? next_++ : wanted_.target);
    if (wanted_.bare) return;
    for (const sql::SchemaDescriptor* old : saved_.schemas(wanted_.source))
      if (const sql::SchemaDescriptor* here = schema_here(old->oid))
        numbers_.set(old->oid, here->oid);
    for (const sql::TablespacePtr& old : sql::all_tablespaces(saved_))
      if (const auto here = sql::tablespace_named(present_, old->name); here.ok())
        numbers_.set(old->oid, (*here)->oid);
    for (const sql::RolePtr& role : sql::all_roles(saved_)) {
      const sql::RolePtr here = sql::find_role(present_, role->name);
      numbers_.set(role->oid, here != nullptr ? here->oid : next_++);
      for (const sql::DefaultAcl& acl : role->default_acls)
        if (whole() && acl.database == wanted_.source) numbers_.set(acl.oid, next_++);
    }
  }

  void copy(Oid object) {
    if (plan_.copied.insert(object).second) open_.push_back(object);
  }

  void take_selected() {
    for (const Oid object : objects_)
      if (whole() && !sql::is_temporary_schema(saved_, heading_of(saved_, object).parent))
        copy(object);
    for (const Oid relation : wanted_.relations) {
      copy(relation);
      for (const sql::TablePtr& part :
           sql::with_partitions(saved_, sql::family_of(saved_, saved_.table(relation))))
        copy(part->oid);
    }
    for (const sql::SequencePtr& sequence : saved_.sequences(wanted_.source))
      if (!wanted_.bare && plan_.copied.contains(sequence->owner_table)) copy(sequence->oid);
  }

  // Of a reused object: what its fit rests on.
  std::vector<sql::Dependency> needs_of(Oid object) const {
    const sql::TablePtr table = saved_.table(object);
    const sql::ObjectPtr other = saved_.object(object);
    if (table == nullptr && other == nullptr) return {};
    if (plan_.copied.contains(object))
      return table ? sql::dependencies_of(saved_, restored_part(saved_, plan_, *table))
                   : sql::dependencies_of(saved_, restored_part(plan_, *other));
    auto out = table ? sql::dependencies_of(saved_, *table) : sql::dependencies_of(saved_, other);
    std::erase_if(out, [&](const sql::Dependency& d) {
      return (table && !sql::is_user_type(d.on)) ||
             !counterparts_.contains(sql::defining_object(d.on));
    });
    return out;
  }

  Status take(Oid needed, Oid user) {
    const ObjectHeading heading = heading_of(saved_, needed);
    if (heading.parent == 0 || plan_.copied.contains(needed)) return {};
    if (counterparts_.contains(needed)) {
      if (plan_.reused.insert(needed).second) open_.push_back(needed);
      return {};
    }
    if (const sql::TablePtr table = saved_.table(needed);
        table && !table->composite && !whole() && !wanted_.bare)
      return not_found(fmt::format("{} needs {}, which is missing here or has changed",
                                   heading_of(saved_, user).text(), heading.text()),
                       sqlstate::kUndefinedTable)
          .with_hint("Restore both in one statement.");
    copy(needed);
    return {};
  }

  // Nothing depends on a cast or a range's constructor, but expressions use them.
  void take_casts_of_copies() {
    for (const Oid object : objects_) {
      if (plan_.copied.contains(sql::owning_type(saved_.object(object)))) copy(object);
      const sql::RoutinePtr cast = sql::find_routine(saved_, object);
      if (cast == nullptr || !cast->is_cast()) continue;
      int copies = 0, others = 0;
      for (const Oid type : {cast->parameters[0].type, cast->result}) {
        copies += plan_.copied.contains(sql::defining_object(type));
        others += !sql::is_user_type(type) || plan_.reused.contains(sql::defining_object(type));
      }
      if (copies > 0 && copies + others == 2) copy(object);
    }
  }

  Status take_needed() {
    while (!open_.empty()) {
      for (const Oid object : std::exchange(open_, {}))
        for (const sql::Dependency& d : needs_of(object))
          RETURN_IF_ERROR(take(sql::defining_object(d.on), object));
      if (open_.empty() && !wanted_.bare) take_casts_of_copies();
    }
    return {};
  }

  void number_schemas() {
    std::set<Oid> parents;
    for (const Oid object : plan_.copied) parents.insert(heading_of(saved_, object).parent);
    for (const sql::SchemaDescriptor* old : saved_.schemas(wanted_.source)) {
      const std::string name = plan_.schema_name(*old);
      const bool taken = parents.contains(old->oid) || (whole() && name == old->name);
      if (taken) plan_.schemas.emplace(name, next_++);
      if (const sql::SchemaDescriptor* here = present_.schema(wanted_.target, name); taken && here)
        plan_.found_schemas.emplace(name, here->oid);
      if (!numbers_.has(old->oid) && !wanted_.bare)
        numbers_.set(old->oid, taken && name == old->name ? plan_.schemas[name] : next_++);
    }
  }

  // As CREATE DOMAIN does. No reservation covers it, so restored_objects() looks again.
  Result<Oid> free_domain(const sql::TypeDescriptor& old) const {
    if (sql::is_user_multirange(old.oid))
      return numbers_(old.oid & ~sql::kMultirangeBit) | sql::kMultirangeBit;
    for (Oid tried = 0; tried < sql::kDomainNumbers; ++tried) {
      const Oid type = sql::with_type_number(old.oid, numbers_(old.created) + tried);
      if (present_.object(type) == nullptr && !numbers_.gives(type)) return type;
    }
    return resource_exhausted("too many domains over one type");
  }

  // In the old order, which is that of dumps and of many checks.
  Status number_anew(const std::set<Oid>& objects) {
    std::set<Oid> all;
    for (const Oid object : objects)
      for (const Oid number : own_numbers(saved_, object)) all.insert(number);
    for (const Oid number : all)
      if (!numbers_.has(number)) numbers_.set(number, next_++);
    for (const Oid object : objects) {
      const sql::TypePtr type = sql::type_descriptor(saved_, object);
      if (type == nullptr) continue;
      const Result<Oid> here =
          sql::is_enum(object) ? sql::enum_type_of(numbers_(type->created)) : free_domain(*type);
      RETURN_IF_ERROR(here.status());
      numbers_.set(object, *here);
    }
    return {};
  }

  // A value of regclass or the like may name any object. It names its namesake then, or nothing.
  Status number_the_rest() {
    std::set<Oid> gone;
    const auto match = [&](Oid old, Oid here) {
      if (numbers_.has(old)) return;
      if (here != 0 && !numbers_.gives(here)) return numbers_.set(old, here);
      gone.insert(old);
    };
    for (const Oid object : objects_) {
      const sql::SchemaDescriptor* schema = schema_here(heading_of(saved_, object).parent);
      match(object, namesake(saved_, present_, object, schema, numbers_));
      const sql::TablePtr table = saved_.table(object);
      for (size_t i = 0, at = 0; table != nullptr && i < table->indexes.size(); ++i) {
        const sql::IndexDescriptor& index = table->indexes[i];
        const sql::TablePtr here =
            schema != nullptr ? present_.table_of_index(schema->oid, index.name, &at) : nullptr;
        if (index.oid != 0) match(index.oid, here != nullptr ? here->indexes[at].oid : 0);
      }
    }
    return number_anew(gone);
  }

  const sql::CatalogData& saved_;
  const sql::CatalogData& present_;
  RestorePlan plan_;
  Oid& next_;
  const Selection& wanted_ = plan_.selection;
  Renumbering& numbers_ = plan_.numbers;
  const std::vector<Oid> objects_ = objects_of(saved_, wanted_.source);
  std::map<Oid, Oid> counterparts_;
  std::vector<Oid> open_;  // whose needs are not taken yet
};

}  // namespace

std::vector<sql::TablePtr> RestorePlan::tables(const sql::CatalogData& saved) const {
  std::vector<sql::TablePtr> out;
  for (const Oid object : copied)
    if (const sql::TablePtr table = saved.table(object))
      out.push_back(std::make_shared<sql::TableDescriptor>(restored_part(saved, *this, *table)));
  return out;
}

// A temporary schema becomes one of no session. That is dropped with what depends on it.
std::string RestorePlan::schema_name(const sql::SchemaDescriptor& saved) const {
  const auto other = selection.schema_names.find(saved.oid);
  if (other != selection.schema_names.end()) return other->second;
  return sql::is_temporary_schema(saved.name) ? saved.name + "_" : saved.name;
}

Task<Result<RestorePlan>> make_restore_plan(txn::Transaction* txn, const sql::CatalogData* saved,
                                            const sql::CatalogData* present, Selection selection) {
  const Bytes key = sql::catalog_store::next_oid_key();
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await sql::catalog_store::get_row(txn, key, txn::LockMode::kNone));
  sql::NextOid next;
  if (rows.present(0)) {
    CO_RETURN_IF_ERROR(decode(rows.value(0), next));
  } else {
    CO_ASSIGN_OR_RETURN(const sql::catalog_store::HeadRow row,
                        co_await sql::catalog_store::read_head(txn, txn::LockMode::kNone));
    next.oid = row.head.next_oid;
  }
  RestorePlanner planner(*saved, *present, std::move(selection), &next.oid);
  CO_ASSIGN_OR_RETURN(RestorePlan plan, planner.make());
  CO_RETURN_IF_ERROR(txn->put(key, encode(next), range::kAllColumns, rows.ts(0)));
  co_return std::move(plan);
}

}  // namespace quorate::backup
