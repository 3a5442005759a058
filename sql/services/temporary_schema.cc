#include "sql/services/temporary_schema.h"

#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/context/context.h"
#include "sql/schema/temporary.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Takes part in every transaction while the session has the schema.
class TemporaryTables final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kTemporaryTables;
  TemporaryTables(SessionContext& session, TemporarySchema& schema)
      : s_(session), schema_(schema) {}
  void note_claimed() { claimed_ = true; }

  bool has_work() const override {
    return schema_.exists() &&
           (s_.transaction.has_writes() || !s_.state.temporary_schema_published);
  }
  Task<Status> before_commit() override;
  Task<void> end(TransactionEnd how) override {
    schema_.note_published();
    if (std::exchange(claimed_, false) && !how.committed && !s_.state.temporary_schema_published)
      schema_.release();
    co_return;
  }
  bool stays() const override { return schema_.exists(); }

 private:
  Result<PlanRef> plan_emptying(const TableDescriptor& table);

  SessionContext& s_;
  TemporarySchema& schema_;
  bool claimed_ = false;  // by this transaction
};

Result<PlanRef> TemporaryTables::plan_emptying(const TableDescriptor& table) {
  ASSIGN_OR_RETURN(ParsedStatement parsed,
                   parse_one("DELETE FROM ONLY pg_temp." + quoted_identifier(table.name), nullptr));
  AnalyzeContext context = s_.preparer.analyze_context();
  context.role = kPostgresRole;  // the table may belong to a role that the session had before
  ASSIGN_OR_RETURN(std::unique_ptr<Query> query, analyze(parsed, context));
  PlanContext planning = s_.preparer.plan_context();
  planning.foreign_keys = false;  // tables that refer to it are emptied too
  return plan(*query, planning);
}

Task<Status> TemporaryTables::before_commit() {
  if (!s_.transaction.has_writes()) co_return Status();
  if (s_.transaction.writer != nullptr) {
    s_.block.begin_statement();
    DdlContext c = s_.ddl_context();
    CO_RETURN_IF_ERROR(drop_at_commit(*s_.transaction.writer, c));
  }
  CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  const SchemaDescriptor* schema =
      s_.transaction.catalog->schema(s_.state.database, s_.state.temporary_schema);
  if (schema == nullptr) co_return Status();
  const Oid own = schema->oid;
  const std::vector<TablePtr> tables = referring_tables(*s_.transaction.catalog, own);
  for (const TablePtr& t : tables) {
    if (t->on_commit != OnCommit::kDeleteRows || t->schema != own) continue;
    CO_ASSIGN_OR_RETURN(PlanRef emptying, plan_emptying(*t));
    // The transaction may have become read-only after its writes.
    Task<Result<uint64_t>> deleting =
        s_.runner.run_to_end(emptying, {}, PlanRunner::ReadOnly::kIgnored);
    const Result<uint64_t> deleted = co_await deleting;
    if (!deleted.ok()) co_return deleted.status();
  }
  co_return Status();
}

}  // namespace

TemporarySchema::TemporarySchema(SessionContext& session) : s_(session) {
  if (exists()) s_.transaction.participants.join<TemporaryTables>(s_, *this);
}

bool TemporarySchema::exists() const { return !s_.state.temporary_schema.empty(); }

void TemporarySchema::claim(const Ddl& ddl) {
  if (exists() || !creates_temporary_relation(ddl)) return;
  s_.state.temporary_schema = std::string(kTemporaryPrefix) + std::to_string(s_.random_u64());
  s_.node.catalog.temporary_schemas()->insert(s_.state.temporary_schema);
  s_.preparer.forget_prefix();
  s_.transaction.participants.join<TemporaryTables>(s_, *this).note_claimed();
}

void TemporarySchema::release() {
  if (!exists()) return;
  s_.node.catalog.temporary_schemas()->erase(s_.state.temporary_schema);
  s_.state.temporary_schema.clear();
  s_.state.temporary_schema_published = false;
  s_.preparer.forget_prefix();
}

void TemporarySchema::note_published() {
  if (!exists()) return;
  const CatalogPtr now = s_.node.catalog.last_known();
  s_.state.temporary_schema_published |=
      now && now->schema(s_.state.database, s_.state.temporary_schema) != nullptr;
}

}  // namespace quorate::sql
