// CREATE, ALTER, DROP and COMMENT for publications, bound.
#pragma once

#include "sql/catalog/publication.h"

namespace quorate::sql {

struct PublicationStatement {
  enum class Kind : uint8_t {
    kCreate,
    kOptions,
    kAddMembers,
    kSetMembers,
    kDropMembers,
    kDrop,
    kRename,
    kOwner,
    kComment
  };
  struct Table {
    TablePtr table;
    PublicationEntry entry;  // without its OIDs
  };

  Kind kind = Kind::kCreate;
  std::vector<std::string> names;  // several only for kDrop
  bool if_exists = false, all_tables = false;
  std::optional<uint8_t> actions;
  std::optional<bool> via_root;
  std::vector<Table> tables;         // each once
  std::vector<std::string> schemas;  // likewise
  std::string text;                  // the new name or the comment
  Oid owner = 0;
};

}  // namespace quorate::sql
