#include "sql/schema/published_tables.h"

#include "sql/analyze/ddl/publication.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/steps.h"
#include "sql/schema/changes.h"
#include "sql/schema/dependencies.h"

namespace quorate::sql {
namespace {

class PublicationChanger {
 public:
  PublicationChanger(CatalogWriter& w, DdlContext& c, const PublicationStatement& s)
      : w_(w), c_(c), s_(s), rights_(rights_in(w.data(), c)) {}

  Status run() {
    if (s_.kind == Kind::kDrop) return drop();
    if (s_.kind == Kind::kCreate) return create();
    const PublicationPtr old = find_publication(w_.data(), c_.database, s_.names[0]);
    if (old == nullptr) return no_such_publication(s_.names[0]);
    RETURN_IF_ERROR(rights_.require_owner(w_.data(), old->oid));
    if (s_.kind == Kind::kOwner) return access_steps::run(w_, c_, ChangeOwner{old->oid, s_.owner});
    p_ = *old;
    if (s_.kind == Kind::kComment)
      p_.comment = s_.text;
    else if (s_.kind == Kind::kRename)
      RETURN_IF_ERROR(set_name(s_.text));
    else
      RETURN_IF_ERROR(s_.kind == Kind::kOptions ? set_options() : change_members());
    // Also if only tables have changed: changes of one publication take turns.
    return w_.put(p_);
  }

 private:
  using Kind = PublicationStatement::Kind;

  Status create() {
    RETURN_IF_ERROR(rights_.require(w_.data(), c_.database, privilege::kCreate));
    if ((s_.all_tables || !s_.schemas.empty()) && !rights_.superuser())
      return denied(fmt::format("must be superuser to create FOR {} publication",
                                s_.all_tables ? "ALL TABLES" : "TABLES IN SCHEMA"));
    RETURN_IF_ERROR(set_name(s_.names[0]));
    ASSIGN_OR_RETURN(p_.oid, w_.allocate_oid());
    p_.parent = c_.database;
    p_.all_tables = s_.all_tables;
    RETURN_IF_ERROR(set_options());
    RETURN_IF_ERROR(add_members());
    return w_.put(p_);
  }

  Status drop() {
    std::vector<Oid> going;
    for (const std::string& name : s_.names) {
      if (const PublicationPtr found = find_publication(w_.data(), c_.database, name)) {
        RETURN_IF_ERROR(rights_.require_owner(w_.data(), found->oid));
        going.push_back(found->oid);
      } else if (s_.if_exists) {
        notice(&c_, no_such_publication(name).message() + ", skipping");
      } else {
        return no_such_publication(name);
      }
    }
    return drop_with_dependents(w_, c_, going, false);
  }

  Status set_name(const std::string& name) {
    p_.name = name;
    if (find_publication(w_.data(), c_.database, name) == nullptr) return {};
    return ddl_error(sqlstate::kDuplicateObject, "publication \"" + name + "\" already exists");
  }

  std::vector<TablePtr> listed_tables() const {
    std::vector<TablePtr> out = w_.data().tables(c_.database);
    std::erase_if(out, [this](const TablePtr& t) { return entry_in(p_, *t) == nullptr; });
    return out;
  }

  Status set_options() {
    p_.actions = s_.actions.value_or(p_.actions);
    p_.via_root = s_.via_root.value_or(p_.via_root);
    if (p_.via_root) return {};
    for (const TablePtr& t : listed_tables()) {
      const PublicationEntry& entry = *entry_in(p_, *t);
      if (!t->partition_key || (entry.filter_sql.empty() && entry.columns.empty())) continue;
      return invalid_argument(fmt::format("cannot set parameter \"publish_via_partition_root\" to "
                                          "false for publication \"{}\"",
                                          p_.name))
          .with_detail(
              fmt::format("The publication contains a {} for partitioned table \"{}\", which is "
                          "not allowed when \"publish_via_partition_root\" is false.",
                          entry.filter_sql.empty() ? "column list" : "WHERE clause", t->name));
    }
    return {};
  }

