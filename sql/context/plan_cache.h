// Statements that have been parsed, analyzed and planned, kept for the next client that sends the
// same text. One a reactor, shared by its sessions; bounded, the least recently used goes first.
//
// The key holds everything that the plan depends on: database, role and the settings that matter
// (interned as one number), the catalog's version, declared parameter types, and the text. Simple
// queries use the text with its literals lifted out (sql/parse/normalize.h); where some literals
// shape the plan, the entry under that key only names them, and the plan is kept under the key with
// these literals put back.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sql/plan/cached_statement.h"
#include "sql/plan/planner.h"

namespace quorate::sql {

class PlanCache {
 public:
  static constexpr size_t kEntriesMax = 4096;
  static constexpr size_t kPartitionsMax = 32'768;   // of all plans together
  static constexpr size_t kKeyBytesMax = 16 * 1024;  // longer texts are not kept

  // Null: there is none.
  StatementRef find(std::string_view key);
  void put(std::string_view key, StatementRef statement);
  // A number for a text of settings, the same for the same text while it is in use.
  uint32_t intern(const std::string& settings);
  // A number that no other call returns, for keys.
  uint64_t next_number() { return ++numbers_; }
  // Drops the least recently used plans until the rest fit into their share of the memory budget.
  void trim();
  void clear();
  size_t size() const { return entries_.size(); }
  uint64_t hits() const { return hits_; }

 private:
  struct Entry {
    std::string key;
    StatementRef statement;
  };
  std::list<Entry> entries_;  // the most recently used first
  absl::flat_hash_map<std::string_view, std::list<Entry>::iterator> index_;
  size_t interned_bytes_ = 0;
  std::map<std::string, uint32_t> interned_;
  uint32_t next_interned_ = 1;
  size_t partitions_ = 0, bytes_ = 0;
  uint64_t hits_ = 0, numbers_ = 0;
};

// Codecs of table versions; bounded.
class CodecCache {
 public:
  static constexpr size_t kEntriesMax = 4096;
  std::shared_ptr<const RowCodec> codec(const TablePtr& table);

 private:
  std::map<std::pair<Oid, uint64_t>, std::shared_ptr<const RowCodec>> codecs_;
};

}  // namespace quorate::sql
