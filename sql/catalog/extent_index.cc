#include "sql/catalog/extent_index.h"

#include <bit>
#include <set>

#include "range/keys.h"
#include "range/row_view.h"
#include "sql/catalog/stored_names.h"
#include "values/functions/extension.h"
#include "values/types/btree_classes.h"
#include "values/types/key_encoding.h"
#include "values/types/type_ops.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

using range::ColumnTest;

constexpr size_t kTokenKeyBytes = 64;
constexpr int kLevelBits = 4, kTopLevel = 64 / kLevelBits, kNullLevel = kTopLevel + 1;
constexpr size_t kPlaceBytes = 1 + sizeof(uint64_t);
// A condition that would make more is left to the check of the row.
constexpr size_t kExtentProbesMax = 1024;

Bytes coordinate_bytes(uint64_t at) {
  Bytes out;
  put_ordered_u64(at, out);
  return out;
}

// FNV-1a.
uint64_t token_hash(BytesView bytes) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : bytes) hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  return hash;
}

Bytes with_token(Bytes key, BytesView token) {
  put_ordered_bytes(token, key);
  return key;
}

Bytes with_place(Bytes key, int level, uint64_t low) {
  key.push_back(static_cast<char>(level));
  put_ordered_u64(low, key);
  return key;
}

std::vector<KeySpan> level_windows(const Bytes& prefix, Extent sought) {
  std::vector<KeySpan> out;
  for (int level = 0; level <= kTopLevel; ++level) {
    const uint64_t longest =
        level == kTopLevel ? UINT64_MAX : (uint64_t{1} << level * kLevelBits) - 1;
    const uint64_t first = sought.low - std::min(sought.low, longest);
    if (first <= sought.high)
      out.push_back({with_place(prefix, level, first),
                     prefix_successor(with_place(prefix, level, sought.high))});
  }
  return out;
}

std::vector<KeySpan> token_windows(const Bytes& prefix, const ColumnProbe& sought) {
  KeySpan all = KeySpan::prefix(prefix);
  if (sought.unequal) {
    const KeySpan own = KeySpan::prefix(with_token(prefix, *sought.unequal));
    return {{all.start, own.start}, {own.end, all.end}};
  }
  if (sought.least) all.start = with_token(prefix, *sought.least);
  if (sought.most) all.end = prefix_successor(with_token(prefix, *sought.most));
  return {all};
}

// An empty slot is null.
Bytes slots_as_row(const std::vector<Bytes>& slots) {
  Bytes out(1, static_cast<char>(range::kRowFormat + 1)), data;
  put_varint(slots.size(), out);
  const size_t nulls = out.size();
  out.resize(nulls + (slots.size() + 7) / 8);
  for (size_t i = 0; i < slots.size(); ++i) {
    if (slots[i].empty()) out[nulls + i / 8] = static_cast<char>(out[nulls + i / 8] | 1 << i % 8);
    data += slots[i];
    out.push_back(static_cast<char>(data.size()));
    out.push_back(static_cast<char>(data.size() >> 8));
  }
  return out + data;
}

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, name) > 0;
}

bool may_exclude(const IndexClass* c, std::string_view op) {
  switch (extent_kind(c)) {
    case ExtentKind::kRange:
      return is_among(op, {"=", "&&", "-|-"});
    case ExtentKind::kNetwork:
      return is_among(op, {"=", "<>", "&&"});
    case ExtentKind::kShape:
      return is_among(op, {"~=", "&&"});
    case ExtentKind::kNone:
      break;
  }
  if (c == nullptr || c->method != IndexMethod::kGist) return op == "=";
  if (std::ranges::count(c->excludes_by, op) > 0) return true;
  return c->terms == &kOrderedTerms ? is_among(op, {"=", "<>"})
                                    : op == "=" && c->type == oid::kText;
}

