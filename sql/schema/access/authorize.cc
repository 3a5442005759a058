// What each DDL statement asks of a role that is no superuser.
#include "sql/catalog/extension.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/policies.h"
#include "sql/schema/access/steps.h"
#include "sql/schema/changes.h"
#include "sql/schema/needed_tables.h"
#include "sql/schema/routines.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

class Authorizer {
 public:
  Authorizer(const CatalogData& data, const DdlContext& c)
      : data_(data), c_(c), rights_(rights_in(data, c)) {}

  template <class WithoutRule>
  Status operator()(const WithoutRule&) const {
    return no_rule();
  }

  Status operator()(const AccessChange&) const { return {}; }         // its steps check
  Status operator()(const ChangeTablespace&) const { return {}; }     // likewise
  Status operator()(const ChangeStatistics&) const { return {}; }     // likewise
  Status operator()(const SearchChange&) const { return {}; }         // likewise
  Status operator()(const CollationChange&) const { return {}; }      // likewise
  Status operator()(const PublicationChange&) const { return {}; }    // likewise
  Status operator()(const ReplaceSubscription&) const { return {}; }  // likewise
  Status operator()(const DropTemporary&) const { return {}; }
  Status operator()(const ChangePolicy& s) const { return authorize_policy_change(data_, c_, s); }
  Status operator()(const RoutineChange& s) const {
    return authorize_routine_change(data_, c_, *s.statement);
  }

  Status operator()(const CreateTable& s) const {
    RETURN_IF_ERROR(create_in(s.name));
    if (s.partition_of) RETURN_IF_ERROR(own(s.partition_of->parent));
    for (const TablePtr& parent : s.parents) RETURN_IF_ERROR(own(parent->oid));
    for (const LikeSource& like : s.likes)
      RETURN_IF_ERROR(need(like.table->oid, privilege::kSelect));
    for (const ColumnDefinition& column : s.columns) RETURN_IF_ERROR(use_type(column.type.oid));
    for (const ForeignKeyDefinition& key : s.foreign_keys) RETURN_IF_ERROR(refer(key));
    return {};
  }

  Status operator()(const CreateView& s) const {
    RETURN_IF_ERROR(create_in(s.name));
    const auto schema = creation_schema(data_, c_, s.name);
    const TablePtr old =
        s.replace && schema.ok() ? data_.table((*schema)->oid, s.name.name) : nullptr;
    return old ? own(old->oid) : Status();
  }

  Status operator()(const CreateIndex& s) const {
    RETURN_IF_ERROR(own_relation(s.table));
    return create_beside(s.table);
  }

  Status operator()(const CreateSequence& s) const {
    RETURN_IF_ERROR(create_in(s.name));
    return link(s.options, c_.role);
  }

  Status operator()(const AlterSequence& s) const {
    RETURN_IF_ERROR(own_relation(s.name));
    const SequencePtr sequence = lookup_sequence(data_, c_, s.name);
    return sequence ? link(s.options, sequence->ownership.owner) : Status();
  }

  Status operator()(const AlterTable& s) const {
    RETURN_IF_ERROR(own_relation(s.name));
    if (s.partition && s.partition->kind <= PartitionCommand::Kind::kAttachIndex)
      RETURN_IF_ERROR(own_relation(s.partition->name));
    for (const AlterAction& action : s.actions) {
      if (const auto* a = std::get_if<SetColumnType>(&action))
        RETURN_IF_ERROR(use_type(a->type.oid));
      if (const auto* a = std::get_if<AddColumn>(&action)) {
        RETURN_IF_ERROR(use_type(a->column.type.oid));
        for (const ForeignKeyDefinition& key : a->foreign_keys) RETURN_IF_ERROR(refer(key));
      }
      if (const auto* a = std::get_if<AddConstraint>(&action))
        if (const auto* key = std::get_if<ForeignKeyDefinition>(&a->constraint))
          RETURN_IF_ERROR(refer(*key));
    }
    return {};
  }

  // For a trusted extension, CREATE on the database is enough.
  Status operator()(const ChangeExtension& s) const {
    for (const std::string& name : s.names) {
      const ExtensionInfo* info = find_extension(name);
      const ObjectPtr installed = installed_extension(data_, c_.database, name);
      if (s.kind != ChangeExtension::Kind::kCreate) {
        if (installed && !rights_.acts_as(installed->ownership.owner))
          return denied("must be owner of extension " + name);
        if (installed && s.kind == ChangeExtension::Kind::kSetSchema)
          return create_in({"", s.schema, name});
      } else if (info != nullptr && !info->always_installed() && !installed &&
                 (!info->trusted || !need(c_.database, privilege::kCreate).ok())) {
        return denied("permission denied to create extension \"" + name + "\"")
            .with_hint(
                info->trusted
                    ? "Must have CREATE privilege on current database to create this extension."
                    : "Must be superuser to create this extension.");
      }
    }
    return {};
  }

