// The statements on policies.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/access/row_security.h"
#include "sql/analyze/query_walk.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/parse/spans.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

PolicyCommand policy_command_named(std::string_view name) {
  if (name == "select") return PolicyCommand::kSelect;
  if (name == "insert") return PolicyCommand::kInsert;
  if (name == "update") return PolicyCommand::kUpdate;
  return name == "delete" ? PolicyCommand::kDelete : PolicyCommand::kAll;
}

// What follows USING or CHECK, with its parentheses.
std::string_view policy_clause_text(std::string_view sql, int keyword) {
  const std::vector<ScannedToken> tokens = scan_tokens(sql);
  for (size_t open = 1;; ++open) {
    if (tokens.at(open).kind != '(') continue;
    const size_t close = closing_parenthesis(tokens, open);
    if (tokens[open - 1].kind == keyword)
      return sql.substr(tokens[open].start, tokens[close].end - tokens[open].start);
    open = close;
  }
}

class PolicyAnalyzer {
 public:
  PolicyAnalyzer(const ParsedStatement& parsed, Analyzer& a) : parsed_(parsed), a_(a) {}

  Result<std::optional<Ddl>> run() {
    constexpr auto kObject = PG_QUERY__OBJECT_TYPE__OBJECT_POLICY;
    const Node& n = *parsed_.node();
    if (n.node_case == PG_QUERY__NODE__NODE_CREATE_POLICY_STMT)
      return finish(Kind::kCreate, create(*n.create_policy_stmt));
    if (n.node_case == PG_QUERY__NODE__NODE_ALTER_POLICY_STMT)
      return finish(Kind::kAlter, define(*n.alter_policy_stmt));
    if (n.node_case == PG_QUERY__NODE__NODE_DROP_STMT && n.drop_stmt->remove_type == kObject)
      return finish(Kind::kDrop,
                    find(*n.drop_stmt->objects[0]->list, n.drop_stmt->missing_ok != 0));
    if (n.node_case == PG_QUERY__NODE__NODE_RENAME_STMT && n.rename_stmt->rename_type == kObject) {
      out_.policy.name = n.rename_stmt->subname;
      out_.new_name = n.rename_stmt->newname;
      return finish(Kind::kRename, open_own(*n.rename_stmt->relation));
    }
    if (n.node_case == PG_QUERY__NODE__NODE_COMMENT_STMT && n.comment_stmt->objtype == kObject) {
      out_.policy.comment = text_of(n.comment_stmt->comment);
      return finish(Kind::kComment, find(*n.comment_stmt->object->list, false));
    }
    return std::optional<Ddl>();
  }

 private:
  using Kind = ChangePolicy::Kind;

  Result<std::optional<Ddl>> finish(Kind kind, Status analyzed) {
    if (!analyzed.ok()) return std::move(analyzed).with_position(0);
    out_.kind = kind;
    if (table_) out_.table = table_->oid;
    return std::optional<Ddl>(std::move(out_));
  }

  Status create(const PgQuery__CreatePolicyStmt& s) {
    using enum PolicyCommand;
    const PolicyCommand command = out_.policy.command = policy_command_named(s.cmd_name);
    out_.policy.permissive = s.permissive != 0;
    if (s.with_check != nullptr && (command == kSelect || command == kDelete))
      return a_.fail(sqlstate::kSyntaxError, "WITH CHECK cannot be applied to SELECT or DELETE");
    return define(s);
  }

  template <class Statement>
  Status define(const Statement& s) {
    out_.policy.name = s.policy_name;
    RETURN_IF_ERROR(add_roles({s.roles, s.n_roles}));
    RETURN_IF_ERROR(open_own(*s.table));
    if (s.qual != nullptr)
      RETURN_IF_ERROR(bind(s.qual, PG_QUERY__TOKEN__USING, &out_.policy.filter.emplace()));
    if (s.with_check == nullptr) return {};
    return bind(s.with_check, PG_QUERY__TOKEN__CHECK, &out_.policy.check.emplace());
  }

  Status add_roles(std::span<Node* const> roles) {
    for (const Node* role : roles) {
      if (role->role_spec->roletype == PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC) {
        out_.ignores_roles = roles.size() > 1;
        out_.policy.roles = {0};
        break;
      }
      ASSIGN_OR_RETURN(out_.policy.roles.emplace_back(), resolve_role(context_, *role->role_spec));
    }
    return {};
  }

