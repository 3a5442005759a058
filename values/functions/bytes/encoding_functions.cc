// Text as bytes and back: character sets, encode() and decode(), normal forms of Unicode.
#include <unicode/normalizer2.h>

#include "base/memory.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/bytes/digest.h"
#include "values/functions/families.h"
#include "values/types/scalar_io.h"
#include "values/types/scan.h"
#include "values/types/text/combining_marks.h"
#include "values/types/text/text_encoding.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

Result<Datum> encode(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes(), how = a[1].as_bytes();
  if (equals_ignoring_case(how, "hex")) return Datum::of_bytes(to_hex(v));
  if (equals_ignoring_case(how, "escape")) {
    Bytes out;
    for (unsigned char c : v) {
      count_work(kItemWork);
      if (c == 0 || c >= 0x80) {
        out += fmt::format("\\{:03o}", c);
      } else {
        if (c == '\\') out.push_back('\\');
        out.push_back(static_cast<char>(c));
      }
    }
    return Datum::of_bytes(out);
  }
  if (equals_ignoring_case(how, "base64")) {
    return Datum::of_bytes(base64_encode(v));
  }
  return invalid_argument(fmt::format("unrecognized encoding: \"{}\"", how));
}

Result<Datum> decode(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes(), how = a[1].as_bytes();
  if (equals_ignoring_case(how, "hex")) return bytea_input("\\x" + Bytes(v));
  if (equals_ignoring_case(how, "escape")) {
    return v.starts_with("\\x") ? invalid_argument("invalid input syntax for type bytea",
                                                   sqlstate::kInvalidTextRepresentation)
                                : bytea_input(v);
  }
  if (equals_ignoring_case(how, "base64")) {
    ASSIGN_OR_RETURN(Bytes out, base64_decode(v));
    return Datum::of_bytes(out);
  }
  return invalid_argument(fmt::format("unrecognized encoding: \"{}\"", how));
}

Result<const Encoding*> named_encoding(BytesView name, std::string_view side) {
  const Encoding* found = find_encoding(name);
  if (found == nullptr)
    return invalid_argument(fmt::format("invalid {} encoding name \"{}\"", side, name));
  return found;
}

Result<Datum> convert_from(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Encoding* from, named_encoding(a[1].as_bytes(), "source"));
  std::string text;
  RETURN_IF_ERROR(decode_text(*from, a[0].as_bytes(), text));
  return Datum::of_bytes(text);
}
Result<Datum> convert_to(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Encoding* to, named_encoding(a[1].as_bytes(), "destination"));
  Bytes bytes;
  RETURN_IF_ERROR(encode_text(*to, a[0].as_bytes(), bytes));
  return Datum::of_bytes(bytes);
}
// One side must be UTF-8 or SQL_ASCII, or both the same.
Result<Datum> convert(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Encoding* from, named_encoding(a[1].as_bytes(), "source"));
  ASSIGN_OR_RETURN(const Encoding* to, named_encoding(a[2].as_bytes(), "destination"));
  if (from == to || from->is_sql_ascii() || to->is_sql_ascii()) {
    const Encoding& known = from->is_sql_ascii() ? *to : *from;
    RETURN_IF_ERROR(check_convertible(known));
    RETURN_IF_ERROR(check_text(known, a[0].as_bytes()));
    return a[0];
  }
  if (!from->is_utf8() && !to->is_utf8()) {
    return not_found(fmt::format("default conversion function for encoding \"{}\" to \"{}\" does "
                                 "not exist",
                                 from->name, to->name),
                     sqlstate::kUndefinedFunction);
  }
  Bytes text, bytes;
  RETURN_IF_ERROR(decode_text(*from, a[0].as_bytes(), text));
  RETURN_IF_ERROR(encode_text(*to, text, bytes));
  return Datum::of_bytes(bytes);
}

Result<const icu::Normalizer2*> normal_form(Args a) {
  const BytesView form = a.size() > 1 ? a[1].as_bytes() : BytesView("NFC");
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* n = nullptr;
  if (equals_ignoring_case(form, "NFC")) n = icu::Normalizer2::getNFCInstance(error);
  if (equals_ignoring_case(form, "NFD")) n = icu::Normalizer2::getNFDInstance(error);
  if (equals_ignoring_case(form, "NFKC")) n = icu::Normalizer2::getNFKCInstance(error);
  if (equals_ignoring_case(form, "NFKD")) n = icu::Normalizer2::getNFKDInstance(error);
  if (error == U_MEMORY_ALLOCATION_ERROR) return out_of_memory();
  if (n == nullptr) return invalid_argument(fmt::format("invalid normalization form: {}", form));
  return n;
}

Result<Datum> normalize(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const icu::Normalizer2* form, normal_form(a));
  BytesView text = a[0].as_bytes();
  const bool compatibility = a.size() > 1 && a[1].as_bytes().size() == 4;  // NFKC, NFKD
  std::string ordered;
  if (has_many_marks(text)) text = ordered = decomposed(text, compatibility);
  UErrorCode error = U_ZERO_ERROR;
  std::string out;
  icu::StringByteSink<std::string> sink(&out);
  form->normalizeUTF8(0, text, sink, nullptr, error);
  if (error == U_MEMORY_ALLOCATION_ERROR) return out_of_memory();
  if (U_FAILURE(error)) return resource_exhausted("requested length too large");
  return Datum::of_bytes(out);
}
Result<Datum> is_normalized(EvalContext& context, Args a) {
  if (has_many_marks(a[0].as_bytes())) {
    ASSIGN_OR_RETURN(const Datum normal, normalize(context, a));
    return Datum::of_bool(normal.as_bytes() == a[0].as_bytes());
  }
  ASSIGN_OR_RETURN(const icu::Normalizer2* form, normal_form(a));
  UErrorCode error = U_ZERO_ERROR;
  const bool normal = form->isNormalizedUTF8(a[0].as_bytes(), error) != 0;
  if (error == U_MEMORY_ALLOCATION_ERROR) return out_of_memory();
  return Datum::of_bool(normal);
}

Result<Datum> character_set_number(EvalContext&, Args a) {
  const Encoding* set = find_encoding(a[0].as_bytes());
  return Datum::of_int(set == nullptr ? -1 : set->number);
}
Result<Datum> character_set_name(EvalContext&, Args a) {
  const Encoding* set = find_encoding(a[0].as_int());
  return Datum::of_bytes(set == nullptr ? "" : set->name);
}

constexpr FunctionInfo kEncodingFunctions[] = {
    // clang-format off
    {1946, "encode", 25, {17, 25}, Volatility::kImmutable, true, encode},
    {1947, "decode", 17, {25, 25}, Volatility::kImmutable, true, decode},
    {1714, "convert_from", 25, {17, 19}, Volatility::kStable, true, convert_from},
    {1717, "convert_to", 17, {25, 19}, Volatility::kStable, true, convert_to},
    {1813, "convert", 17, {17, 19, 19}, Volatility::kStable, true, convert},
    {4350, "normalize", 25, {25, 25}, Volatility::kImmutable, true, normalize, nullptr, 0, false, 1},
    {4351, "is_normalized", 16, {25, 25}, Volatility::kImmutable, true, is_normalized, nullptr, 0, false, 1},
    {1264, "pg_char_to_encoding", 23, {19}, Volatility::kStable, true, character_set_number},
    {1597, "pg_encoding_to_char", 19, {23}, Volatility::kStable, true, character_set_name},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> encoding_functions() { return kEncodingFunctions; }

}  // namespace quorate::sql
