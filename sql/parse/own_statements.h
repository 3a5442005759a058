// The statements that PostgreSQL's grammar does not have, read from its scanner's tokens.
//
// parse() comes here only after that grammar has refused a text. Each of our statements becomes a
// struct. In the text it is overwritten by a stand-in of the same length, so that the grammar can
// read the statements around it, and the expressions in it, at their own positions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/status.h"

namespace quorate::sql {

// [[database.]schema.]name, with case and quotes read as PostgreSQL reads them.
struct QualifiedName {
  std::string database, schema, name;
  size_t begin = 0;   // in the text
  bool only = false;  // it stands behind ONLY
};

// ALTER {TABLE | INDEX} name {{SPLIT | UNSPLIT} AT VALUES (expression, ...), ... | UNSPLIT ALL}
// The stand-in is its VALUES clause, if it has one.
struct SplitAtSyntax {
  bool of_index = false, unsplit = false;
  QualifiedName relation;
};

// {PAUSE | RESUME | CANCEL} JOB number
struct JobStatement {
  enum class Verb : uint8_t { kPause, kResume, kCancel } verb = Verb::kPause;
  uint64_t id = 0;
};

// BACKUP, SHOW BACKUPS, CHECK BACKUP, RESTORE, ATTACH BACKUP, DETACH BACKUP and RESTORE ROWS. Their
// forms stand at the top of backup_statements.cc.
struct BackupStatement {
  enum class Verb : uint8_t { kBackup, kShow, kCheck, kRestore, kAttach, kDetach, kRestoreRows };
  Verb verb = Verb::kBackup;
  std::optional<std::string> url, as_of, passphrase, retention, rate, period;
  // What is taken of the backup. RESTORE CLUSTER has neither.
  std::optional<std::string> database;
  std::vector<QualifiedName> tables;
  std::string name;  // behind a restore's INTO or FROM SCHEMA, or the attachment's
  bool full = false, detached = false, continuous = false, new_folder = false;
  bool if_exists = false, cascade = false;

  std::string_view tag() const;
};

// ALTER SUBSCRIPTION name REFRESH SEQUENCES
struct RefreshSequencesSyntax {
  std::string subscription;
};

struct OwnStatement {
  using Syntax = std::variant<SplitAtSyntax, JobStatement, BackupStatement, RefreshSequencesSyntax>;
  Syntax syntax;
  std::string_view tag;       // static
  size_t begin = 0, end = 0;  // of its tokens in the text
};

struct OwnStatements {
  std::vector<OwnStatement> list;  // in the order of the text
  std::string stand_ins;           // the text for the grammar; every other byte is where it was
  // Mostly 42601 with its position, for the first statement that begins as one of ours and goes on
  // otherwise. Then `list` and `stand_ins` end before that statement.
  Status error;
};

OwnStatements parse_own_statements(std::string_view sql);

}  // namespace quorate::sql
