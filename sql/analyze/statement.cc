// Statements that are not queries: what the session does by itself.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>
#include <charconv>
#include <set>

#include "base/memory.h"
#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/access/row_security.h"
#include "sql/analyze/analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/ddl/reindex.h"
#include "sql/analyze/options.h"
#include "sql/analyze/own_statements.h"
#include "sql/analyze/subscription.h"
#include "sql/catalog/name_list.h"
#include "sql/catalog/privileges.h"
#include "sql/parse/command_tag.h"
#include "values/functions/text/quote.h"
#include "values/types/time/interval.h"

namespace quorate::sql {
namespace {

bool is_const_string(const Node* n, std::string* out) {
  if (n == nullptr) return false;
  if (n->node_case == PG_QUERY__NODE__NODE_A_CONST &&
      n->a_const->val_case == PG_QUERY__A__CONST__VAL_SVAL) {
    *out = n->a_const->sval->sval;
    return true;
  }
  if (n->node_case == PG_QUERY__NODE__NODE_STRING) {
    *out = n->string->sval;
    return true;
  }
  return false;
}

// The text of an option's or a setting's value.
std::string value_text(const Node* n) {
  std::string s;
  if (n == nullptr || is_const_string(n, &s)) return s;
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
      switch (n->a_const->val_case) {
        case PG_QUERY__A__CONST__VAL_IVAL:
          return std::to_string(n->a_const->ival->ival);
        case PG_QUERY__A__CONST__VAL_FVAL:
          return n->a_const->fval->fval;
        case PG_QUERY__A__CONST__VAL_BOOLVAL:
          return n->a_const->boolval->boolval ? "true" : "false";
        default:
          return "";
      }
    case PG_QUERY__NODE__NODE_INTEGER:
      return std::to_string(n->integer->ival);
    case PG_QUERY__NODE__NODE_FLOAT:
      return n->float_->fval;
    case PG_QUERY__NODE__NODE_BOOLEAN:
      return n->boolean->boolval ? "true" : "false";
    case PG_QUERY__NODE__NODE_TYPE_CAST:
      return value_text(n->type_cast->arg);
    case PG_QUERY__NODE__NODE_TYPE_NAME:  // as the grammar reads a word such as off
      return n->type_name->n_names == 1 ? string_of(n->type_name->names[0]) : "";
    default:
      return "";
  }
}

std::string lower(std::string s) {
  for (char& c : s)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
  return s;
}

// Utility statements find their relations when they run: PostgreSQL shows no place in the text.
Status without_position(Status s) { return std::move(s).with_position(0); }

// PostgreSQL's defGetBoolean; a missing value means true.
Status transaction_modes(Node* const* options, size_t n, TransactionModes* out) {
  for (size_t i = 0; i < n; ++i) {
    const PgQuery__DefElem& d = *options[i]->def_elem;
    std::string name = text_of(d.defname), value = value_text(d.arg);
    if (name == "transaction_isolation") {
      out->isolation = value == "serializable"      ? range::Isolation::kSerializable
                       : value == "repeatable read" ? range::Isolation::kRepeatableRead
                                                    : range::Isolation::kReadCommitted;
      out->uncommitted = value == "read uncommitted";
    } else if (name == "transaction_read_only") {
      out->read_only = value != "0" && value != "false";
    } else if (name == "transaction_deferrable") {
      out->deferrable = value != "0" && value != "false";
    } else {
      return unimplemented("the transaction option " + name);
    }
  }
  return {};
}

Result<StatementBody> transaction(const PgQuery__TransactionStmt& s) {
  TransactionStatement out;
  using Kind = TransactionStatement::Kind;
  switch (s.kind) {
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_BEGIN:
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_START:
      out.kind = Kind::kBegin;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT:
      out.kind = Kind::kCommit;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK:
      out.kind = Kind::kRollback;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT:
      out.kind = Kind::kSavepoint;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_RELEASE:
      out.kind = Kind::kRelease;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO:
      out.kind = Kind::kRollbackTo;
      break;
    default:
      return unimplemented("two-phase commit");
  }
  RETURN_IF_ERROR(transaction_modes(s.options, s.n_options, &out.modes));
  out.savepoint = text_of(s.savepoint_name);
  out.chain = s.chain != 0;
  return StatementBody(std::move(out));
}

// SET TIME ZONE INTERVAL '-08:00' HOUR TO MINUTE: as the setting's text the interval keeps its word,
// which tells it from a zone's name.
Result<std::string> interval_text(Analyzer& analyzer, const PgQuery__TypeCast& cast) {
  ASSIGN_OR_RETURN(Type type, analyzer.type_name(*cast.type_name));
  ASSIGN_OR_RETURN(Interval v,
                   parse_interval(value_text(cast.arg), type.typmod, IntervalStyle::kPostgres));
  return "INTERVAL '" + format_interval(v, IntervalStyle::kPostgres) + "'";
}

Result<StatementBody> set_variable(const PgQuery__VariableSetStmt& s, Analyzer& analyzer) {
  SetStatement out;
  using Kind = SetStatement::Kind;
  out.name = lower(text_of(s.name));
  out.is_local = s.is_local != 0;
  switch (s.kind) {
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_VALUE:
      for (size_t i = 0; i < s.n_args; ++i) {
        if (s.args[i]->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
          ASSIGN_OR_RETURN(std::string text, interval_text(analyzer, *s.args[i]->type_cast));
          out.values.push_back(std::move(text));
        } else if (std::string name;
                   is_name_list_setting(out.name) && is_const_string(s.args[i], &name)) {
          out.values.push_back(quoted_identifier(name));
        } else {
          out.values.push_back(value_text(s.args[i]));
        }
      }
      break;
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_CURRENT: {
      const AnalyzeContext& context = analyzer.context();
      if (!context.setting_value) return unimplemented("SET ... FROM CURRENT outside a session");
      ASSIGN_OR_RETURN(auto current, context.setting_value(out.name, {}));
      out.values.push_back(std::move(current.second));
      break;
    }
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_DEFAULT:
    case PG_QUERY__VARIABLE_SET_KIND__VAR_RESET:
      out.kind = Kind::kDefault;
      break;
    case PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL:
      out.kind = Kind::kResetAll;
      break;
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_MULTI:
      if (out.name == "transaction snapshot") {
        out.kind = Kind::kTransaction;
        out.values.push_back(value_text(s.args[0]));
        break;
      }
      out.kind =
          out.name == "session characteristics" ? Kind::kCharacteristics : Kind::kTransaction;
      RETURN_IF_ERROR(transaction_modes(s.args, s.n_args, &out.modes));
      break;
    default:
      return unimplemented("this kind of SET");
  }
  return StatementBody(std::move(out));
}

Result<StatementBody> explain(const ParsedStatement& parsed, const PgQuery__ExplainStmt& s) {
  ExplainStatement out;
  bool timing_asked = false, summary_asked = false;
  for (size_t i = 0; i < s.n_options; ++i) {
    const PgQuery__DefElem& d = *s.options[i]->def_elem;
    std::string name = lower(text_of(d.defname));
    bool* flag = name == "analyze"     ? &out.analyze
                 : name == "verbose"   ? &out.verbose
                 : name == "costs"     ? &out.costs
                 : name == "buffers"   ? &out.buffers
                 : name == "timing"    ? &out.timing
                 : name == "summary"   ? &out.summary
                 : name == "settings"  ? &out.settings
                 : name == "wal"       ? &out.wal
                 : name == "consensus" ? &out.consensus
                                       : nullptr;
    if (flag != nullptr) {
      ASSIGN_OR_RETURN(*flag, bool_option(d));
      timing_asked |= flag == &out.timing;
      summary_asked |= flag == &out.summary;
      continue;
    }
    if (name != "format")
      return Status(StatusCode::kInvalidArgument, sqlstate::kSyntaxError,
                    "unrecognized EXPLAIN option \"" + name + "\"")
          .with_position(error_position(parsed.source(), d.location));
    std::string value = lower(value_text(d.arg));
    using Format = ExplainStatement::Format;
    if (value == "text")
      out.format = Format::kText;
    else if (value == "json")
      out.format = Format::kJson;
    else if (value == "xml")
      out.format = Format::kXml;
    else if (value == "yaml")
      out.format = Format::kYaml;
    else
      return invalid_argument("unrecognized value for EXPLAIN option \"format\": \"" + value +
                              "\"");
  }
  if (out.consensus && !out.analyze)
    return invalid_argument("EXPLAIN option CONSENSUS requires ANALYZE");
  if (out.consensus && out.format > ExplainStatement::Format::kJson)
    return unimplemented("EXPLAIN (CONSENSUS) in XML or YAML");
  if (out.wal && !out.analyze) return invalid_argument("EXPLAIN option WAL requires ANALYZE");
  if (timing_asked && out.timing && !out.analyze)
    return invalid_argument("EXPLAIN option TIMING requires ANALYZE");
  if (!summary_asked) out.summary = out.analyze;
  const bool of_cursor = s.query->node_case == PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT;
  out.body = parsed.inner(of_cursor ? s.query->declare_cursor_stmt->query : s.query);
  return StatementBody(std::move(out));
}

Result<StatementBody> declare(const ParsedStatement& parsed, const PgQuery__DeclareCursorStmt& s) {
  DeclareStatement out;
  out.name = text_of(s.portalname);
  // Frozen numbers of the grammar's CURSOR_OPT_*.
  out.binary = (s.options & 0x0001) != 0;
  out.scroll = (s.options & 0x0002) != 0;
  out.no_scroll = (s.options & 0x0004) != 0;
  out.hold = (s.options & 0x0020) != 0;
  out.body = parsed.inner(s.query);
  return StatementBody(std::move(out));
}

StatementBody fetch(const PgQuery__FetchStmt& s) {
  FetchStatement out;
  using D = FetchStatement::Direction;
  out.name = text_of(s.portalname);
  out.count = s.how_many;
  out.move = s.ismove != 0;
  out.direction = s.direction == PG_QUERY__FETCH_DIRECTION__FETCH_BACKWARD   ? D::kBackward
                  : s.direction == PG_QUERY__FETCH_DIRECTION__FETCH_ABSOLUTE ? D::kAbsolute
                  : s.direction == PG_QUERY__FETCH_DIRECTION__FETCH_RELATIVE ? D::kRelative
                                                                             : D::kForward;
  return out;
}

Result<StatementBody> vacuum(Analyzer& a, const PgQuery__VacuumStmt& s) {
  VacuumStatement out;
  out.vacuum = s.is_vacuumcmd != 0;
  out.analyze = !out.vacuum;
  out.named = s.n_rels > 0;
  for (size_t i = 0; i < s.n_options; ++i) {
    const PgQuery__DefElem& d = *s.options[i]->def_elem;
    const std::string name = lower(text_of(d.defname));
    static constexpr std::string_view kKnown[] = {
        "verbose",       "skip_locked",   "analyze",  "freeze",  "full", "disable_page_skipping",
        "index_cleanup", "process_toast", "truncate", "parallel"};
    const size_t known = out.vacuum ? std::size(kKnown) : 2;
    if (std::find(kKnown, kKnown + known, name) == kKnown + known)
      return a.fail(sqlstate::kSyntaxError,
                    std::string("unrecognized ") + (out.vacuum ? "VACUUM" : "ANALYZE") +
                        " option \"" + name + "\"",
                    d.location);
    if (name == "analyze") {
      ASSIGN_OR_RETURN(out.analyze, bool_option(d));
    }
  }
  for (size_t i = 0; i < s.n_rels; ++i) {
    const PgQuery__VacuumRelation& r = *s.rels[i]->vacuum_relation;
    if (find_system(a.context(), text_of(r.relation->schemaname), text_of(r.relation->relname)) !=
        nullptr)
      continue;
    Result<TablePtr> t = a.table_of(*r.relation);
    if (!t.ok()) return without_position(t.status());
    for (size_t k = 0; k < r.n_va_cols; ++k) {
      const std::string column = string_of(r.va_cols[k]);
      if ((*t)->column(std::string_view(column)) == nullptr)
        return Status(
            StatusCode::kNotFound, sqlstate::kUndefinedColumn,
            "column \"" + column + "\" of relation \"" + (*t)->name + "\" does not exist");
    }
    out.tables.push_back(std::move(*t));
  }
  return StatementBody(std::move(out));
}

// A lock reaches the tables of a view, with the rights of its owner, and the partitions of a table.
Status add_locked_tables(const AnalyzeContext& context, const TablePtr& named, bool only,
                         LockTableStatement* out) {
  constexpr int kAccessShare = 1, kRowExclusive = 3;
  const uint32_t changes = privilege::kUpdate | privilege::kDelete | privilege::kTruncate;
  const uint32_t needed = out->mode == kAccessShare    ? privilege::kSelect
                          : out->mode == kRowExclusive ? changes | privilege::kInsert
                                                       : changes;
  RETURN_IF_ERROR(require_privilege(context, named->oid, needed));
  const CatalogSnapshot& catalog = *context.catalog;
  std::set<Oid> seen;
  const auto add = [&](const TablePtr& t) {
    if (seen.insert(t->oid).second) out->tables.push_back(t);
  };
  add(named);
  if (only && !named->view) return {};
  for (size_t i = out->tables.size() - 1; i < out->tables.size(); ++i) {
    const TablePtr t = out->tables[i];
    for (Oid partition : t->partitions) add(catalog.table(partition));
    for (Oid child : t->children) add(catalog.table(child));
    if (!t->view) continue;
    const Rights rights(catalog, context.database,
                        t->view->security_invoker ? context.role : t->ownership.owner);
    for (const auto& [location, source] : t->view->sources) {
      const TablePtr read = catalog.table(source.oid);
      if (!read || read->materialized) continue;
      RETURN_IF_ERROR(rights.require(catalog, read->oid, needed));
      add(read);
    }
  }
  return {};
}

Result<StatementBody> lock_table(Analyzer& a, const PgQuery__LockStmt& s) {
  LockTableStatement out;
  out.mode = s.mode;
  out.nowait = s.nowait != 0;
  for (size_t i = 0; i < s.n_relations; ++i) {
    const PgQuery__RangeVar& name = *s.relations[i]->range_var;
    ASSIGN_OR_RETURN(const TablePtr t, a.table_of(name));
    if (t->materialized)
      return a.fail(sqlstate::kWrongObjectType, "cannot lock relation \"" + t->name + "\"")
          .with_detail("This operation is not supported for materialized views.");
    RETURN_IF_ERROR(add_locked_tables(a.context(), t, !name.inh, &out));
  }
  return StatementBody(std::move(out));
}

Result<StatementBody> prepare(Analyzer& a, const ParsedStatement& parsed,
                              const PgQuery__PrepareStmt& s) {
  PrepareStatement out;
  out.name = text_of(s.name);
  for (size_t i = 0; i < s.n_argtypes; ++i) {
    ASSIGN_OR_RETURN(Type t, a.type_name(*s.argtypes[i]->type_name));
    out.params.push_back(Type{t.oid, -1});
  }
  out.body = parsed.inner(s.query);
  if (!out.body.is_query()) return unimplemented("PREPARE of a statement that is not a query");
  return StatementBody(std::move(out));
}

// --- COPY ---

Status syntax(std::string message) {
  return Status(StatusCode::kInvalidArgument, sqlstate::kSyntaxError, std::move(message));
}

class CopyBuilder {
 public:
  CopyBuilder(Analyzer& a, const PgQuery__CopyStmt& s) : analyzer_(a), s_(s) {}

