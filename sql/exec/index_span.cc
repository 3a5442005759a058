#include "sql/exec/index_span.h"

#include "base/work_meter.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/plan/access_path.h"
#include "values/types/array.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

// The tags that values/types/key_encoding.h puts before a column's value.
constexpr char kValueTag = '\x01';
constexpr char kAfterValuesTag = '\x02';

// One byte more than any stored key has tells as much as a longer bound.
std::optional<KeySpan> with_short_bounds(KeySpan span) {
  for (Bytes* bound : {&span.start, &span.end})
    if (bound->size() > limits::kKeyBytesMax) bound->resize(limits::kKeyBytesMax + 1);
  if (span.start >= span.end) return std::nullopt;
  return span;
}

// Builds the spans of one IndexRange for one frame.
class SpanMaker {
 public:
  SpanMaker(const IndexRange& range, const RowCodec& codec, const Frame& frame)
      : range_(range),
        codec_(codec),
        frame_(frame),
        own_(codec.table().indexes[range.index].columns) {}

  // Appends the values, and returns whether none is null.
  Result<bool> append(std::span<const CompiledExpr> exprs, std::vector<Datum>* values) const {
    for (const CompiledExpr& e : exprs) {
      Datum value;
      if (!e.eval(frame_, &value)) return frame_.error;
      if (value.is_null()) return false;
      values->push_back(std::move(value));
    }
    return true;
  }

  // What all keys begin with whose first columns have these values.
  Result<Bytes> prefix(std::span<const Datum> values) const {
    Bytes key;
    const size_t own = std::min(values.size(), own_.size());
    RETURN_IF_ERROR(codec_.encode_search(range_.index, values.first(own), &key));
    for (size_t i = own; i < values.size(); ++i) {
      const IndexColumn& c = column(i);
      encode_key(key_type(codec_.table(), c), values[i], c.descending, c.nulls_first, key);
    }
    return key;
  }

  // The keys that begin with these values, and whose next column is within the range's bounds.
  Result<std::optional<KeySpan>> bounded(std::vector<Datum> values) const {
    ASSIGN_OR_RETURN(const Bytes start, prefix(values));
    if (!range_.next_not_null) return with_short_bounds(KeySpan::prefix(start));
    KeySpan span = {start + kValueTag, start + kAfterValuesTag};
    const size_t at = values.size();
    for (const auto* bound : {&range_.lower, &range_.upper}) {
      if (!bound->has_value()) continue;
      values.resize(at);
      ASSIGN_OR_RETURN(const bool has_value, append({&(*bound)->value, 1}, &values));
      if (!has_value) return std::optional<KeySpan>();
      // A null among the ties only leaves the bound less tight.
      ASSIGN_OR_RETURN(const bool has_ties, append((*bound)->ties, &values));
      const bool inclusive = (*bound)->inclusive || !has_ties;
      ASSIGN_OR_RETURN(const Bytes key, prefix(values));
      // Everything that begins with `key` equals the bound.
      if ((bound == &range_.lower) != column(at).descending)
        span.start = std::max(span.start, inclusive ? key : prefix_successor(key));
      else
        span.end = std::min(span.end, inclusive ? prefix_successor(key) : key);
    }
    return with_short_bounds(std::move(span));
  }

  // The values that the range lists for the column after the equal ones.
  Result<std::vector<Datum>> listed_values() const {
    std::vector<Datum> out;
    if (range_.next_null) out.emplace_back();
    for (const CompiledExpr& e : range_.any_of) RETURN_IF_ERROR(append({&e, 1}, &out).status());
    if (!range_.any_of_array.valid()) return out;
    Datum array;
    if (!range_.any_of_array.eval(frame_, &array)) return frame_.error;
    const Array opened = array.is_null() ? Array() : Array::open(array);
    for (const Datum& element : opened.values)
      if (!element.is_null()) out.push_back(element.own());
    return out;
  }

