#include "sql/analyze/access/access_analyzer.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/access/access_statement.h"
#include "sql/analyze/access/member_grants.h"
#include "sql/analyze/large_object.h"
#include "sql/analyze/options.h"
#include "sql/analyze/routine/statement.h"
#include "sql/catalog/language.h"
#include "sql/catalog/tablespace.h"
#include "values/types/text_io.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

constexpr std::pair<std::string_view, bool RoleDescriptor::*> kRoleFlags[] = {
    {"superuser", &RoleDescriptor::superuser},    {"inherit", &RoleDescriptor::inherit},
    {"createrole", &RoleDescriptor::create_role}, {"createdb", &RoleDescriptor::create_database},
    {"canlogin", &RoleDescriptor::login},         {"isreplication", &RoleDescriptor::replication},
    {"bypassrls", &RoleDescriptor::bypass_rls}};

struct Grantable {
  PgQuery__ObjectType type;
  AclKind kind;
  const char* noun;
};
constexpr Grantable kGrantables[] = {
    {PG_QUERY__OBJECT_TYPE__OBJECT_TABLE, AclKind::kTable, "relation"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE, AclKind::kSequence, "sequence"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA, AclKind::kSchema, "schema"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE, AclKind::kDatabase, "database"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION, AclKind::kRoutine, "function"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE, AclKind::kRoutine, "procedure"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_ROUTINE, AclKind::kRoutine, "routine"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR, AclKind::kRoutine, "operator"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_OPCLASS, AclKind::kRoutine, "operator class"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE, AclKind::kRoutine, "aggregate"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_LANGUAGE, AclKind::kLanguage, "language"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_TABLESPACE, AclKind::kTablespace, "tablespace"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_LARGEOBJECT, AclKind::kLargeObject, "large object"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_TYPE, AclKind::kType, "type"},
    {PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN, AclKind::kType, "domain"}};

const Grantable* grantable(PgQuery__ObjectType type) {
  for (const Grantable& g : kGrantables)
    if (g.type == type) return &g;
  return nullptr;
}

Status bad_grant(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kInvalidGrantOperation);
}

Result<int32_t> connection_limit_of(const Node* n) {
  if (n == nullptr) return -1;
  if (n->node_case != PG_QUERY__NODE__NODE_INTEGER)
    return invalid_argument("connection_limit requires an integer value", sqlstate::kSyntaxError);
  if (n->integer->ival >= -1) return n->integer->ival;
  return invalid_argument("invalid connection limit: " + std::to_string(n->integer->ival));
}

class AccessAnalyzer {
 public:
  AccessAnalyzer(const ParsedStatement& parsed, Analyzer& a)
      : parsed_(parsed), a_(a), context_(a.context()) {}

  Result<std::optional<Ddl>> run() {
    RETURN_IF_ERROR(dispatch(*parsed_.node()));
    if (!out_) return std::optional<Ddl>();
    out_->named = std::move(named_);
    return std::optional<Ddl>(AccessChange{out_});
  }

