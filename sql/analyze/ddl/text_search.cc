#include "sql/analyze/ddl/text_search.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "values/types/search/ts_vector.h"

namespace quorate::sql {
namespace {

class SearchStatementReader {
 public:
  // False for other statements.
  bool read(const Node& n) {
    switch (n.node_case) {
      case PG_QUERY__NODE__NODE_DEFINE_STMT:
        return read_create(*n.define_stmt);
      case PG_QUERY__NODE__NODE_DROP_STMT:
        return read_drop(*n.drop_stmt);
      case PG_QUERY__NODE__NODE_ALTER_TSDICTIONARY_STMT:
        return read_alter(*n.alter_tsdictionary_stmt);
      case PG_QUERY__NODE__NODE_ALTER_TSCONFIGURATION_STMT:
        return read_alter(*n.alter_tsconfiguration_stmt);
      case PG_QUERY__NODE__NODE_RENAME_STMT:
        out.text = text_of(n.rename_stmt->newname);
        return begin(Action::kRename, n.rename_stmt->rename_type, n.rename_stmt->object);
      case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
        out.text = text_of(n.alter_object_schema_stmt->newschema);
        return begin(Action::kSetSchema, n.alter_object_schema_stmt->object_type,
                     n.alter_object_schema_stmt->object);
      case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
        return begin(Action::kSetOwner, n.alter_owner_stmt->object_type,
                     n.alter_owner_stmt->object);
      case PG_QUERY__NODE__NODE_COMMENT_STMT:
        out.text = text_of(n.comment_stmt->comment);
        return begin(Action::kComment, n.comment_stmt->objtype, n.comment_stmt->object);
      default:
        return false;
    }
  }

  SearchStatement out;  // without a type for a parser or template

 private:
  using Action = SearchStatement::Action;

  static ObjectName name(const Node* n) {
    switch (n->node_case) {
      case PG_QUERY__NODE__NODE_LIST:
        return DdlAnalyzer::name_of_list(n->list->items, n->list->n_items);
      case PG_QUERY__NODE__NODE_TYPE_NAME:
        return DdlAnalyzer::name_of_list(n->type_name->names, n->type_name->n_names);
      case PG_QUERY__NODE__NODE_INTEGER:
        return {.name = std::to_string(n->integer->ival)};
      case PG_QUERY__NODE__NODE_FLOAT:
        return {.name = n->float_->fval};
      default:
        return {.name = string_of(n)};
    }
  }

  bool begin(Action action, PgQuery__ObjectType type, const Node* object = nullptr) {
    if (type == PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION)
      out.type = oid::kRegconfig;
    else if (type == PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY)
      out.type = oid::kRegdictionary;
    else if (type != PG_QUERY__OBJECT_TYPE__OBJECT_TSPARSER &&
             type != PG_QUERY__OBJECT_TYPE__OBJECT_TSTEMPLATE)
      return false;
    out.action = action;
    if (object != nullptr) out.names = {name(object)};
    return true;
  }

  void read_options(std::span<Node*> options) {
    for (const Node* n : options) {
      const Node* value = n->def_elem->arg;
      out.options.emplace_back(n->def_elem->defname,
                               value != nullptr ? std::optional(name(value)) : std::nullopt);
    }
  }

  bool read_create(const PgQuery__DefineStmt& s) {
    if (!begin(Action::kCreate, s.kind)) return false;
    out.names = {DdlAnalyzer::name_of_list(s.defnames, s.n_defnames)};
    read_options({s.definition, s.n_definition});
    return true;
  }

  bool read_drop(const PgQuery__DropStmt& s) {
    if (!begin(Action::kDrop, s.remove_type)) return false;
    for (const Node* n : std::span(s.objects, s.n_objects)) out.names.push_back(name(n));
    out.if_exists = s.missing_ok != 0;
    out.cascade = s.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
    return true;
  }

  bool read_alter(const PgQuery__AlterTSDictionaryStmt& s) {
    out.names = {DdlAnalyzer::name_of_list(s.dictname, s.n_dictname)};
    read_options({s.options, s.n_options});
    return begin(Action::kSetOptions, PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY);
  }

  bool read_alter(const PgQuery__AlterTSConfigurationStmt& s) {
    out.names = {DdlAnalyzer::name_of_list(s.cfgname, s.n_cfgname)};
    for (const Node* n : std::span(s.tokentype, s.n_tokentype))
      out.token_types.push_back(string_of(n));
    for (const Node* n : std::span(s.dicts, s.n_dicts)) out.dictionaries.push_back(name(n));
    out.if_exists = s.missing_ok != 0;
    const Action action = s.replace       ? Action::kReplaceDictionary
                          : s.override    ? Action::kSetMapping
                          : s.n_dicts > 0 ? Action::kAddMapping
                                          : Action::kDropMapping;
    return begin(action, PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION);
  }
};

}  // namespace

Result<std::optional<Ddl>> analyze_search_ddl(const Node& n, const AnalyzeContext& context) {
  SearchStatementReader reader;
  if (!reader.read(n)) return std::optional<Ddl>();
  SearchStatement& s = reader.out;
  if (s.type == 0) return unimplemented("creating or changing a text search parser or template");
  if (s.action == SearchStatement::Action::kSetOwner) {
    ASSIGN_OR_RETURN(s.owner, resolve_role(context, *n.alter_owner_stmt->newowner));
  }
  return std::optional<Ddl>(SearchChange{std::make_shared<SearchStatement>(std::move(s))});
}

}  // namespace quorate::sql