  // The keys that begin with these values, and whose next column begins as the pattern does.
  Result<std::optional<KeySpan>> matching(std::vector<Datum> values) const {
    ASSIGN_OR_RETURN(const Bytes all, prefix(values));
    ASSIGN_OR_RETURN(const bool has_pattern, append({&range_.pattern, 1}, &values));
    if (!has_pattern) return std::optional<KeySpan>();
    const Bytes text = like_prefix(values.back().as_bytes());
    if (text.empty()) return with_short_bounds(KeySpan::prefix(all));
    values.back() = Datum::of_bytes(text);
    ASSIGN_OR_RETURN(const Bytes low, prefix(values));
    values.back() = Datum::of_bytes(prefix_successor(text));
    ASSIGN_OR_RETURN(const Bytes high, prefix(values));
    return with_short_bounds(column(values.size() - 1).descending
                                 ? KeySpan{prefix_successor(high), prefix_successor(low)}
                                 : KeySpan{low, high});
  }

 private:
  // The primary key's columns follow the index's own.
  const IndexColumn& column(size_t at) const {
    return at < own_.size() ? own_[at] : codec_.table().indexes[0].columns[at - own_.size()];
  }

  const IndexRange& range_;
  const RowCodec& codec_;
  const Frame& frame_;
  const std::vector<IndexColumn>& own_;
};

}  // namespace

KeySpan whole_index(const TableDescriptor& table, size_t index) {
  return KeySpan::prefix(index_prefix(table, table.indexes[index]));
}

Result<std::optional<KeySpan>> index_span(const IndexRange& range, const RowCodec& codec,
                                          const Frame& frame) {
  const SpanMaker maker(range, codec, frame);
  std::vector<Datum> values;
  values.reserve(range.equal.size() + 1);
  ASSIGN_OR_RETURN(const bool may_match, maker.append(range.equal, &values));
  if (!may_match) return std::optional<KeySpan>();
  return maker.bounded(std::move(values));
}

std::optional<KeySpan> SkippingSpan::within(const Bytes& group) const {
  return with_short_bounds({group + after.start, group + after.end});
}

// Nulls stand in for the skipped values. Both ends begin with them, since a tag follows.
Result<std::optional<SkippingSpan>> skipping_span(const IndexRange& range, const RowCodec& codec,
                                                  const Frame& frame) {
  const SpanMaker maker(range, codec, frame);
  std::optional<SkippingSpan> out;
  std::vector<Datum> values;
  ASSIGN_OR_RETURN(const bool has_prefix, maker.append(range.equal, &values));
  if (!has_prefix) return out;
  ASSIGN_OR_RETURN(Bytes prefix, maker.prefix(values));
  values.resize(values.size() + range.skipped);
  ASSIGN_OR_RETURN(const Bytes head, maker.prefix(values));
  ASSIGN_OR_RETURN(const bool has_rest, maker.append(range.equal_after, &values));
  if (!has_rest) return out;
  ASSIGN_OR_RETURN(const std::optional<KeySpan> span, maker.bounded(std::move(values)));
  if (span)
    out = {std::move(prefix), {span->start.substr(head.size()), span->end.substr(head.size())}};
  return out;
}

Result<std::vector<KeySpan>> index_spans(const IndexRange& range, const RowCodec& codec,
                                         const Frame& frame) {
  const SpanMaker maker(range, codec, frame);
  std::vector<KeySpan> out;
  std::vector<Datum> values;
  ASSIGN_OR_RETURN(const bool has_prefix, maker.append(range.equal, &values));
  if (!has_prefix) return out;
  if (range.pattern.valid()) {
    ASSIGN_OR_RETURN(std::optional<KeySpan> span, maker.matching(std::move(values)));
    if (span) out.push_back(std::move(*span));
    return out;
  }
  values.emplace_back();
  ASSIGN_OR_RETURN(const bool has_rest, maker.append(range.equal_after, &values));
  if (!has_rest) return out;
  ASSIGN_OR_RETURN(std::vector<Datum> listed, maker.listed_values());
  for (Datum& value : listed) {
    values[range.equal.size()] = std::move(value);
    ASSIGN_OR_RETURN(std::optional<KeySpan> span, maker.bounded(values));
    if (span) out.push_back(std::move(*span));
  }
  std::ranges::sort(out, CountedLess(), &KeySpan::start);
  out.erase(std::ranges::unique(out, {}, &KeySpan::start).begin(), out.end());
  return out;
}

}  // namespace quorate::sql
