#include "backup/restore/restored_objects.h"

#include "backup/restore/cluster_names.h"
#include "backup/restore/counterparts.h"
#include "backup/restore/left_out_keys.h"
#include "backup/restore/renumbered_descriptors.h"
#include "backup/restore/renumbered_rows.h"
#include "backup/restore/restored_parts.h"
#include "runtime/sync.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/text_search.h"
#include "sql/catalog/types.h"

namespace quorate::backup {

using runtime::Task;
using sql::Oid;

namespace {

constexpr size_t kRestoreNoticesMax = 100, kPutsInStep = 64;

// Rows stay in their partitions.
Status check_partition_key(const sql::CatalogData& saved, const sql::TableDescriptor& table) {
  if (!table.partition_key) return {};
  for (const sql::PartitionColumn& key : table.partition_key->columns) {
    if (key.column != 0 && table.partition_key->strategy == sql::PartitionStrategy::kList) continue;
    if (numbers_held(saved, key.type.oid).objects ||
        may_read_object_numbers(saved, table, key.expression_sql))
      return unimplemented("restoring a table whose partitions depend on OIDs")
          .with_hint("Restore the partitions of \"" + table.name + "\", or the whole cluster.");
  }
  return {};
}

// Those that have computed index entries, or chosen the partitions of rows.
std::set<Oid> routines_of_keys(const std::vector<sql::TablePtr>& tables) {
  std::set<Oid> out;
  const auto add = [&out](std::string_view expression) {
    for (const std::string_view name : sql::stored_routine_names(expression))
      out.insert(sql::stored_routine(name));
  };
  for (const sql::TablePtr& table : tables) {
    for (const sql::IndexDescriptor& index : table->indexes) {
      add(index.predicate_sql);
      for (const sql::IndexColumn& key : index.columns) add(key.expression_sql);
    }
    if (table->partition_key)
      for (const sql::PartitionColumn& key : table->partition_key->columns) {
        add(key.expression_sql);
        if (key.operator_class >= sql::kFirstUserOid) out.insert(key.operator_class);
      }
  }
  return out;
}

// Whether its owner's rights decide what others can read through it, or what its code can do. ANALYZE,
// REINDEX and the actions of foreign keys run a table's functions as its owner.
bool acts_as_its_owner(const sql::TableDescriptor& table) {
  if (table.view) return !table.view->security_invoker;
  const auto calls = [](const std::string& text) {
    return !sql::stored_routine_names(text).empty();
  };
  const auto computes = [&](const sql::ColumnDescriptor& column) {
    return calls(column.default_sql) || calls(column.generated_sql);
  };
  return table.materialized || !table.triggers.empty() ||
         std::ranges::any_of(table.columns, computes) ||
         std::ranges::any_of(table.checks, calls, &sql::CheckDescriptor::expression_sql) ||
         !routines_of_keys({std::make_shared<const sql::TableDescriptor>(table)}).empty();
}

class ObjectMaker {
 public:
  ObjectMaker(const sql::CatalogData& saved, const sql::CatalogData& present,
              const RestorePlan& plan)
      : saved_(saved), present_(present), plan_(plan) {
    for (const sql::TablePtr& table : present.tables(database_))
      if (sql::has_storage(*table))
        group_tablespaces_[sql::interleave_name(*table)] = table->tablespace;
    group_tablespaces_.erase("");
  }

  Result<RestoredObjects> make() {
    RETURN_IF_ERROR(add_database());
    if (!out_.database) RETURN_IF_ERROR(check_encodings());
    for (const Oid object : plan_.reused)
      if (!fits(saved_, present_, object, plan_.numbers))
        return failed_precondition(heading_of(saved_, object).text() +
                                   " was changed or dropped during the restore");
    if (!out_.database && !plan_.selection.bare) RETURN_IF_ERROR(check_callees());
    for (const auto& [name, oid] : plan_.schemas) RETURN_IF_ERROR(add_schema(name, oid));
    for (const Oid object : plan_.copied) RETURN_IF_ERROR(add_copy(object));
    if (const size_t count = out_.notices.size(); count > kRestoreNoticesMax) {
      out_.notices.resize(kRestoreNoticesMax);
      out_.notices.push_back(fmt::format("and {} more notices", count - kRestoreNoticesMax));
    }
    return std::move(out_);
  }

 private:
  // The same stored text means other bytes in the other encoding.
  Status check_encodings() const {
    const auto* from = sql::database_by_oid(saved_, plan_.selection.source);
    const auto* to = sql::database_by_oid(present_, plan_.selection.target);
    if (from == nullptr || to == nullptr || from->sql_ascii == to->sql_ascii) return {};
    return unimplemented(fmt::format("bringing tables from a database in {} into one in {}",
                                     from->encoding(), to->encoding()));
  }

