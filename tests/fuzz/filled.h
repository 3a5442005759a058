// Seeds for structs with `serialize`: no number is zero, and no string, list or optional is empty.
#pragma once

#include "base/archive.h"
#include "base/proto.h"
#include "range/api.h"

namespace quorate::fuzz {

class Filler {
 public:
  static constexpr bool kDecoding = false;
  template <class... T>
  void operator()(T&&... members) {
    (fill(members), ...);
  }
  void fixed64(uint64_t& number) { number = 7; }

 private:
  template <class T>
  void fill(T& v) {
    if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T>) {
      if (v == T()) v = static_cast<T>(1);  // a format keeps its number
    } else if constexpr (requires { v.serialize(*this); }) {
      v.serialize(*this);
    }
  }
  void fill(Bytes& text) { text = "text"; }
  void fill(Status& status) { status = aborted("message"); }
  void fill(range::RowSet& rows) { rows.add("key", "value", Timestamp(7)); }
  template <class T>
  void fill(std::vector<T>& list) {
    fill(list.emplace_back());
  }
  template <class T>
  void fill(std::optional<T>& v) {
    fill(v.emplace());
  }
  template <class T>
  void fill(std::set<T>& set) {
    set.emplace();
  }
  template <class K, class V>
  void fill(std::map<K, V>& map) {
    fill(map[K()]);
  }
  template <class A, class B>
  void fill(std::pair<A, B>& pair) {
    (*this)(pair.first, pair.second);
  }
  template <class T>
  void fill(proto::Since<T>& field) {
    fill(field.member);
  }
};

template <class T>
T filled() {
  T value{};
  Filler()(value);
  return value;
}

template <class T>
Bytes filled_message() {
  T value = filled<T>();
  const Bytes bytes = proto::encode(value);
  CHECK(proto::decode(bytes, value).ok());
  return bytes;
}

template <class T>
Bytes filled_record() {
  T value = filled<T>();
  const Bytes bytes = encode(value);
  CHECK(decode(bytes, value).ok());
  return bytes;
}

}  // namespace quorate::fuzz
