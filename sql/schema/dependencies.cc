#include "sql/schema/dependencies.h"

#include <algorithm>

#include "sql/analyze/stored_expr.h"
#include "sql/catalog/extension_members.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/temporary.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

constexpr size_t kDependentsShownMax = 100;

// The views, the policies and the routines with a bound body that may use the table.
std::vector<std::pair<ObjectPart, const ViewDefinition*>> bound_queries(const CatalogData& data,
                                                                        Oid table) {
  std::vector<std::pair<ObjectPart, const ViewDefinition*>> out;
  for (const TablePtr& t : referring_tables(data, table)) {
    if (t->query()) out.emplace_back(ObjectPart{t->oid}, &*t->query());
    for (const PolicyDescriptor& policy : t->row_security.policies)
      for (const ViewDefinition* condition : policy.conditions())
        out.emplace_back(ObjectPart{t->oid, ObjectPart::Kind::kPolicy, policy.oid}, condition);
  }
  for (const Oid oid : data.referrers(table))
    if (const RoutinePtr r = find_routine(data, oid); r && r->bound)
      out.emplace_back(ObjectPart{oid}, &r->bound->names);
  return out;
}

using PartKind = ObjectPart::Kind;

// As messages name them: "view v" depends on "table t".
struct Dependent {
  std::string object, on;
};

template <class Parts>
const auto& part_with_oid(const Parts& parts, Oid oid) {
  return *std::ranges::find_if(parts, [&](const auto& p) { return p.oid == oid; });
}

std::string describe_part(const CatalogData& data, const DdlContext& c, ObjectPart part) {
  std::string whole = describe_object(data, c, part.object);
  const TablePtr t = data.table(part.object);
  switch (part.kind) {
    case PartKind::kWhole:
    case PartKind::kPublishedSchema:
      break;
    case PartKind::kColumn:
      return "column " + t->column(part.id)->name + (t->composite ? " of composite " : " of ") +
             whole;
    case PartKind::kDefault:
      return "default value for column " + t->column(part.id)->name + " of " + whole;
    case PartKind::kCheck:
      if (!t)
        return "constraint " +
               part_with_oid(type_descriptor(data, part.object)->checks, part.id).name;
      return "constraint " + part_with_oid(t->checks, part.id).name + " on " + whole;
    case PartKind::kForeignKey:
      return "constraint " + part_with_oid(t->foreign_keys, part.id).name + " on " + whole;
    case PartKind::kTrigger:
      return "trigger " + part_with_oid(t->triggers, part.id).name + " on " + whole;
    case PartKind::kPolicy:
      return "policy " + part_with_oid(t->row_security.policies, part.id).name + " on " + whole;
    case PartKind::kPublicationEntry:
      return "publication of " + whole + " in " +
             describe_object(data, c, part_with_oid(t->publications, part.id).publication);
    case PartKind::kIndex:
      return "index " + quoted_identifier(part_with_oid(t->indexes, part.id).name);
  }
  return whole;
}

// Whether the part goes anyway, with its table or with a column that it reads.
bool goes_with_owner(const CatalogData& data, ObjectPart part, const std::set<ObjectPart>& going) {
  if (part.kind == PartKind::kWhole) return false;
  if (going.contains({part.object})) return true;
  const auto goes = [&](ColumnId id) {
    return going.contains({part.object, PartKind::kColumn, id});
  };
  const TablePtr t = data.table(part.object);
  const auto reads = [&](const std::string& sql) {
    if (sql.empty()) return false;
    std::set<uint32_t> read;
    if (const auto e = bind_stored(sql, t, CatalogPtr(CatalogPtr(), &data)); e.ok())
      add_columns_read(**e, &read);
    return std::ranges::any_of(read, [&](uint32_t at) { return goes(t->columns[at].id); });
  };
  if (part.kind == PartKind::kDefault) return goes(part.id);
  if (part.kind == PartKind::kCheck)
    return t && reads(part_with_oid(t->checks, part.id).expression_sql);
  if (part.kind != PartKind::kIndex) return false;
  const IndexDescriptor& index = part_with_oid(t->indexes, part.id);
  return reads(index.predicate_sql) ||
         std::ranges::any_of(index.columns, [&](const IndexColumn& k) {
           return goes(k.column) || reads(k.expression_sql);
         });
}