// An extent that meets both of two others reaches from the lower high end to the higher low end.
void must_meet(const Sides& more, ColumnProbe* probe) {
  if (!probe->meets) probe->meets.emplace();
  for (size_t i = 0; i < more.size(); ++i) {
    Extent& side = (*probe->meets)[i];
    side = {std::max(side.low, more[i].low), std::min(side.high, more[i].high)};
  }
}

// Each probe becomes one for each alternative.
template <class Alternatives, class Add>
void multiply_probes(const Alternatives& alternatives, std::vector<ExtentProbe>* probes, Add add) {
  if (alternatives.size() * probes->size() > kExtentProbesMax) return;
  for (const ExtentProbe& probe : std::exchange(*probes, {}))
    for (const auto& alternative : alternatives) add(alternative, probes->emplace_back(probe));
}

}  // namespace

bool has_extent_class(const IndexDescriptor& index) {
  return std::ranges::any_of(index.columns, [](const IndexColumn& key) {
    return extent_kind(find_index_class(key.operator_class)) != ExtentKind::kNone;
  });
}

bool excludes_by_comparison(const IndexColumn& key) {
  return is_among(key.excluded_by, {"=", "<>"});
}

const OperatorInfo* exclusion_operator(const TableDescriptor& table, const IndexColumn& key) {
  const IndexClass* c = class_of(table, key);
  if (!may_exclude(c, key.excluded_by)) return nullptr;
  if (extent_kind(c) != ExtentKind::kNone || !excludes_by_comparison(key))
    return find_operator(key.excluded_by, c->type, c->type);
  const Oid type = stored_as(indexed_type(table, key));
  const BtreeClass* usual = btree_class_of(type);
  // As citext under a class of text.
  if (usual == nullptr || (c != nullptr && is_extension_type(type) && c->type != type))
    return nullptr;
  const OperatorInfo* equal = find_operator(usual->equal);
  return equal == nullptr || key.excluded_by == "=" ? equal : find_operator(equal->negator);
}

Bytes ExtentIndex::Column::token(const Datum& value) const {
  if (value.is_null()) return {};
  if (opaque) return "\x01";
  Bytes key;
  encode_key(Type{type}, value, false, false, key);
  if (key.size() <= kTokenKeyBytes) return key;
  return key.substr(0, kTokenKeyBytes) + coordinate_bytes(token_hash(key));
}

bool ExtentIndex::Column::is_exact(BytesView token) const {
  return !opaque && token.size() <= kTokenKeyBytes;
}

ExtentIndex::ExtentIndex(const TableDescriptor& table, const IndexDescriptor& index)
    : prefix_(range::keys::index_prefix(table.storage, index.id)) {
  std::optional<size_t> placed, unequal;
  for (const IndexColumn& key : index.columns) {
    const size_t at = columns_.size();
    Column& c = columns_.emplace_back();
    c.type = stored_as(indexed_type(table, key));
    c.excluded_by = key.excluded_by;
    if (!excludes_by_comparison(key)) c.kind = extent_kind(class_of(table, key));
    const bool overlaps = !c.excluded_by.empty() && !excludes_by_comparison(key);
    c.opaque = !can_be_key(c.type) || is_row_type(c.type) || is_user_array(c.type) ||
               holds_object_ids(c.type) || (overlaps && c.kind == ExtentKind::kNone);
    c.slot = slots_;
    slots_ += std::max(1u, 2 * c.sides());
    if (c.kind != ExtentKind::kNone)
      placed = placed.value_or(at);
    else if (c.excluded_by == "<>")
      unequal = unequal.value_or(at);
    else
      keyed_.push_back(at);
  }
  if (const std::optional<size_t> last = placed ? placed : unequal) keyed_.push_back(*last);
}

