// The implementation of base/proto.h, for the few files that instantiate it.
//
//   C++                            Protobuf
//   unsigned, StrongId, bool       uint32, uint64, bool
//   signed                         sint32, sint64
//   Timestamp                      fixed64
//   enum                           enum; needs a function `last_value(Enum)` beside it
//   optional, shared_ptr           optional
//   vector, set, map               repeated, in order; numbers are packed
//   pair, variant                  a message of two fields, a message with a oneof
//
// Fields must come in ascending order, as libprotobuf writes them.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <protozero/pbf_reader.hpp>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/proto.h"
#include "base/timestamp.h"

namespace quorate {
constexpr StatusCode last_value(StatusCode) { return StatusCode::kInternal; }
}  // namespace quorate

namespace quorate::proto {

template <class T, template <class...> class Of>
inline constexpr bool kIs = false;
template <template <class...> class Of, class... A>
inline constexpr bool kIs<Of<A...>, Of> = true;

template <class T>
concept Varint = std::is_integral_v<T> || std::is_enum_v<T> || kIs<T, StrongId>;
template <class T>
concept Repeated = kIs<T, std::vector> || kIs<T, std::set> || kIs<T, std::map>;
template <class T>
concept Nullable = kIs<T, std::optional> || kIs<T, std::shared_ptr>;

// Shows the fields of a message to a Writer or Reader. Specialized where they are not the members.
template <class T>
struct Fields {
  template <class Archive>
  static void visit(Archive& a, T& value) {
    if constexpr (Varint<T> || Repeated<T>)
      a(value);
    else if constexpr (kIs<T, std::pair>)
      a(value.first, value.second);
    else if constexpr (kIs<T, std::variant>)
      a.oneof(value);
    else if constexpr (!std::is_empty_v<T>)
      value.serialize(a);
  }
};

class Writer {
 public:
  static constexpr bool kDecoding = false;
  Writer() = default;
  Writer(const Writer&) = delete;
  template <class... T>
  void operator()(const T&... members) {
    (field(++number_, members, false), ...);
  }
  template <class... T>
  void oneof(const std::variant<T...>& v) {
    std::visit([&](const auto& x) { this->field(static_cast<uint32_t>(v.index() + 1), x, true); },
               v);
  }
  Bytes finish();

  // A length-delimited field in pieces. close() takes an empty one back, unless `always`.
  struct Open {
    size_t tag, body;
  };
  Open open(uint32_t number);
  void close(Open field, bool always = false);
  void append_varint(uint64_t value);
  void append_fixed64(uint64_t value);
  void append(BytesView bytes);

 private:
  template <Varint T>
  static uint64_t to_varint(T v) {
    if constexpr (kIs<T, StrongId>)
      return v.value;
    else if constexpr (std::is_signed_v<T>)
      return protozero::encode_zigzag64(v);
    else
      return static_cast<uint64_t>(v);
  }

  template <class T>
  void field(uint32_t number, const T& v, bool always) {
    if constexpr (Varint<T>) {
      if (to_varint(v) != 0 || always) varint_field(number, to_varint(v));
    } else if constexpr (std::is_same_v<T, Timestamp>) {
      if (v || always) fixed64_field(number, v.packed);
    } else if constexpr (std::is_same_v<T, Bytes>) {
      if (!v.empty() || always) bytes_field(number, v);
    } else if constexpr (Nullable<T>) {
      if (v) field(number, *v, true);
    } else if constexpr (kIs<T, Since>) {
      field(number, v.member, always);
    } else if constexpr (Repeated<T>) {
      if (!v.empty()) repeated(number, v);
    } else if constexpr (std::is_same_v<T, Status>) {
      if (!v.ok()) message(number, v, always);
    } else {
      message(number, v, always);
    }
  }
  template <class T>
  void repeated(uint32_t number, const T& list) {
    if constexpr (Varint<typename T::value_type>) {
      const Open packed = open(number);
      for (const auto& x : list) append_varint(to_varint(x));
      close(packed);
    } else {
      for (const auto& x : list) field(number, x, true);
    }
  }
  template <class T>
  void message(uint32_t number, const T& v, bool always) {
    const Open nested = open(number);
    const uint32_t outer = std::exchange(number_, 0);
    Fields<T>::visit(*this, const_cast<T&>(v));
    number_ = outer;
    close(nested, always);
  }

  void varint_field(uint32_t number, uint64_t value);
  void fixed64_field(uint32_t number, uint64_t value);
  void bytes_field(uint32_t number, BytesView value);
  char* room(size_t bytes);

  // Most messages fit on the stack, and then cost one allocation of their exact size.
  char small_[1024];
  Bytes large_;
  char* data_ = small_;
  size_t size_ = 0, capacity_ = sizeof small_;
  uint32_t number_ = 0;
};

// Reads one message. Errors are exceptions, as in protozero; they end inside run().
class Reader {
 public:
  static constexpr bool kDecoding = true;
  static Status run(BytesView in, Version known, void* value, void (*read)(Reader&, void*));