// All that goes with `roots`, depth first, each with the dependency that led to it.
std::vector<Dependency> find_dependents(const CatalogData& data, const DdlContext& c,
                                        const std::vector<ObjectPart>& roots) {
  std::map<Oid, std::vector<Dependency>> users;
  std::set<ObjectPart> going(roots.begin(), roots.end());
  std::vector<Dependency> stack, out;
  const auto push_users = [&](ObjectPart used) {
    if (used.kind != PartKind::kWhole && used.kind != PartKind::kColumn) return;
    if (!users.contains(used.object))
      users[used.object] = dependencies_on(data, c.database, used.object);
    // An array type is older than any other user of its elements.
    for (const bool array : {true, false}) {
      for (const Dependency& d : users[used.object]) {
        if (is_user_array(d.on) != array) continue;
        if (used.kind == PartKind::kWhole)
          stack.push_back({d.dependent, d.on, 0, d.automatic, d.member});
        if (used.kind == PartKind::kColumn && d.column == used.id) stack.push_back(d);
      }
    }
  };
  // As in PostgreSQL, the walk goes from the newest user to the oldest, and is reported backwards.
  for (auto root = roots.rbegin(); root != roots.rend(); ++root) push_users(*root);
  std::vector<bool> opened(stack.size());
  std::set<ObjectPart> automatic;
  while (!stack.empty()) {
    const Dependency d = stack.back();
    if (d.automatic) automatic.insert(d.dependent);
    if (opened.back()) out.push_back(d);
    if (going.insert(d.dependent).second) {
      opened.back() = true;
      push_users(d.dependent);
    } else {
      stack.pop_back();
    }
    opened.resize(stack.size());
  }
  std::ranges::reverse(out);
  for (Dependency& d : out) d.automatic = automatic.contains(d.dependent);
  std::erase_if(out,
                [&](const Dependency& d) { return goes_with_owner(data, d.dependent, going); });
  return out;
}

Status remove_column(CatalogWriter& w, DdlContext& c, const TableDescriptor& t, ColumnId id) {
  if (t.column(id)->dropped) return {};
  if (std::ranges::count(t.indexes[0].columns, id, &IndexColumn::column) > 0)
    return unimplemented("DROP ... CASCADE that reaches a column of a primary key")
        .with_hint("Drop the column or its table first.");
  ASSIGN_OR_RETURN(TableDescriptor changed, without_column(w, c, t.oid, t.column(id)->name));
  return w.put(std::move(changed));
}

Status remove_whole(CatalogWriter& w, Oid object) {
  const TablePtr t = w.data().table(object);
  RETURN_IF_ERROR(w.remove(object));
  if (!t || t->view || t->composite) return {};
  for (const ForeignKeyDescriptor& key : t->foreign_keys) {
    const TablePtr parent = w.data().table(key.referenced_table);
    if (!parent) continue;
    TableDescriptor changed = *parent;
    std::erase(changed.referenced_by, object);
    RETURN_IF_ERROR(w.put(std::move(changed)));
  }
  if (const TablePtr parent = w.data().table(t->partition_of)) {
    TableDescriptor changed = *parent;
    std::erase(changed.partitions, object);
    if (changed.detaching == object) changed.detaching = 0;
    RETURN_IF_ERROR(w.put(std::move(changed)));
  }
  for (const Oid oid : t->parents) {
    const TablePtr parent = w.data().table(oid);
    if (!parent) continue;
    TableDescriptor changed = *parent;
    std::erase(changed.children, object);
    RETURN_IF_ERROR(w.put(std::move(changed)));
  }
  w.discard_storage(*t);
  return {};
}