  Result<StatementBody> build(const ParsedStatement& parsed) {
    if (s_.is_program || (s_.filename != nullptr && s_.filename[0] != '\0'))
      return unimplemented("COPY with a file or program of the server");
    out_.from = s_.is_from != 0;
    std::vector<std::string> columns;
    for (size_t i = 0; i < s_.n_attlist; ++i) columns.push_back(string_of(s_.attlist[i]));
    if (s_.relation != nullptr) {
      auto target = analyzer_.copy_target(*s_.relation, columns, out_.from, s_.where_clause);
      if (!target.ok())
        return s_.where_clause != nullptr ? target.status() : without_position(target.status());
      out_.query = std::move(*target);
      RETURN_IF_ERROR(apply_policies(analyzer_, *out_.query));
      RETURN_IF_ERROR(analyzer_.access.check(analyzer_.context()));
      if (!out_.query->policy_checks.empty())
        return unsupported_option("COPY FROM not supported with row-level security")
            .with_hint("Use INSERT statements instead.");
    } else {
      ParsedStatement inner = parsed.inner(s_.query);
      if (!inner.is_query()) return unimplemented("COPY of this statement");
      out_.body = std::move(inner);
      ASSIGN_OR_RETURN(out_.query, analyzer_.query(s_.query));
      RETURN_IF_ERROR(analyzer_.finish_params(out_.query.get()));
      if (out_.query->command == Command::kMerge)
        return unsupported_option("MERGE not supported in COPY");
      if (out_.query->command != Command::kSelect && out_.query->targets.empty())
        return unsupported_option("COPY query must have a RETURNING clause");
    }
    for (size_t i = 0; i < s_.n_options; ++i) RETURN_IF_ERROR(option(*s_.options[i]->def_elem));
    RETURN_IF_ERROR(finish());
    return StatementBody(std::move(out_));
  }

