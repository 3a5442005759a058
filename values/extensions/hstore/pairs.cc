#include "values/extensions/hstore/pairs.h"

#include <algorithm>

#include "base/work_meter.h"
#include "values/types/text_io.h"
#include "values/types/type_ops.h"

namespace quorate::sql::hstore {
namespace {

constexpr size_t kWord = 4;

bool key_precedes(BytesView a, BytesView b) {
  count_work(kItemWork);
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

}  // namespace

Pairs::Pairs(const Datum& hstore) {
  const BytesView bytes = hstore.as_bytes();
  CHECK(bytes.size() > 2 * kWord);
  size_ = from_big_endian(bytes.substr(bytes.size() - kWord));
  const size_t numbers = (2 * size_ + 2) * kWord;
  CHECK(bytes.size() > numbers);
  texts_ = bytes.substr(0, bytes.size() - numbers - 1);
  entries_ = bytes.substr(bytes.size() - numbers + kWord);
}

uint32_t Pairs::entry(size_t i) const {
  return static_cast<uint32_t>(from_big_endian(entries_.substr(i * kWord, kWord)));
}

Pair Pairs::operator[](size_t i) const {
  count_work(kItemWork);
  const size_t begin = i == 0 ? 0 : entry(2 * i - 1) / 2;
  const size_t middle = entry(2 * i) / 2;
  const size_t value = entry(2 * i + 1);
  CHECK(begin <= middle && middle <= value / 2 && value / 2 <= texts_.size());
  Pair pair{texts_.substr(begin, middle - begin), std::nullopt};
  if (value % 2 == 0) pair.value = texts_.substr(middle, value / 2 - middle);
  return pair;
}

std::optional<Pair> Pairs::find(BytesView key) const {
  for (size_t low = 0, high = size_; low < high;) {
    const size_t middle = (low + high) / 2;
    const Pair pair = (*this)[middle];
    if (pair.key == key) return pair;
    if (key_precedes(pair.key, key))
      low = middle + 1;
    else
      high = middle;
  }
  return std::nullopt;
}

std::vector<Pair> Pairs::all() const {
  std::vector<Pair> pairs;
  pairs.reserve(size_);
  for (size_t i = 0; i < size_; ++i) pairs.push_back((*this)[i]);
  return pairs;
}

Datum make(std::vector<Pair> pairs) {
  std::ranges::stable_sort(pairs, key_precedes, &Pair::key);
  pairs.erase(std::ranges::unique(pairs, {}, &Pair::key).begin(), pairs.end());
  Bytes out, entries;
  for (const Pair& pair : pairs) {
    count_work(kItemWork);
    out += pair.key;
    entries += big_endian(2 * out.size(), kWord);
    out += pair.value.value_or("");
    entries += big_endian(2 * out.size() + (pair.value ? 0 : 1), kWord);
  }
  CHECK(out.size() <= INT32_MAX);  // a statement has less memory
  const Bytes count = big_endian(pairs.size(), kWord);
  return Datum::of_bytes(out.append(1, '\0').append(count).append(entries).append(count));
}

Result<Datum> of_alternating(std::span<const Datum> words) {
  std::vector<Pair> pairs;
  for (size_t i = 0; i + 1 < words.size(); i += 2) {
    if (words[i].is_null())
      return invalid_argument("null value not allowed for hstore key",
                              sqlstate::kNullValueNotAllowed);
    pairs.push_back(pair_of(words[i].as_bytes(), words[i + 1]));
  }
  return make(std::move(pairs));
}

bool is_well_formed(BytesView bytes) {
  if (bytes.size() <= 2 * kWord) return false;
  const size_t words = 2 * from_big_endian(bytes.substr(bytes.size() - kWord));
  if (bytes.size() <= (words + 2) * kWord) return false;
  const size_t texts = bytes.size() - (words + 2) * kWord - 1;
  WireReader entries{bytes.substr(texts + 1 + kWord)};
  for (size_t i = 0, begin = 0; i < words; ++i) {
    const size_t end = entries.number(kWord) / 2;
    if (end < begin || end > texts || !check_utf8(bytes.substr(begin, end - begin)).ok())
      return false;
    begin = end;
  }
  const Datum given = Datum::view(bytes), rebuilt = make(Pairs(given).all());
  return rebuilt.as_bytes() == bytes;
}

}  // namespace quorate::sql::hstore
