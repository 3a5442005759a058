// Where RESTORE ROWS takes its rows from: the cluster's history, a backup, or the tables of another
// schema. Each of them is a catalog and the rows of its tables.
#pragma once

#include "sql/catalog/large_value_reader.h"
#include "sql/context/backups.h"
#include "sql/context/context.h"

namespace quorate::sql::commands {

// A column of a live table, and the column of its earlier version that has its values.
struct OldColumn {
  enum class Transfer : uint8_t { kCopy, kByLiveText, kByOldText };
  std::string name, old_name;
  Type type, old_type;
  Transfer transfer = Transfer::kCopy;
};

class OldRows {
 public:
  // Both arguments outlive it. From here on the history is kept for it.
  OldRows(SessionContext& session, const BackupStatement& statement)
      : session_(session), statement_(statement) {}
  runtime::Task<Status> open();

  CatalogPtr catalog() const { return catalog_ ? catalog_ : session_.transaction.catalog; }
  // Whether the rows are in live tables, which the caller has to lock.
  bool is_live() const { return catalog_ == nullptr; }
  // The earlier version of a table. 42P01: there is none.
  Result<TablePtr> table_for(const TableDescriptor& live) const;
  // Leaves out generated columns, and those that were added since. Fails if it is unclear which
  // values belong into a column.
  Result<std::vector<OldColumn>> columns_for(const TableDescriptor& old,
                                             const TableDescriptor& live) const;
  // The value as the live column takes it.
  Result<Datum> convert(const OldColumn& column, const Datum& old) const;
  // The next chunk of a span. It may be empty without being the last.
  runtime::Task<Result<range::RowSet>> scan(KeySpan* rest);
  PieceSource pieces() { return std::bind_front(&OldRows::read_pieces, this); }

 private:
  runtime::Task<Result<range::RowSet>> read_pieces(std::vector<Bytes> keys);
  runtime::Task<Status> open_history(Timestamp moment);
  Status choose_database();
  // Whether equal OIDs mean the same object in both catalogs.
  bool shares_oids() const;
  Result<OldColumn::Transfer> transfer_of(const ColumnDescriptor& old, const ColumnDescriptor& live,
                                          const std::string& table) const;

  SessionContext& session_;
  const BackupStatement& statement_;
  CatalogPtr catalog_;
  Oid database_ = 0;
  std::unique_ptr<txn::Transaction> history_;
  std::optional<OpenedBackup> backup_;
};

}  // namespace quorate::sql::commands
