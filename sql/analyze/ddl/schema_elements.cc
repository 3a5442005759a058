// The statements within CREATE SCHEMA.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/parse/tokens.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

// Where each element begins, then where the last one ends. The parse tree does not tell.
std::vector<size_t> element_bounds(std::string_view sql) {
  const std::vector<ScannedToken> tokens = scan_tokens(sql);
  std::vector<size_t> out;
  for (size_t i = 1; i < tokens.size(); ++i) {
    if (tokens[i].kind != PG_QUERY__TOKEN__CREATE && tokens[i].kind != PG_QUERY__TOKEN__GRANT)
      continue;
    const auto before = tokens[i - 1].kind;
    if (before != PG_QUERY__TOKEN__AS && before != PG_QUERY__TOKEN__WITH &&
        before != PG_QUERY__TOKEN__GRANT && before != '.' && before != ',')
      out.push_back(tokens[i].start);
  }
  out.push_back(sql.size());
  return out;
}

// Its rank in the order of execution, and the relation that must be in the new schema.
std::pair<int, const PgQuery__RangeVar*> element_subject(const Node& n) {
  switch (n.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_SEQ_STMT:
      return {0, n.create_seq_stmt->sequence};
    case PG_QUERY__NODE__NODE_CREATE_STMT:
      return {1, n.create_stmt->relation};
    case PG_QUERY__NODE__NODE_VIEW_STMT:
      return {2, n.view_stmt->view};
    case PG_QUERY__NODE__NODE_INDEX_STMT:
      return {3, n.index_stmt->relation};
    case PG_QUERY__NODE__NODE_CREATE_TRIG_STMT:
      return {4, n.create_trig_stmt->relation};
    default:
      return {5, nullptr};
  }
}

}  // namespace

Status DdlAnalyzer::schema_elements(const PgQuery__CreateSchemaStmt& s, CreateSchema* out) {
  const std::vector<size_t> bounds = element_bounds(parsed_.text());
  if (bounds.size() != s.n_schema_elts + 1)
    return a_.unsupported("CREATE or GRANT as a name within CREATE SCHEMA");
  std::multimap<int, CreateSchema::Element> ordered;
  for (size_t i = 0; i < s.n_schema_elts; ++i) {
    const auto [rank, relation] = element_subject(*s.schema_elts[i]);
    const size_t begin = parsed_.begin() + bounds[i];
    CreateSchema::Element element{
        std::string(parsed_.source().substr(begin, bounds[i + 1] - bounds[i])),
        position(static_cast<int32_t>(begin))};
    if (relation != nullptr) {
      const std::string schema = text_of(relation->schemaname);
      if (!schema.empty() && schema != out->name)
        return a_.fail(sqlstate::kInvalidSchemaDefinition,
                       "CREATE specifies a schema (" + schema +
                           ") different from the one being created (" + out->name + ")");
      if (text_of(relation->relpersistence) == "t")
        return a_.fail(sqlstate::kInvalidTableDefinition,
                       "cannot create temporary relation in non-temporary schema");
      if (schema.empty()) {
        const std::string prefix = quoted_identifier(out->name) + ".";
        element.sql.insert(static_cast<size_t>(relation->location) - begin, " " + prefix);
        element.position -= error_position(prefix, static_cast<int32_t>(prefix.size()));
      }
    }
    ordered.emplace(rank, std::move(element));
  }
  for (auto& [rank, element] : ordered) out->elements.push_back(std::move(element));
  return {};
}

}  // namespace quorate::sql
