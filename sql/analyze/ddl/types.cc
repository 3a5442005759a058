// CREATE, ALTER, DROP and COMMENT for enums, domains and composite types.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/catalog/extension_members.h"
#include "sql/parse/tokens.h"

namespace quorate::sql {
namespace {

bool names_type(PgQuery__ObjectType kind) {
  return kind == PG_QUERY__OBJECT_TYPE__OBJECT_TYPE ||
         kind == PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN ||
         kind == PG_QUERY__OBJECT_TYPE__OBJECT_DOMCONSTRAINT;
}

Status unfit_domain_constraint(const PgQuery__Constraint& c) {
  const auto refuse = [](const std::string& kind) {
    return invalid_argument(kind + " constraints not possible for domains", sqlstate::kSyntaxError);
  };
  if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE) return refuse("unique");
  if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY) return refuse("primary key");
  if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN) return refuse("foreign key");
  if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION) return refuse("exclusion");
  return invalid_argument("specifying constraint deferrability not supported for domains",
                          sqlstate::kFeatureNotSupported);
}

}  // namespace

class TypeDdlAnalyzer {
 public:
  explicit TypeDdlAnalyzer(DdlAnalyzer& ddl) : ddl_(ddl), a_(ddl.a_) {}

  Result<std::optional<Ddl>> run(const Node& n) {
    switch (n.node_case) {
      case PG_QUERY__NODE__NODE_CREATE_ENUM_STMT:
        return ddl_.wrap(create_enum(*n.create_enum_stmt));
      case PG_QUERY__NODE__NODE_CREATE_DOMAIN_STMT:
        return ddl_.wrap(create_domain(*n.create_domain_stmt));
      case PG_QUERY__NODE__NODE_COMPOSITE_TYPE_STMT:
        return ddl_.wrap(create_composite(*n.composite_type_stmt));
      case PG_QUERY__NODE__NODE_ALTER_ENUM_STMT:
        return ddl_.wrap(alter_enum(*n.alter_enum_stmt));
      case PG_QUERY__NODE__NODE_ALTER_DOMAIN_STMT:
        return ddl_.wrap(alter_domain(*n.alter_domain_stmt));
      case PG_QUERY__NODE__NODE_DROP_STMT:
        if (names_type(n.drop_stmt->remove_type)) return ddl_.wrap(drop(*n.drop_stmt));
        break;
      case PG_QUERY__NODE__NODE_RENAME_STMT:
        if (const auto& s = *n.rename_stmt; names_type(s.rename_type))
          return change(Action::kRename, s.rename_type, *s.object, text_of(s.subname), s.newname);
        break;
      case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
        if (const auto& s = *n.alter_object_schema_stmt; names_type(s.object_type))
          return change(Action::kSetSchema, s.object_type, *s.object, "", s.newschema);
        break;
      case PG_QUERY__NODE__NODE_COMMENT_STMT: {
        const auto& s = *n.comment_stmt;
        if (s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_DOMCONSTRAINT)
          return change(Action::kComment, s.objtype, *s.object->list->items[0],
                        string_of(s.object->list->items[1]), s.comment);
        if (names_type(s.objtype))
          return change(Action::kComment, s.objtype, *s.object, "", s.comment);
        break;
      }
      default:
        break;
    }
    return std::optional<Ddl>();
  }

 private:
  using Action = AlterType::Action;

  // PostgreSQL gives no positions in these statements.
  template <class T>
  static Result<T> unplaced(Result<T> r) {
    if (r.ok()) return r;
    return Status(r.status()).with_position(0);
  }

  Result<Type> named(Node** names, size_t n) {
    PgQuery__TypeName name{};
    name.names = names;
    name.n_names = n;
    return unplaced(a_.type_name(name));
  }

  Status is_not(Type type, const char* what) const {
    return a_.fail(sqlstate::kWrongObjectType, format_type(type.oid) + " is not " + what);
  }

