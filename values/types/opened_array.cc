#include "values/types/opened_array.h"

#include "base/work_meter.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

// A shorter array is walked and copied faster than it is opened.
constexpr size_t kOpenedBytesLeast = 128;

// Takes one element, with its size, off the front of those that array.h describes.
BytesView take_encoded_element(BytesView& elements) {
  BytesView rest = elements;
  uint64_t size = 0;
  CHECK(take_varint(rest, size) && size <= rest.size() + 1);
  const size_t whole = elements.size() - rest.size() + (size > 0 ? size - 1 : 0);
  return std::exchange(elements, elements.substr(whole)).substr(0, whole);
}

Datum decode_element(Oid type, BytesView element) {
  uint64_t size = 0;
  Datum value;
  CHECK(take_varint(element, size));
  if (size > 0)
    CHECK(decode_value_fast(type_info(type).rep, type, element.substr(0, size - 1), &value));
  return std::move(value).own();
}

class OpenedArray final : public Datum::Opened {
 public:
  explicit OpenedArray(const EncodedArray& from)
      : element_(from.element),
        dimensions_(from.dimensions.begin(), from.dimensions.end()),
        live_bytes_(from.elements.size()) {
    count_ = dimensions_.empty() ? 0 : 1;
    for (const ArrayDimension& d : dimensions_) count_ *= static_cast<size_t>(d.length);
    store_.bytes = copy_counted(from.elements);
  }
  ~OpenedArray() override {
    if (newer_ != nullptr) newer_->older_ = nullptr;
  }

  Oid element_type() const { return element_; }
  const ArrayDimensions& dimensions() const { return dimensions_; }

  BytesView bytes() override {
    if (!encoded_.empty()) return encoded_;
    Bytes whole;
    EncodedArray::put_header(element_, dimensions_, &whole);
    append_elements(&whole);
    return encoded_ = std::move(whole);
  }

  Datum at(size_t position) {
    own_store();
    store_.find_starts(count_);
    return decode_element(element_, BytesView(store_.bytes).substr(store_.starts[position]));
  }

  // Whatever can fail in a change comes before the store changes hands.
  Datum with(size_t position, const Datum& value) {
    Bytes added;
    EncodedArray::append(element_, value, &added);
    prepare_change();
    store_.find_starts(count_);
    const uint32_t old_start = store_.starts[position];
    BytesView rest = BytesView(store_.bytes).substr(old_start);
    Datum next = successor(live_bytes_ - take_encoded_element(rest).size() + added.size());
    const uint32_t start = store_.append(added);
    store_.starts[position] = start;
    store_.is_in_order = false;
    replaced_ = {position, old_start};
    return hand_over(std::move(next));
  }

  Datum with_more(std::span<const Datum> values) {
    Bytes added;
    for (const Datum& value : values) EncodedArray::append(element_, value, &added);
    prepare_change();
    Datum next = successor(live_bytes_ + added.size());
    auto& longer = static_cast<OpenedArray&>(*next.opened());
    longer.count_ += values.size();
    longer.dimensions_.resize(1);
    longer.dimensions_[0].length = static_cast<int32_t>(longer.count_);
    store_.append_elements(added, count_, values.size());
    return hand_over(std::move(next));
  }

  Datum with_front(std::span<const Datum> values, int32_t lower) {
    Bytes added;
    std::vector<uint32_t> starts;
    prepare_change();
    for (const Datum& value : values) {
      starts.push_back(static_cast<uint32_t>(store_.bytes.size() + added.size()));
      EncodedArray::append(element_, value, &added);
    }
    store_.find_starts(count_);
    count_work(count_);
    Datum next = successor(live_bytes_ + added.size());
    auto& longer = static_cast<OpenedArray&>(*next.opened());
    longer.count_ += values.size();
    longer.dimensions_[0] = {static_cast<int32_t>(longer.count_), lower};
    if (store_.starts.capacity() < longer.count_) store_.starts.reserve(2 * longer.count_);
    store_.append(added);
    store_.starts.insert(store_.starts.begin(), starts.begin(), starts.end());
    store_.is_in_order = false;
    shift_ = values.size();
    return hand_over(std::move(next));
  }

 private:
  // Encoded elements. A replaced one stays until there are too many such.
  struct Store {
    Bytes bytes;
    std::vector<uint32_t> starts;  // of the first so many elements; of all, unless `is_in_order`
    bool is_in_order = true;

    void find_starts(size_t count) {
      if (starts.size() >= count) return;
      count_work(kByteWork * (count - starts.size()));
      BytesView rest = bytes;
      if (!starts.empty()) {
        rest.remove_prefix(starts.back());
        take_encoded_element(rest);
      }
      for (; starts.size() < count; take_encoded_element(rest))
        starts.push_back(static_cast<uint32_t>(bytes.size() - rest.size()));
    }
    uint32_t append(BytesView added) {
      CHECK(bytes.size() + added.size() < UINT32_MAX);
      bytes.append(added);
      return static_cast<uint32_t>(bytes.size() - added.size());
    }
    void append_elements(BytesView added, size_t before, size_t count) {
      if (is_in_order) {
        append(added);
        return;
      }
      if (starts.capacity() < before + count) starts.reserve(2 * before + count);
      append(added);
      for (; !added.empty(); take_encoded_element(added))
        starts.push_back(static_cast<uint32_t>(bytes.size() - added.size()));
    }
  };

