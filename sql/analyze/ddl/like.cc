// LIKE in CREATE TABLE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {
namespace {

// The grammar's bits for INCLUDING.
constexpr uint32_t kLikeComments = 1, kLikeConstraints = 4, kLikeDefaults = 8, kLikeGenerated = 16,
                   kLikeIdentity = 32, kLikeIndexes = 64, kLikeStatistics = 128;

SequenceOptions options_like(const SequenceDescriptor& s) {
  SequenceOptions o;
  o.start = s.start;
  o.increment = s.increment;
  o.min = s.min;
  o.max = s.max;
  o.cache = s.cache;
  o.cycle = s.cycle;
  return o;
}

const SystemTable* find_system_table(const AnalyzeContext& context, const PgQuery__RangeVar& v) {
  if (context.system_tables == nullptr) return nullptr;
  const std::string schema = text_of(v.schemaname);
  return context.system_tables->find(schema.empty() ? "pg_catalog" : schema, v.relname);
}

TablePtr columns_of(const SystemTable& system) {
  auto table = std::make_shared<TableDescriptor>();
  for (const SystemColumn& from : system.columns()) {
    ColumnDescriptor& column = table->columns.emplace_back();
    column.name = from.name;
    column.type = from.type;
  }
  return table;
}

}  // namespace

Status DdlAnalyzer::like(const PgQuery__TableLikeClause& clause, CreateTable* out) {
  TablePtr source =
      find_table(a_.context(), text_of(clause.relation->schemaname), clause.relation->relname);
  const SystemTable* system = source ? nullptr : find_system_table(a_.context(), *clause.relation);
  if (system != nullptr) {
    source = columns_of(*system);
  } else if (!source && find_sequence(a_.context(), text_of(clause.relation->schemaname),
                                      clause.relation->relname)) {
    return a_
        .fail(sqlstate::kWrongObjectType,
              fmt::format("relation \"{}\" is invalid in LIKE clause", clause.relation->relname),
              clause.relation->location)
        .with_detail("This operation is not supported for sequences.");
  } else if (!source || !source->composite) {
    ASSIGN_OR_RETURN(source, a_.table_of(*clause.relation));
  }
  const auto including = [&](uint32_t what) { return (clause.options & what) != 0; };
  for (const ColumnDescriptor& c : source->columns) {
    if (c.dropped) continue;
    for (const ColumnDefinition& other : out->columns)
      if (other.name == c.name)
        return a_.fail(sqlstate::kDuplicateColumn,
                       "column \"" + c.name + "\" specified more than once");
    ColumnDefinition& d = out->columns.emplace_back();
    d.name = c.name;
    d.type = c.type;
    d.collation = c.collation;
    d.not_null = c.not_null;
    if (including(kLikeGenerated)) d.generated_sql = c.generated_sql;
    if (c.identity == Identity::kNone) {
      if (including(kLikeDefaults)) d.default_sql = c.default_sql;
    } else if (including(kLikeIdentity)) {
      d.identity = c.identity;
      if (SequencePtr s = a_.context().catalog->sequence(c.owned_sequence))
        d.sequence = options_like(*s);
    }
  }
  if (including(kLikeConstraints)) {
    for (const CheckDescriptor& c : source->checks) {
      CheckDefinition& d = out->checks.emplace_back();
      d.name = c.name;
      d.expression_sql = c.expression_sql;
      d.no_inherit = c.no_inherit;
    }
  }
  if (system == nullptr)
    out->likes.push_back(
        {source, including(kLikeIndexes), including(kLikeComments), including(kLikeStatistics)});
  return {};
}

}  // namespace quorate::sql
