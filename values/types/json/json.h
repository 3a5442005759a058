// The text of json and jsonb: json keeps what was written, jsonb is brought into PostgreSQL's normal
// form (keys by length and then bytes, the last of equal keys, one blank after : and ,).
#pragma once

#include "values/types/type.h"

namespace quorate::sql {

// 22P02 `invalid input syntax for type json`.
Status json_check(std::string_view text);
Result<Datum> jsonb_input(std::string_view text);
// PostgreSQL's order of jsonb. 1 and 1.0 are equal.
int jsonb_compare(const Datum& a, const Datum& b);
// One text for all that are equal: for hashes and keys.
Bytes jsonb_canonical(BytesView v);
// A string as a JSON literal, with its quotes.
void json_quote(std::string_view s, Bytes& out);
// The string that such a literal stands for. 22P05 where it holds \u0000, which no text can.
Result<std::string> json_unquote(std::string_view literal);

// In the order of jsonb.
enum class JsonKind : uint8_t { kNull, kString, kNumber, kBool, kArray, kObject };

// What valid JSON text without blanks around it holds.
JsonKind json_kind(std::string_view v);
std::string_view json_kind_name(JsonKind k);  // as json_typeof() gives it

// Steps over the elements of an array or the members of an object, given as valid text.
class JsonItems {
 public:
  explicit JsonItems(std::string_view container);
  bool next();
  std::string_view key() const { return key_; }  // as a literal
  std::string_view value() const { return value_; }

 private:
  void skip_blanks();
  std::string_view take();

  std::string_view text_, key_, value_;
  bool object_;
  size_t at_ = 1;
};
size_t json_count(std::string_view container);
// Negative indexes count from the end. Empty where there is no such element.
std::string_view json_element(std::string_view array, int64_t index);
// The position behind the closing quote of the literal that begins at `start` in valid text.
size_t json_string_end(std::string_view text, size_t start);

}  // namespace quorate::sql