  Status change_members() {
    if (s_.kind != Kind::kDropMembers && !s_.schemas.empty() && !rights_.superuser())
      return denied("must be superuser to add or set schemas");
    if (p_.all_tables)
      return ddl_error(sqlstate::kObjectNotInPrerequisiteState,
                       "publication \"" + p_.name + "\" is defined as FOR ALL TABLES")
          .with_detail(
              fmt::format("{} cannot be added to or dropped from FOR ALL TABLES publications.",
                          s_.schemas.empty() ? "Tables" : "Schemas"));
    if (s_.kind == Kind::kDropMembers) return drop_members();
    if (s_.kind == Kind::kSetMembers) RETURN_IF_ERROR(drop_other_members());
    return add_members();
  }

  Status add_members() {
    for (const auto& [table, entry] : s_.tables) RETURN_IF_ERROR(add_table(*table, entry));
    for (const std::string& name : s_.schemas) RETURN_IF_ERROR(add_schema(name));
    return {};
  }

  Status drop_members() {
    for (const auto& listed : s_.tables) RETURN_IF_ERROR(drop_table(listed.table->oid));
    for (const std::string& name : s_.schemas) {
      ASSIGN_OR_RETURN(const Oid schema, schema_named(name));
      if (std::erase_if(p_.schemas, [&](const auto& s) { return s.schema == schema; }) == 0)
        return ddl_error(sqlstate::kUndefinedObject,
                         "tables from schema \"" + name + "\" are not part of the publication");
    }
    return {};
  }

  Status drop_other_members() {
    for (const TablePtr& t : listed_tables()) {
      const PublicationEntry& old = *entry_in(p_, *t);
      const auto is_same = [&](const PublicationStatement::Table& named) {
        return named.table->oid == t->oid && named.entry.columns == old.columns &&
               named.entry.filter_sql == old.filter_sql;
      };
      if (std::ranges::none_of(s_.tables, is_same)) RETURN_IF_ERROR(drop_table(t->oid));
    }
    std::erase_if(p_.schemas, [this](const PublishedSchema& s) {
      return std::ranges::count(s_.schemas, w_.data().schema(s.schema)->name) == 0;
    });
    return {};
  }

  Status listed_already(std::string_view noun, const std::string& name) const {
    if (s_.kind == Kind::kSetMembers) return {};
    return ddl_error(
        sqlstate::kDuplicateObject,
        fmt::format("{} \"{}\" is already member of publication \"{}\"", noun, name, p_.name));
  }

  Status check_limits(const TableDescriptor& t, const PublicationEntry& entry) const {
    const bool sent_by_leaves = t.partition_key && !p_.via_root;
    if (sent_by_leaves && !entry.filter_sql.empty())
      return invalid_argument("cannot use publication WHERE clause for relation \"" + t.name + "\"")
          .with_detail(
              "WHERE clause cannot be used for a partitioned table when publish_via_partition_root "
              "is false.");
    const bool has_schemas = !p_.schemas.empty() || !s_.schemas.empty();
    if (entry.columns.empty() || (!has_schemas && !sent_by_leaves)) return {};
    return invalid_argument(
               fmt::format("cannot use column list for relation \"{}.{}\" in publication \"{}\"",
                           w_.data().schema(t.schema)->name, t.name, p_.name))
        .with_detail(fmt::format(
            "Column lists cannot be specified {}.",
            has_schemas ? "in publications containing FOR TABLES IN SCHEMA elements"
                        : "for partitioned tables when publish_via_partition_root is false"));
  }