  Status operator()(const CreateType& s) const {
    RETURN_IF_ERROR(create_in(s.name));
    if (s.range && !s.range->multirange.name.empty())
      RETURN_IF_ERROR(create_in(s.range->multirange));
    return s.base ? use_type(s.base->oid) : Status();
  }

  Status operator()(const AlterType& s) const {
    RETURN_IF_ERROR(own(defining_object(s.type)));
    return s.action == AlterType::Action::kSetSchema ? need(schema(s.text), privilege::kCreate)
                                                     : Status();
  }

  Status operator()(const Truncate& s) const {
    for (const ObjectName& name : s.names) RETURN_IF_ERROR(look_in(name));
    const std::vector<Oid> tables = tables_of(data_, c_, s);
    std::set<Oid> below_named;  // the privilege on a parent covers these
    for (size_t i = 0; i < s.names.size(); ++i) {
      const TablePtr named = lookup_table(data_, c_, s.names[i]);
      for (const TablePtr& t : truncated_with(data_, s, i, named))
        if (t->oid != named->oid) below_named.insert(t->oid);
    }
    for (Oid table : tables) {
      if (!std::ranges::binary_search(tables, data_.table(table)->partition_of) &&
          !below_named.contains(table))
        RETURN_IF_ERROR(need(table, privilege::kTruncate));
      if (!s.restart_identity) continue;
      for (const SequencePtr& sequence : data_.owned_sequences(table))
        RETURN_IF_ERROR(own(sequence->oid));
    }
    return {};
  }

  Status operator()(const DropObjects& s) const {
    using Kind = decltype(s.kind);
    const bool relations = s.kind == Kind::kTable || s.kind == Kind::kView ||
                           s.kind == Kind::kMaterializedView || s.kind == Kind::kIndex ||
                           s.kind == Kind::kSequence;
    if (!relations && s.kind != Kind::kSchema) return no_rule();
    for (const ObjectName& name : s.names)
      RETURN_IF_ERROR(relations ? own_relation(name, true) : own(schema(name.name)));
    for (Oid oid : s.objects) {
      const auto object = find_securable(data_, oid);
      if (object && (object->schema == 0 || !own(object->schema).ok())) RETURN_IF_ERROR(own(oid));
    }
    return {};
  }

  Status operator()(const Rename& s) const {
    using Kind = Rename::Kind;
    RETURN_IF_ERROR(own_named(s));
    if (s.moves) return need(schema(s.new_name), privilege::kCreate);
    if (s.kind == Kind::kSchema) return need(c_.database, privilege::kCreate);
    if (s.kind == Kind::kDatabase)
      return creates_databases() ? Status() : denied("permission denied to rename database");
    return s.kind == Kind::kColumn || s.kind == Kind::kConstraint ? Status()
                                                                  : create_beside(s.name);
  }

  Status operator()(const RefreshView& s) const { return own_relation(s.name); }
  Status operator()(const Comment& s) const { return own_named(s); }
  Status operator()(const CreateSchema&) const { return need(c_.database, privilege::kCreate); }
  Status operator()(const DropDatabase& s) const { return own(database(s.name)); }
  Status operator()(const CreateDatabase&) const {
    return creates_databases() ? Status() : denied("permission denied to create database");
  }

 private:
  static Status no_rule() { return denied("must be superuser to run this statement"); }
  Status own(Oid object) const { return rights_.require_owner(data_, object); }
  Status need(Oid object, uint32_t privileges) const {
    return rights_.require(data_, object, privileges);
  }
  Status look_in(const ObjectName& name) const {
    return need(schema(name.schema), privilege::kUsage);
  }

  Status use_type(Oid type) const {
    const auto defined = find_securable(data_, defining_object(type));
    return defined && defined->kind == AclKind::kType ? need(defined->oid, privilege::kUsage)
                                                      : Status();
  }

  bool creates_databases() const {
    return access_steps::has_attribute(data_, c_, &RoleDescriptor::create_database);
  }

  Oid schema(const std::string& name) const {
    const SchemaDescriptor* d = data_.schema(c_.database, name);
    return d != nullptr ? d->oid : 0;
  }

