#include "values/types/json/jsonb_directory.h"

#include <algorithm>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

// A shorter container is read faster than it is looked up.
constexpr size_t kListedBytesLeast = 96;
constexpr size_t kDirectoryEndBytes = sizeof(uint32_t) + 1;
constexpr size_t kSeparatorBytes = 2;  // ", " and ": "

size_t number_width(size_t text_bytes) { return text_bytes <= UINT16_MAX ? 2 : 4; }

void put_little_endian(size_t number, size_t width, Bytes* out) {
  const auto bits = static_cast<uint32_t>(number);
  out->append(reinterpret_cast<const char*>(&bits), width);
}

// One pass over normal text. Empty if no container is large enough.
Bytes make_directory(BytesView text) {
  struct Container {
    uint32_t start;
    size_t first, count = 0;  // among `pending`, and once it is closed among `listed`
  };
  std::vector<Container> open, closed;
  std::vector<uint32_t> pending, listed;
  for (uint32_t at = 0; at < text.size(); ++at) {
    count_work(1);
    const char c = text[at];
    if (c == '"') {
      at = static_cast<uint32_t>(json_string_end(text, at) - 1);
    } else if (c == ',') {
      pending.push_back(at + kSeparatorBytes);
    } else if (c == '{' || c == '[') {
      open.push_back({at, pending.size()});
      pending.push_back(at + 1);
    } else if (c == '}' || c == ']') {
      const Container done = open.back();
      open.pop_back();
      if (at - done.start >= kListedBytesLeast) {
        closed.push_back({done.start, listed.size(), pending.size() - done.first});
        listed.insert(listed.end(), pending.begin() + static_cast<ptrdiff_t>(done.first),
                      pending.end());
      }
      pending.resize(done.first);
    }
  }
  Bytes out;
  if (closed.empty()) return out;
  std::ranges::sort(closed, CountedLess(), &Container::start);
  const size_t width = number_width(text.size());
  out.reserve((listed.size() + 2 * closed.size() + 1) * width + kDirectoryEndBytes);
  for (const Container& container : closed) {
    count_work(kByteWork * container.count);
    for (const uint32_t start : std::span(listed).subspan(container.first, container.count))
      put_little_endian(start, width, &out);
  }
  size_t before = 0;
  for (const Container& container : closed) {
    put_little_endian(container.start, width, &out);
    put_little_endian(std::exchange(before, before + container.count), width, &out);
  }
  put_little_endian(closed.size(), width, &out);
  put_little_endian(text.size(), sizeof(uint32_t), &out);
  out.push_back('\0');
  return out;
}

struct DirectoryInMemory final : Datum::Opened {
  explicit DirectoryInMemory(BytesView text) : directory(make_directory(text)) {}
  BytesView bytes() override { UNREACHABLE("a jsonb value has its own bytes"); }
  const Bytes directory;
};

// By length and then by bytes, as the keys of an object are sorted.
int compare_key(BytesView literal, BytesView name) {
  const auto order = [name](BytesView key) {
    return key.size() != name.size() ? (key.size() < name.size() ? -1 : 1) : key.compare(name);
  };
  const BytesView inside = literal.substr(1, literal.size() - 2);
  // Escapes only make a literal longer.
  if (inside.size() < name.size()) return -1;
  return inside.find('\\') == BytesView::npos ? order(inside) : order(*json_unquote(literal));
}

}  // namespace

Datum with_jsonb_directory(const Datum& jsonb) {
  const BytesView text = jsonb.as_bytes();
  if (text.size() <= kListedBytesLeast || !jsonb.annex().empty()) return jsonb;
  const Bytes directory = make_directory(text);
  return directory.empty() ? jsonb : Datum::of_bytes(text, directory);
}