  Status open(const std::string& schema, const std::string& name) {
    if (!schema.empty() && schema != kTemporaryAlias &&
        context_.catalog->schema(context_.database, schema) == nullptr)
      return a_.fail(sqlstate::kInvalidSchemaName, "schema \"" + schema + "\" does not exist");
    RETURN_IF_ERROR(require_schema_usage(context_, schema));
    table_ = find_table(context_, schema, name);
    if (table_) return {};
    return a_.fail(
        sqlstate::kUndefinedTable,
        "relation \"" + (schema.empty() ? name : schema + "." + name) + "\" does not exist");
  }

  Status open_own(const PgQuery__RangeVar& v) {
    const std::string schema = text_of(v.schemaname), name = v.relname;
    Status no_table = a_.fail(sqlstate::kWrongObjectType, "\"" + name + "\" is not a table");
    if (Status found = open(schema, name); !found.ok()) {
      if (context_.system_tables != nullptr &&
          context_.system_tables->find(schema.empty() ? "pg_catalog" : schema, name) != nullptr)
        return denied("permission denied: \"" + name + "\" is a system catalog");
      return find_sequence(context_, schema, name) ? no_table : found;
    }
    RETURN_IF_ERROR(Rights(*context_.catalog, context_.database, context_.role)
                        .require_owner(*context_.catalog, table_->oid));
    return table_->query() || table_->composite ? no_table : a_.table_of(v).status();
  }

  // `name`: that of the table, then that of the policy.
  Status find(const PgQuery__List& name, bool if_exists) {
    const auto part = [&](size_t from_end) {
      return from_end <= name.n_items ? string_of(name.items[name.n_items - from_end]) : "";
    };
    const std::string schema = part(3), table = part(2);
    out_.policy.name = part(1);
    Status found = open(schema, table);
    if (found.ok() && std::ranges::count(table_->row_security.policies, out_.policy.name,
                                         &PolicyDescriptor::name) == 0)
      found = not_found(fmt::format("policy \"{}\" for {} \"{}\" does not exist", out_.policy.name,
                                    if_exists ? "relation" : "table",
                                    if_exists && !schema.empty() ? schema + "." + table : table));
    if (found.ok() || !if_exists || found.sqlstate() == sqlstate::kInsufficientPrivilege)
      return found;
    context_.notices.push_back(
        failed_precondition(found.message() + ", skipping", sqlstate::kSuccess));
    table_ = nullptr;
    return {};
  }

  // The errors that name the place.
  Status check_condition(const Node* condition, const std::string& schema) {
    Query q;
    ScopeGuard scope(a_, &q);
    RETURN_IF_ERROR(a_.open_table(q, table_));
    scope->items[0].schema = schema;
    ASSIGN_OR_RETURN(ExprPtr e, a_.expr_in(condition, Place::kPolicy));
    ASSIGN_OR_RETURN(e, a_.coerce_bool(std::move(e), "POLICY"));
    bool reads_version = false;
    visit_expr(*e, [&](Expr& x, uint32_t depth) {
      reads_version |=
          x.kind == ExprKind::kColumn && x.levels_up == depth && x.index > table_->columns.size();
    });
    if (reads_version) return a_.unsupported("this system column in a policy");
    return a_.settle_collations(q, e.get());
  }

  Status bind(const Node* condition, int keyword, ViewDefinition* bound) {
    const std::string& schema = context_.catalog->schema(table_->schema)->name;
    RETURN_IF_ERROR(check_condition(condition, schema));
    bound->sql =
        fmt::format("SELECT FROM {}.{} WHERE {}", quoted_identifier(schema),
                    quoted_identifier(table_->name), policy_clause_text(parsed_.text(), keyword));
    RETURN_IF_ERROR(a_.bind_view(bound).status());
    for (const auto& [location, source] : bound->sources) {
      if (is_temporary_schema(source.schema) && source.schema != schema)
        return a_.unsupported("a temporary table in the policy of a permanent one");
      if (TablePtr t = context_.catalog->table(source.oid)) out_.sources.push_back(std::move(t));
    }
    return {};
  }

  const ParsedStatement& parsed_;
  Analyzer& a_;
  AnalyzeContext& context_ = a_.context();
  TablePtr table_;
  ChangePolicy out_;
};

}  // namespace

Result<std::optional<Ddl>> analyze_policy_ddl(const ParsedStatement& parsed, Analyzer& analyzer) {
  return PolicyAnalyzer(parsed, analyzer).run();
}

}  // namespace quorate::sql
