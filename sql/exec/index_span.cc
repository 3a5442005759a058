#include "sql/exec/index_span.h"

#include "base/work_meter.h"
#include "sql/catalog/index_keys.h"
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

}  // namespace

KeySpan whole_index(const TableDescriptor& table, size_t index) {
  return KeySpan::prefix(index_prefix(table, table.indexes[index]));
}

Result<std::optional<KeySpan>> index_span(const IndexRange& range, const RowCodec& codec,
                                          const Frame& frame) {
  const IndexDescriptor& index = codec.table().indexes[range.index];
  std::vector<Datum> values(range.equal.size());
  for (size_t i = 0; i < values.size(); ++i) {
    if (!range.equal[i].eval(frame, &values[i])) return frame.error;
    if (values[i].is_null()) return std::optional<KeySpan>();
  }
  Bytes prefix;
  RETURN_IF_ERROR(codec.encode_search(range.index, values, &prefix));
  KeySpan span = KeySpan::prefix(prefix);
  if (!range.next_not_null) return with_short_bounds(std::move(span));
  span = {prefix + kValueTag, prefix + kAfterValuesTag};
  const bool descending = index.columns[values.size()].descending;
  for (const auto* bound : {&range.lower, &range.upper}) {
    if (!bound->has_value()) continue;
    Datum v;
    if (!(*bound)->value.eval(frame, &v)) return frame.error;
    if (v.is_null()) return std::optional<KeySpan>();
    std::vector<Datum> with = values;
    with.push_back(v);
    Bytes key;
    RETURN_IF_ERROR(codec.encode_search(range.index, with, &key));
    const bool starts = (bound == &range.lower) != descending;
    // Everything that begins with `key` equals the bound in this column.
    if (starts) {
      span.start = std::max(span.start, (*bound)->inclusive ? key : prefix_successor(key));
    } else {
      span.end = std::min(span.end, (*bound)->inclusive ? prefix_successor(key) : key);
    }
  }
  return with_short_bounds(std::move(span));
}

Result<std::vector<KeySpan>> index_spans(const IndexRange& range, const RowCodec& codec,
                                         const Frame& frame) {
  std::vector<KeySpan> out;
  ASSIGN_OR_RETURN(const std::optional<KeySpan> all, index_span(range, codec, frame));
  if (!all) return out;
  const IndexColumn& next = codec.table().indexes[range.index].columns[range.equal.size()];
  const Type type = next.column == 0 ? next.type : codec.table().column(next.column)->type;
  const auto span_of = [&](const Datum& value) {
    Bytes key = all->start;
    encode_key(type, value, next.descending, next.nulls_first, key);
    return KeySpan::prefix(key);
  };
  if (range.next_null) out.push_back(span_of(Datum::null()));
  Datum v;
  for (const CompiledExpr& e : range.any_of) {
    if (!e.eval(frame, &v)) return frame.error;
    if (!v.is_null()) out.push_back(span_of(v));
  }
  if (range.any_of_array.valid()) {
    if (!range.any_of_array.eval(frame, &v)) return frame.error;
    const Array array = v.is_null() ? Array() : Array::open(v);
    for (const Datum& element : array.values)
      if (!element.is_null()) out.push_back(span_of(element));
  }
  if (range.pattern.valid()) {
    if (!range.pattern.eval(frame, &v)) return frame.error;
    if (v.is_null()) return out;
    const Bytes prefix = like_prefix(v.as_bytes());
    const KeySpan low = span_of(Datum::of_bytes(prefix));
    const KeySpan high = span_of(Datum::of_bytes(prefix_successor(prefix)));
    out.push_back(prefix.empty()    ? *all
                  : next.descending ? KeySpan{high.end, low.end}
                                    : KeySpan{low.start, high.start});
  }
  for (KeySpan& span : std::exchange(out, {}))
    if (auto cut = with_short_bounds(std::move(span))) out.push_back(std::move(*cut));
  std::ranges::sort(out, CountedLess(), &KeySpan::start);
  out.erase(std::ranges::unique(out, {}, &KeySpan::start).begin(), out.end());
  return out;
}

}  // namespace quorate::sql