Status remove_part(CatalogWriter& w, DdlContext& c, ObjectPart part) {
  if (part.kind == PartKind::kWhole) return remove_whole(w, part.object);
  const auto is_part = [&](const auto& p) { return p.oid == part.id; };
  if (const TypePtr domain = type_descriptor(w.data(), part.object)) {
    TypeDescriptor changed = *domain;
    std::erase_if(changed.checks, is_part);
    return w.put(changed);
  }
  if (const auto publication = object_as<PublicationDescriptor>(w.data().object(part.object))) {
    PublicationDescriptor changed = *publication;
    std::erase_if(changed.schemas, is_part);
    return w.put(changed);
  }
  TableDescriptor t = *w.data().table(part.object);
  if (part.kind == PartKind::kColumn) return remove_column(w, c, t, part.id);
  if (part.kind == PartKind::kCheck) std::erase_if(t.checks, is_part);
  if (part.kind == PartKind::kForeignKey) return drop_foreign_key(w, t.oid, part.id);
  if (part.kind == PartKind::kIndex) std::erase_if(t.indexes, is_part);
  if (part.kind == PartKind::kTrigger) std::erase_if(t.triggers, is_part);
  if (part.kind == PartKind::kPolicy) std::erase_if(t.row_security.policies, is_part);
  if (part.kind == PartKind::kPublicationEntry) std::erase_if(t.publications, is_part);
  for (ColumnDescriptor& column : t.columns) {
    if (part.kind != PartKind::kDefault || column.id != part.id) continue;
    column.default_sql.clear();
    column.owned_sequence = 0;
  }
  return w.put(std::move(t));
}

// With CASCADE a notice, else 2BP01; nothing for an empty list. `object` is empty for several.
Status report_dependents(DdlContext& c, const std::string& object,
                         const std::vector<Dependent>& list, bool cascade) {
  if (list.empty()) return {};
  std::string detail;
  for (size_t i = 0; i < std::min(list.size(), kDependentsShownMax); ++i) {
    if (i > 0) detail += '\n';
    detail += cascade ? "drop cascades to " + list[i].object
                      : list[i].object + " depends on " + list[i].on;
  }
  if (list.size() > kDependentsShownMax)
    detail += "\nand " + std::to_string(list.size() - kDependentsShownMax) + " other objects";
  if (!cascade)
    return ddl_error(sqlstate::kDependentObjectsStillExist,
                     object.empty()
                         ? "cannot drop desired object(s) because other objects depend on them"
                         : "cannot drop " + object + " because other objects depend on it")
        .with_detail(detail)
        .with_hint("Use DROP ... CASCADE to drop the dependent objects too.");
  if (list.size() == 1)
    notice(&c, detail);
  else
    c.notices.push_back(
        ddl_error(sqlstate::kSuccess,
                  "drop cascades to " + std::to_string(list.size()) + " other objects")
            .with_detail(detail));
  return {};
}