  Result<std::optional<Ddl>> change(Action action, PgQuery__ObjectType kind, const Node& name,
                                    std::string part, const char* text) {
    ASSIGN_OR_RETURN(const Type type, name.node_case == PG_QUERY__NODE__NODE_LIST
                                          ? named(name.list->items, name.list->n_items)
                                          : unplaced(a_.type_name(*name.type_name)));
    if (kind != PG_QUERY__OBJECT_TYPE__OBJECT_TYPE && !is_domain(type.oid))
      return is_not(type, "a domain");
    if (!is_user_type(type.oid) || is_system_row_type(type.oid))
      return a_.unsupported("changing a built-in type");
    if (is_user_array(type.oid))
      return a_.fail(sqlstate::kWrongObjectType, "cannot alter array type " + format_type(type))
          .with_hint("You can alter type " + format_type(element_type(type.oid)) +
                     ", which will alter the array type as well.");
    return std::optional<Ddl>(AlterType{type.oid, action, std::move(part), text_of(text)});
  }

  Result<CreateType> create_enum(const PgQuery__CreateEnumStmt& s) {
    CreateType out;
    out.name = ddl_.name_of_list(s.type_name, s.n_type_name);
    out.labels = ddl_.strings(s.vals, s.n_vals);
    return out;
  }

  Result<CreateTable> create_composite(const PgQuery__CompositeTypeStmt& s) {
    CreateTable out;
    out.composite = true;
    out.name = ddl_.name_of(*s.typevar);
    out.name.position = 0;
    for (size_t i = 0; i < s.n_coldeflist; ++i) {
      const PgQuery__ColumnDef& d = *s.coldeflist[i]->column_def;
      RETURN_IF_ERROR(unplaced(a_.type_name(*d.type_name)).status());  // serial is no type
      ASSIGN_OR_RETURN(ColumnDefinition c, ddl_.column(d, i, {}));
      if (std::ranges::count(out.columns, c.name, &ColumnDefinition::name) > 0)
        return a_.fail(sqlstate::kDuplicateColumn,
                       "column \"" + c.name + "\" specified more than once");
      out.columns.push_back(std::move(c));
    }
    return out;
  }

  Result<CheckDefinition> check(const PgQuery__Constraint& c, Type base) {
    if (c.contype != PG_QUERY__CONSTR_TYPE__CONSTR_CHECK) return unfit_domain_constraint(c);
    return unplaced(ddl_.check(c, domain_row(base)));
  }

  Result<std::string> default_text(const Node* n, Type base, const std::string& name) {
    // A plain NULL is no default, unless it overrides that of the domain below.
    if (n->node_case == PG_QUERY__NODE__NODE_A_CONST && n->a_const->isnull && !is_domain(base.oid))
      return std::string();
    return unplaced(ddl_.bound_text(n, domain_row(base), Place::kDefault, base, name, nullptr));
  }