 private:
  // An option that may be given once.
  struct Given {
    std::string name;
    const PgQuery__DefElem* element;
  };

  Status option(const PgQuery__DefElem& d) {
    const std::string name = lower(text_of(d.defname));
    static constexpr std::string_view kNames[] = {
        "format", "freeze",      "delimiter",      "null",       "header",  "quote",
        "escape", "force_quote", "force_not_null", "force_null", "encoding"};
    if (std::find(std::begin(kNames), std::end(kNames), name) == std::end(kNames))
      return analyzer_.fail(sqlstate::kSyntaxError, "option \"" + name + "\" not recognized",
                            d.location);
    if (given(name) != nullptr)
      return analyzer_.fail(sqlstate::kSyntaxError, "conflicting or redundant options", d.location);
    given_.push_back({name, &d});

    CopyOptions& o = out_.options;
    if (name == "format") return format(value_text(d.arg), d.location);
    if (name == "header") return header(d);
    if (name == "freeze") {
      ASSIGN_OR_RETURN(o.freeze, bool_option(d));
    }
    if (name == "encoding") {
      o.encoding = find_encoding(value_text(d.arg));
      if (o.encoding == nullptr)
        return analyzer_.fail(sqlstate::kInvalidParameterValue,
                              "argument to option \"encoding\" must be a valid encoding name",
                              d.location);
    }
    if (name.starts_with("force_")) {
      if (name == "force_quote" && d.arg != nullptr &&
          d.arg->node_case == PG_QUERY__NODE__NODE_A_STAR)
        o.force_quote_all = true;
      else if (d.arg == nullptr || d.arg->node_case != PG_QUERY__NODE__NODE_LIST)
        return analyzer_.fail(sqlstate::kInvalidParameterValue,
                              "argument to option \"" + name + "\" must be a list of column names",
                              d.location);
    }
    return {};
  }

