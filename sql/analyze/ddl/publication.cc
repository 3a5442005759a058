#include "sql/analyze/ddl/publication.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ctid.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/normal/normal_form.h"
#include "sql/analyze/options.h"
#include "sql/analyze/routines.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/inheritance.h"

namespace quorate::sql {
namespace {

Result<uint8_t> published_actions(const PgQuery__DefElem& option) {
  static constexpr std::string_view kNames[] = {"insert", "update", "delete", "truncate"};
  const Node* arg = option.arg;
  if (arg == nullptr)
    return invalid_argument("publish requires a parameter", sqlstate::kSyntaxError);
  if (arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME) arg = arg->type_name->names[0];
  const auto malformed = [] {
    return invalid_argument("invalid list syntax in parameter \"publish\"", sqlstate::kSyntaxError);
  };
  if (arg->node_case != PG_QUERY__NODE__NODE_STRING) return malformed();
  const std::string list = absl::AsciiStrToLower(string_of(arg));
  uint8_t actions = 0;
  if (absl::StripAsciiWhitespace(list).empty()) return actions;
  for (const auto part : absl::StrSplit(list, ',')) {
    const std::string word(absl::StripAsciiWhitespace(part));
    if (word.empty()) return malformed();
    const auto* known = std::ranges::find(kNames, word);
    if (known == std::end(kNames))
      return invalid_argument(
          "unrecognized value for publication option \"publish\": \"" + word + "\"",
          sqlstate::kSyntaxError);
    actions |= static_cast<uint8_t>(1 << (known - kNames));
  }
  return actions;
}

// Why a row filter can't have this node; empty if it can. A filter runs outside any session.
std::string_view unfit_for_row_filter(const Expr& e, const TableDescriptor& table) {
  const auto is_added = [](Oid oid) {
    return oid >= kFirstUserOid || extension_of(oid) != nullptr;
  };
  if (e.subquery != nullptr || e.kind == ExprKind::kParam || e.kind == ExprKind::kField ||
      e.kind == ExprKind::kSubscript)
    return "Only columns, constants, built-in operators, built-in data types, built-in collations, "
           "and immutable built-in functions are allowed.";
  const bool is_tableoid = is_constant(e) && e.type.oid == oid::kOid && !e.value.is_null() &&
                           e.value.as_int() == table.oid;
  if (is_tableoid || is_ctid(e) || (e.kind == ExprKind::kColumn && e.index >= table.columns.size()))
    return "System columns are not allowed.";
  if (e.op != nullptr && is_added(e.op->oid)) return "User-defined operators are not allowed.";
  if (is_added(e.type.oid)) return "User-defined types are not allowed.";
  if (const Collation* c = find_collation(e.collation); c != nullptr && is_added(c->oid()))
    return "User-defined collations are not allowed.";
  const auto is_fixed = [](const ExprPtr& arg) { return is_immutable(*arg); };
  if ((e.function != nullptr && is_added(e.function->oid)) || is_added(e.cast.function) ||
      called_routine(e) != 0 || is_volatile_call(e) ||
      (!is_immutable(e) && std::ranges::all_of(e.args, is_fixed)))
    return "User-defined or built-in mutable functions are not allowed.";
  return {};
}

}  // namespace

class PublicationAnalyzer {
 public:
  explicit PublicationAnalyzer(DdlAnalyzer& ddl) : ddl_(ddl), a_(ddl.a_) {}

  Result<std::optional<Ddl>> run(const Node& n) {
    RETURN_IF_ERROR(read(n));
    if (out_.names.empty()) return std::optional<Ddl>();
    return std::optional<Ddl>(
        PublicationChange{std::make_shared<PublicationStatement>(std::move(out_))});
  }

 private:
  using Kind = PublicationStatement::Kind;

