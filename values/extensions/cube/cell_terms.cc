#include "values/extensions/cube/cell_terms.h"

#include <bit>

#include "values/extensions/cube/box.h"

namespace quorate::sql::cube {
namespace {

constexpr size_t kSpaceDimensionsMax = 3, kCellLevels = 54;
// A search covers its box with at most so many cells in each space.
constexpr size_t kCoverCellsMax = 16;

// The rounded coordinates that a box or a cell covers.
struct Region {
  size_t dimensions = 0;
  std::array<uint64_t, kSpaceDimensionsMax> low{}, high{};

  bool holds(const Region& other) const {
    for (size_t i = 0; i < dimensions; ++i)
      if (other.low[i] < low[i] || other.high[i] > high[i]) return false;
    return true;
  }
  bool meets(const Region& other) const {
    for (size_t i = 0; i < dimensions; ++i)
      if (other.high[i] < low[i] || other.low[i] > high[i]) return false;
    return true;
  }
};

// Keeps the order of numbers. In three dimensions, sizes from 2^-8 to 2^24 have 12 significant bits:
// on the earth's surface that is a kilometer or less.
uint64_t rounded(double x, size_t dimensions) {
  constexpr int kMantissaBits = 52;
  constexpr struct {
    int exponent_bits;
    uint64_t least_exponent;  // with the bias of a double
  } kScales[] = {{11, 0}, {7, 1023 - 63}, {5, 1023 - 8}};
  const auto [exponent_bits, least_exponent] = kScales[dimensions - 1];
  const int size_bits = static_cast<int>(kCellLevels / dimensions) - 1;
  const uint64_t least = least_exponent << kMantissaBits, zero = uint64_t{1} << size_bits;
  const uint64_t above = std::max(std::bit_cast<uint64_t>(std::abs(x)), least) - least;
  const uint64_t size = std::min(above >> (kMantissaBits + exponent_bits - size_bits), zero - 1);
  return x < 0 ? zero - 1 - size : zero + size;
}

std::optional<Region> region_of(const Box& box, size_t dimensions) {
  Region out{dimensions};
  for (size_t i = 0; i < dimensions; ++i) {
    const Side side = box.side(i);
    if (std::isnan(side.first) || std::isnan(side.second)) return std::nullopt;
    out.low[i] = rounded(side.low(), dimensions);
    out.high[i] = rounded(side.high(), dimensions);
  }
  return out;
}

struct Cell {
  Region region;
  size_t level = 0;
  uint64_t choices = 0;

  static Cell whole_space(size_t dimensions) {
    Cell out{{dimensions}};
    out.region.high.fill((uint64_t{1} << kCellLevels / dimensions) - 1);
    return out;
  }
  Cell half(bool upper) const {
    Cell out{region, level + 1, 2 * choices + upper};
    const size_t i = level % region.dimensions;
    const uint64_t middle = (region.low[i] + region.high[i]) / 2;
    (upper ? out.region.low[i] : out.region.high[i]) = middle + upper;
    return out;
  }
  // How far the terms of the cells inside it are from its own.
  uint64_t reach() const { return (uint64_t{1} << (kCellLevels - level)) - 1; }
  uint64_t term(TermColumn column) const {
    return column.ordered(uint64_t{region.dimensions} << (kCellLevels + 1) |
                          (2 * choices + 1) << (kCellLevels - level));
  }
};

// The smallest cell that holds the region. `above` gets the terms of the larger ones.
Cell cell_around(const Region& region, TermColumn column, Terms* above) {
  Cell cell = Cell::whole_space(region.dimensions);
  while (cell.level < kCellLevels) {
    const Cell lower = cell.half(false),
               inner = lower.region.holds(region) ? lower : cell.half(true);
    if (!inner.region.holds(region)) break;
    if (above != nullptr) above->push_back(cell.term(column));
    cell = inner;
  }
  return cell;
}

void add_cell_term(TermColumn column, const Datum& value, Terms* out) {
  const Box box = Box::open(value);
  const std::optional<Region> region =
      region_of(box, std::min(box.dimensions(), kSpaceDimensionsMax));
  out->push_back(region && box.dimensions() > 0 ? cell_around(*region, column, nullptr).term(column)
                                                : column.ordered(0));
}

// Adds the cells that meet the region inside `start`: large ones as single terms, the rest as ranges.
void cover(const Region& region, const Cell& start, TermColumn column, Terms* single,
           std::vector<TermQuery>* ranges) {
  std::deque<Cell> cells = {start};
  for (size_t done = 0; !cells.empty(); cells.pop_front()) {
    const Cell cell = cells.front();
    const uint64_t term = cell.term(column);
    if (cell.level == kCellLevels || region.holds(cell.region) ||
        done + cells.size() >= kCoverCellsMax) {
      ranges->push_back(TermQuery::between(term - cell.reach(), term + cell.reach()));
      ++done;
      continue;
    }
    single->push_back(term);
    for (const bool upper : {false, true})
      if (const Cell half = cell.half(upper); half.region.meets(region)) cells.push_back(half);
  }
}

// Each test compares the dimensions that both boxes have, and perhaps more.
Result<TermQuery> search_cells(const TermSearch& s) {
  const Box box = Box::open(s.operand);
  const bool equal = s.op.comparison == ComparisonKind::kEqual;
  Terms single;
  if (equal) {
    add_cell_term(s.column, s.operand, &single);
    return TermQuery::term(single[0]);
  }
  single.push_back(s.column.ordered(0));
  std::vector<TermQuery> parts;
  for (size_t dimensions = 1; dimensions <= kSpaceDimensionsMax; ++dimensions) {
    std::optional<Region> region = region_of(box, dimensions);
    if (!region) return TermQuery::everything();
    if (s.op.name == "@>" && dimensions > box.dimensions()) {
      // A box with more dimensions may lie anywhere in these, and still contain it.
      const Cell all = Cell::whole_space(dimensions);
      parts.push_back(
          TermQuery::between(all.term(s.column) - all.reach(), all.term(s.column) + all.reach()));
      continue;
    }
    const Cell around = cell_around(*region, s.column, s.op.name == "<@" ? nullptr : &single);
    if (s.op.name == "@>")
      single.push_back(around.term(s.column));
    else
      cover(*region, around, s.column, &single, &parts);
  }
  for (const uint64_t term : single) parts.push_back(TermQuery::term(term));
  return TermQuery::any(std::move(parts));
}

bool answers_cells(const SearchOperator& op) {
  return op.comparison == ComparisonKind::kEqual || op.name == "&&" || op.name == "@>" ||
         op.name == "<@";
}

}  // namespace

const TermOps kCellTerms{add_cell_term, answers_cells, search_cells};

}  // namespace quorate::sql::cube
