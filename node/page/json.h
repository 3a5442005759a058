// Writing JSON.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace quorate::node {

// Text as JSON, in quotes, and harmless within a script element: bytes that are no UTF-8 become the
// characters of their numbers.
std::string json_text(std::string_view text);

// An array or an object under construction.
class Json {
 public:
  static Json array() { return Json("[]"); }
  static Json object() { return Json("{}"); }

  template <class... T>
  Json& add(const T&... values) {
    (append(encode(values)), ...);
    return *this;
  }
  template <class T>
  Json& set(std::string_view name, const T& value) {
    append(json_text(name) + ":" + encode(value));
    return *this;
  }
  const std::string& text() const { return text_; }

 private:
  explicit Json(const char* brackets) : text_(brackets) {}
  void append(std::string_view element);

  static const std::string& encode(const Json& value) { return value.text_; }
  static std::string encode(std::string_view value) { return json_text(value); }
  template <std::integral T>
  static std::string encode(T value) {
    if constexpr (std::same_as<T, bool>)
      return value ? "true" : "false";
    else
      return std::to_string(value);
  }

  std::string text_;
};

}  // namespace quorate::node
