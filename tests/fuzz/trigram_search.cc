// A pattern, a newline and a text. What could go wrong: the text matches, but lacks trigrams that
// a search of the index asks for.
#include <algorithm>

#include "tests/fuzz/fuzz_target.h"
#include "values/extensions/pg_trgm/trigram_terms.h"
#include "values/extensions/pg_trgm/trigrams.h"
#include "values/types/text_io.h"

namespace quorate::sql::pg_trgm {
namespace {

bool finds(const TermQuery& query, const Terms& terms) {
  if (query.kind == TermQuery::Kind::kNothing) return false;
  if (query.kind == TermQuery::Kind::kTerms) return std::ranges::count(terms, query.low) > 0;
  size_t found = 0;
  for (const TermQuery& part : query.parts) found += finds(part, terms) ? 1 : 0;
  return found >= query.needed;
}

}  // namespace

FUZZ_TARGET(trigram_search) {
  const size_t newline = input.find('\n');
  if (newline > 40 || input.size() > 100 || !check_utf8(input).ok()) return;
  const std::string_view pattern = input.substr(0, newline), text = input.substr(newline + 1);
  const Datum args[] = {Datum::of_bytes(text), Datum::of_bytes(pattern)};
  const TermColumn column{0, oid::kText};
  Terms terms;
  kTrigramTerms.add(column, args[0], &terms);
  EvalContext context;
  for (const std::string_view name : {"~~", "~~*", "~", "~*"}) {
    const Result<TermQuery> query = kTrigramTerms.search({column, {name}, args[1], context});
    CHECK(query.ok());
    if (finds(*query, terms)) continue;
    const OperatorInfo* op = find_operator(name, oid::kText, oid::kText);
    const Result<Datum> matches = find_function(op->function)->fn(context, std::span(args));
    CHECK(!matches.ok() || !matches->as_bool());
  }
  const Trigrams sought = trigrams_of(pattern, Alphabet::kUnicode);
  Trigrams shared;
  std::ranges::set_intersection(sought, trigrams_of(text, Alphabet::kUnicode),
                                std::back_inserter(shared));
  for (const Extent extent : {Extent::kWhole, Extent::kStretch, Extent::kWords})
    CHECK(*similarity(extent, pattern, text, Alphabet::kUnicode) <=
          share_of(shared.size(), sought.size()));
}

FUZZ_SEEDS(trigram_search) {
  return {"%sea\\_ott_r\nthe Sea_otter", "^ri(ver|ft)+ b?ank$\nriverft ank", "(?i)ΟΔΌς\nοδόΣ",
          "ab(?=cd)c[d-d]\\y\nabcd e", "(abc)\\1d\nabcabcd"};
}

}  // namespace quorate::sql::pg_trgm