  const PgQuery__DefElem* given(std::string_view name) const {
    for (const Given& g : given_)
      if (g.name == name) return g.element;
    return nullptr;
  }

  Status format(const std::string& v, int32_t location) {
    using Format = CopyOptions::Format;
    if (v == "text")
      out_.options.format = Format::kText;
    else if (v == "csv")
      out_.options.format = Format::kCsv;
    else if (v == "binary")
      out_.options.format = Format::kBinary;
    else
      return analyzer_.fail(sqlstate::kInvalidParameterValue,
                            "COPY format \"" + v + "\" not recognized", location);
    return {};
  }

  Status header(const PgQuery__DefElem& d) {
    CopyOptions& o = out_.options;
    const std::string given_value = value_text(d.arg), v = lower(given_value);
    o.header = d.arg == nullptr || v == "true" || v == "on" || v == "1" || v == "match";
    o.header_match = v == "match";
    if (o.header_match && !out_.from)
      return unsupported_option("cannot use \"" + given_value + "\" with HEADER in COPY TO");
    if (!o.header && v != "false" && v != "off" && v != "0")
      return syntax("header requires a Boolean value or \"match\"");
    return {};
  }

  static Status unsupported_option(std::string message) {
    return invalid_argument(std::move(message), sqlstate::kFeatureNotSupported);
  }

