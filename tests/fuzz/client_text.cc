// A byte each for the encoding and for where a piece ends, then a client's bytes. What could go wrong:
// text that is no UTF-8, or that depends on where the pieces end.
#include "tests/fuzz/fuzz_target.h"
#include "values/types/text/client_encoding.h"
#include "values/types/text_io.h"

namespace quorate::sql {

FUZZ_TARGET(client_text) {
  if (input.size() < 2) return;
  const auto choice = static_cast<uint8_t>(input[0]);
  const Encoding& named = *find_encoding(int64_t{choice / 2 % static_cast<int>(kEncodingCount)});
  const ClientEncoding* encoding = ClientEncoding::of(named, choice % 2 != 0);
  if (encoding == nullptr) return;
  const BytesView bytes = input.substr(2);
  Bytes whole, in_pieces, back, again;
  const bool valid = encoding->decode(bytes, whole).ok();
  size_t used = 0;
  const bool valid_in_pieces =
      encoding->decode(bytes.substr(0, static_cast<uint8_t>(input[1])), in_pieces, &used).ok() &&
      encoding->decode(bytes.substr(used), in_pieces).ok();
  CHECK(valid == valid_in_pieces && check_utf8(in_pieces).ok());
  (void)encoding->encode(bytes, again, Unmapped::kBecomesQuestionMark);
  if (!valid) return;
  again.clear();
  CHECK(in_pieces == whole && encoding->encode(whole, back).ok());
  CHECK(encoding->decode(back, again).ok() && again == whole);
}

FUZZ_SEEDS(client_text) {
  return {"\x01\x01\xff\xc3",
          "\x02\x02\xa4\xa2\x8f\xb0\xa1\x8e\xb1",
          "\x08\x03\x8e\xa2\xa1\xa1",
          "\x0d\x01\xc3\xa9",
          "\x30\x01x\x80",
          "\x46\x01\x95\\\xb1",
          "\x4a\x03\xb1\xed\x81\x40",
          "\x4e\x02\x95\x32\x82\x36\xb1\xed"};
}

}  // namespace quorate::sql