  Status check_callees() {
    const auto unfit = [this](Oid callee) {
      return heading_of(saved_, callee).text() +
             " is called by name, but is missing here or has changed";
    };
    const std::set<Oid> of_keys =
        unfit_callees(saved_, present_, plan_, routines_of_keys(plan_.tables(saved_)));
    if (!of_keys.empty())
      return failed_precondition(unfit(*of_keys.begin()))
          .with_detail("An index or a partition key depends on it, so queries would miss rows.")
          .with_hint("Define it as it was, or use RESTORE DATABASE.");
    std::set<Oid> all(plan_.copied.begin(), plan_.copied.end());
    all.insert(plan_.reused.begin(), plan_.reused.end());
    for (const Oid callee : unfit_callees(saved_, present_, plan_, std::move(all)))
      out_.notices.push_back(unfit(callee) + "; check the restored tables with quorate.verify()");
    return {};
  }

  // Checks, partial indexes and partitions hold only in the order that they were made in.
  Status check_same_order(const sql::DatabaseDescriptor& target) const {
    const sql::CollationRules here = sql::default_rules(target);
    const sql::CollationRules before =
        sql::default_rules(*sql::database_by_oid(saved_, plan_.selection.source));
    if (here.order() == before.order()) return {};
    return unimplemented("restoring a table into a database with another collation")
        .with_detail(fmt::format(R"(The backup's is "{}", and that of database "{}" is "{}".)",
                                 before.locale, target.name, here.locale))
        .with_hint("Use RESTORE DATABASE ... INTO, or ATTACH the backup and copy the rows.");
  }

  Status add_database() {
    const std::string& name = plan_.selection.new_database;
    if (name.empty()) {
      if (const auto* target = sql::database_by_oid(present_, database_))
        return plan_.selection.bare ? Status() : check_same_order(*target);
      return not_found("the database was dropped during the restore",
                       sqlstate::kInvalidCatalogName);
    }
    if (present_.database(name) != nullptr)
      return invalid_argument("database \"" + name + "\" already exists",
                              sqlstate::kDuplicateDatabase)
          .with_hint("Drop it, or give the copy another name with INTO.");
    auto& d = out_.database.emplace(*sql::database_by_oid(saved_, plan_.selection.source));
    d.oid = database_;
    d.name = name;
    d.ownership = names_.ownership(d.ownership);
    d.tablespace = names_.tablespace(d.tablespace);
    out_.objects = names_.roles_in_new_database();
    return {};
  }

  Status add_schema(const std::string& name, Oid oid) {
    const sql::SchemaDescriptor* here = present_.schema(database_, name);
    if (const auto found = plan_.found_schemas.find(name); found != plan_.found_schemas.end()) {
      here = present_.schema(found->second);
      if (here == nullptr)
        return not_found("schema \"" + name + "\" was dropped during the restore",
                         sqlstate::kInvalidSchemaName);
    }
    schemas_[name] = here != nullptr ? here->oid : oid;
    if (here != nullptr) return sql::check_takes_objects(present_, here->oid);
    sql::SchemaDescriptor& d = out_.schemas.emplace_back();
    const sql::SchemaDescriptor* old = saved_.schema(plan_.selection.source, name);
    if (old != nullptr && !plan_.selection.schema_names.contains(old->oid)) {
      d = *old;
      d.ownership = names_.ownership(d.ownership);
      if (!out_.database) d.attachment.clear();
    } else {
      d.ownership.owner = names_.heir();
    }
    d.oid = oid;
    d.database = database_;
    d.name = name;
    return {};
  }

  Status add_copy(Oid object) {
    const ObjectHeading heading = heading_of(saved_, object);
    const sql::SchemaDescriptor* old = saved_.schema(heading.parent);
    schema_name_ = old != nullptr ? plan_.schema_name(*old) : "";
    parent_ = old != nullptr ? schemas_.at(schema_name_) : database_;
    const sql::TablePtr table = saved_.table(object);
    if (const sql::SequencePtr sequence = saved_.sequence(object)) return add_sequence(*sequence);
    if (old != nullptr && !out_.database && (table == nullptr || table->composite) &&
        namesake(saved_, present_, object, present_.schema(database_, old->name), plan_.numbers))
      out_.notices.push_back(
          fmt::format("{} differs from the backup's, which is now in schema \"{}\"", heading.text(),
                      schema_name_));
    return table != nullptr ? add_table(*table) : add_object(*saved_.object(object));
  }

