#include "node/index_size.h"

#include "range/interleaving.h"
#include "storage/row_weight.h"

namespace quorate::node {
namespace {

namespace keys = range::keys;
using storage::SpanStats;

constexpr size_t kPrefixesSampled = 8;
// The engine's estimate of a smaller section would be mostly rows of other tables.
constexpr uint64_t kRowsCounted = 256;

std::unique_ptr<storage::RowIterator> newest_rows(storage::Engine& engine, KeySpan span) {
  storage::RowIteratorOptions options;
  options.span = std::move(span);
  options.ts = Timestamp::max();
  return engine.view_now().rows(options);
}

SpanStats section_size(storage::Engine& engine, const KeySpan& section) {
  SpanStats counted;
  size_t weight = 0;
  for (auto it = newest_rows(engine, section); it->valid(); it->next()) {
    counted.bytes += it->key().size() + it->value().size();
    ++counted.rows;
    weight += storage::row_weight(it->value());
    if (weight < kRowsCounted) continue;
    const SpanStats estimate = engine.span_stats(section);
    return estimate.rows > counted.rows ? estimate : counted;
  }
  return counted;
}

}  // namespace

// An interleaved index has the same share of its group as it has of the group's first prefixes.
SpanStats index_size(storage::Engine& engine, BytesView prefix, const KeySpan& within) {
  const KeySpan index = KeySpan::prefix(prefix);
  const KeySpan hull = keys::stored_hull(index);
  if (!hull.overlaps(within)) return {};
  const KeySpan group = clip(hull, within);
  if (!keys::in_index_form(prefix)) return engine.span_stats(group);
  KeySpan rest = group;
  SpanStats sum;
  for (size_t i = 0; i < kPrefixesSampled; ++i) {
    Bytes next;
    if (const auto it = newest_rows(engine, rest); it->valid()) next = it->key();
    if (next.empty()) return sum;
    const KeySpan section = keys::section_beside(index, next).stored;
    const SpanStats one =
        section.overlaps(within) ? section_size(engine, clip(section, within)) : SpanStats();
    sum = {sum.bytes + one.bytes, sum.rows + one.rows};
    rest.start = prefix_successor(keys::through_prefix(next));
    if (rest.empty()) return sum;
  }
  const uint64_t sampled = section_size(engine, {group.start, rest.start}).rows;
  const double scale = 1 + static_cast<double>(section_size(engine, rest).rows) /
                               static_cast<double>(std::max<uint64_t>(sampled, 1));
  return {static_cast<uint64_t>(static_cast<double>(sum.bytes) * scale),
          static_cast<uint64_t>(static_cast<double>(sum.rows) * scale)};
}

}  // namespace quorate::node
