#include "replication/send/hidden_publication.h"

#include "sql/catalog/change_record.h"
#include "sql/catalog/publication.h"
#include "sql/schema/publication.h"

namespace quorate::replication {

using runtime::Task;

namespace {

// The slot of a younger one may not be there yet.
constexpr int64_t kHiddenPublicationGraceMicros = 10'000'000;

Status add_hidden_publication(sql::CatalogWriter& w, sql::Oid database) {
  sql::PublicationDescriptor p;
  ASSIGN_OR_RETURN(p.oid, w.allocate_oid());
  p.parent = database;
  p.all_tables = true;
  p.actions = 0;
  return w.put(p);
}

// What a catalog must gain and lose.
struct HiddenPublicationSteps {
  std::vector<sql::Oid> databases, unneeded;
};

HiddenPublicationSteps hidden_publication_steps(const sql::CatalogData& catalog,
                                                const std::set<sql::Oid>& databases,
                                                Timestamp seen) {
  HiddenPublicationSteps steps;
  for (const sql::Oid database : databases)
    if (catalog.database(database) != nullptr && !sql::has_hidden_publication(catalog, database))
      steps.databases.push_back(database);
  for (const sql::Oid oid : catalog.publications())
    if (const sql::ObjectPtr p = catalog.object(oid);
        sql::is_hidden_publication(*p) && !databases.contains(p->parent) &&
        catalog.stored_at(oid).add_micros(kHiddenPublicationGraceMicros) < seen)
      steps.unneeded.push_back(oid);
  return steps;
}

}  // namespace

Task<Status> renew_hidden_publication(sql::CatalogManager* catalog, sql::Oid database,
                                      runtime::CancelToken cancel) {
  sql::DdlContext context;
  context.manager = catalog;
  context.cancel = cancel;
  const sql::CatalogStep step = [database](sql::CatalogWriter& w) -> Status {
    for (const sql::ObjectPtr& old : w.data().objects(sql::ObjectKind::kPublication, database, ""))
      RETURN_IF_ERROR(w.remove(old->oid));
    return w.data().database(database) != nullptr ? add_hidden_publication(w, database) : Status();
  };
  CO_ASSIGN_OR_RETURN(const uint64_t version, co_await sql::publish(&context, step));
  co_return co_await catalog->wait_until_known(version, cancel);
}

Task<Status> settle_hidden_publications(sql::CatalogManager* catalog, std::set<sql::Oid> databases,
                                        Timestamp seen) {
  if (catalog->newest() == nullptr) co_return Status();
  const HiddenPublicationSteps due = hidden_publication_steps(*catalog->newest(), databases, seen);
  if (due.databases.empty() && due.unneeded.empty()) co_return Status();
  sql::DdlContext context;
  context.manager = catalog;
  const sql::CatalogStep step = [&databases, seen](sql::CatalogWriter& w) -> Status {
    const HiddenPublicationSteps steps = hidden_publication_steps(w.data(), databases, seen);
    for (const sql::Oid oid : steps.unneeded) RETURN_IF_ERROR(w.remove(oid));
    for (const sql::Oid database : steps.databases)
      RETURN_IF_ERROR(add_hidden_publication(w, database));
    return Status();
  };
  const Result<uint64_t> version = co_await sql::publish(&context, step);
  co_return version.status();
}

}  // namespace quorate::replication