void ExtentIndex::encode(std::span<const Datum> values, Bytes* key, Bytes* value) const {
  std::vector<Bytes> slots(slots_);
  Bytes place = with_place({}, kNullLevel, 0);
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Column& c = columns_[i];
    if (c.kind == ExtentKind::kNone) slots[c.slot] = c.token(values[i]);
    if (c.kind == ExtentKind::kNone || values[i].is_null()) continue;
    const Sides sides = sides_of(c.kind, c.type, values[i]);
    for (size_t s = 0; s < c.sides(); ++s) {
      slots[c.slot + 2 * s] = coordinate_bytes(sides[s].low);
      slots[c.slot + 2 * s + 1] = coordinate_bytes(sides[s].high);
    }
    const auto bits = static_cast<int>(std::bit_width(sides[0].high - sides[0].low));
    if (i == keyed_.back())
      place = with_place({}, (bits + kLevelBits - 1) / kLevelBits, sides[0].low);
  }
  *key = prefix_;
  for (const size_t i : keyed_)
    *key += kind(i) == ExtentKind::kNone ? with_token({}, slots[columns_[i].slot]) : place;
  *value = slots_as_row(slots);
}

Result<BytesView> ExtentIndex::primary_columns(BytesView key) const {
  const auto skip = [&key](size_t bytes) { key.remove_prefix(std::min(bytes, key.size())); };
  skip(prefix_.size());
  Bytes token;
  for (const size_t i : keyed_) {
    if (kind(i) != ExtentKind::kNone)
      skip(kPlaceBytes);
    else if (!take_ordered_bytes(key, token))
      key = {};
  }
  if (key.empty()) return corruption("key in an index of extents");
  return key;
}

bool ExtentIndex::answers(size_t column, const SearchOperator& op) const {
  if (kind(column) == ExtentKind::kNone) return op.name.empty() && !columns_[column].opaque;
  if (kind(column) == ExtentKind::kRange) return is_among(op.name, {"=", "&&", "@>", "<@", "-|-"});
  if (kind(column) == ExtentKind::kNetwork)
    return is_among(op.name, {"=", "&&", "<<", "<<=", ">>", ">>="});
  return is_among(op.name, {"~=", "&&", "@>", "<@"}) &&
         (op.operand == oid::kPoint || op.operand == oid::kBox || op.operand == oid::kPolygon ||
          op.operand == oid::kCircle);
}

// A matching value meets exactly one of them.
std::vector<Sides> ExtentIndex::places(const Column& c, const SearchOperator& op,
                                       const Datum& operand) const {
  if (c.kind != ExtentKind::kRange) return {sides_of(c.kind, op.operand, operand)};
  if (op.operand != oid::kAnyRange && op.operand != oid::kAnyMultirange)
    return {Sides{element_extent(op.operand, operand), Extent()}};
  Sides sides = sides_of(c.kind, op.operand, operand);
  const bool empty = sides[0].meets(kEmptyExtent);
  if (empty && is_among(op.name, {"&&", "-|-"})) return {};
  if (empty && op.name == "@>") return {Sides()};
  if (!empty && op.name == "<@") return {Sides{kEmptyExtent, Extent()}, sides};
  if (op.name == "-|-") sides[0] = with_neighbours(sides[0]);
  return {sides};
}

void ExtentIndex::narrow(size_t column, const SearchOperator& op, std::span<const Datum> operands,
                         std::vector<ExtentProbe>* probes) const {
  const Column& c = columns_[column];
  if (operands.empty()) probes->clear();
  if (probes->empty() || probes->front()[column].equal || operands.size() > kExtentProbesMax)
    return;
  if (c.kind != ExtentKind::kNone)
    return multiply_probes(
        places(c, op, operands[0]), probes,
        [column](const Sides& sides, ExtentProbe& p) { must_meet(sides, &p[column]); });
  std::set<Bytes> tokens;
  for (const Datum& operand : operands) tokens.insert(c.token(operand));
  multiply_probes(tokens, probes, [&](const Bytes& token, ExtentProbe& p) {
    using enum ComparisonKind;
    if (op.comparison == kEqual) p[column].equal = token;
    if (op.comparison == kNotEqual && c.is_exact(token)) p[column].unequal = token;
    if (op.comparison == kGreater || op.comparison == kGreaterEqual)
      p[column].least = token.substr(0, kTokenKeyBytes);
    if (op.comparison == kLess || op.comparison == kLessEqual)
      p[column].most = token.substr(0, kTokenKeyBytes) + coordinate_bytes(UINT64_MAX);
  });
}

