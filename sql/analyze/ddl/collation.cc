#include "sql/analyze/ddl/collation.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}
#include <absl/strings/ascii.h>

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/options.h"

namespace quorate::sql {
namespace {

class CollationStatementReader {
 public:
  explicit CollationStatementReader(Analyzer& a) : a_(a) {}

  // False for other statements.
  Result<bool> read(const Node& n) {
    switch (n.node_case) {
      case PG_QUERY__NODE__NODE_DEFINE_STMT:
        if (!begin(Action::kCreate, n.define_stmt->kind)) return false;
        RETURN_IF_ERROR(read_create(*n.define_stmt));
        return true;
      case PG_QUERY__NODE__NODE_DROP_STMT:
        if (!begin(Action::kDrop, n.drop_stmt->remove_type)) return false;
        for (const Node* object : std::span(n.drop_stmt->objects, n.drop_stmt->n_objects))
          out.names.push_back(name(*object));
        out.may_skip = n.drop_stmt->missing_ok != 0;
        out.cascade = n.drop_stmt->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
        return true;
      case PG_QUERY__NODE__NODE_RENAME_STMT:
        return begin(Action::kRename, n.rename_stmt->rename_type, n.rename_stmt->object,
                     n.rename_stmt->newname);
      case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
        return begin(Action::kSetSchema, n.alter_object_schema_stmt->object_type,
                     n.alter_object_schema_stmt->object, n.alter_object_schema_stmt->newschema);
      case PG_QUERY__NODE__NODE_COMMENT_STMT:
        return begin(Action::kComment, n.comment_stmt->objtype, n.comment_stmt->object,
                     n.comment_stmt->comment);
      case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT: {
        const PgQuery__AlterOwnerStmt& s = *n.alter_owner_stmt;
        if (!begin(Action::kSetOwner, s.object_type, s.object)) return false;
        ASSIGN_OR_RETURN(out.owner, resolve_role(a_.context(), *s.newowner));
        return true;
      }
      case PG_QUERY__NODE__NODE_ALTER_COLLATION_STMT:
        out.action = Action::kRefreshVersion;
        out.names = {DdlAnalyzer::name_of_list(n.alter_collation_stmt->collname,
                                               n.alter_collation_stmt->n_collname)};
        return true;
      case PG_QUERY__NODE__NODE_ALTER_DATABASE_REFRESH_COLL_STMT:
        out.action = Action::kRefreshDatabase;
        out.text = text_of(n.alter_database_refresh_coll_stmt->dbname);
        return true;
      default:
        return false;
    }
  }

  CollationStatement out;

 private:
  using Action = CollationStatement::Action;

  // The grammar reads an option's value as the name of a type, unless it is in single quotes.
  static ObjectName name(const Node& n) {
    switch (n.node_case) {
      case PG_QUERY__NODE__NODE_LIST:
        return DdlAnalyzer::name_of_list(n.list->items, n.list->n_items);
      case PG_QUERY__NODE__NODE_TYPE_NAME:
        return DdlAnalyzer::name_of_list(n.type_name->names, n.type_name->n_names);
      case PG_QUERY__NODE__NODE_INTEGER:
        return {.name = std::to_string(n.integer->ival)};
      case PG_QUERY__NODE__NODE_FLOAT:
        return {.name = n.float_->fval};
      default:
        return {.name = string_of(&n)};
    }
  }

  bool begin(Action action, PgQuery__ObjectType type, const Node* object = nullptr,
             const char* text = "") {
    if (type != PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION) return false;
    out.action = action;
    out.text = text_of(text);
    if (object != nullptr) out.names = {name(*object)};
    return true;
  }

  Status read_options(const PgQuery__DefineStmt& s) {
    constexpr std::string_view kOptions[] = {"from",     "locale",        "lc_collate", "lc_ctype",
                                             "provider", "deterministic", "version"};
    for (const Node* n : std::span(s.definition, s.n_definition)) {
      const PgQuery__DefElem& d = *n->def_elem;
      const std::string option = d.defname;
      if (std::ranges::count(kOptions, option) == 0)
        return a_.fail(sqlstate::kSyntaxError,
                       "collation attribute \"" + option + "\" not recognized", d.location);
      if (options_.contains(option)) return conflict(d.location);
      if (option == "deterministic") {
        options_[option] = {};
        PgQuery__DefElem flag = d;
        if (d.arg != nullptr && d.arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME)
          flag.arg = d.arg->type_name->names[0];
        ASSIGN_OR_RETURN(out.rules.deterministic, bool_option(flag));
      } else if (d.arg == nullptr) {
        return a_.fail(sqlstate::kSyntaxError, option + " requires a parameter");
      } else {
        options_[option] = name(*d.arg);
      }
    }
    if (option("locale") && (option("lc_collate") || option("lc_ctype")))
      return conflict().with_detail(
          "LOCALE cannot be specified together with LC_COLLATE or LC_CTYPE.");
    if (option("from") && options_.size() > 1)
      return conflict().with_detail("FROM cannot be specified together with any other options.");
    return {};
  }

  Status read_create(const PgQuery__DefineStmt& s) {
    out.names = {DdlAnalyzer::name_of_list(s.defnames, s.n_defnames)};
    out.may_skip = s.if_not_exists != 0;
    RETURN_IF_ERROR(read_options(s));
    if (option("from")) {
      out.source = options_["from"];
      return {};
    }
    out.version = option("version");
    const std::string provider = option("provider").value_or("libc");
    if (absl::AsciiStrToLower(provider) == "icu") {
      out.rules.provider = CollationProvider::kIcu;
      return take_locale("locale", &out.rules.locale);
    }
    if (absl::AsciiStrToLower(provider) != "libc")
      return a_.fail(sqlstate::kInvalidObjectDefinition,
                     "unrecognized collation provider: " + provider);
    RETURN_IF_ERROR(take_locale("lc_collate", &out.rules.locale));
    RETURN_IF_ERROR(take_locale("lc_ctype", &out.rules.ctype));
    if (out.rules.deterministic) return {};
    return a_.fail(sqlstate::kFeatureNotSupported,
                   "nondeterministic collations not supported with this provider");
  }

  // LOCALE stands for the more specific options.
  Status take_locale(const std::string& specific, std::string* locale) const {
    const std::optional<std::string> given = option(specific) ? option(specific) : option("locale");
    if (!given)
      return a_.fail(sqlstate::kInvalidObjectDefinition,
                     "parameter \"" + specific + "\" must be specified");
    *locale = *given;
    return {};
  }

  std::optional<std::string> option(const std::string& key) const {
    const auto found = options_.find(key);
    return found != options_.end() ? std::optional(found->second.name) : std::nullopt;
  }

  Status conflict(int32_t location = -1) const {
    return a_.fail(sqlstate::kSyntaxError, "conflicting or redundant options", location);
  }

  Analyzer& a_;
  std::map<std::string, ObjectName> options_;
};

}  // namespace

Result<std::optional<Ddl>> analyze_collation_ddl(const Node& n, Analyzer& a) {
  CollationStatementReader reader(a);
  ASSIGN_OR_RETURN(const bool found, reader.read(n));
  if (!found) return std::optional<Ddl>();
  return std::optional<Ddl>(
      CollationChange{std::make_shared<CollationStatement>(std::move(reader.out))});
}

}  // namespace quorate::sql