  Status add_table(const TableDescriptor& seen, PublicationEntry entry) {
    const TablePtr now = w_.data().table(seen.oid);
    if (now == nullptr || encode(now->columns) != encode(seen.columns))
      return changed_since_analysis();
    RETURN_IF_ERROR(check_limits(*now, entry));
    RETURN_IF_ERROR(rights_.require_owner(w_.data(), now->oid));
    if (entry_in(p_, *now) != nullptr) return listed_already("relation", now->name);
    ASSIGN_OR_RETURN(entry.oid, w_.allocate_oid());
    entry.publication = p_.oid;
    TableDescriptor t = *now;
    t.publications.push_back(std::move(entry));
    return w_.put(std::move(t));
  }

  Status drop_table(Oid table) {
    if (w_.data().table(table) == nullptr) return changed_since_analysis();
    TableDescriptor t = *w_.data().table(table);
    if (std::erase_if(t.publications, [&](const auto& e) { return e.publication == p_.oid; }) == 0)
      return ddl_error(sqlstate::kUndefinedObject,
                       "relation \"" + t.name + "\" is not part of the publication");
    return w_.put(std::move(t));
  }

  Result<Oid> schema_named(const std::string& name) const {
    if (const SchemaDescriptor* schema = w_.data().schema(c_.database, name)) return schema->oid;
    return ddl_error(sqlstate::kInvalidSchemaName, "schema \"" + name + "\" does not exist");
  }

  Status add_schema(const std::string& name) {
    if (is_system_schema(name) || is_temporary_schema(name))
      return invalid_argument("cannot add schema \"" + name + "\" to publication")
          .with_detail(is_system_schema(name)
                           ? "This operation is not supported for system schemas."
                           : "Temporary schemas cannot be replicated.");
    ASSIGN_OR_RETURN(const Oid schema, schema_named(name));
    for (const TablePtr& t : listed_tables())
      if (!entry_in(p_, *t)->columns.empty())
        return invalid_argument("cannot add schema to publication \"" + p_.name + "\"")
            .with_detail(
                "Schemas cannot be added if any tables that specify a column list are already part "
                "of the publication.");
    if (p_.has_schema(schema)) return listed_already("schema", name);
    ASSIGN_OR_RETURN(const Oid oid, w_.allocate_oid());
    p_.schemas.push_back({oid, schema});
    return {};
  }

  CatalogWriter& w_;
  DdlContext& c_;
  const PublicationStatement& s_;
  const Rights rights_;
  PublicationDescriptor p_;
};

// --- writes beside schema changes ---

struct WrittenTable {
  TablePtr old, now;    // before the transaction, and after it unless it is dropped
  uint8_t actions = 0;  // publishes