// Removes the dependents, but not the roots.
Status drop_dependents(CatalogWriter& w, DdlContext& c, const std::vector<ObjectPart>& roots,
                       bool cascade) {
  const CatalogData& data = w.data();
  std::vector<Dependency> found = find_dependents(data, c, roots);
  if (c.manager->client().planted.has<"member_users_stay">())
    std::erase_if(found, [](const Dependency& d) { return d.member != 0; });
  std::vector<Dependent> list;
  for (const Dependency& d : found) {
    const TablePtr t = data.table(d.dependent.object);
    if (d.automatic || (t && session_has_ended(c.manager, *data.schema(t->schema)))) continue;
    const std::string on =
        d.member != 0
            ? find_member(d.member, {data, c.database, c.search_path}).description
            : describe_part(data, c,
                            {d.on, d.column != 0 ? PartKind::kColumn : PartKind::kWhole, d.column});
    if (d.dependent.kind == PartKind::kDefault &&
        t->column(d.dependent.id)->identity != Identity::kNone) {
      const std::string column =
          describe_part(data, c, {t->oid, PartKind::kColumn, d.dependent.id});
      return ddl_error(sqlstate::kDependentObjectsStillExist,
                       "cannot drop " + on + " because " + column + " requires it")
          .with_hint("You can drop " + column + " instead.");
    }
    list.push_back({describe_part(data, c, d.dependent), on});
  }
  RETURN_IF_ERROR(report_dependents(c, roots.size() == 1 ? describe_part(data, c, roots[0]) : "",
                                    list, cascade));
  // Dropping a column binds the table's expressions, so what they name must still exist then.
  std::ranges::stable_sort(found, {}, [&](const Dependency& d) {
    const TablePtr t = data.table(d.dependent.object);
    return d.dependent.kind == PartKind::kColumn                       ? 1
           : d.dependent.kind != PartKind::kWhole || (t && t->query()) ? 0
                                                                       : 2;
  });
  for (const Dependency& d : found) RETURN_IF_ERROR(remove_part(w, c, d.dependent));
  return {};
}

// Those that still exist, each once.
std::vector<ObjectPart> whole_objects(const CatalogData& data, const std::vector<Oid>& objects) {
  std::vector<ObjectPart> out;
  for (Oid oid : objects)
    if ((data.table(oid) || data.sequence(oid) || data.object(oid) || data.schema(oid)) &&
        std::ranges::count(out, oid, &ObjectPart::object) == 0)
      out.push_back({oid});
  return out;
}

}  // namespace

std::string describe_object(const CatalogData& data, const DdlContext& c, Oid object) {
  const CatalogTypeScope types(&data, c.database, c.search_path);
  if (is_user_type(object)) return "type " + format_type(object);
  if (const SchemaDescriptor* schema = data.schema(object)) return "schema " + schema->name;
  if (const ObjectPtr o = data.object(object)) {
    const SchemaDescriptor* schema = data.schema(o->parent);
    const bool visible = schema == nullptr || std::ranges::count(c.search_path, schema->name) > 0;
    return o->description((visible ? "" : quoted_identifier(schema->name) + ".") +
                          quoted_identifier(o->name));
  }
  const TablePtr t = data.table(object);
  const SequencePtr s = data.sequence(object);
  CHECK(t || s);
  ObjectName name;
  name.name = t ? t->name : s->name;
  std::string out = !t ? "sequence " : t->composite ? "type " : std::string(t->noun()) + " ";
  const bool visible = t ? lookup_table(data, c, name) == t : lookup_sequence(data, c, name) == s;
  if (!visible) out += quoted_identifier(data.schema(t ? t->schema : s->schema)->name) + ".";
  return out + quoted_identifier(name.name);
}

Status drop_with_dependents(CatalogWriter& w, DdlContext& c, const std::vector<Oid>& objects,
                            bool cascade) {
  const std::vector<ObjectPart> roots = whole_objects(w.data(), objects);
  if (roots.empty()) return {};
  for (const ObjectPart& root : roots) {
    const Oid type = owning_type(w.data().object(root.object));
    if (type == 0 || std::ranges::count(objects, type) > 0) continue;
    const std::string owner = describe_object(w.data(), c, type);
    return ddl_error(sqlstate::kDependentObjectsStillExist,
                     "cannot drop " + describe_object(w.data(), c, root.object) + " because " +
                         owner + " requires it")
        .with_hint("You can drop " + owner + " instead.");
  }
  RETURN_IF_ERROR(drop_dependents(w, c, roots, cascade));
  for (const ObjectPart& root : roots) RETURN_IF_ERROR(remove_whole(w, root.object));
  return {};
}