  OpenedArray(const OpenedArray& like, size_t live_bytes)
      : element_(like.element_),
        dimensions_(like.dimensions_),
        count_(like.count_),
        live_bytes_(live_bytes) {}
  Datum successor(size_t live_bytes) const {
    return Datum::of_opened(std::unique_ptr<Opened>(new OpenedArray(*this, live_bytes)),
                            live_bytes);
  }

  // In order, from its own store or from that of the newer array.
  void append_elements(Bytes* out) const {
    const Store& store = newer_ != nullptr ? newer_->store_ : store_;
    out->reserve(out->size() + live_bytes_);
    if (store.is_in_order) {
      out->append(store.bytes, 0, live_bytes_);
      return;
    }
    for (size_t i = 0; i < count_; ++i) {
      const bool differs = newer_ != nullptr && i == replaced_.first;
      BytesView rest =
          BytesView(store.bytes).substr(differs ? replaced_.second : store.starts[shift_ + i]);
      out->append(take_encoded_element(rest));
    }
  }

  void rebuild_store() {
    Store fresh;
    append_elements(&fresh.bytes);
    store_ = std::move(fresh);
    if (newer_ != nullptr) std::exchange(newer_, nullptr)->older_ = nullptr;
    newer_value_ = Datum();
    replaced_ = {SIZE_MAX, 0};
    shift_ = 0;
  }
  void own_store() {
    if (newer_ == nullptr) return;
    count_work(live_bytes_);
    rebuild_store();
  }
  // An array that is still in use when its successor changes gets its own copy. So no chains form.
  void prepare_change() {
    own_store();
    if (older_ != nullptr) older_->own_store();
    if (store_.bytes.size() > 2 * live_bytes_ + kOpenedBytesLeast) rebuild_store();
  }

  Datum hand_over(Datum next) {
    newer_ = static_cast<OpenedArray*>(next.opened());
    newer_value_ = next;
    newer_->store_ = std::exchange(store_, {});
    newer_->older_ = this;
    return newer_->live_bytes_ < kOpenedBytesLeast ? Datum::of_bytes(newer_->bytes()) : next;
  }

  const Oid element_;
  ArrayDimensions dimensions_;
  size_t count_ = 0;
  const size_t live_bytes_;  // of its elements
  Store store_;              // empty while `newer_` has it
  Bytes encoded_;            // the whole array, once somebody has asked for it

  OpenedArray *newer_ = nullptr, *older_ = nullptr;
  Datum newer_value_;                                  // keeps `newer_` alive
  std::pair<size_t, uint32_t> replaced_{SIZE_MAX, 0};  // the position, and where its element starts
  size_t shift_ = 0;                                   // elements that `newer_` has before these
};

OpenedArray* opened_array(const Datum& array) { return static_cast<OpenedArray*>(array.opened()); }

// Null: the caller walks over its bytes.
OpenedArray* searched_array(const Datum& array) {
  if (array.is_worth_opening(kOpenedBytesLeast))
    array.keep_opened(std::make_unique<OpenedArray>(EncodedArray::open(array)));
  return opened_array(array);
}

// Calls `change` with the array's opened form, or with one that serves this call alone.
template <class Change>
Datum change_array(const Datum& array, Change change) {
  if (OpenedArray* const opened = opened_array(array)) return change(*opened);
  OpenedArray copy(EncodedArray::open(array));
  return change(copy);
}

}  // namespace

ArrayDimensions array_dimensions(const Datum& array) {
  if (const OpenedArray* const opened = opened_array(array)) return opened->dimensions();
  return EncodedArray::open(array).dimensions;
}

Oid array_element_type(const Datum& array) {
  const OpenedArray* const opened = opened_array(array);
  return opened != nullptr ? opened->element_type() : EncodedArray::open(array).element;
}

void array_elements(const Datum& array, size_t first, size_t count, std::vector<Datum>* out) {
  if (OpenedArray* const opened = searched_array(array)) {
    count_work(kItemWork * count);
    for (size_t i = first; i < first + count; ++i) out->push_back(opened->at(i));
    return;
  }
  EncodedArray encoded = EncodedArray::open(array);
  count_work(kByteWork * (first + count));
  for (size_t i = 0; i < first + count; ++i) {
    const BytesView element = take_encoded_element(encoded.elements);
    if (i >= first) out->push_back(decode_element(encoded.element, element));
  }
}

Datum array_element(const Datum& array, size_t position) {
  if (OpenedArray* const opened = searched_array(array)) return opened->at(position);
  EncodedArray encoded = EncodedArray::open(array);
  count_work(kByteWork * position);
  for (size_t i = 0; i < position; ++i) take_encoded_element(encoded.elements);
  return decode_element(encoded.element, encoded.elements);
}

Datum array_with_element(const Datum& array, size_t position, const Datum& value) {
  return change_array(array, [&](OpenedArray& opened) { return opened.with(position, value); });
}

Datum array_with_more(const Datum& array, std::span<const Datum> values) {
  return change_array(array, [&](OpenedArray& opened) { return opened.with_more(values); });
}

Datum array_with_front(const Datum& array, std::span<const Datum> values, int32_t lower) {
  return change_array(array, [&](OpenedArray& opened) { return opened.with_front(values, lower); });
}

}  // namespace quorate::sql
