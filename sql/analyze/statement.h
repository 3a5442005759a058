// One analyzed statement, whatever its kind, as sql/commands works on it: nobody above sees a parse
// tree. What the grammar accepts and nothing here stands for was refused with 0A000.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/analyze/ddl.h"
#include "sql/analyze/query.h"
#include "sql/catalog/locks/modes.h"
#include "sql/parse/own_statements.h"
#include "sql/parse/parse.h"
#include "values/types/text/text_encoding.h"

namespace quorate::sql {

struct TransactionModes {
  std::optional<range::Isolation> isolation;
  bool uncommitted = false;  // READ UNCOMMITTED, which is READ COMMITTED by another name
  std::optional<bool> read_only, deferrable;
  std::optional<Timestamp> as_of;  // reads what was there then; never in a statement's tree
  bool stale = false;              // quorate.max_staleness has chosen `as_of`
  bool as_of_named = false;        // the client has, by AS OF SYSTEM TIME or a snapshot's name
  bool level_named = false;        // by BEGIN or SET TRANSACTION
};

struct TransactionStatement {
  enum class Kind : uint8_t {
    kBegin,
    kCommit,
    kRollback,
    kSavepoint,
    kRelease,
    kRollbackTo
  } kind = Kind::kBegin;
  TransactionModes modes;  // kBegin
  std::string savepoint;
  bool chain = false;  // AND CHAIN
};

struct SetStatement {
  enum class Kind : uint8_t {
    kValue,            // SET name = values
    kDefault,          // SET name TO DEFAULT, RESET name
    kResetAll,         // RESET ALL
    kTransaction,      // SET TRANSACTION modes
    kCharacteristics,  // SET SESSION CHARACTERISTICS AS TRANSACTION modes
    kConstraints       // SET CONSTRAINTS
  } kind = Kind::kValue;
  std::string name;                 // lower case as written: "search_path", "timezone"
  std::vector<std::string> values;  // names are quoted where sql/catalog/name_list.h says so
  bool is_local = false;
  bool is_system = false;  // ALTER SYSTEM
  TransactionModes modes;
  bool deferred = false;                // kConstraints
  std::vector<ObjectName> constraints;  // kConstraints; empty: ALL
};

struct ShowStatement {
  std::string name;  // "all" for SHOW ALL
};

struct PrepareStatement {
  std::string name;
  std::vector<Type> params;  // declared ones
  ParsedStatement body;
};
struct ExecuteStatement {
  std::string name;
  ParsedStatement parsed;  // analyze_execute_args() reads the arguments
  size_t arguments = 0;
};
struct DeallocateStatement {
  std::string name;  // empty: ALL
};

struct ExplainStatement {
  bool analyze = false, verbose = false, costs = true, buffers = false, timing = true,
       summary = false, settings = false, wal = false;
  enum class Format : uint8_t { kText, kJson, kXml, kYaml } format = Format::kText;
  ParsedStatement body;  // a query, EXECUTE or DECLARE
  bool consensus = false;
};

struct CopyOptions {
  enum class Format : uint8_t { kText, kCsv, kBinary } format = Format::kText;
  bool freeze = false;
  bool header = false, header_match = false;
  char delimiter = '\t';
  std::string null_text = "\\N";
  char quote = '"', escape = '"';
  std::vector<uint32_t> force_quote, force_not_null, force_null;  // fields, from 0
  bool force_quote_all = false;
  const Encoding* encoding = nullptr;  // null: the client's
};
struct CopyStatement {
  bool from = false;
  CopyOptions options;
  // COPY FROM: an INSERT without source: insert_columns, defaults and checks as for INSERT.
  // COPY TO: the SELECT whose rows go out.
  std::unique_ptr<Query> query;
  std::optional<ParsedStatement> body;  // of COPY (query) TO
  // Set by who locks them: all that it reaches, and those that are locked (see Plan::named_tables).
  TableUses tables, named_tables;
};

struct CreateTableAsStatement {
  CreateTable table;
  bool with_data = true;
  ParsedStatement parsed;  // analyze_create_table_as_rows() reads the query
  // AS EXECUTE: analyze_create_table_as_prepared() adds the query and the columns.
  std::optional<ExecuteStatement> execute;
  ParsedStatement prepared;
};

struct DeclareStatement {
  std::string name;
  bool binary = false, scroll = false, no_scroll = false, hold = false;
  ParsedStatement body;
};
struct FetchStatement {
  std::string name;
  enum class Direction : uint8_t {
    kForward,
    kBackward,
    kAbsolute,
    kRelative
  } direction = Direction::kForward;
  int64_t count = 1;  // INT64_MAX: ALL
  bool move = false;
};
struct CloseStatement {
  std::string name;  // empty: ALL
};

struct VacuumStatement {
  bool vacuum = true, analyze = false;
  bool named = false;            // else it is for all tables
  std::vector<TablePtr> tables;  // without system tables, which need neither
};
// The forms that take several transactions. The others are an AlterTable.
struct ReindexStatement {
  std::string_view form;  // such as "REINDEX SCHEMA"
  Oid object = 0;         // the table, schema or database, which the role must own
  std::vector<Oid> tables;
  RebuildTable rebuild;
  bool concurrently = false;
};
struct LockTableStatement {
  std::vector<TablePtr> tables;
  int mode = 8;  // PostgreSQL's lock level: 1 ACCESS SHARE to 8 ACCESS EXCLUSIVE
  bool nowait = false;
};
struct DiscardStatement {
  enum class What : uint8_t { kAll, kPlans, kSequences, kTemp } what = What::kAll;
};
struct ChannelStatement {
  enum class Kind : uint8_t { kListen, kUnlisten, kNotify } kind = Kind::kListen;
  std::string channel;  // empty: UNLISTEN *
  std::string payload;
};

// ALTER TABLE t SPLIT AT VALUES (...), ...: each row gives the first columns of the primary key, as
// constants of the columns' types; ALTER INDEX i SPLIT AT VALUES ...: those of the index.
struct SplitAtStatement {
  TablePtr table;
  size_t index = 0;
  std::vector<std::vector<Datum>> rows;
  bool unsplit = false;  // UNSPLIT AT; without rows UNSPLIT ALL
};

struct SubscriptionOrder;  // subscription.h
struct SubscriptionStatement {
  std::shared_ptr<const SubscriptionOrder> order;
};

struct LargeObjectOrder;  // large_object.h
struct LargeObjectStatement {
  std::shared_ptr<const LargeObjectOrder> order;
};

// What is so already: CHECKPOINT (commits are on disk).
struct NothingStatement {};

using StatementBody =
    std::variant<std::unique_ptr<Query>, Ddl, ChannelStatement, TransactionStatement, SetStatement,
                 ShowStatement, PrepareStatement, ExecuteStatement, DeallocateStatement,
                 ExplainStatement, CopyStatement, DeclareStatement, FetchStatement, CloseStatement,
                 VacuumStatement, LockTableStatement, DiscardStatement, NothingStatement,
                 CreateTableAsStatement, SplitAtStatement, JobStatement, BackupStatement,
                 ReindexStatement, SubscriptionStatement, LargeObjectStatement>;

struct Statement {
  std::string_view tag;  // PostgreSQL's command tag, static
  StatementBody body;
};

}  // namespace quorate::sql