  Status read(const Node& n) {
    switch (n.node_case) {
      case PG_QUERY__NODE__NODE_CREATE_PUBLICATION_STMT:
        return definition(Kind::kCreate, *n.create_publication_stmt);
      case PG_QUERY__NODE__NODE_ALTER_PUBLICATION_STMT:
        return definition(kind_of(*n.alter_publication_stmt), *n.alter_publication_stmt);
      case PG_QUERY__NODE__NODE_DROP_STMT:
        for (const Node* name : std::span(n.drop_stmt->objects, n.drop_stmt->n_objects))
          take(Kind::kDrop, n.drop_stmt->remove_type, name);
        out_.if_exists = n.drop_stmt->missing_ok != 0;
        break;
      case PG_QUERY__NODE__NODE_RENAME_STMT:
        if (take(Kind::kRename, n.rename_stmt->rename_type, n.rename_stmt->object))
          out_.text = n.rename_stmt->newname;
        break;
      case PG_QUERY__NODE__NODE_COMMENT_STMT:
        if (take(Kind::kComment, n.comment_stmt->objtype, n.comment_stmt->object))
          out_.text = text_of(n.comment_stmt->comment);
        break;
      case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
        if (take(Kind::kOwner, n.alter_owner_stmt->object_type, n.alter_owner_stmt->object)) {
          ASSIGN_OR_RETURN(out_.owner, resolve_role(a_.context(), *n.alter_owner_stmt->newowner));
        }
        break;
      default:
        break;
    }
    return {};
  }

  bool take(Kind kind, PgQuery__ObjectType type, const Node* name) {
    if (type != PG_QUERY__OBJECT_TYPE__OBJECT_PUBLICATION) return false;
    out_.kind = kind;
    out_.names.push_back(string_of(name));
    return true;
  }

  static Kind kind_of(const PgQuery__AlterPublicationStmt& s) {
    if (s.n_options > 0) return Kind::kOptions;
    if (s.action == PG_QUERY__ALTER_PUBLICATION_ACTION__AP_AddObjects) return Kind::kAddMembers;
    return s.action == PG_QUERY__ALTER_PUBLICATION_ACTION__AP_SetObjects ? Kind::kSetMembers
                                                                         : Kind::kDropMembers;
  }

  template <class Statement>
  Status definition(Kind kind, const Statement& s) {
    out_.kind = kind;
    out_.names = {text_of(s.pubname)};
    out_.all_tables = s.for_all_tables != 0;
    for (const Node* n : std::span(s.options, s.n_options)) RETURN_IF_ERROR(option(*n->def_elem));
    for (const Node* n : std::span(s.pubobjects, s.n_pubobjects)) {
      const PgQuery__PublicationObjSpec& spec = *n->publication_obj_spec;
      const bool is_table =
          spec.pubobjtype == PG_QUERY__PUBLICATION_OBJ_SPEC_TYPE__PUBLICATIONOBJ_TABLE;
      RETURN_IF_ERROR(is_table ? add_table(*spec.pubtable) : add_schema(text_of(spec.name)));
    }
    return {};
  }

  Status option(const PgQuery__DefElem& d) {
    const std::string name = text_of(d.defname);
    const bool of_actions = name == "publish";
    if (!of_actions && name != "publish_via_partition_root")
      return a_.fail(sqlstate::kSyntaxError,
                     "unrecognized publication parameter: \"" + name + "\"");
    if (of_actions ? out_.actions.has_value() : out_.via_root.has_value())
      return a_.fail(sqlstate::kSyntaxError, "conflicting or redundant options", d.location);
    if (of_actions) {
      ASSIGN_OR_RETURN(out_.actions, published_actions(d));
    } else {
      ASSIGN_OR_RETURN(out_.via_root, bool_option(d));
    }
    return {};
  }

  // Empty for CURRENT_SCHEMA.
  Status add_schema(std::string name) {
    if (name.empty()) name = default_creation_schema(a_.context());
    if (name.empty())
      return a_.fail(sqlstate::kInvalidSchemaName,
                     "no schema has been selected for CURRENT_SCHEMA");
    if (std::ranges::count(out_.schemas, name) == 0) out_.schemas.push_back(std::move(name));
    return {};
  }

  Result<TablePtr> publishable_table(const PgQuery__RangeVar& v) {
    const AnalyzeContext& context = a_.context();
    const std::string schema = text_of(v.schemaname), name = text_of(v.relname);
    Result<TablePtr> table = a_.table_of(v);
    std::string_view kind;
    if (table.ok())
      kind = out_.kind == Kind::kDropMembers ? "" : unpublishable_kind(*context.catalog, **table);
    else if (find_sequence(context, schema, name) != nullptr)
      kind = "sequences";
    else if (context.system_tables != nullptr &&
             context.system_tables->find(schema.empty() ? "pg_catalog" : schema, name) != nullptr)
      kind = "system tables";
    else
      return Status(table.status()).with_position(0);
    if (kind.empty()) return table;
    return unpublishable(name, kind);
  }