  Status one_byte(std::string_view name, char* out) const {
    const PgQuery__DefElem* d = given(name);
    if (d == nullptr) return {};
    const std::string value = value_text(d->arg);
    if (value.size() != 1)
      return unsupported_option("COPY " + std::string(name) +
                                " must be a single one-byte character");
    *out = value[0];
    return {};
  }

  // Which of the fields an option names.
  Status column_list(std::string_view name, std::vector<uint32_t>* out) const {
    const PgQuery__DefElem* d = given(name);
    if (d == nullptr || d->arg->node_case != PG_QUERY__NODE__NODE_LIST) return {};
    const Query& q = *out_.query;
    const Relation* table = s_.relation != nullptr ? &q.relations[q.target] : nullptr;
    std::vector<std::string> fields;
    if (out_.from) {
      for (uint32_t c : q.insert_columns) fields.push_back(table->columns[c].name);
    } else {
      for (const Target& t : q.targets)
        if (!t.hidden) fields.push_back(t.name);
    }
    for (size_t i = 0; i < d->arg->list->n_items; ++i) {
      const std::string column = string_of(d->arg->list->items[i]);
      const auto at = std::find(fields.begin(), fields.end(), column);
      if (at != fields.end()) {
        out->push_back(static_cast<uint32_t>(at - fields.begin()));
        continue;
      }
      const bool exists =
          table != nullptr && std::any_of(table->columns.begin(), table->columns.end(),
                                          [&](const auto& c) { return c.name == column; });
      if (!exists) {
        return invalid_argument(
            "column \"" + column + "\" " +
                (table != nullptr ? "of relation \"" + table->alias + "\" " : std::string()) +
                "does not exist",
            sqlstate::kUndefinedColumn);
      }
      std::string upper(name);
      for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
      return invalid_argument(upper + " column \"" + column + "\" not referenced by COPY",
                              sqlstate::kInvalidColumnReference);
    }
    return {};
  }

