// quorate.verify(): reads tables and indexes by key and lists what contradicts their definitions.
// docs/operations.md says what each finding means.
//
//   verify.cc          shared storage; the order of the passes
//   pass.h             a pass over keys, in steps; what all passes share
//   row_rules.h        NOT NULL, checks, domains, partition bounds
//   index_check.h      entries that are missing, wrong or extra; duplicates
//   reference_check.h  foreign keys
//
// It keeps one chunk of rows and its findings, and at most one sort, which goes on in temporary
// files. It runs on a fiber, and lets other work run every few rows.
#pragma once

#include "sql/catalog/storage_use.h"
#include "sql/exec/execution.h"
#include "sql/system/cluster_info.h"

namespace quorate::sql::verify {

// What a verification needs of its session.
class Host {
 public:
  virtual ~Host() = default;
  // All its reads see one snapshot, whose definitions are those of Request::catalog.
  virtual txn::Transaction& reader() = 0;
  // For expressions and sorts.
  virtual ExecContext& exec() = 0;
  // Lets others run, and tells whether the statement is cancelled.
  virtual Status breathe() = 0;
  // Runs `work` with the rights of that role. It can neither write nor change the session.
  virtual Status as_owner(Oid role, const std::function<Status()>& work) = 0;
  // Before each step.
  virtual void show(const std::shared_ptr<const VerifyProgress>& progress) = 0;
  virtual uint64_t estimated_rows(const TableDescriptor& table) = 0;
};

struct Request {
  CatalogPtr catalog;
  std::vector<TablePtr> tables;     // that have storage
  std::vector<TablePtr> temporary;  // of other sessions: only shared storage is looked for
  std::vector<Garbage> garbage;
  bool names_other_databases = false;
};

// Rows of problem, table_name, object_name, key and detail. 72000 when the snapshot is gone.
std::unique_ptr<RowGenerator> findings(std::unique_ptr<Host> host, Request request);

}  // namespace quorate::sql::verify