  // Null for other statements.
  Result<std::shared_ptr<LargeObjectOrder>> large_object_order() {
    constexpr auto kLargeObject = PG_QUERY__OBJECT_TYPE__OBJECT_LARGEOBJECT;
    const Node& n = *parsed_.node();
    std::shared_ptr<LargeObjectOrder> out;
    const auto begin = [&](LargeObjectOrder::Kind kind, const Node* object) {
      out = std::make_shared<LargeObjectOrder>();
      out->kind = kind;
      return object != nullptr ? add_large_object(*object, &out->change) : Status();
    };
    if (n.node_case == PG_QUERY__NODE__NODE_GRANT_STMT && n.grant_stmt->objtype == kLargeObject) {
      RETURN_IF_ERROR(begin(LargeObjectOrder::Kind::kPrivileges, nullptr));
      RETURN_IF_ERROR(grant(*n.grant_stmt, &out->change));
    } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_OWNER_STMT &&
               n.alter_owner_stmt->object_type == kLargeObject) {
      RETURN_IF_ERROR(begin(LargeObjectOrder::Kind::kOwner, n.alter_owner_stmt->object));
      ASSIGN_OR_RETURN(out->owner, role(*n.alter_owner_stmt->newowner));
    } else if (n.node_case == PG_QUERY__NODE__NODE_COMMENT_STMT &&
               n.comment_stmt->objtype == kLargeObject) {
      RETURN_IF_ERROR(begin(LargeObjectOrder::Kind::kComment, n.comment_stmt->object));
      out->comment = text_of(n.comment_stmt->comment);
    }
    return out;
  }

 private:
  using Nodes = std::span<Node* const>;
  static Nodes items(const Node* list) { return {list->list->items, list->list->n_items}; }
  const CatalogSnapshot& catalog() const { return *context_.catalog; }

  template <class S>
  S& make() {
    out_ = std::make_shared<AccessStatement>();
    return out_->body.emplace<S>();
  }

  void notice(std::string message, SqlState state = sqlstate::kSuccess) {
    context_.notices.push_back(failed_precondition(std::move(message), state));
  }

  Status dispatch(const Node& n) {
    switch (n.node_case) {
      case PG_QUERY__NODE__NODE_CREATE_ROLE_STMT:
        return create_role(*n.create_role_stmt);
      case PG_QUERY__NODE__NODE_ALTER_ROLE_STMT:
        return alter_role(*n.alter_role_stmt);
      case PG_QUERY__NODE__NODE_DROP_ROLE_STMT:
        return drop_roles(*n.drop_role_stmt);
      case PG_QUERY__NODE__NODE_GRANT_ROLE_STMT:
        return grant_roles(*n.grant_role_stmt);
      case PG_QUERY__NODE__NODE_ALTER_ROLE_SET_STMT:
        return setting(n.alter_role_set_stmt->role, n.alter_role_set_stmt->database,
                       n.alter_role_set_stmt->setstmt);
      case PG_QUERY__NODE__NODE_ALTER_DATABASE_SET_STMT:
        return setting(nullptr, n.alter_database_set_stmt->dbname,
                       n.alter_database_set_stmt->setstmt);
      case PG_QUERY__NODE__NODE_ALTER_DATABASE_STMT:
        return alter_database(*n.alter_database_stmt);
      case PG_QUERY__NODE__NODE_GRANT_STMT:
        return grant(*n.grant_stmt, &make<GrantPrivileges>());
      case PG_QUERY__NODE__NODE_ALTER_DEFAULT_PRIVILEGES_STMT:
        return default_privileges(*n.alter_default_privileges_stmt);
      case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
        return relation_owner(*n.alter_table_stmt);
      case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT: {
        const Grantable* what = grantable(n.alter_owner_stmt->object_type);
        if (what == nullptr) return {};
        auto& out = make<ChangeOwner>();
        RETURN_IF_ERROR(keep(role(*n.alter_owner_stmt->newowner), &out.owner));
        return keep(object(*what, *n.alter_owner_stmt->object), &out.object);
      }
      case PG_QUERY__NODE__NODE_REASSIGN_OWNED_STMT: {
        auto& out = make<ReassignOwned>();
        RETURN_IF_ERROR(
            roles({n.reassign_owned_stmt->roles, n.reassign_owned_stmt->n_roles}, &out.roles));
        return keep(role(*n.reassign_owned_stmt->newrole), &out.owner);
      }
      case PG_QUERY__NODE__NODE_DROP_OWNED_STMT: {
        auto& out = make<DropOwned>();
        out.cascade = n.drop_owned_stmt->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
        return roles({n.drop_owned_stmt->roles, n.drop_owned_stmt->n_roles}, &out.roles);
      }
      case PG_QUERY__NODE__NODE_RENAME_STMT: {
        if (n.rename_stmt->rename_type != PG_QUERY__OBJECT_TYPE__OBJECT_ROLE) return {};
        auto& out = make<RenameRole>();
        out.name = n.rename_stmt->newname;
        return keep(role_named(catalog(), n.rename_stmt->subname), &out.role);
      }
      case PG_QUERY__NODE__NODE_COMMENT_STMT: {
        if (n.comment_stmt->objtype != PG_QUERY__OBJECT_TYPE__OBJECT_ROLE) return {};
        auto& out = make<CommentOnRole>();
        out.text = text_of(n.comment_stmt->comment);
        return keep(role_named(catalog(), string_of(n.comment_stmt->object)), &out.role);
      }
      default:
        return {};
    }
  }

  // --- names ---

  Status keep(const Result<Oid>& found, Oid* out) {
    if (found.ok()) named_.push_back(*out = *found);
    return found.status();
  }

  Result<Oid> role(const PgQuery__RoleSpec& spec) const { return resolve_role(context_, spec); }

  Status roles(Nodes specs, std::vector<Oid>* out) {
    for (const Node* n : specs) RETURN_IF_ERROR(keep(role(*n->role_spec), &out->emplace_back()));
    return {};
  }

  Result<Oid> schema(const std::string& name) const {
    if (const auto* d = catalog().schema(context_.database, name)) return d->oid;
    if (is_system_schema(name)) return unimplemented("changing the privileges of a system schema");
    return not_found("schema \"" + name + "\" does not exist", sqlstate::kInvalidSchemaName);
  }

  Result<Oid> database(const std::string& name) const {
    if (const auto* d = catalog().database(name)) return d->oid;
    return not_found("database \"" + name + "\" does not exist", sqlstate::kInvalidCatalogName);
  }

  Result<Oid> relation(const PgQuery__RangeVar& v, PgQuery__ObjectType type) {
    const std::string in = text_of(v.schemaname), name = v.relname;
    RETURN_IF_ERROR(require_schema_usage(context_, in));
    const auto wrong = [&](const char* what) {
      return a_.fail(sqlstate::kWrongObjectType, "\"" + name + "\" is " + what);
    };
    const Result<TablePtr> table = a_.table_of(v);
    const SequencePtr sequence = table.ok() ? nullptr : find_sequence(context_, in, name);
    if (!table.ok() && !sequence) {
      if (size_t at = 0; a_.table_of_index(v, &at).ok()) return wrong("an index");
      if (context_.system_tables != nullptr &&
          context_.system_tables->find(in.empty() ? "pg_catalog" : in, name))
        return unimplemented("changing the privileges of a system relation");
      return Status(table.status()).with_position(0);
    }
    if (type == PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE && !sequence) return wrong("not a sequence");
    if (type == PG_QUERY__OBJECT_TYPE__OBJECT_VIEW && (sequence || !(*table)->view))
      return wrong("not a view");
    return sequence ? sequence->oid : (*table)->oid;
  }

  Result<Oid> type(const Grantable& what, const Node& names) {
    PgQuery__TypeName name = PG_QUERY__TYPE_NAME__INIT;
    name.names = names.list->items;
    name.n_names = names.list->n_items;
    name.location = name.typemod = -1;
    ASSIGN_OR_RETURN(const Type found, a_.type_name(name));
    if (what.type == PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN && !is_domain(found.oid))
      return a_.fail(sqlstate::kWrongObjectType,
                     std::string("\"") + format_type(found.oid) + "\" is not a domain");
    const auto defined = find_securable(catalog(), defining_object(found.oid));
    if (defined && defined->kind == AclKind::kType && !is_user_array(found.oid))
      return defined->oid;
    if (element_type(found.oid) != 0)
      return bad_grant("cannot set privileges of array types")
          .with_hint("Set the privileges of the element type instead.");
    return unimplemented("changing the owner or privileges of this type");
  }

  Result<Oid> object(const Grantable& what, const Node& n) {
    switch (what.kind) {
      case AclKind::kSchema:
        return schema(string_of(&n));
      case AclKind::kDatabase:
        return database(string_of(&n));
      case AclKind::kTablespace: {
        ASSIGN_OR_RETURN(const TablespacePtr t, tablespace_named(catalog(), string_of(&n)));
        return t->oid;
      }
      case AclKind::kLanguage:
        return unimplemented("ALTER LANGUAGE");
      case AclKind::kType:
        return type(what, n);
      case AclKind::kRoutine: {
        ASSIGN_OR_RETURN(const RoutinePtr r, analyze_routine_name(n, what.type, a_));
        return r->oid;
      }
      default:
        return relation(*n.range_var, what.type);
    }
  }

  // --- roles ---

  Status role_options(Nodes options, DefineRole* out) {
    std::set<std::string> seen;
    for (const Node* n : options) {
      const std::string name = n->def_elem->defname;
      const Node* arg = n->def_elem->arg;
      if (!seen.insert(name).second)
        return a_.fail(sqlstate::kSyntaxError, "conflicting or redundant options",
                       n->def_elem->location);
      for (const auto& [word, flag] : kRoleFlags)
        if (word == name) out->flags.emplace_back(flag, arg->boolean->boolval != 0);
      if (name == "password") {
        out->password = string_of(arg);
        if (arg != nullptr && out->password->empty())
          notice("empty string is not a valid password, clearing password");
      } else if (name == "connectionlimit") {
        ASSIGN_OR_RETURN(out->connection_limit, connection_limit_of(arg));
      } else if (name == "validUntil") {
        ASSIGN_OR_RETURN(const Datum until, input_text(Type{oid::kTimestamptz, -1}, string_of(arg),
                                                       context_.io ? *context_.io : IoContext()));
        out->valid_until = until.as_int();
      }
      if (name == "sysid") notice("SYSID can no longer be specified");
      if (name == "addroleto") RETURN_IF_ERROR(roles(items(arg), &out->in_roles));
      if (name == "rolemembers") RETURN_IF_ERROR(roles(items(arg), &out->members));
      if (name == "adminmembers") RETURN_IF_ERROR(roles(items(arg), &out->admins));
    }
    return {};
  }

  Status create_role(const PgQuery__CreateRoleStmt& s) {
    auto& out = make<DefineRole>();
    out.name = s.role;
    out.flags.emplace_back(&RoleDescriptor::login,
                           s.stmt_type == PG_QUERY__ROLE_STMT_TYPE__ROLESTMT_USER);
    return role_options({s.options, s.n_options}, &out);
  }

  Status alter_role(const PgQuery__AlterRoleStmt& s) {
    DefineRole out;
    RETURN_IF_ERROR(role_options({s.options, s.n_options}, &out));
    RETURN_IF_ERROR(keep(role(*s.role), &out.role));
    if (s.n_options == 1 && !out.members.empty())  // ALTER GROUP
      make<GrantRoles>() = {s.action > 0, false, {out.role}, out.members, context_.role};
    else
      make<DefineRole>() = std::move(out);
    return {};
  }

  Status drop_roles(const PgQuery__DropRoleStmt& s) {
    auto& out = make<DropRoles>();
    out.if_exists = s.missing_ok != 0;
    for (const Node* n : Nodes(s.roles, s.n_roles)) {
      if (n->role_spec->roletype != PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CSTRING)
        return invalid_argument("cannot use special role specifier in DROP ROLE");
      out.names.emplace_back(n->role_spec->rolename);
    }
    return {};
  }

  Status grant_roles(const PgQuery__GrantRoleStmt& s) {
    auto& out = make<GrantRoles>();
    out.grant = s.is_grant != 0;
    out.admin = s.admin_opt != 0;
    out.grantor = context_.role;
    if (s.grantor != nullptr) RETURN_IF_ERROR(keep(role(*s.grantor), &out.grantor));
    RETURN_IF_ERROR(roles({s.grantee_roles, s.n_grantee_roles}, &out.members));
    for (const Node* n : Nodes(s.granted_roles, s.n_granted_roles)) {
      if (n->access_priv->n_cols > 0)
        return bad_grant("column names cannot be included in GRANT/REVOKE ROLE");
      RETURN_IF_ERROR(
          keep(role_named(catalog(), n->access_priv->priv_name), &out.roles.emplace_back()));
    }
    return {};
  }

  Status setting(const PgQuery__RoleSpec* who, const std::string& where,
                 PgQuery__VariableSetStmt* set) {
    auto& out = make<StoreSetting>();
    if (who == nullptr && where.empty()) return unimplemented("ALTER ROLE ALL without IN DATABASE");
    if (set->kind == PG_QUERY__VARIABLE_SET_KIND__VAR_SET_MULTI)
      return unimplemented("a stored SET TRANSACTION");
    if (who != nullptr) RETURN_IF_ERROR(keep(role(*who), &out.role));
    if (!where.empty()) RETURN_IF_ERROR(keep(database(where), &out.database));
    out.name = text_of(set->name);
    Node node = *parsed_.node();
    node.node_case = PG_QUERY__NODE__NODE_VARIABLE_SET_STMT;
    node.variable_set_stmt = set;
    ASSIGN_OR_RETURN(const Statement inner, analyze_statement(parsed_.inner(&node), context_));
    out.values = std::get<SetStatement>(inner.body).values;
    return {};
  }

  Status alter_database(const PgQuery__AlterDatabaseStmt& s) {
    auto& out = make<AlterDatabase>();
    for (const Node* n : Nodes(s.options, s.n_options)) {
      const std::string name = n->def_elem->defname;
      if (name == "connection_limit") {
        ASSIGN_OR_RETURN(out.connection_limit, connection_limit_of(n->def_elem->arg));
      } else if (name == "allow_connections") {
        ASSIGN_OR_RETURN(out.allow_connections, bool_option(*n->def_elem));
      } else if (name == "is_template") {
        ASSIGN_OR_RETURN(out.is_template, bool_option(*n->def_elem));
      } else if (name == "tablespace" && !string_of(n->def_elem->arg).empty()) {
        out.tablespace = string_of(n->def_elem->arg);
      } else {
        return unimplemented("ALTER DATABASE ... " + name);
      }
    }
    return keep(database(s.dbname), &out.database);
  }

  // --- privileges and owners ---

  Status privileges(const PgQuery__GrantStmt& s, const Grantable& what, GrantPrivileges* out) {
    const bool defaults = s.targtype == PG_QUERY__GRANT_TARGET_TYPE__ACL_TARGET_DEFAULTS;
    uint32_t valid = all_privileges(what.kind);
    if (what.kind == AclKind::kTable && !defaults) valid |= privilege::kOfSequence;
    out->all = s.n_privileges == 0;
    if (out->all) out->privileges = valid;
    for (const Node* n : Nodes(s.privileges, s.n_privileges)) {
      const std::string name = text_of(n->access_priv->priv_name);
      const Nodes columns(n->access_priv->cols, n->access_priv->n_cols);
      if (name == "rule") continue;  // obsolete
      if (!columns.empty() && defaults)
        return bad_grant("default privileges cannot be set for columns");
      if (!columns.empty() && what.kind != AclKind::kTable)
        return bad_grant("column privileges are only valid for relations");
      const uint32_t bits = name.empty() ? privilege::kOfColumn : privilege_named(name);
      if (bits == 0)
        return a_.fail(sqlstate::kSyntaxError, "unrecognized privilege type \"" + name + "\"");
      if (bits & ~(columns.empty() ? valid : privilege::kOfColumn))
        return bad_grant(
            std::string("invalid privilege type ")
                .append(bits == privilege::kTemporary ? "TEMP" : privilege_name(bits)) +
            " for " + (columns.empty() ? what.noun : "column"));
      if (columns.empty()) out->privileges |= bits;
      for (const Node* column : columns) out->columns[string_of(column)] |= bits;
    }
    return {};
  }

  Status all_in_schema(const Grantable& what, const std::string& name, std::vector<Oid>* out) {
    RETURN_IF_ERROR(require_schema_usage(context_, name));
    ASSIGN_OR_RETURN(const Oid in, schema(name));
    const bool by_noun =
        what.kind == AclKind::kRoutine && what.type != PG_QUERY__OBJECT_TYPE__OBJECT_ROUTINE;
    for (const Securable& o : securables_in(catalog(), context_.database))
      if (o.schema == in && o.kind == what.kind && (!by_noun || o.noun == what.noun))
        RETURN_IF_ERROR(keep(o.oid, &out->emplace_back()));
    return {};
  }

  Status add_object(const Grantable& what, const Node& n, GrantPrivileges* out) {
    const Result<Oid> found = object(what, n);
    const SqlState state = found.status().sqlstate();
    const bool may_be_member =
        !found.ok() && out->grant && state != sqlstate::kInsufficientPrivilege &&
        state != sqlstate::kWrongObjectType && state != sqlstate::kAmbiguousFunction;
    const auto member = may_be_member ? granted_member(a_, what.kind, n) : std::nullopt;
    if (!member) return keep(found, &out->objects.emplace_back());
    if (!member->open_to_all || out->option)
      notice("no privileges were granted for \"" + member->name + "\"",
             sqlstate::kPrivilegeNotGranted);
    return {};
  }

  // The grammar takes a number above the range of integer for a float.
  static Status add_large_object(const Node& n, GrantPrivileges* out) {
    const std::string text = n.node_case == PG_QUERY__NODE__NODE_INTEGER
                                 ? std::to_string(n.integer->ival)
                                 : std::string(n.float_->fval);
    ASSIGN_OR_RETURN(const Datum number, input_text(Type{oid::kOid, -1}, text, IoContext()));
    out->objects.push_back(static_cast<Oid>(number.as_int()));
    return {};
  }

  Status grant(const PgQuery__GrantStmt& s, GrantPrivileges* out) {
    const Grantable* what = grantable(s.objtype);
    if (what == nullptr)
      return unimplemented(std::string(parsed_.tag()) + " on this kind of object");
    out->grant = s.is_grant != 0;
    out->option = s.grant_option != 0;
    out->cascade = s.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
    out->kind = what->kind;
    if (s.grantor != nullptr) {
      ASSIGN_OR_RETURN(const Oid grantor, role(*s.grantor));
      if (grantor != context_.role)
        return a_.fail(sqlstate::kFeatureNotSupported, "grantor must be current user");
    }
    for (const Node* n : Nodes(s.objects, s.n_objects)) {
      if (everyone_has_it(context_, s, *n)) continue;
      if (s.targtype == PG_QUERY__GRANT_TARGET_TYPE__ACL_TARGET_ALL_IN_SCHEMA)
        RETURN_IF_ERROR(all_in_schema(*what, string_of(n), &out->objects));
      else if (what->kind == AclKind::kLargeObject)
        RETURN_IF_ERROR(add_large_object(*n, out));
      else if (what->kind == AclKind::kLanguage)
        out->languages.push_back(string_of(n));
      else
        RETURN_IF_ERROR(add_object(*what, *n, out));
    }
    for (const Node* n : Nodes(s.grantees, s.n_grantees)) {
      Oid& grantee = out->grantees.emplace_back();
      if (n->role_spec->roletype != PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC)
        RETURN_IF_ERROR(keep(role(*n->role_spec), &grantee));
      else if (out->grant && out->option)
        return bad_grant("grant options can only be granted to roles");
    }
    RETURN_IF_ERROR(privileges(s, *what, out));
    if (s.targtype == PG_QUERY__GRANT_TARGET_TYPE__ACL_TARGET_ALL_IN_SCHEMA && !out->grant)
      for (const Node* n : Nodes(s.objects, s.n_objects))
        RETURN_IF_ERROR(check_spares_extensions(*what, string_of(n), *out));
    return {};
  }

  // PUBLIC can't lose the use of an extension's members (docs/decisions/0121).
  Status check_spares_extensions(const Grantable& what, const std::string& name,
                                 const GrantPrivileges& revoke) {
    if (revoke.option || what.type == PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE ||
        (revoke.privileges & (privilege::kExecute | privilege::kSelect)) == 0 ||
        std::ranges::count(revoke.grantees, Oid{0}) == 0)
      return {};
    ASSIGN_OR_RETURN(const Oid in, schema(name));
    const std::string_view extension = extension_with_members(context_, in, what.kind);
    if (extension.empty()) return {};
    return unimplemented(
               fmt::format("revoking the members of extension \"{}\" from PUBLIC", extension))
        .with_hint(
            "Move the extension to a schema of its own with ALTER EXTENSION ... SET SCHEMA, and "
            "grant USAGE on that schema only to the roles that need it.");
  }

  Status default_privileges(const PgQuery__AlterDefaultPrivilegesStmt& s) {
    auto& out = make<AlterDefaultPrivileges>();
    RETURN_IF_ERROR(grant(*s.action, &out.change));
    for (const Node* n : Nodes(s.options, s.n_options)) {
      if (text_of(n->def_elem->defname) == "roles") {
        RETURN_IF_ERROR(roles(items(n->def_elem->arg), &out.roles));
        continue;
      }
      for (const Node* name : items(n->def_elem->arg))
        RETURN_IF_ERROR(keep(schema(string_of(name)), &out.schemas.emplace_back()));
      if (out.change.kind == AclKind::kSchema)
        return bad_grant("cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
    }
    if (out.roles.empty()) out.roles.push_back(context_.role);
    if (out.schemas.empty()) out.schemas.push_back(0);
    return {};
  }

  Status relation_owner(const PgQuery__AlterTableStmt& s) {
    if (s.n_cmds != 1 || s.cmds[0]->alter_table_cmd->newowner == nullptr) return {};
    if (!grantable(s.objtype) && s.objtype != PG_QUERY__OBJECT_TYPE__OBJECT_VIEW) return {};
    auto& out = make<ChangeOwner>();
    const Result<Oid> found = relation(*s.relation, s.objtype);
    if (s.missing_ok && found.status().sqlstate() == sqlstate::kUndefinedTable) {
      notice(std::string("relation \"") + s.relation->relname + "\" does not exist, skipping");
      return {};
    }
    RETURN_IF_ERROR(keep(found, &out.object));
    return keep(role(*s.cmds[0]->alter_table_cmd->newowner), &out.owner);
  }

  const ParsedStatement& parsed_;
  Analyzer& a_;
  AnalyzeContext& context_;
  std::shared_ptr<AccessStatement> out_;
  std::vector<Oid> named_;
};

}  // namespace

Result<Oid> resolve_role(const AnalyzeContext& context, const PgQuery__RoleSpec& role) {
  switch (role.roletype) {
    case PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CSTRING:
      return role_named(*context.catalog, role.rolename);
    case PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC:
      return not_found("role \"public\" does not exist");
    case PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_SESSION_USER:
      return context.session_role;
    default:
      return context.role;
  }
}

Result<std::optional<LargeObjectStatement>> analyze_large_object_statement(
    const ParsedStatement& parsed, Analyzer& analyzer) {
  ASSIGN_OR_RETURN(auto order, AccessAnalyzer(parsed, analyzer).large_object_order());
  return order ? std::optional(LargeObjectStatement{std::move(order)}) : std::nullopt;
}

Result<std::optional<Ddl>> analyze_access(const ParsedStatement& parsed, Analyzer& analyzer) {
  return AccessAnalyzer(parsed, analyzer).run();
}

}  // namespace quorate::sql
