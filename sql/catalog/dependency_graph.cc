#include "sql/catalog/dependency_graph.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "sql/catalog/catalog_store.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/text_search.h"
#include "sql/catalog/types.h"

namespace quorate::sql {
namespace {

Oid database_of_parent(const CatalogSnapshot& catalog, Oid parent) {
  const SchemaDescriptor* schema = catalog.schema(parent);
  return schema != nullptr ? schema->database : parent;
}

struct DependencyList {
  using Kind = ObjectPart::Kind;
  std::vector<Dependency> list;
  std::vector<std::pair<const ExtensionInfo*, Oid>> extensions;

  DependencyList() = default;  // it finds none on extensions
  DependencyList(const CatalogSnapshot& catalog, Oid database) {
    for (const ObjectPtr& d : catalog.objects_of_kind(ObjectKind::kExtension)) {
      if (database_of_parent(catalog, d->parent) != database) continue;
      for (const ExtensionInfo& e : available_extensions())
        if (e.name == d->name) extensions.emplace_back(&e, d->oid);
    }
  }

  // Does nothing for what is no member of an extension.
  void add_member(ObjectPart part, Oid member) {
    for (const auto& [info, on] : extensions)
      if (info == extension_of(member))
        list.push_back({.dependent = part, .on = on, .member = member});
  }

  void add_type(ObjectPart part, Oid type) {
    if (is_user_type(type)) list.push_back({part, type});
    add_member(part, type);
  }

  void add_collation(ObjectPart part, std::string_view stored_name) {
    if (const Oid own = stored_collation(stored_name); own != 0) list.push_back({part, own});
  }

  void add_text(ObjectPart part, std::string_view sql) {
    if (sql.empty()) return;
    for (Oid on : stored_references(sql)) list.push_back({part, on});
    if (extensions.empty()) return;
    for (Oid member : members_called(sql)) add_member(part, member);
    for (const StoredName& name : scan_stored_names(sql)) {
      add_member(part, name.type);
      if (holds_object_ids(name.type)) add_numbered_member(part, name.constant(sql));
    }
  }

  // For a constant such as 'unaccent'::regdictionary. As in PostgreSQL, an array depends on nothing.
  void add_numbered_member(ObjectPart part, std::string_view number) {
    Oid member = 0;
    std::from_chars(number.data(), number.data() + number.size(), member);
    add_member(part, member);
  }

  void add_extension_calls(ObjectPart part, const ViewDefinition& names) {
    for (const auto& [location, constant] : names.constants) {
      add_member(part, member_named_by(constant));
      if (holds_object_ids(constant.type)) add_numbered_member(part, constant.text);
    }
  }

  void add_policy(Oid table, const PolicyDescriptor& policy) {
    const ObjectPart part{table, Kind::kPolicy, policy.oid};
    for (const ViewDefinition* condition : policy.conditions()) {
      for (const auto& [on, column] : condition->dependencies) list.push_back({part, on, column});
      add_extension_calls(part, *condition);
    }
  }

  void add_publication_entry(Oid table, const PublicationEntry& entry) {
    const ObjectPart part{table, Kind::kPublicationEntry, entry.oid};
    list.push_back({part, entry.publication, 0, true});
    for (const ColumnId column : entry.columns_named()) list.push_back({part, table, column});
    add_text(part, entry.filter_sql);
  }

  void add_table(const TableDescriptor& t) {
    list.push_back({{t.oid}, t.schema});
    if (t.of_type != 0) list.push_back({{t.oid}, defining_object(t.of_type)});
    if (t.query()) {
      for (const auto& [on, column] : t.query()->dependencies)
        list.push_back({{t.oid}, on, column});
      add_extension_calls({t.oid}, *t.query());
    }
    for (auto c = t.columns.rbegin(); c != t.columns.rend(); ++c) {
      if (c->dropped) continue;
      const ObjectPart column =
          t.query() ? ObjectPart{t.oid} : ObjectPart{t.oid, Kind::kColumn, c->id};
      add_type(column, c->type.oid);
      add_collation(column, c->collation);
      add_text(column, c->generated_sql);
    }
    for (const ColumnDescriptor& c : t.columns)
      add_text({t.oid, Kind::kDefault, c.id}, c.default_sql);
    for (const CheckDescriptor& c : t.checks)
      add_text({t.oid, Kind::kCheck, c.oid}, c.expression_sql);
    for (const ForeignKeyDescriptor& k : t.foreign_keys)
      if (k.parent == 0) list.push_back({{t.oid, Kind::kForeignKey, k.oid}, k.referenced_table});
    for (const PolicyDescriptor& policy : t.row_security.policies) add_policy(t.oid, policy);
    for (const PublicationEntry& entry : t.publications) add_publication_entry(t.oid, entry);
    for (const TriggerDescriptor& trigger : t.triggers) {
      const ObjectPart part{t.oid, Kind::kTrigger, trigger.oid};
      list.push_back({part, trigger.function, 0, trigger.parent != 0});
      if (trigger.parent == 0) add_member(part, trigger.function);
      if (trigger.referenced_table != 0) list.push_back({part, trigger.referenced_table, 0, true});
      for (ColumnId column : trigger.columns_used())
        list.push_back({part, t.oid, column, trigger.parent != 0});
      add_text(part, trigger.when_sql);
    }
    for (const IndexDescriptor& i : t.indexes) {
      add_text({t.oid, Kind::kIndex, i.oid}, i.predicate_sql);
      for (const IndexColumn& c : i.columns) {
        add_text({t.oid, Kind::kIndex, i.oid}, c.expression_sql);
        add_member({t.oid, Kind::kIndex, i.oid}, c.operator_class);
        add_collation({t.oid, Kind::kIndex, i.oid}, c.collation);
      }
    }
  }

