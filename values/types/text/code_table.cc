#include "values/types/text/code_table.h"

#include <unicode/ucnv.h>

#include <bit>

#include "base/memory.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

struct CodeCorrection {
  std::string_view encoding;
  uint32_t code;
  char32_t character;         // 0: the code stands for nothing
  bool only_written = false;  // the code is read as another character
};

// clang-format off
constexpr CodeCorrection kCodeCorrections[] = {
    {"WIN1253", 0xaa, 0}, {"UHC", 0xa2e8, 0x327e}, {"GB18030", 0xa8bc, 0xe7c7}, {"GB18030", 0x8135f437, 0x1e3f},
    {"EUC_KR", 0xa2e6, 0x20ac}, {"EUC_KR", 0xa2e7, 0xae}, {"EUC_KR", 0xa2e8, 0x327e},
    {"EUC_CN", 0xa3a7, 0xff07}, {"EUC_JP", 0x8fa2c3, 0xffe4}, {"EUC_JP", 0x8fa2c3, 0xa6, true},
    {"SJIS", 0x8191, 0xa2, true}, {"SJIS", 0x8192, 0xa3, true}, {"SJIS", 0x5c, 0xa5, true},
    {"SJIS", 0x81ca, 0xac, true}, {"SJIS", 0x8161, 0x2016, true}, {"SJIS", 0x7e, 0x203e, true},
    {"SJIS", 0x817c, 0x2212, true}, {"SJIS", 0x8160, 0x301c, true},
};
// clang-format on

Bytes bytes_of_code(uint32_t code) {
  return big_endian(code, static_cast<size_t>(std::bit_width(code) + 7) / 8);
}

// GB18030's codes of four bytes, which are a letter, a digit, a letter and a digit, in their order.
constexpr uint32_t kFirstPlaneCodes = 39420, kSecondPlaneIndex = 189000;

uint32_t four_byte_code(uint32_t index) {
  return 0x81308130 + (index / 12600 << 24) + (index / 1260 % 10 << 16) + (index / 10 % 126 << 8) +
         index % 10;
}

uint32_t four_byte_index(uint32_t code) {
  code -= 0x81308130;
  return (code >> 24) * 12600 + (code >> 16 & 0xff) * 1260 + (code >> 8 & 0xff) * 10 +
         (code & 0xff);
}

// All that may be a character. If two have the same one, the earlier is written.
std::vector<uint32_t> candidate_codes(const Encoding& encoding) {
  std::vector<uint32_t> out;
  const auto add_pairs = [&out](uint32_t prefix, uint32_t first, uint32_t last,
                                uint32_t least_trail) {
    for (uint32_t lead = first; lead <= last; ++lead)
      for (uint32_t trail = least_trail; trail < 0xff; ++trail)
        out.push_back(prefix << 16 | lead << 8 | trail);
  };
  for (uint32_t byte = 0x80; byte <= 0xff; ++byte) out.push_back(byte);
  switch (encoding.form) {
    case CodeForm::kSingleByte:
      break;
    case CodeForm::kShiftJis:
      // NEC's rows are last, since they repeat characters of IBM's.
      add_pairs(0, 0x81, 0x86, 0x40);
      add_pairs(0, 0x88, 0xec, 0x40);
      add_pairs(0, 0xfa, 0xfc, 0x40);
      add_pairs(0, 0x87, 0x87, 0x40);
      add_pairs(0, 0xed, 0xee, 0x40);
      break;
    case CodeForm::kEucJp:
      add_pairs(0, 0x8e, 0xf4, 0xa1);
      add_pairs(0x8f, 0xa1, 0xfe, 0xa1);
      add_pairs(0, 0xf9, 0xfc, 0xa1);
      break;
    case CodeForm::kEuc:
    case CodeForm::kEucTw:
      add_pairs(0, 0xa1, 0xfd, 0xa1);
      for (uint32_t plane = 0x8ea2; encoding.form == CodeForm::kEucTw && plane <= 0x8ea7; ++plane)
        add_pairs(plane, 0xa1, 0xfe, 0xa1);
      break;
    case CodeForm::kGb18030:
      for (uint32_t i = 0; i < kFirstPlaneCodes; ++i) out.push_back(four_byte_code(i));
      [[fallthrough]];
    case CodeForm::kDoubleByte:
      add_pairs(0, 0x81, 0xfe, 0x40);
  }
  return out;
}

