// The descriptors that a plan adds to one version of the cluster's catalog.
#pragma once

#include "backup/restore/restore_plan.h"
#include "sql/catalog/catalog_writer.h"

namespace quorate::backup {

struct RestoredObjects {
  std::optional<sql::DatabaseDescriptor> database;
  std::vector<sql::SchemaDescriptor> schemas;  // that are new
  // In the order of RestorePlan::tables(). They still have the backup's storage ids.
  std::vector<sql::TableDescriptor> tables;
  std::vector<sql::SequenceDescriptor> sequences;
  std::vector<sql::ObjectPtr> objects;  // also roles that get settings or default privileges
  std::vector<std::string> notices;     // of what is left out or changed
};

// Fails as CREATE does if a name is taken. 55000 if a reused object no longer fits.
Result<RestoredObjects> restored_objects(const sql::CatalogData& saved,
                                         const sql::CatalogData& present, const RestorePlan& plan);

// Puts them with their own owners, and locks them. They were made for `writer->data()`.
// The caller goes on with prepare_commit(), which gives 40001 if another change has come in the way.
runtime::Task<Status> put_restored_objects(sql::CatalogWriter* writer,
                                           const RestoredObjects* objects,
                                           runtime::Executor* executor);

}  // namespace quorate::backup
