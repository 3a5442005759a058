// Index builds that have lost their session.
#include "sql/catalog/stored_names.h"
#include "sql/catalog/types.h"
#include "sql/schema/changes.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int64_t kOwedBuildMicros = int64_t{7} * 86'400'000'000;

// Holds no version of the catalog, which would keep schema changes waiting.
class NewestTypes final : public CatalogTypes {
 public:
  NewestTypes(const CatalogManager& manager, Oid database)
      : manager_(manager), database_(database) {}

 private:
  CatalogPtr catalog() const override { return manager_.last_known(); }
  Oid database() const override { return database_; }
  std::vector<std::string> path() const override { return {}; }

  const CatalogManager& manager_;
  const Oid database_;
};

bool has_unfinished_index(const CatalogSnapshot& catalog) {
  for (const DatabaseDescriptor* database : catalog.databases())
    for (const TablePtr& t : catalog.tables(database->oid))
      for (const IndexDescriptor& index : t->indexes)
        if (index.state != SchemaState::kPublic) return true;
  return false;
}

// Only a session can run the routines of users, also those of casts and domains.
bool needs_session(const IndexDescriptor& index) {
  std::string sql = index.predicate_sql;
  for (const IndexColumn& key : index.columns) sql += " " + key.expression_sql;
  return !std::ranges::all_of(stored_references(sql), [](Oid oid) { return is_enum(oid); });
}

Task<Status> take_over(CatalogManager* manager, IndexBuild* build) {
  build->node = manager->node();
  const uint32_t before = build->resumed++;
  CO_RETURN_IF_ERROR(co_await update_index_build(&manager->client(), build, before));
  CO_RETURN_IF_ERROR(co_await manager->refresh());
  CatalogPtr catalog = manager->last_known();
  const IndexDescriptor* index = build->unfinished_in(*catalog);
  const bool possible =
      index != nullptr && !needs_session(*index) && !manager->owed().contains(owed_build(*build));
  const NewestTypes types(
      *manager, possible ? catalog->schema(catalog->table(build->table)->schema)->database : 0);
  const std::string name = index != nullptr ? index->name : "";
  catalog = nullptr;
  EvalContext eval;
  eval.io.types = &types;
  DdlContext context;
  context.manager = manager;
  context.eval = &eval;
  auto& log = manager->client().env().log;
  Status done = failed_precondition("it can't go on without its session");
  if (possible) {
    log.info("resuming the build of index {} after {} rows", name, build->rows);
    done = co_await advance_index(&context, build);
    const StatusCode code = done.code();
    if (done.ok() || code == StatusCode::kUnavailable || code == StatusCode::kAborted ||
        code == StatusCode::kAmbiguous || code == StatusCode::kCancelled)
      co_return done;
  }
  if (!name.empty()) log.warning("dropping unfinished index {}: {}", name, done.message());
  co_return co_await undo_index(&context, build);
}

}  // namespace

std::pair<Oid, Timestamp> owed_build(const IndexBuild& build) {
  return {build.index, build.started.add_micros(kOwedBuildMicros)};
}

Task<Status> resume_index_builds(CatalogManager* manager) {
  if (const CatalogPtr now = manager->snapshot(); !now || !has_unfinished_index(*now))
    co_return Status();
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(auto builds, co_await list_index_builds(&manager->client(), never));
  for (IndexBuild& build : builds) {
    bool orphan = build.resumed > 0 || build.started < manager->began() ||
                  manager->owed().contains(owed_build(build));
    if (build.node != manager->node()) {
      CO_ASSIGN_OR_RETURN(orphan, co_await manager->gone(build.node));
    }
    if (orphan) CO_RETURN_IF_ERROR(co_await take_over(manager, &build));
  }
  co_return Status();
}

}  // namespace quorate::sql
