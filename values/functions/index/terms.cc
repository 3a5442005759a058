#include "values/functions/index/terms.h"

#include <algorithm>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

constexpr size_t kNeededPartsMax = 32;

// Two bounds on the one term of a row become one range.
void intersect_sole_ranges(std::vector<TermQuery>* parts) {
  std::array<TermQuery*, size_t{1} << (64 - kRankBits)> by_column{};
  for (TermQuery& part : *parts) {
    if (!part.sole) continue;
    TermQuery* earlier = std::exchange(by_column[part.low >> kRankBits], &part);
    if (earlier == nullptr || !earlier->sole) continue;
    part = TermQuery::between(std::max(part.low, earlier->low), std::min(part.high, earlier->high),
                              true);
    *earlier = TermQuery::everything();
  }
}

}  // namespace

uint64_t extend_term(uint64_t hash, BytesView bytes) {
  for (const char c : bytes) {
    count_work(1);
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  }
  return hash;
}

void sort_terms(Terms* terms) {
  std::sort(terms->begin(), terms->end(), CountedLess());
  terms->erase(std::unique(terms->begin(), terms->end()), terms->end());
}

uint64_t TermColumn::seed() const {
  const auto byte = static_cast<char>(position);
  return extend_term(0xcbf29ce484222325, {&byte, 1});
}

TermQuery TermQuery::nothing() {
  TermQuery out;
  out.kind = Kind::kNothing;
  return out;
}

TermQuery TermQuery::between(uint64_t low, uint64_t high, bool sole) {
  if (low > high) return nothing();
  TermQuery out;
  out.kind = Kind::kTerms;
  out.low = low;
  out.high = high;
  out.sole = sole;
  out.leaves = 1;
  return out;
}

// To leave a part out is to take it as true.
TermQuery TermQuery::at_least(size_t needed, std::vector<TermQuery> parts) {
  TermQuery out;
  out.kind = Kind::kAtLeast;
  for (TermQuery& part : parts) {
    count_work(kItemWork);
    if (part.kind == Kind::kNothing || needed == 0) continue;
    if (part.kind == Kind::kEverything || part.depth >= kQueryDepthMax ||
        out.leaves + part.leaves > kQueryLeavesMax) {
      --needed;
      continue;
    }
    out.leaves += part.leaves;
    out.depth = std::max(out.depth, part.depth + 1);
    out.parts.push_back(std::move(part));
  }
  if (needed == 0) return everything();
  if (needed > out.parts.size()) return nothing();
  for (; needed > kNeededPartsMax; --needed) {
    out.leaves -= out.parts.back().leaves;
    out.parts.pop_back();
  }
  if (out.parts.size() == 1) return std::move(out.parts[0]);
  out.needed = needed;
  return out;
}

TermQuery TermQuery::at_least(size_t needed, const Terms& terms) {
  std::vector<TermQuery> parts(std::min(terms.size(), kQueryLeavesMax));
  for (size_t i = 0; i < parts.size(); ++i) parts[i] = term(terms[i]);
  needed -= std::min(needed, terms.size() - parts.size());
  return at_least(needed, std::move(parts));
}

TermQuery TermQuery::all(std::vector<TermQuery> parts) {
  intersect_sole_ranges(&parts);
  const size_t needed = parts.size();
  return at_least(needed, std::move(parts));
}

TermQuery TermQuery::all(Terms terms) {
  sort_terms(&terms);
  return at_least(terms.size(), terms);
}

TermQuery TermQuery::any(Terms terms) {
  sort_terms(&terms);
  return at_least(1, terms);
}

}  // namespace quorate::sql