  Oid database(const std::string& name) const {
    const DatabaseDescriptor* d = data_.database(name);
    return d != nullptr ? d->oid : 0;
  }

  // All that the name may stand for: each kind is looked up along the whole search path.
  std::vector<Securable> relations(const ObjectName& name) const {
    std::vector<Securable> out;
    size_t position = 0;
    if (const auto d = lookup_table(data_, c_, name)) out.push_back(*find_securable(data_, d->oid));
    if (const auto d = lookup_sequence(data_, c_, name))
      out.push_back(*find_securable(data_, d->oid));
    if (const auto d = lookup_index(data_, c_, name, &position))
      out.push_back({d->oid, AclKind::kTable, "index", name.name, d->schema, d->ownership});
    return out;
  }

  // The owner of a schema may drop what is in it.
  Status own_relation(const ObjectName& name, bool or_schema = false) const {
    RETURN_IF_ERROR(look_in(name));
    for (const Securable& r : relations(name))
      if (!rights_.acts_as(r.ownership.owner) && !(or_schema && own(r.schema).ok()))
        return denied("must be owner of " + r.noun + " " + r.name);
    return {};
  }

  template <class S>
  Status own_named(const S& s) const {
    using Kind = typename S::Kind;
    if (s.kind == Kind::kSchema) return own(schema(s.name.name));
    if (s.kind == Kind::kDatabase) return own(database(s.name.name));
    for (Kind kind : {Kind::kTable, Kind::kView, Kind::kMaterializedView, Kind::kIndex,
                      Kind::kSequence, Kind::kColumn, Kind::kConstraint})
      if (s.kind == kind) return own_relation(s.name);
    return no_rule();
  }

  Status create_in(const ObjectName& name) const {
    if (name.schema == kTemporaryAlias && !need(c_.database, privilege::kTemporary).ok())
      return denied("permission denied to create temporary tables in database \"" +
                    c_.database_name + "\"")
          .with_position(name.position);
    const auto in = creation_schema(data_, c_, name);
    Status allowed = in.ok() ? need((*in)->oid, privilege::kCreate) : Status();
    if (allowed.ok()) return {};
    return std::move(allowed).with_position(name.position);
  }

  Status create_beside(const ObjectName& name) const {
    for (const Securable& r : relations(name)) RETURN_IF_ERROR(need(r.schema, privilege::kCreate));
    return {};
  }

  Status refer(const ForeignKeyDefinition& key) const {
    RETURN_IF_ERROR(look_in(key.referenced));
    const TablePtr parent = lookup_table(data_, c_, key.referenced);
    if (!parent) return {};
    std::vector<ColumnId> columns;
    for (const std::string& name : key.referenced_columns) {
      const ColumnDescriptor* column = parent->column(std::string_view(name));
      columns.push_back(column != nullptr ? column->id : 0);
    }
    const IndexDescriptor* primary = parent->primary_key();
    if (columns.empty())
      for (const IndexColumn& k : (primary != nullptr ? *primary : parent->indexes[0]).columns)
        columns.push_back(k.column);
    for (ColumnId column : columns)
      if (!(rights_.held(*parent, column) & privilege::kReferences))
        return need(parent->oid, privilege::kReferences);
    return {};
  }

  Status link(const SequenceOptions& options, Oid owner) const {
    const TablePtr t =
        options.owned_by_table ? lookup_table(data_, c_, *options.owned_by_table) : nullptr;
    if (!t || t->ownership.owner == owner) return {};
    return failed_precondition("sequence must have same owner as table it is linked to");
  }

  const CatalogData& data_;
  const DdlContext& c_;
  const Rights rights_;
};

}  // namespace

Status authorize_ddl(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  if (!find_role(data, c.role))
    return not_found("role " + std::to_string(c.role) + " was concurrently dropped");
  if (!rights_in(data, c).superuser()) RETURN_IF_ERROR(std::visit(Authorizer(data, c), ddl));
  if (const auto* s = std::get_if<CreateSchema>(&ddl))
    return access_steps::require_member(data, c, s->owner);
  if (const auto* s = std::get_if<CreateDatabase>(&ddl))
    return access_steps::require_member(data, c, s->owner);
  return {};
}

Status authorize_ddl(CatalogWriter& w, const DdlContext& c, const Ddl& ddl) {
  w.set_creator(c.role);
  return authorize_ddl(w.data(), c, ddl);
}

}  // namespace quorate::sql