// ICU gives control characters and private ones for the codes that a vendor has left free.
bool fills_a_hole(const Encoding& encoding, uint32_t code, char32_t c) {
  if (encoding.form == CodeForm::kGb18030) return false;
  if (c >= 0xe000 && c < 0xf900) return encoding.name != "UHC" || code <= 0xff;
  return c < (std::string_view(encoding.icu).starts_with("ISO") ? 0x80 : 0xa0);
}

template <size_t kNumber>
const CodeTable& code_table_number() {
  static const CodeTable table(*find_encoding(int64_t{kNumber}));
  return table;
}

template <size_t... kNumbers>
constexpr auto code_table_getters(std::index_sequence<kNumbers...>) {
  return std::array{code_table_number<kNumbers>...};
}

}  // namespace

const CodeTable& CodeTable::of(const Encoding& encoding) {
  static constexpr auto kGetters = code_table_getters(std::make_index_sequence<kEncodingCount>());
  return kGetters[static_cast<size_t>(encoding.number)]();
}

CodeTable::CodeTable(const Encoding& encoding)
    : has_all_planes_(encoding.form == CodeForm::kGb18030) {
  const AllocationLimit::Lifted shared_by_all_statements;
  UErrorCode error = U_ZERO_ERROR;
  const std::unique_ptr<UConverter, void (*)(UConverter*)> converter(
      ucnv_open(encoding.icu, &error), ucnv_close);
  ucnv_setToUCallBack(converter.get(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &error);
  CHECK_MSG(U_SUCCESS(error), encoding.icu);
  std::vector<CodeCorrection> corrections;
  std::ranges::copy_if(kCodeCorrections, std::back_inserter(corrections),
                       [&](const CodeCorrection& c) { return c.encoding == encoding.name; });
  for (const CodeCorrection& c : corrections) {
    if (!c.only_written) characters_.emplace(c.code, c.character);
    codes_.emplace(c.character, c.code);
  }
  for (const uint32_t code : candidate_codes(encoding)) {
    const Bytes bytes = bytes_of_code(code);
    const char *from = bytes.data(), *const end = from + bytes.size();
    error = U_ZERO_ERROR;
    ucnv_resetToUnicode(converter.get());
    const auto c = static_cast<char32_t>(ucnv_getNextUChar(converter.get(), &from, end, &error));
    if (U_FAILURE(error) || from != end || fills_a_hole(encoding, code, c)) continue;
    if (characters_.emplace(code, c).second) codes_.emplace(c, code);
  }
}

char32_t CodeTable::character(BytesView bytes) const {
  const auto code = static_cast<uint32_t>(from_big_endian(bytes));
  if (const auto found = characters_.find(code); found != characters_.end()) return found->second;
  if (!has_all_planes_ || bytes.size() != 4 || four_byte_index(code) < kSecondPlaneIndex) return 0;
  const char32_t c = 0x10000 + four_byte_index(code) - kSecondPlaneIndex;
  return c <= 0x10ffff ? c : 0;
}

bool CodeTable::put_code(char32_t c, Bytes& out) const {
  if (has_all_planes_ && c >= 0x10000) {
    out += bytes_of_code(four_byte_code(c - 0x10000 + kSecondPlaneIndex));
    return true;
  }
  const auto found = codes_.find(c);
  if (found != codes_.end()) out += bytes_of_code(found->second);
  return found != codes_.end();
}

}  // namespace quorate::sql
