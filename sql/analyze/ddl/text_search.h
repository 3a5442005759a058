// Statements on text search configurations and dictionaries. Their names are resolved when they run.
#pragma once

#include "sql/analyze/ddl.h"

namespace quorate::sql {

struct SearchStatement {
  enum class Action : uint8_t {
    kCreate,
    kDrop,
    kRename,
    kSetSchema,
    kSetOwner,
    kComment,
    kSetOptions,
    kAddMapping,
    kSetMapping,
    kReplaceDictionary,
    kDropMapping
  };
  Action action = Action::kCreate;
  Oid type = 0;                   // regconfig or regdictionary
  std::vector<ObjectName> names;  // one, but for kDrop
  std::string text;               // the new name, schema or comment
  Oid owner = 0;
  // A value that is no qualified name stands in ObjectName::name.
  std::vector<std::pair<std::string, std::optional<ObjectName>>> options;
  std::vector<std::string> token_types;
  std::vector<ObjectName> dictionaries;  // kReplaceDictionary: the old one and the new one
  bool if_exists = false, cascade = false;
};

}  // namespace quorate::sql