  bool rewritten() const { return now != nullptr && is_rewritten(*old, *now); }
};

uint8_t actions_in(const UsageRow& row) {
  return static_cast<uint8_t>((row.get(Use::kInserted) > 0 ? publishes::kInsert : 0) |
                              (row.get(Use::kUpdated) > 0 ? publishes::kUpdate : 0) |
                              (row.get(Use::kDeleted) > 0 ? publishes::kDelete : 0));
}

// Whether the new replica identity tells apart the rows as they were before the transaction.
bool identifies_old_rows(const WrittenTable& t) {
  const auto is_sent = [&](const IndexColumn& c) {
    return c.column != 0 && is_in_identity(*t.now, c.column) && t.old->column(c.column)->not_null;
  };
  return has_full_identity(*t.now) ||
         std::ranges::any_of(t.old->indexes, [&](const IndexDescriptor& index) {
           return index.unique && index.state == SchemaState::kPublic && !index.partial() &&
                  !index.columns.empty() && std::ranges::all_of(index.columns, is_sent);
         });
}

// Whether writes that belong to the stream of `root` may have gone with the partition or its storage.
bool root_misses_writes(const CatalogData& data, const PublicationDescriptor& p,
                        const TableDescriptor& root, const WrittenTable& t) {
  const TablePtr root_now = data.table(root.oid);
  const TablePtr named = published_as(data, p, root_now);
  if (named == nullptr || root_now->truncations.count != root.truncations.count) return false;
  return published_as(data, p, t.now) != named || t.now->storage != t.old->storage;
}

// Whether `p` now sends the table under a new root, though subscribers may have it by another name.
bool gets_new_root(const CatalogWriter& w, const PublicationDescriptor& p, const WrittenTable& t) {
  const TablePtr root = published_as(w.data(), p, t.now);
  const PublicationPtr before = object_as<PublicationDescriptor>(w.published().object(p.oid));
  if (root == nullptr || root == t.now || before == nullptr) return false;
  const TablePtr named = published_as(w.published(), *before, t.old);
  if (named != nullptr && named->oid == root->oid) return false;
  return std::ranges::any_of(publications_in(w.published(), p.parent), [&](const auto& other) {
    return (other->actions & t.actions) != 0 && published_as(w.published(), *other, t.old);
  });
}

// In words for the refusal. Empty: there is none.
std::string_view change_hiding_writes(const CatalogWriter& w, const PublicationDescriptor& p,
                                      const WrittenTable& t) {
  if (gets_new_root(w, p, t)) return "lets a published table be sent via another root";
  if (t.actions == publishes::kTruncate) return {};
  const bool is_published = published_as(w.data(), p, t.now) != nullptr;
  if (is_published && t.rewritten()) return "rewrites a published table";
  const PublicationPtr before = object_as<PublicationDescriptor>(w.published().object(p.oid));
  if (before == nullptr) return {};
  const TablePtr named = published_as(w.published(), *before, t.old);
  const int sent = t.actions & p.actions;
  if (named == nullptr || sent == 0) return {};
  if (named != t.old && root_misses_writes(w.data(), p, *named, t))
    return "detaches, drops or truncates a partition that is published via its root";
  if (!is_published || t.now->storage != t.old->storage) return {};
  for (const uint8_t action : {publishes::kUpdate, publishes::kDelete})
    if ((sent & action) != 0 &&
        !(identifies_old_rows(t) && check_identity_for(action, w.data(), t.now).ok()))
      return "changes how the rows of a published table are identified";
  return {};
}

Status check_publications(const CatalogWriter& w, Oid database, const WrittenTable& t) {
  for (const PublicationPtr& p : publications_in(w.data(), database))
    if (const std::string_view change = change_hiding_writes(w, *p, t); !change.empty())
      return unimplemented(fmt::format("a transaction that both {} and writes to it", change))
          .with_detail(fmt::format("Table \"{}\" is in publication \"{}\".", t.old->name, p->name))
          .with_hint("Commit the schema change and the rows separately.");
  return {};
}

}  // namespace

Status change_publication(CatalogWriter& w, DdlContext& c, const PublicationStatement& s) {
  return PublicationChanger(w, c, s).run();
}

Status settle_written_tables(CatalogWriter& w, const std::vector<UsageRow>& usage,
                             const std::function<bool(Oid table)>& is_recorded,
                             const std::function<bool(Oid table)>& is_recorded_late) {
  for (const Oid oid : w.changed_objects()) {
    const WrittenTable t{w.published().table(oid), w.data().table(oid), publishes::kTruncate};
    if (t.old != nullptr && t.now != nullptr && !is_recorded(oid) && !is_recorded_late(oid) &&
        t.old->truncations.count != t.now->truncations.count)
      RETURN_IF_ERROR(check_publications(w, w.data().schema(t.now->schema)->database, t));
  }
  for (const UsageRow& row : usage) {
    WrittenTable t{w.published().table(row.object), w.data().table(row.object), actions_in(row)};
    if (t.old == nullptr || t.actions == 0 || is_recorded(row.object)) continue;
    if (!is_recorded_late(row.object)) RETURN_IF_ERROR(check_publications(w, row.database, t));
    if (!t.rewritten() || !unpublishable_kind(w.data(), *t.now).empty()) continue;
    TableDescriptor truncated = *t.now;
    truncated.truncations = {truncated.truncations.count + 1};
    RETURN_IF_ERROR(w.put(std::move(truncated)));
  }
  return {};
}

}  // namespace quorate::sql