  void add_partitioning(const TableDescriptor& t) {
    if (t.partition_of != 0) list.push_back({{t.oid}, t.partition_of, 0, true});
    for (const Oid parent : t.parents) list.push_back({{t.oid}, parent});
    for (size_t i = 0; t.partition_key && i < t.partition_key->columns.size(); ++i) {
      const PartitionColumn& key = t.partition_key->columns[i];
      add_text({t.oid}, key.expression_sql);
      if (key.operator_class >= kFirstUserOid) list.push_back({{t.oid}, key.operator_class});
      if (key.collation >= kFirstUserOid) list.push_back({{t.oid}, key.collation});
      for (ColumnId id : key.columns_read) {
        if (t.column(id) == nullptr) continue;  // in a damaged descriptor
        add_type({t.oid}, t.column(id)->type.oid);
        add_collation({t.oid}, t.column(id)->collation);
      }
    }
  }

  void add_referenced_partitions(const CatalogSnapshot& catalog, const TableDescriptor& t) {
    for (const ForeignKeyDescriptor& k : t.foreign_keys) {
      // The copies of a key go with it.
      const TablePtr referenced = k.parent == 0 ? catalog.table(k.referenced_table) : nullptr;
      for (const TablePtr& part : with_partitions(catalog, referenced))
        if (part != referenced) list.push_back({{t.oid, Kind::kForeignKey, k.oid}, part->oid});
    }
  }

  void add_sequence(const SequenceDescriptor& s) {
    list.push_back({{s.oid}, s.schema});
    if (s.owner_table != 0) list.push_back({{s.oid}, s.owner_table, s.owner_column, true});
  }

  void add_search_object(const SearchDescriptor& d) {
    std::set<Oid> used = {d.definition.basis};
    for (const auto& [token, dictionaries] : d.definition.mapping)
      used.insert(dictionaries.begin(), dictionaries.end());
    for (const Oid on : used) {
      if (on >= kFirstUserOid) list.push_back({{d.oid}, on});
      add_member({d.oid}, on);
    }
  }

  void add_object(const ObjectPtr& o) {
    list.push_back({{o->oid}, o->parent});
    if (const SearchPtr d = object_as<SearchDescriptor>(o)) add_search_object(*d);
    if (const PublicationPtr p = object_as<PublicationDescriptor>(o))
      for (const PublishedSchema& s : p->schemas)
        list.push_back({{o->oid, Kind::kPublishedSchema, s.oid}, s.schema, 0, true});
    if (const Oid type = owning_type(o))
      list.push_back({{o->oid}, type, 0, true});
    else if (is_user_range(o->oid))
      list.push_back({{o->oid}, o->oid | kMultirangeBit});
    for (Oid on : o->depends_on) list.push_back({{o->oid}, on});
    if (const RoutinePtr r = object_as<RoutineDescriptor>(o); r && r->bound) {
      for (const auto& [on, column] : r->bound->names.dependencies)
        if (column != 0) list.push_back({{o->oid}, on, column});
      add_extension_calls({o->oid}, r->bound->names);
    }
    if (const RoutinePtr r = object_as<RoutineDescriptor>(o)) {
      // As in PostgreSQL, a function in C needs only the extension's code, which is always there.
      if (r->language != Language::kC) add_member({o->oid}, r->implementation);
      for (Oid used : {r->result, r->aggregate.state_type, r->aggregate.transition,
                       r->aggregate.final_function, r->aggregate.combine})
        add_member({o->oid}, used);
      for (const RoutineParameter& p : r->parameters) {
        add_member({o->oid}, p.type);
        for (Oid member : members_called(p.default_sql)) add_member({o->oid}, member);
      }
    }
    if (const TypePtr t = object_as<TypeDescriptor>(o)) {
      add_member({t->oid}, t->base.oid);
      add_collation({t->oid}, t->domain_collation);
      if (t->collation >= kFirstUserOid) list.push_back({{t->oid}, t->collation});
      add_text({t->oid}, t->default_sql);
      for (const CheckDescriptor& c : t->checks)
        add_text({t->oid, Kind::kCheck, c.oid}, c.expression_sql);
    }
  }