  // The rules between the options, in PostgreSQL's order.
  Status finish() {
    CopyOptions& o = out_.options;
    const bool csv = o.format == CopyOptions::Format::kCsv,
               binary = o.format == CopyOptions::Format::kBinary;
    if (binary && given("delimiter") != nullptr)
      return syntax("cannot specify DELIMITER in BINARY mode");
    if (binary && given("null") != nullptr) return syntax("cannot specify NULL in BINARY mode");
    if (csv) o.delimiter = ',';
    if (csv) o.null_text.clear();
    if (const PgQuery__DefElem* d = given("null")) o.null_text = value_text(d->arg);
    RETURN_IF_ERROR(one_byte("delimiter", &o.delimiter));
    if (o.delimiter == '\r' || o.delimiter == '\n')
      return invalid_argument("COPY delimiter cannot be newline or carriage return");
    if (o.null_text.find_first_of("\r\n") != std::string::npos)
      return invalid_argument("COPY null representation cannot use newline or carriage return");
    if (!csv && std::string_view("\\.abcdefghijklmnopqrstuvwxyz0123456789").find(o.delimiter) !=
                    std::string_view::npos)
      return invalid_argument(std::string("COPY delimiter cannot be \"") + o.delimiter + "\"");
    if (binary && o.header) return unsupported_option("cannot specify HEADER in BINARY mode");
    if (!csv && given("quote") != nullptr)
      return unsupported_option("COPY quote available only in CSV mode");
    RETURN_IF_ERROR(one_byte("quote", &o.quote));
    if (csv && o.delimiter == o.quote)
      return invalid_argument("COPY delimiter and quote must be different");
    if (!csv && given("escape") != nullptr)
      return unsupported_option("COPY escape available only in CSV mode");
    o.escape = o.quote;
    RETURN_IF_ERROR(one_byte("escape", &o.escape));
    struct Force {
      const char *option, *words;
      bool from;
      std::vector<uint32_t>* columns;
    };
    const Force forces[] = {{"force_quote", "force quote", false, &o.force_quote},
                            {"force_not_null", "force not null", true, &o.force_not_null},
                            {"force_null", "force null", true, &o.force_null}};
    for (const Force& f : forces) {
      if (given(f.option) == nullptr) continue;
      if (!csv)
        return unsupported_option(std::string("COPY ") + f.words + " available only in CSV mode");
      if (f.from != out_.from)
        return unsupported_option(std::string("COPY ") + f.words + " only available using COPY " +
                                  (f.from ? "FROM" : "TO"));
    }
    if (o.null_text.find(o.delimiter) != std::string::npos)
      return unsupported_option("COPY delimiter must not appear in the NULL specification");
    if (csv && o.null_text.find(o.quote) != std::string::npos)
      return unsupported_option("CSV quote character must not appear in the NULL specification");
    if (o.encoding != nullptr && !binary) RETURN_IF_ERROR(check_convertible(*o.encoding));
    for (const Force& f : forces) RETURN_IF_ERROR(column_list(f.option, f.columns));
    return {};
  }