  // `key` tells it from the schema's other objects that give this error.
  Status claim(std::string_view noun, const std::string& name, const std::string& key, bool taken,
               SqlState error) {
    if (!taken && claimed_.emplace(parent_, noun, key).second) return {};
    return invalid_argument(
               fmt::format("{} \"{}\" already exists in schema \"{}\"", noun, name, schema_name_),
               error)
        .with_hint(taken ? "Rename it, or restore into another schema. A type or function that was "
                           "made during the restore may fit if you try again."
                         : "Two objects of the backup have this name. Restore them apart.");
  }
  Status claim_relation(const std::string& name) {
    return claim("relation", name, name, present_.relation_exists(parent_, name),
                 sqlstate::kDuplicateTable);
  }
  Status claim_type(const std::string& name) {
    return claim("type", name, name, sql::type_in_schema(present_, parent_, name) != 0,
                 sqlstate::kDuplicateObject);
  }

  // As with DROP OWNED, a permissive policy goes with its last role.
  Status settle_row_security(const sql::TableDescriptor& old, sql::RowSecurity* security) {
    for (sql::PolicyDescriptor& policy : security->policies) {
      if (policy.roles[0] == 0) continue;  // PUBLIC
      for (Oid& role : policy.roles) {
        if (!policy.permissive && names_.role(role) == 0)
          return not_found(
                     fmt::format(
                         "restrictive policy \"{}\" of table \"{}\" cannot keep its role \"{}\"",
                         policy.name, old.name, sql::role_name(saved_, role)))
              .with_hint(
                  "If the role was renamed, give it that name again. Otherwise create it first.");
        role = names_.role(role);
      }
      std::erase(policy.roles, Oid{0});
      if (policy.roles.empty())
        out_.notices.push_back(fmt::format(
            "policy \"{}\" of table \"{}\" is left out, because none of its roles exists",
            policy.name, old.name));
    }
    std::erase_if(security->policies, [](const auto& policy) { return policy.roles.empty(); });
    // An attached backup may be older than the policies of the live table.
    const sql::SchemaDescriptor* schema =
        present_.schema(database_, saved_.schema(old.schema)->name);
    const sql::TablePtr live = schema != nullptr ? present_.table(schema->oid, old.name) : nullptr;
    if (plan_.selection.bare && live) security->enabled |= live->row_security.enabled;
    return {};
  }

  // Otherwise it would go to the superuser who restores it.
  Status check_owner_exists(const sql::TableDescriptor& old) {
    const sql::RolePtr owner = sql::find_role(saved_, old.ownership.owner);
    if (owner == nullptr || owner->superuser || names_.role(owner->oid) != 0 ||
        !acts_as_its_owner(old))
      return {};
    return not_found(fmt::format(R"({} "{}" cannot keep its owner "{}")", old.noun(), old.name,
                                 owner->name))
        .with_detail("It would act with the rights of a superuser.")
        .with_hint("If the role was renamed, give it that name again. Otherwise create it first.");
  }

  // A table that is not just a copy in another schema must be as strict as it was.
  Status check_constraints_stay(const sql::TableDescriptor& old) const {
    if (!plan_.selection.schema_names.empty()) return {};
    for (const sql::IndexDescriptor& index : old.indexes)
      if ((index.declared_unique() || index.excludes()) && needs_new_build(saved_, old, index))
        return unimplemented("restoring index \"" + index.name +
                             "\" of a constraint that depends on OIDs")
            .with_hint("Use RESTORE TABLE ... INTO SCHEMA, which leaves the index out.");
    return check_referenced_tables(saved_, present_, plan_, old);
  }

  Status add_table(const sql::TableDescriptor& old) {
    if (!plan_.selection.bare) {
      RETURN_IF_ERROR(check_partition_key(saved_, old));
      RETURN_IF_ERROR(check_owner_exists(old));
      RETURN_IF_ERROR(check_constraints_stay(old));
    }
    auto& t = out_.tables.emplace_back(restored_part(saved_, plan_, old, &out_.notices));
    if (t.composite) RETURN_IF_ERROR(claim_type(t.name));
    RETURN_IF_ERROR(claim_relation(t.name));
    if (!t.composite) RETURN_IF_ERROR(claim_type(t.name));
    renumber(plan_.numbers, saved_, &t);
    // A type that has gained fields still fits columns of it, but not tables.
    if (const Oid type = sql::defining_object(old.of_type);
        t.of_type != 0 && plan_.reused.contains(type) &&
        present_.table(plan_.numbers(type))->columns.size() != saved_.table(type)->columns.size()) {
      t.of_type = 0;
      out_.notices.push_back("table \"" + t.name + "\" is restored without its OF clause");
    }
    t.schema = parent_;
    t.ownership = names_.ownership(old.ownership);
    for (sql::ColumnDescriptor& c : t.columns) c.acl = names_.acl(c.acl, old.ownership.owner);
    RETURN_IF_ERROR(settle_row_security(old, &t.row_security));
    // It shares its ranges with the live tables of its group.
    const auto group = group_tablespaces_.find(sql::interleave_name(t));
    const bool joins = group != group_tablespaces_.end() && !plan_.selection.bare;
    t.tablespace = joins ? group->second : names_.tablespace(t.tablespace);
    for (sql::IndexDescriptor& index : t.indexes) {
      index.tablespace = names_.tablespace(index.tablespace);
      if (!index.name.empty()) RETURN_IF_ERROR(claim_relation(index.name));
    }
    return {};
  }