  std::vector<Oid> named_objects() const {
    std::vector<Oid> out;
    for (const Dependency& d : list)
      if (d.on != 0) out.push_back(defining_object(d.on));
    std::ranges::sort(out);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
  }
};

// Of these descriptors, as far as they are in the database. Older dependents first.
std::vector<Dependency> dependencies_from(const CatalogSnapshot& catalog, Oid database,
                                          const std::set<Oid>& dependents) {
  DependencyList out(catalog, database);
  for (const Oid oid : dependents) {
    if (const TablePtr t = catalog.table(oid)) {
      if (database_of_parent(catalog, t->schema) != database) continue;
      out.add_table(*t);
      out.add_partitioning(*t);
      out.add_referenced_partitions(catalog, *t);
    } else if (const SequencePtr s = catalog.sequence(oid)) {
      if (database_of_parent(catalog, s->schema) == database) out.add_sequence(*s);
    } else if (const ObjectPtr o = catalog.object(oid); o != nullptr &&
                                                        o->kind() != ObjectKind::kLanguage &&
                                                        o->kind() != ObjectKind::kSubscription) {
      if (database_of_parent(catalog, o->parent) == database) out.add_object(o);
    }
  }
  std::ranges::stable_sort(out.list, {}, [&](const Dependency& d) {
    const ObjectPart& p = d.dependent;
    if (p.kind >= ObjectPart::Kind::kCheck) return p.id;
    return is_user_type(p.object) ? type_descriptor(catalog, p.object)->created : p.object;
  });
  return std::move(out.list);
}

}  // namespace

std::vector<Dependency> dependencies_of(const CatalogSnapshot& catalog,
                                        const TableDescriptor& table) {
  DependencyList out(catalog, database_of_parent(catalog, table.schema));
  out.add_table(table);
  out.add_partitioning(table);
  return std::move(out.list);
}

std::vector<Dependency> dependencies_of(const CatalogSnapshot& catalog, const ObjectPtr& object) {
  DependencyList out(catalog, database_of_parent(catalog, object->parent));
  out.add_object(object);
  return std::move(out.list);
}

std::vector<Dependency> all_dependencies(const CatalogSnapshot& catalog, Oid database) {
  std::set<Oid> all;
  const auto add_members = [&](Oid parent) {
    for (const Oid oid : catalog.referrers(parent)) all.insert(oid);
  };
  add_members(database);
  for (const SchemaDescriptor* schema : catalog.schemas(database)) add_members(schema->oid);
  return dependencies_from(catalog, database, all);
}

std::vector<Dependency> dependencies_on(const CatalogSnapshot& catalog, Oid database, Oid object) {
  std::vector<Dependency> out;
  if (const ObjectPtr o = catalog.object(object); o && o->kind() == ObjectKind::kExtension) {
    out = all_dependencies(catalog, database);
  } else {
    const std::vector<Oid> referrers = catalog.referrers(object);
    std::set<Oid> dependents(referrers.begin(), referrers.end());
    // A foreign key also depends on the partitions of the table that it names.
    for (TablePtr t = catalog.table(object); t != nullptr; t = catalog.table(t->partition_of))
      dependents.insert(t->referenced_by.begin(), t->referenced_by.end());
    out = dependencies_from(catalog, database, dependents);
  }
  std::erase_if(out, [object](const Dependency& d) { return defining_object(d.on) != object; });
  return out;
}

std::vector<Oid> objects_named_by(const TableDescriptor& table) {
  DependencyList out;
  out.add_table(table);
  out.add_partitioning(table);
  return out.named_objects();
}

std::vector<Oid> objects_named_by(const SequenceDescriptor& sequence) {
  DependencyList out;
  out.add_sequence(sequence);
  return out.named_objects();
}

std::vector<Oid> objects_named_by(const ObjectPtr& object) {
  DependencyList out;
  out.add_object(object);
  if (const TypePtr t = object_as<TypeDescriptor>(object)) out.add_type({t->oid}, t->base.oid);
  return out.named_objects();
}

std::vector<TablePtr> referring_tables(const CatalogSnapshot& catalog, Oid object) {
  std::vector<TablePtr> out;
  for (const Oid oid : catalog.referrers(object))
    if (TablePtr t = catalog.table(oid)) out.push_back(std::move(t));
  return out;
}

}  // namespace quorate::sql