  Analyzer& analyzer_;
  const PgQuery__CopyStmt& s_;
  CopyStatement out_;
  std::vector<Given> given_;
};

Result<StatementBody> body(const ParsedStatement& parsed, AnalyzeContext& context) {
  const Node& n = *parsed.node();
  Analyzer a(parsed, context);
  if (parsed.own() != nullptr) return analyze_own_statement(parsed, a);
  ASSIGN_OR_RETURN(auto subscription, analyze_subscription(parsed, context));
  if (subscription) return StatementBody(std::move(*subscription));
  ASSIGN_OR_RETURN(auto of_large_object, analyze_large_object_statement(parsed, a));
  if (of_large_object) return StatementBody(std::move(*of_large_object));
  ASSIGN_OR_RETURN(auto of_collation, analyze_collation_ddl(n, a));
  if (of_collation) return StatementBody(std::move(*of_collation));
  ASSIGN_OR_RETURN(auto access, analyze_access(parsed, a));
  if (access) return StatementBody(std::move(*access));
  ASSIGN_OR_RETURN(auto of_search, analyze_search_ddl(n, context));
  if (of_search) return StatementBody(std::move(*of_search));
  switch (n.node_case) {
    case PG_QUERY__NODE__NODE_TRANSACTION_STMT:
      return transaction(*n.transaction_stmt);
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT:
      return set_variable(*n.variable_set_stmt, a);
    case PG_QUERY__NODE__NODE_ALTER_SYSTEM_STMT: {
      ASSIGN_OR_RETURN(StatementBody set, set_variable(*n.alter_system_stmt->setstmt, a));
      std::get<SetStatement>(set).is_system = true;
      return set;
    }
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
      if (lower(text_of(n.variable_show_stmt->name)) == "backups")
        return StatementBody(BackupStatement{.verb = BackupStatement::Verb::kShow});
      return StatementBody(ShowStatement{lower(text_of(n.variable_show_stmt->name))});
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT: {
      SetStatement out;
      out.kind = SetStatement::Kind::kConstraints;
      out.deferred = n.constraints_set_stmt->deferred != 0;
      for (size_t i = 0; i < n.constraints_set_stmt->n_constraints; ++i) {
        const PgQuery__RangeVar& v = *n.constraints_set_stmt->constraints[i]->range_var;
        out.constraints.push_back(
            {text_of(v.catalogname), text_of(v.schemaname), text_of(v.relname)});
      }
      return StatementBody(std::move(out));
    }
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
      return prepare(a, parsed, *n.prepare_stmt);
    case PG_QUERY__NODE__NODE_EXECUTE_STMT:
      return StatementBody(
          ExecuteStatement{text_of(n.execute_stmt->name), parsed, n.execute_stmt->n_params});
    case PG_QUERY__NODE__NODE_DEALLOCATE_STMT:
      return StatementBody(DeallocateStatement{text_of(n.deallocate_stmt->name)});
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
      return explain(parsed, *n.explain_stmt);
    case PG_QUERY__NODE__NODE_COPY_STMT:
      return CopyBuilder(a, *n.copy_stmt).build(parsed);
    case PG_QUERY__NODE__NODE_SELECT_STMT:  // with INTO
    case PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT: {
      if (parsed.tag() == "CREATE MATERIALIZED VIEW") break;
      ASSIGN_OR_RETURN(CreateTableAsStatement out, analyze_create_table_as(parsed, a));
      return StatementBody(std::move(out));
    }
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
      return declare(parsed, *n.declare_cursor_stmt);
    case PG_QUERY__NODE__NODE_FETCH_STMT:
      return fetch(*n.fetch_stmt);
    case PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT:
      return StatementBody(CloseStatement{text_of(n.close_portal_stmt->portalname)});
    case PG_QUERY__NODE__NODE_REINDEX_STMT:
      return analyze_reindex(a, *n.reindex_stmt);
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
      return vacuum(a, *n.vacuum_stmt);
    case PG_QUERY__NODE__NODE_LOCK_STMT:
      return lock_table(a, *n.lock_stmt);
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
      RETURN_IF_ERROR(require_checkpoint_role(context));
      return StatementBody(NothingStatement{});
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
      return StatementBody(ChannelStatement{ChannelStatement::Kind::kListen,
                                            text_of(n.listen_stmt->conditionname), ""});
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
      return StatementBody(ChannelStatement{ChannelStatement::Kind::kUnlisten,
                                            text_of(n.unlisten_stmt->conditionname), ""});
    case PG_QUERY__NODE__NODE_NOTIFY_STMT:
      return StatementBody(ChannelStatement{ChannelStatement::Kind::kNotify,
                                            text_of(n.notify_stmt->conditionname),
                                            text_of(n.notify_stmt->payload)});
    case PG_QUERY__NODE__NODE_DISCARD_STMT: {
      using W = DiscardStatement::What;
      DiscardStatement out;
      auto t = n.discard_stmt->target;
      out.what = t == PG_QUERY__DISCARD_MODE__DISCARD_PLANS       ? W::kPlans
                 : t == PG_QUERY__DISCARD_MODE__DISCARD_SEQUENCES ? W::kSequences
                 : t == PG_QUERY__DISCARD_MODE__DISCARD_TEMP      ? W::kTemp
                                                                  : W::kAll;
      return StatementBody(out);
    }
    default:
      break;
  }
  ASSIGN_OR_RETURN(auto ddl, analyze_ddl(parsed, a));
  if (ddl) return StatementBody(std::move(*ddl));
  return unimplemented(parsed.tag());
}

}  // namespace

Result<bool> bool_option(const PgQuery__DefElem& d) {
  if (d.arg == nullptr) return true;
  std::string v = lower(value_text(d.arg));
  if (v == "true" || v == "on" || v == "1") return true;
  if (v == "false" || v == "off" || v == "0") return false;
  return Status(StatusCode::kInvalidArgument, sqlstate::kSyntaxError,
                text_of(d.defname) + " requires a Boolean value");
}

Result<Statement> analyze_statement(const ParsedStatement& statement, AnalyzeContext& context) {
  Statement out;
  out.tag = statement.tag();
  if (statement.is_query()) {
    ASSIGN_OR_RETURN(auto q, analyze(statement, context));
    out.body = std::move(q);
    return out;
  }
  ASSIGN_OR_RETURN(
      out.body, within_limits(AllocationLimit::kAnySize, [&] { return body(statement, context); }));
  return out;
}

}  // namespace quorate::sql
