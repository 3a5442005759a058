#include "range/interleaving.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/ordered_encoding.h"

namespace quorate::range::keys {
namespace {

constexpr size_t kGroupBytes = 4, kIdBytes = 6;  // ids: table and index
constexpr size_t kStoredHead = 1 + kGroupBytes, kIndexFormHead = 1 + kIdBytes + kGroupBytes;

// Of the prefix that follows the first `head` bytes; 0: it is not whole.
size_t prefix_size(BytesView key, size_t head) {
  if (key.size() <= head) return 0;
  const BytesView in = key.substr(head);
  if (in[0] == '\x00' || in[0] == '\x02') return 1;  // null, which is only looked for
  if (in[0] != '\x01') return 0;
  if (static_cast<PrefixType>(key[head - 1] & 1) == PrefixType::kInteger)
    return in.size() > sizeof(int64_t) ? 1 + sizeof(int64_t) : 0;
  for (size_t at = in.find('\0'); at != BytesView::npos && at + 1 < in.size();
       at = in.find('\0', at + 2)) {
    if (in[at + 1] == '\x01') return at + 2;
    if (in[at + 1] != '\xff') break;
  }
  return 0;
}

Section section_of(const KeySpan& span, Bytes prefix) {
  const KeySpan part = clip(span, KeySpan::prefix(prefix));
  if (part.empty()) return {KeySpan::nothing(), std::move(prefix)};
  Bytes end =
      part.end.starts_with(prefix) ? stored_key(part.end) : prefix_successor(stored_key(prefix));
  return {{stored_key(part.start), std::move(end)}, std::move(prefix)};
}

}  // namespace

uint32_t group_number(std::string_view name, PrefixType type) {
  return crc32c(name) << 2 | 2 | static_cast<uint32_t>(type);
}

KeySpan group_span(uint32_t group) {
  Bytes key(1, kInterleavedPrefix);
  put_ordered_u32(group, key);
  return KeySpan::prefix(key);
}

Bytes interleaved_index_prefix(TableId table, IndexId index, uint32_t group) {
  Bytes key = index_prefix(table, index);
  key[0] = kIndexFormPrefix;
  put_ordered_u32(group, key);
  return key;
}

Bytes stored_key(BytesView key) {
  Bytes out(key);
  if (!in_index_form(key)) return out;
  out[0] = kInterleavedPrefix;
  const size_t end = through_prefix(key).size();
  if (end == 0) return out.erase(1, kIdBytes);
  std::rotate(out.data() + 1, out.data() + 1 + kIdBytes, out.data() + end);
  return out;
}

void to_index_form(std::span<char> key) {
  const BytesView view(key.data(), key.size());
  if (!view.starts_with(kInterleavedPrefix)) return;
  const size_t end = through_prefix(view).size();
  if (end == 0 || key.size() < end + kIdBytes) return;
  key[0] = kIndexFormPrefix;
  std::rotate(key.data() + 1, key.data() + end, key.data() + end + kIdBytes);
}

Bytes index_form(BytesView key) {
  Bytes out(key);
  to_index_form(out);
  return out;
}

Bytes stored_bound(BytesView key) {
  Bytes out = stored_key(key);
  if (in_index_form(key) && through_prefix(key).size() == key.size())
    out.resize(out.size() - kIdBytes);
  return out;
}

BytesView through_prefix(BytesView key) {
  if (!in_index_form(key) && !key.starts_with(kInterleavedPrefix)) return {};
  const size_t head = in_index_form(key) ? kIndexFormHead : kStoredHead;
  const size_t size = prefix_size(key, head);
  return size == 0 ? BytesView() : key.substr(0, head + size);
}

KeySpan table_section(BytesView prefix, TableId table) {
  return KeySpan::prefix(Bytes(prefix) + table_prefix(table).substr(1));
}

std::optional<Section> first_section(const KeySpan& span, bool reverse) {
  BytesView prefix = through_prefix(span.start);
  if (reverse && (prefix.empty() || span.end > prefix_successor(prefix))) {
    prefix = through_prefix(span.end);
    if (prefix.size() == span.end.size()) return std::nullopt;
  }
  if (prefix.empty()) return std::nullopt;
  return section_of(span, Bytes(prefix));
}

Section section_beside(const KeySpan& span, BytesView stored) {
  Bytes prefix = span.start.substr(0, kIndexFormHead);
  prefix += through_prefix(stored).substr(kStoredHead);
  return section_of(span, std::move(prefix));
}

KeySpan rest_after(const KeySpan& span, const Section& section, const KeySpan& stored_rest,
                   bool reverse) {
  KeySpan rest = span;
  if (stored_rest.empty()) {
    if (reverse)
      rest.end = std::min(rest.end, section.prefix);
    else
      rest.start = std::max(rest.start, prefix_successor(section.prefix));
  } else if (!reverse) {
    rest.start = index_form(stored_rest.start);
  } else if (stored_rest.end < section.stored.end) {
    rest.end = index_form(stored_rest.end);
  }
  return rest.empty() ? KeySpan::nothing() : rest;
}

KeySpan stored_hull(const KeySpan& span) {
  const BytesView head = BytesView(span.start).substr(0, kIndexFormHead);
  return {stored_bound(span.start),
          span.end.starts_with(head) ? stored_bound(span.end) : prefix_successor(stored_key(head))};
}

}  // namespace quorate::range::keys