  Status add_sequence(const sql::SequenceDescriptor& old) {
    auto& s = out_.sequences.emplace_back(restored_part(plan_, old));
    renumber(plan_.numbers, &s);
    s.schema = parent_;
    s.ownership = names_.ownership(s.ownership);
    return claim_relation(s.name);
  }

  Status add_object(const sql::ObjectDescriptor& old) {
    const std::shared_ptr<sql::ObjectDescriptor> o = restored_part(plan_, old);
    renumber(plan_.numbers, o.get());
    o->parent = parent_;
    o->ownership = names_.ownership(o->ownership);
    out_.objects.push_back(o);
    if (present_.object(o->oid) != nullptr)
      return failed_precondition("a new domain has taken the OID of \"" + o->name + "\"")
          .with_hint("Restore again.");
    if (o->kind() == sql::ObjectKind::kType) return claim_type(o->name);
    if (o->kind() == sql::ObjectKind::kTextSearch || o->kind() == sql::ObjectKind::kCollation) {
      const Oid other =
          namesake(saved_, present_, old.oid, present_.schema(parent_), plan_.numbers);
      return claim(heading_of(saved_, old.oid).noun, o->name, o->name, other != 0,
                   sqlstate::kDuplicateObject);
    }
    if (o->kind() == sql::ObjectKind::kExtension &&
        sql::installed_extension(present_, database_, o->name) != nullptr)
      return invalid_argument("extension \"" + o->name + "\" already exists",
                              sqlstate::kDuplicateObject);
    const sql::RoutinePtr routine = sql::object_as<sql::RoutineDescriptor>(o);
    return routine != nullptr ? check_routine(old, *routine) : Status();
  }

  Status check_routine(const sql::ObjectDescriptor& old, const sql::RoutineDescriptor& r) {
    if (r.security_definer && r.ownership.owner != names_.role(old.ownership.owner))
      return not_found(
                 fmt::format("{} \"{}\" is SECURITY DEFINER, and cannot keep its owner \"{}\"",
                             r.noun(), r.name, sql::role_name(saved_, old.ownership.owner)))
          .with_hint("It would run as a superuser. Create the role first.");
    const Oid other = namesake(saved_, present_, old.oid, present_.schema(parent_), plan_.numbers);
    return claim("function", r.name, encode(r.input_types()) + r.name, other != 0,
                 sqlstate::kDuplicateFunction);
  }

  const sql::CatalogData& saved_;
  const sql::CatalogData& present_;
  const RestorePlan& plan_;
  const Oid database_ = plan_.numbers(plan_.selection.source);
  RestoredObjects out_;
  ClusterNames names_{saved_, present_, plan_, &out_.notices};
  std::map<std::string, Oid> schemas_;
  std::map<std::string_view, Oid> group_tablespaces_;
  std::set<std::tuple<Oid, std::string, std::string>> claimed_;
  // Where the copy at hand goes.
  Oid parent_ = 0;
  std::string schema_name_;
};

template <class Descriptor>
Task<Status> put_each(sql::CatalogWriter* writer, const std::vector<Descriptor>* list,
                      runtime::Executor* executor) {
  size_t count = 0;
  for (const Descriptor& d : *list) {
    if constexpr (std::is_same_v<Descriptor, sql::ObjectPtr>) {
      CO_RETURN_IF_ERROR(writer->put(*d));
    } else {
      CO_RETURN_IF_ERROR(writer->put(d));
    }
    if (++count % kPutsInStep == 0) co_await runtime::yield(*executor);
  }
  co_return Status();
}

}  // namespace

Result<RestoredObjects> restored_objects(const sql::CatalogData& saved,
                                         const sql::CatalogData& present, const RestorePlan& plan) {
  return ObjectMaker(saved, present, plan).make();
}

Task<Status> put_restored_objects(sql::CatalogWriter* writer, const RestoredObjects* objects,
                                  runtime::Executor* executor) {
  writer->set_creator(std::nullopt);
  if (objects->database) CO_RETURN_IF_ERROR(writer->put(*objects->database));
  CO_RETURN_IF_ERROR(co_await put_each(writer, &objects->schemas, executor));
  CO_RETURN_IF_ERROR(co_await put_each(writer, &objects->objects, executor));
  CO_RETURN_IF_ERROR(co_await put_each(writer, &objects->tables, executor));
  CO_RETURN_IF_ERROR(co_await put_each(writer, &objects->sequences, executor));
  const Result<bool> locked = co_await writer->lock_changed(0);
  co_return locked.status();
}

}  // namespace quorate::backup
