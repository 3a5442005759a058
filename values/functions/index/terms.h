// What an inverted index keeps of a value, and what a search asks of it. A term has 64 bits, which
// are frozen: they are on disk.
//
//   hashed    0, and the high 63 bits of the FNV-1a hash of the column's position (one byte) and a text
//   ordered   1, the column's position (5 bits), and a rank (58 bits)
//
// Arrays and jsonb use all 64 bits of the hash. Different things may have the same term, so a
// search finds too many rows at worst, and its condition is checked on each.
#pragma once

#include <vector>

#include "values/functions/registry.h"

namespace quorate::sql {

using Terms = std::vector<uint64_t>;

inline constexpr size_t kQueryLeavesMax = 16384, kQueryDepthMax = 32;
inline constexpr int kRankBits = 58;
inline constexpr uint64_t kRankMax = (uint64_t{1} << kRankBits) - 1;

uint64_t extend_term(uint64_t hash, BytesView bytes);
void sort_terms(Terms* terms);  // and keep one of each

struct TermColumn {
  size_t position = 0;  // in the index
  Oid type = 0;
  const Collation* order = nullptr;  // see Type::order

  uint64_t seed() const;
  uint64_t hashed(BytesView text) const { return extend_term(seed(), text) >> 1; }
  uint64_t ordered(uint64_t rank) const { return (uint64_t{32} | position) << kRankBits | rank; }
};

// Something that holds for the terms of every matching row. It stays small and shallow: what goes
// beyond its limits is replaced by a weaker query.
struct TermQuery {
  enum class Kind : uint8_t { kEverything, kNothing, kTerms, kAtLeast };
  Kind kind = Kind::kEverything;
  uint64_t low = 0, high = 0;  // kTerms: the row has one of these or between them
  bool sole = false;           // kTerms: a row has one ordered term in the column
  size_t needed = 0;           // kAtLeast: so many of the parts hold
  std::vector<TermQuery> parts;
  size_t leaves = 0, depth = 0;

  static TermQuery everything() { return {}; }
  static TermQuery nothing();
  static TermQuery term(uint64_t term) { return between(term, term); }
  static TermQuery between(uint64_t low, uint64_t high, bool sole = false);
  static TermQuery at_least(size_t needed, std::vector<TermQuery> parts);
  static TermQuery at_least(size_t needed, const Terms& terms);
  static TermQuery all(std::vector<TermQuery> parts);
  static TermQuery all(Terms terms);
  static TermQuery any(std::vector<TermQuery> parts) { return at_least(1, std::move(parts)); }
  static TermQuery any(Terms terms);
};

// A built-in operator or an extension's, with the indexed value on its left.
struct SearchOperator {
  std::string_view name;  // empty for =, <, <=, > and >=
  // Of those five. The operand then has the key encoding of the column, and bytes order text.
  ComparisonKind comparison = ComparisonKind::kNone;
  Oid operand = 0;  // the type on the right
  Oid collation = 0;
};

struct TermSearch {
  TermColumn column;
  SearchOperator op;
  const Datum& operand;  // not null
  EvalContext& context;
};

// How a class uses an inverted index.
struct TermOps {
  void (*add)(TermColumn column, const Datum& value, Terms* out);  // `value` is not null
  bool (*answers)(const SearchOperator& op);                       // strict ones only
  Result<TermQuery> (*search)(const TermSearch& search);
  bool needs_key = false;  // the type must have a key encoding
};

extern const TermOps kArrayTerms, kJsonbTerms, kJsonbPathTerms;  // container_terms.cc
extern const TermOps kEqualTerms, kOrderedTerms;                 // scalar_terms.cc
extern const TermOps kTsvectorTerms, kTsqueryTerms;              // lexeme_terms.cc

}  // namespace quorate::sql