  template <class... T>
  void operator()(T&&... members) {
    (field(++number_, members), ...);
  }
  template <class... T>
  void oneof(std::variant<T...>& v) {
    alternative(v, std::index_sequence_for<T...>());
  }
  [[noreturn]] static void fail(const char* why = "inconsistent fields");

  // Empty where the field is absent.
  BytesView bytes(uint32_t number);
  static uint64_t take_varint(BytesView& packed);
  static uint64_t take_fixed64(BytesView& packed);

 private:
  struct Shared {
    Version known;
    size_t memory;  // that list elements may still take
  };
  Reader(BytesView in, Shared& shared);
  void advance();
  void expect(protozero::pbf_wire_type type) const;
  void finish() const;
  void skip(uint32_t number);
  void charge(size_t bytes);
  uint64_t varint(uint32_t number);
  uint64_t fixed64(uint32_t number);

  template <Varint T>
  static T from_varint(uint64_t u) {
    if constexpr (std::is_enum_v<T>) {
      if (u > static_cast<uint64_t>(last_value(T()))) fail("unknown enum value");
    } else if constexpr (std::is_signed_v<T>) {
      const int64_t s = protozero::decode_zigzag64(u);
      if (!std::in_range<T>(s)) fail("number out of range");
      return static_cast<T>(s);
    } else if constexpr (sizeof(T) < sizeof u) {
      if (static_cast<uint64_t>(static_cast<T>(u)) != u) fail("number out of range");
    }
    return static_cast<T>(u);
  }

  template <class T>
  void field(uint32_t number, T& v) {
    if constexpr (Varint<T>) {
      v = tag_ == number ? from_varint<T>(varint(number)) : T();
    } else if constexpr (std::is_same_v<T, Timestamp>) {
      v.packed = fixed64(number);
    } else if constexpr (std::is_same_v<T, Bytes>) {
      v.clear();
      if (tag_ == number) v.append(bytes(number));
    } else if constexpr (kIs<T, std::optional>) {
      v.reset();
      if (tag_ == number) field(number, v.emplace());
    } else if constexpr (kIs<T, std::shared_ptr>) {
      v.reset();
      if (tag_ != number) return;
      auto fresh = std::make_shared<std::remove_const_t<typename T::element_type>>();
      field(number, *fresh);
      v = std::move(fresh);
    } else if constexpr (kIs<T, Since>) {
      if (v.version <= shared_.known) field(number, v.member);
    } else if constexpr (std::is_same_v<T, Gone>) {
      skip(number);
    } else if constexpr (Repeated<T>) {
      v.clear();
      while (tag_ == number) element(number, v);
    } else if constexpr (std::is_same_v<T, Status>) {
      v = Status();
      if (tag_ == number) message(number, v);
    } else {
      message(number, v);
    }
  }
  template <class T>
  void element(uint32_t number, T& list) {
    using Element = typename T::value_type;
    charge(sizeof(Element));
    if constexpr (Varint<Element>) {
      for (BytesView packed = bytes(number); !packed.empty();)
        list.insert(list.end(), from_varint<Element>(take_varint(packed)));
    } else if constexpr (kIs<T, std::map>) {
      std::pair<typename T::key_type, typename T::mapped_type> entry;
      message(number, entry);
      list.insert(std::move(entry));
    } else {
      field(number, list.emplace_back());
    }
  }
  template <class T>
  void message(uint32_t number, T& v) {
    Reader nested(bytes(number), shared_);
    Fields<T>::visit(nested, v);
    nested.finish();
  }
  template <class T, size_t... I>
  void alternative(T& v, std::index_sequence<I...>) {
    if (!((tag_ == I + 1 && (message(I + 1, v.template emplace<I>()), true)) || ...))
      fail("unknown alternative");
  }

  protozero::pbf_reader in_;
  Shared& shared_;
  uint32_t tag_ = 0;  // of the next field; 0 at the end
  uint32_t number_ = 0;
};

template <class T>
Bytes encode(const T& value) {
  Writer writer;
  Fields<T>::visit(writer, const_cast<T&>(value));
  return writer.finish();
}

template <class T>
Status decode(BytesView in, T& value, Version known) {
  return Reader::run(in, known, &value, [](Reader& reader, void* v) {
    Fields<T>::visit(reader, *static_cast<T*>(v));
  });
}

}  // namespace quorate::proto

// In namespace quorate.
#define QUORATE_MESSAGE(...)                        \
  template Bytes proto::encode(const __VA_ARGS__&); \
  template Status proto::decode(BytesView, __VA_ARGS__&, Version)