bool decode_stored_jsonb(BytesView stored, Datum* out) {
  if (!stored.ends_with('\0')) {
    *out = Datum::view(stored);
    return true;
  }
  uint32_t text_bytes = 0;
  if (stored.size() < kDirectoryEndBytes) return false;
  std::memcpy(&text_bytes, stored.end() - kDirectoryEndBytes, sizeof text_bytes);
  if (text_bytes <= kListedBytesLeast ||
      text_bytes + number_width(text_bytes) + kDirectoryEndBytes > stored.size())
    return false;
  *out = Datum::view(stored.substr(0, text_bytes), stored.size() - text_bytes);
  return true;
}

JsonbReader::JsonbReader(const Datum& jsonb)
    : text_(jsonb.as_bytes()), directory_(jsonb.annex()), width_(number_width(text_.size())) {
  if (!directory_.empty()) return;
  if (jsonb.is_worth_opening(2 * kListedBytesLeast))
    jsonb.keep_opened(std::make_unique<DirectoryInMemory>(text_));
  if (const auto* made = static_cast<const DirectoryInMemory*>(jsonb.opened()))
    directory_ = made->directory;
}

size_t JsonbReader::number(size_t position) const {
  uint32_t wide = 0;
  uint16_t narrow = 0;
  CHECK((position + 1) * width_ <= directory_.size());
  if (width_ == sizeof narrow)
    std::memcpy(&narrow, directory_.data() + position * width_, sizeof narrow);
  else
    std::memcpy(&wide, directory_.data() + position * width_, sizeof wide);
  return wide + narrow;
}

std::optional<JsonbReader::Items> JsonbReader::items_of(BytesView container) const {
  if (directory_.empty() || container.size() <= kListedBytesLeast) return std::nullopt;
  const size_t end = (directory_.size() - kDirectoryEndBytes) / width_ - 1;
  const size_t containers = number(end), listed = end - 2 * containers;
  const auto start = static_cast<size_t>(container.data() - text_.data());
  size_t low = 0;
  for (size_t high = containers; high - low > 1;) {
    const size_t middle = (low + high) / 2;
    (number(listed + 2 * middle) <= start ? low : high) = middle;
  }
  CHECK(number(listed + 2 * low) == start);
  const size_t first = number(listed + 2 * low + 1);
  return Items{first, (low + 1 < containers ? number(listed + 2 * low + 3) : listed) - first};
}

BytesView JsonbReader::item(BytesView container, Items items, size_t index) const {
  const size_t start = number(items.first + index);
  const size_t end = index + 1 < items.count
                         ? number(items.first + index + 1) - kSeparatorBytes
                         : static_cast<size_t>(&container.back() - text_.data());
  return text_.substr(start, end - start);
}

size_t JsonbReader::count(BytesView container) const {
  const std::optional<Items> items = items_of(container);
  return items ? items->count : json_count(container);
}

BytesView JsonbReader::element(BytesView array, int64_t index) const {
  if (json_kind(array) != JsonKind::kArray) return {};
  const std::optional<Items> items = items_of(array);
  if (!items) return json_element(array, index);
  if (index < 0) index += static_cast<int64_t>(items->count);
  const auto position = static_cast<size_t>(index);
  return position < items->count ? item(array, *items, position) : BytesView();
}

BytesView JsonbReader::member(BytesView object, BytesView name) const {
  if (json_kind(object) != JsonKind::kObject) return {};
  const std::optional<Items> items = items_of(object);
  if (!items) {
    for (JsonItems members(object); members.next();)
      if (const int order = compare_key(members.key(), name); order >= 0)
        return order == 0 ? members.value() : BytesView();
    return {};
  }
  for (size_t low = 0, high = items->count; low < high;) {
    const size_t middle = (low + high) / 2;
    const BytesView found = item(object, *items, middle);
    const size_t key_bytes = json_string_end(found, 0);
    const int order = compare_key(found.substr(0, key_bytes), name);
    if (order == 0) return found.substr(key_bytes + kSeparatorBytes);
    if (order < 0)
      low = middle + 1;
    else
      high = middle;
  }
  return {};
}

}  // namespace quorate::sql