  Result<CreateType> create_domain(const PgQuery__CreateDomainStmt& s) {
    CreateType out;
    out.name = ddl_.name_of_list(s.domainname, s.n_domainname);
    ASSIGN_OR_RETURN(const Type base, unplaced(a_.type_name(*s.type_name)));
    out.base = base;
    if (type_info(base.oid).is_pseudo() || base.oid == oid::kRecordArray)
      return a_.fail(sqlstate::kDatatypeMismatch,
                     "\"" + format_type(base) + "\" is not a valid base type for a domain");
    if (s.coll_clause != nullptr) {
      ASSIGN_OR_RETURN(const Oid collation,
                       unplaced(a_.collation_clause(*s.coll_clause, base.oid)));
      out.collation = a_.collations().stored_for(collation, base.oid);
    }
    std::optional<bool> not_null;
    for (size_t i = 0; i < s.n_constraints; ++i) {
      const PgQuery__Constraint& c = *s.constraints[i]->constraint;
      const bool required = c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL;
      if (required || c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_NULL) {
        if (not_null == !required)
          return a_.fail(sqlstate::kSyntaxError, "conflicting NULL/NOT NULL constraints");
        not_null = out.not_null = required;
      } else if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT) {
        if (!out.default_sql.empty())
          return a_.fail(sqlstate::kSyntaxError, "multiple default expressions");
        ASSIGN_OR_RETURN(out.default_sql, default_text(c.raw_expr, base, out.name.name));
      } else {
        ASSIGN_OR_RETURN(out.checks.emplace_back(), check(c, base));
      }
    }
    return out;
  }

  Result<AlterType> alter_enum(const PgQuery__AlterEnumStmt& s) {
    ASSIGN_OR_RETURN(const Type type, named(s.type_name, s.n_type_name));
    if (!is_enum(type.oid)) return is_not(type, "an enum");
    // The parse tree does not tell an empty label from none, so the tokens do.
    size_t labels = 0;
    bool renames = false;
    int before = 0;
    for (const ScannedToken& t : scan_tokens(ddl_.parsed_.text())) {
      labels += t.kind == PG_QUERY__TOKEN__SCONST || t.kind == PG_QUERY__TOKEN__USCONST;
      renames |= std::exchange(before, t.kind) == PG_QUERY__TOKEN__RENAME &&
                 t.kind == PG_QUERY__TOKEN__VALUE_P;
    }
    if (renames || !text_of(s.old_val).empty())
      return AlterType{type.oid, Action::kRenameLabel, text_of(s.old_val), text_of(s.new_val)};
    const Action action = labels == 1          ? Action::kAppendLabel
                          : s.new_val_is_after ? Action::kAddLabelAfter
                                               : Action::kAddLabelBefore;
    return AlterType{type.oid, action, text_of(s.new_val_neighbor), text_of(s.new_val),
                     s.skip_if_new_val_exists != 0};
  }

  Result<AlterType> alter_domain(const PgQuery__AlterDomainStmt& s) {
    ASSIGN_OR_RETURN(const Type type, named(s.type_name, s.n_type_name));
    if (!is_domain(type.oid)) return is_not(type, "a domain");
    const TypePtr domain = type_descriptor(*a_.context().catalog, type.oid);
    AlterType out{type.oid, Action::kSetDefault, text_of(s.name), "", s.missing_ok != 0};
    const char what = s.subtype[0];
    if (what == 'N') out.action = Action::kDropNotNull;
    if (what == 'O') out.action = Action::kSetNotNull;
    if (what == 'X') out.action = Action::kDropCheck;
    if (what == 'V') out.action = Action::kValidateCheck;
    if (what == 'C') {
      ASSIGN_OR_RETURN(const CheckDefinition c, check(*s.def->constraint, domain->base));
      return AlterType{type.oid, Action::kAddCheck, c.name, c.expression_sql, c.not_valid};
    }
    if (what == 'T' && s.def != nullptr) {
      ASSIGN_OR_RETURN(out.text, default_text(s.def, domain->base, domain->name));
    }
    return out;
  }

  Status check_droppable(Oid type) const {
    if (const AnalyzeContext& c = a_.context(); is_extension_type(type))
      return required_by_extension(type, {*c.catalog, c.database, c.search_path});
    const std::string start = "cannot drop type " + format_type(type) + " because ";
    if (!is_user_type(type) || is_system_row_type(type))
      return a_.fail(sqlstate::kDependentObjectsStillExist,
                     start + "it is required by the database system");
    const TablePtr t = a_.context().catalog->table(defining_object(type));
    if (!is_user_array(type) && (!t || t->composite)) return {};
    const std::string owner = is_user_array(type)
                                  ? "type " + format_type(element_type(type))
                                  : (t->view ? "view " : "table ") + format_type(type);
    return a_.fail(sqlstate::kDependentObjectsStillExist, start + owner + " requires it")
        .with_hint("You can drop " + owner + " instead.");
  }

  Result<DropObjects> drop(const PgQuery__DropStmt& s) {
    DropObjects out;
    out.cascade = s.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
    for (size_t i = 0; i < s.n_objects; ++i) {
      const Result<Type> type = unplaced(a_.type_name(*s.objects[i]->type_name));
      if (!type.ok()) {
        if (!s.missing_ok) return type.status();
        a_.context().notices.emplace_back(StatusCode::kFailedPrecondition, sqlstate::kSuccess,
                                          type.status().message() + ", skipping");
        continue;
      }
      if (s.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN && !is_domain(type->oid))
        return a_.fail(sqlstate::kWrongObjectType,
                       "\"" + format_type(*type) + "\" is not a domain");
      RETURN_IF_ERROR(check_droppable(type->oid));
      out.objects.push_back(defining_object(type->oid));
    }
    return out;
  }

  DdlAnalyzer& ddl_;
  Analyzer& a_;
};

Result<std::optional<Ddl>> DdlAnalyzer::type_statement() {
  return TypeDdlAnalyzer(*this).run(*parsed_.node());
}

}  // namespace quorate::sql