std::vector<Oid> tables_of_drop(const CatalogData& data, const DdlContext& c,
                                const std::vector<Oid>& objects, bool cascade) {
  std::vector<Oid> out;
  const auto add = [&](ObjectPart part) {
    const TablePtr t = data.table(part.object);
    if (!t || part.kind == PartKind::kForeignKey) return;
    const bool unused = t->composite || is_temporary_schema(data, t->schema);
    if (part.kind != PartKind::kWhole || !unused) out.push_back(t->oid);
  };
  const std::vector<ObjectPart> roots = whole_objects(data, objects);
  if (roots.empty()) return out;
  for (const Dependency& d : find_dependents(data, c, roots)) {
    if (cascade || d.automatic) add(d.dependent);
  }
  for (const ObjectPart& root : roots) add(root);
  return out;
}

Status drop_column_dependents(CatalogWriter& w, DdlContext& c, Oid table, ColumnId column,
                              bool cascade) {
  const TablePtr top = w.data().table(table);
  if (top->column(column) == nullptr) return {};  // added by this statement
  // The partitions lose it too, so their defaults do not hold on to its sequence.
  std::vector<ObjectPart> columns;
  for (const TablePtr& t : with_partitions(w.data(), top))
    if (const ColumnDescriptor* d = t->column(std::string_view(top->column(column)->name)))
      columns.push_back({t->oid, PartKind::kColumn, d->id});
  for (const TablePtr& t : with_descendants(w.data(), top))
    if (const ColumnDescriptor* d = t->column(std::string_view(top->column(column)->name));
        t != top && d != nullptr && !d->local && top->column(column)->owned_sequence != 0)
      columns.push_back({t->oid, PartKind::kColumn, d->id});
  return drop_dependents(w, c, columns, cascade);
}

Status drop_key_dependents(CatalogWriter& w, DdlContext& c, const TableDescriptor& table,
                           bool cascade) {
  const IndexDescriptor& key = *table.primary_key();
  const std::string object =
      "constraint " + key.name + " on " + describe_object(w.data(), c, table.oid);
  std::vector<Oid> views;
  std::set<ObjectPart> policies;
  std::vector<Dependent> list;
  for (const auto& [part, names] : bound_queries(w.data(), table.oid)) {
    if (std::ranges::count(names->grouped_keys, key.oid) == 0) continue;
    if (part.kind == PartKind::kWhole)
      views.push_back(part.object);
    else if (!policies.insert(part).second)
      continue;
    list.push_back({describe_part(w.data(), c, part), object});
  }
  RETURN_IF_ERROR(report_dependents(c, object, list, cascade));
  for (const ObjectPart& policy : policies) RETURN_IF_ERROR(remove_part(w, c, policy));
  return drop_with_dependents(w, c, views, true);
}

Status check_column_may_be_retyped(const CatalogData& data, const DdlContext& c,
                                   const TableDescriptor& table, const ColumnDescriptor& column) {
  const auto refuse = [&](std::string_view use, const std::string& user) {
    return ddl_error(sqlstate::kFeatureNotSupported,
                     fmt::format("cannot alter type of a column used {}", use))
        .with_detail(fmt::format("{} depends on column \"{}\"", user, column.name));
  };
  for (const auto& [part, names] : bound_queries(data, table.oid)) {
    if (!std::ranges::binary_search(names->dependencies, std::pair(table.oid, column.id))) continue;
    const std::string user = describe_part(data, c, part);
    if (part.kind == PartKind::kPolicy) return refuse("in a policy definition", user);
    return data.table(part.object) != nullptr
               ? refuse("by a view or rule", "rule _RETURN on " + user)
               : refuse("by a function or procedure", user);
  }
  for (const PublicationEntry& entry : table.publications)
    if (std::ranges::count(entry.columns_named(), column.id) > 0)
      return refuse("by a publication WHERE clause",
                    describe_part(data, c, {table.oid, PartKind::kPublicationEntry, entry.oid}));
  for (const TriggerDescriptor& trigger : table.triggers)
    if (std::ranges::count(trigger.columns_used(), column.id) > 0)
      return refuse("in a trigger definition",
                    fmt::format("trigger {} on table {}", trigger.name, table.name));
  return {};
}

}  // namespace quorate::sql