  static Status unpublishable(const std::string& name, std::string_view kind) {
    return invalid_argument("cannot add relation \"" + name + "\" to publication")
        .with_detail(fmt::format("This operation is not supported for {}.", kind));
  }

  Status add_table(const PgQuery__PublicationTable& t) {
    ASSIGN_OR_RETURN(const TablePtr table, publishable_table(*t.relation));
    if (!t.relation->inh) return add_table(t, table);
    for (const TablePtr& member : with_descendants(*a_.context().catalog, table)) {
      const std::string_view kind = unpublishable_kind(*a_.context().catalog, *member);
      if (out_.kind != Kind::kDropMembers && !kind.empty())
        return unpublishable(member->name, kind);
      RETURN_IF_ERROR(add_table(t, member));
    }
    return {};
  }

  Status add_table(const PgQuery__PublicationTable& t, const TablePtr& table) {
    const auto twice = std::ranges::find(out_.tables, table, &PublicationStatement::Table::table);
    if (twice != out_.tables.end()) {
      const bool filters = t.where_clause != nullptr || !twice->entry.filter_sql.empty();
      if (!filters && t.n_columns == 0 && twice->entry.columns.empty()) return {};
      return a_.fail(sqlstate::kDuplicateObject,
                     fmt::format("conflicting or redundant {} for table \"{}\"",
                                 filters ? "WHERE clauses" : "column lists", table->name));
    }
    if (out_.kind == Kind::kDropMembers && (t.n_columns > 0 || t.where_clause != nullptr))
      return a_.fail(sqlstate::kSyntaxError,
                     t.n_columns > 0
                         ? "column list must not be specified in ALTER PUBLICATION ... DROP"
                         : "cannot use a WHERE clause when removing a table from a publication");
    PublicationEntry entry;
    if (t.where_clause != nullptr) RETURN_IF_ERROR(set_filter(t.where_clause, table, &entry));
    for (const Node* column : std::span(t.columns, t.n_columns))
      RETURN_IF_ERROR(add_column(string_of(column), *table, &entry.columns));
    out_.tables.push_back({table, std::move(entry)});
    return {};
  }

  Status add_column(const std::string& name, const TableDescriptor& table,
                    std::vector<ColumnId>* list) {
    const ColumnDescriptor* column = table.column(std::string_view(name));
    if (column == nullptr && !is_system_column(name)) return ddl_.missing_column(name, table);
    if (column == nullptr || !column->generated_sql.empty())
      return a_.fail(sqlstate::kInvalidColumnReference,
                     fmt::format("cannot use {} column \"{}\" in publication column list",
                                 column == nullptr ? "system" : "generated", name));
    if (std::ranges::binary_search(*list, column->id))
      return a_.fail(sqlstate::kDuplicateObject,
                     "duplicate column \"" + name + "\" in publication column list");
    list->insert(std::ranges::lower_bound(*list, column->id), column->id);
    return {};
  }

  Status set_filter(const Node* n, const TablePtr& table, PublicationEntry* entry) {
    ASSIGN_OR_RETURN(const ExprPtr e, ddl_.row_expression(n, table, Place::kWhere, oid::kBool));
    if (e->type.oid != oid::kBool)
      return a_.fail(sqlstate::kDatatypeMismatch,
                     "argument of PUBLICATION WHERE must be type boolean, not type " +
                         format_type(e->type.oid),
                     e->location);
    Status refusal;
    walk(*e, [&](const Expr& x) {
      const std::string_view why = refusal.ok() ? unfit_for_row_filter(x, *table) : "";
      if (why.empty()) return;
      refusal = a_.fail(sqlstate::kFeatureNotSupported, "invalid publication WHERE expression",
                        x.op != nullptr ? std::min(x.location, x.args[0]->location) : x.location)
                    .with_detail(std::string(why));
    });
    RETURN_IF_ERROR(refusal);
    std::set<uint32_t> read;
    add_columns_read(*e, &read);
    for (const uint32_t at : read) entry->filter_columns.push_back(table->columns[at].id);
    ASSIGN_OR_RETURN(const std::string sql, ddl_.storable(*e, table));
    entry->filter_sql = normal::text_to_store(n, a_.context(), {table.get()}, sql);
    return {};
  }

  DdlAnalyzer& ddl_;
  Analyzer& a_;
  PublicationStatement out_;
};

Result<std::optional<Ddl>> DdlAnalyzer::publication_statement(const Node& n) {
  return PublicationAnalyzer(*this).run(n);
}

}  // namespace quorate::sql
