#include "sql/context/literals.h"

#include "sql/parse/parse.h"
#include "values/types/cast.h"
#include "values/types/text_io.h"

namespace quorate::sql {

Type literal_type(const Literal& literal) {
  switch (literal.kind) {
    case LiteralClass::kInteger:
      return Type{oid::kInt4, -1};
    case LiteralClass::kBigint:
      return Type{oid::kInt8, -1};
    case LiteralClass::kNumeric:
      return Type{oid::kNumeric, -1};
    case LiteralClass::kString:
      return Type{oid::kUnknown, -1};
  }
  UNREACHABLE("a literal without class");
}

Result<Datum> literal_value(std::string_view sql, const Literal& literal, Type type,
                            const IoContext& io) {
  if (literal.kind == LiteralClass::kInteger || literal.kind == LiteralClass::kBigint)
    return Datum::of_int(literal.integer);
  std::string_view text = sql.substr(literal.offset, literal.size);
  Result<Datum> v(Status(internal_error("literal")));
  if (literal.kind != LiteralClass::kString) {
    v = input_text(type, text, io);
  } else {
    std::string_view inner = text.substr(1, text.size() - 2);
    bool plain = inner.find('\'') == std::string_view::npos;
    std::string unquoted;
    if (!plain) {
      unquoted = unquote_literal(text);
      inner = unquoted;
    }
    bool as_it_is = type.oid == oid::kText || type.oid == oid::kVarchar ||
                    type.oid == oid::kBpchar || type.oid == oid::kUnknown;
    // The session has checked the whole text for valid UTF-8.
    v = as_it_is ? Result<Datum>(Datum::of_bytes(inner)) : input_text(type, inner, io);
  }
  if (v.ok() || v.status().fields().position != 0) return v;
  Status s = v.status();
  return std::move(s).with_position(error_position(sql, static_cast<int32_t>(literal.offset)));
}

}  // namespace quorate::sql
