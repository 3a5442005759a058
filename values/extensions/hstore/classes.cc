#include "values/extensions/hstore/classes.h"

#include "values/extensions/hstore/pairs.h"
#include "values/functions/index/terms.h"
#include "values/types/array.h"

namespace quorate::sql::hstore {
namespace {

// A null counts as the empty text.
uint64_t pair_term(TermColumn column, const Pair& pair) {
  return column.hashed(Bytes(pair.key).append(1, '\0').append(pair.value.value_or("")));
}

void add_pair_terms(TermColumn column, const Datum& value, Terms* out) {
  for (const Pair& pair : Pairs(value).all()) {
    out->push_back(column.hashed(pair.key));
    out->push_back(pair_term(column, pair));
  }
}

Result<TermQuery> search_pairs(const TermSearch& s) {
  if (s.op.name == "?") return TermQuery::term(s.column.hashed(s.operand.as_bytes()));
  Terms terms;
  if (s.op.name == "@>") {
    for (const Pair& pair : Pairs(s.operand).all()) terms.push_back(pair_term(s.column, pair));
  } else {
    const Array keys = Array::open(s.operand);
    for (const Datum& key : keys.values)
      if (!key.is_null()) terms.push_back(s.column.hashed(key.as_bytes()));
  }
  return s.op.name == "?|" ? TermQuery::any(std::move(terms)) : TermQuery::all(std::move(terms));
}

bool answers_pairs(const SearchOperator& op) { return op.name == "@>" || op.name.starts_with('?'); }

constexpr TermOps kPairTerms{add_pair_terms, answers_pairs, search_pairs};

constexpr IndexClass kOperatorClasses[] = {
    {14370, IndexMethod::kGin, "gin_hstore_ops", 14371, kType, oid::kText, true, &kPairTerms},
    {14372, IndexMethod::kGist, "gist_hstore_ops", 14373, kType, 0, true, &kPairTerms, false,
     ClassOptions::kSignature},
    {14374, IndexMethod::kHash, "hash_hstore_ops", 14375, kType, 0, true, &kEqualTerms},
};

}  // namespace

std::span<const IndexClass> operator_classes() { return kOperatorClasses; }

}  // namespace quorate::sql::hstore
