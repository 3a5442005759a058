#include "values/functions/text/raw_text.h"

#include "fmt/format.h"
#include "values/functions/extension.h"
#include "values/types/scalar_io.h"
#include "values/types/text/client_encoding.h"

namespace quorate::sql {
namespace {

// convert_to() and convert_from(): they check the bytes, and change none.
template <bool kFrom>
Result<Datum> unconverted(EvalContext&, std::span<const Datum> a) {
  const Encoding* encoding = find_encoding(a[1].as_bytes());
  if (encoding == nullptr)
    return invalid_argument(fmt::format("invalid {} encoding name \"{}\"",
                                        kFrom ? "source" : "destination", a[1].as_bytes()));
  RETURN_IF_ERROR(check_text(*encoding, a[0].as_bytes()));
  return a[0];
}

constexpr FunctionInfo kRawTextFunctions[] = {
    with_raw_text<1374>(),  // octet_length(text)
    with_raw_text<1375>(),  // octet_length(character)
    with_raw_text<1811>(),  // bit_length(text)
    with_raw_text<2311>(),  // md5(text)
    with_raw_text<400>(),   // hashtext()
    with_raw_text<448>(),   // hashtextextended()
    with_raw_text<1947>(),  // decode()
    with_raw_text<1714, unconverted<true>>(),
    with_raw_text<1717, unconverted<false>>(),
};

}  // namespace

const FunctionInfo* raw_text_variant(const FunctionInfo* function) {
  static const std::map<Oid, FunctionInfo> variants = [] {
    std::map<Oid, FunctionInfo> all;
    const auto add = [&all](std::span<const FunctionInfo> rows) {
      for (const FunctionInfo& row : rows) (all[row.oid] = *find_function(row.oid)).fn = row.fn;
    };
    add(kRawTextFunctions);
    for (const ExtensionInfo& extension : available_extensions()) add(extension.raw_text_functions);
    return all;
  }();
  const auto found = variants.find(function->oid);
  return found != variants.end() ? &found->second : function;
}

Result<Datum> raw_text_to_bytea(const IoContext&, Type, Type, bool, const Datum& text) {
  Bytes bytes;
  append_raw_bytes(text.as_bytes(), bytes);
  ASSIGN_OR_RETURN(const Datum value, bytea_input(bytes));
  return value.own();
}

Result<Datum> call_with_raw_text(Oid function, ScalarFn fn, EvalContext& ctx,
                                 std::span<const Datum> args) {
  const FunctionInfo& row = *find_function(function);
  std::vector<Datum> raw(args.begin(), args.end());
  for (size_t i = 0; i < raw.size(); ++i) {
    if (row.args[i] != oid::kText && row.args[i] != oid::kBpchar) continue;
    Bytes bytes;
    append_raw_bytes(args[i].as_bytes(), bytes);
    raw[i] = Datum::of_bytes(bytes);
  }
  ASSIGN_OR_RETURN(const Datum result, (fn != nullptr ? fn : row.fn)(ctx, raw));
  if (row.result != oid::kText || result.is_null()) return result.own();
  Bytes text;
  RETURN_IF_ERROR(
      ClientEncoding::of(*find_encoding(kSqlAsciiNumber), true)->decode(result.as_bytes(), text));
  return Datum::of_bytes(text);
}

}  // namespace quorate::sql