std::vector<KeySpan> ExtentIndex::windows(const ExtentProbe& probe) const {
  Bytes prefix = prefix_;
  for (const size_t i : keyed_) {
    const ColumnProbe& sought = probe[i];
    if (sought.meets) return level_windows(prefix, sought.meets->front());
    if (!sought.equal) return token_windows(prefix, sought);
    put_ordered_bytes(*sought.equal, prefix);
  }
  return {KeySpan::prefix(prefix)};
}

std::vector<ColumnTest> ExtentIndex::tests(const ExtentProbe& probe) const {
  constexpr uint32_t kAtMost = ColumnTest::kLess | ColumnTest::kEqual,
                     kAtLeast = ColumnTest::kGreater | ColumnTest::kEqual;
  std::vector<ColumnTest> out;
  const auto add = [&out](uint32_t slot, uint32_t accepts, const std::optional<Bytes>& value) {
    if (value) out.push_back({slot, range::ValueForm::kBytes, accepts, {*value}});
  };
  for (size_t i = 0; i < columns_.size(); ++i) {
    const ColumnProbe& sought = probe[i];
    const uint32_t slot = columns_[i].slot;
    add(slot, ColumnTest::kEqual, sought.equal);
    add(slot, ColumnTest::kLess | ColumnTest::kGreater, sought.unequal);
    add(slot, kAtLeast, sought.least);
    add(slot, kAtMost, sought.most);
    for (uint32_t s = 0; sought.meets && s < columns_[i].sides(); ++s) {
      add(slot + 2 * s, kAtMost, coordinate_bytes((*sought.meets)[s].high));
      add(slot + 2 * s + 1, kAtLeast, coordinate_bytes((*sought.meets)[s].low));
    }
  }
  return out;
}

std::optional<ExtentProbe> ExtentIndex::rivals(std::span<const Datum> values) const {
  if (values.empty() || std::ranges::any_of(values, &Datum::is_null)) return std::nullopt;
  std::vector<ExtentProbe> probes(1, ExtentProbe(columns_.size()));
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Column& c = columns_[i];
    // All values of an opaque column have one token, whatever its operator is.
    const bool equal = c.excluded_by == "=" || (c.opaque && c.kind == ExtentKind::kNone);
    const SearchOperator op{c.excluded_by,
                            equal ? ComparisonKind::kEqual : ComparisonKind::kNotEqual,
                            c.kind == ExtentKind::kRange ? oid::kAnyRange : c.type};
    narrow(i, op, values.subspan(i, 1), &probes);
  }
  if (probes.empty()) return std::nullopt;
  return std::move(probes[0]);
}

Result<ExtentIndex::Claim> ExtentIndex::claim_of(BytesView entry_value) const {
  range::RowView row;
  std::vector<BytesView> slots(slots_);
  bool whole = row.parse(entry_value) && row.count == slots_;
  for (uint32_t i = 0; whole && i < slots_; ++i) whole = row.bytes(i, &slots[i]);
  if (!whole) return corruption("value in an index of extents");
  Claim out{prefix_, {}};
  size_t sides = 0;
  for (const Column& c : columns_) {
    const BytesView token = slots[c.slot];
    if (c.excluded_by == "=") put_ordered_bytes(token, out.group);
    if (c.excluded_by == "<>" && c.is_exact(token)) out.lock.party = token_hash(token) ^ c.slot;
    for (size_t s = 0; s < c.sides() && sides < out.lock.sides.size(); ++s) {
      Extent& side = out.lock.sides[sides++];
      if (!take_ordered_u64(slots[c.slot + 2 * s], side.low) ||
          !take_ordered_u64(slots[c.slot + 2 * s + 1], side.high))
        side = kEmptyExtent;  // null
      if (c.excluded_by == "-|-") side.high = with_neighbours(side).high;
    }
  }
  return out;
}

}  // namespace quorate::sql
