#include "values/types/text/sasl_prep.h"

#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/usprep.h>
#include <unicode/ustring.h>

#include <algorithm>
#include <span>

#include "base/memory.h"
#include "values/types/text/combining_marks.h"

namespace quorate::sql::scram {
namespace {

struct CodeRange {
  UChar32 first, last;
};

// clang-format off
// Tables of RFC 3454: C.1.2, B.1, and C.2 to C.9 without what is mapped or a noncharacter.
constexpr CodeRange kOtherSpaces[] = {
    {0xa0, 0xa0}, {0x1680, 0x1680}, {0x2000, 0x200b}, {0x202f, 0x202f}, {0x205f, 0x205f},
    {0x3000, 0x3000}};
constexpr CodeRange kMappedToNothing[] = {
    {0xad, 0xad}, {0x34f, 0x34f}, {0x1806, 0x1806}, {0x180b, 0x180d}, {0x200b, 0x200d},
    {0x2060, 0x2060}, {0xfe00, 0xfe0f}, {0xfeff, 0xfeff}};
constexpr CodeRange kProhibited[] = {
    {0, 0x1f}, {0x7f, 0x9f}, {0x340, 0x341}, {0x6dd, 0x6dd}, {0x70f, 0x70f}, {0x180e, 0x180e},
    {0x200e, 0x200f}, {0x2028, 0x202e}, {0x2061, 0x2063}, {0x206a, 0x206f}, {0x2ff0, 0x2ffb},
    {0xd800, 0xf8ff}, {0xfff9, 0xfffd}, {0x1d173, 0x1d17a}, {0xe0001, 0x10ffff}};
// The RFC goes by Unicode 3.2. These have ceased to be left-to-right since, or have become so.
constexpr CodeRange kChangedDirection[] = {
    {0xcbf, 0xcbf}, {0xcc6, 0xcc6}, {0x1734, 0x1734}, {0x17b4, 0x17b5}, {0x1885, 0x1886},
    {0x2132, 0x2132}, {0x2800, 0x28ff}, {0x302e, 0x302f}, {0x1d6db, 0x1d6db}, {0x1d715, 0x1d715},
    {0x1d74f, 0x1d74f}, {0x1d789, 0x1d789}, {0x1d7c3, 0x1d7c3}};
// clang-format on

bool is_among(std::span<const CodeRange> ranges, UChar32 c) {
  return std::ranges::any_of(ranges, [c](CodeRange r) { return r.first <= c && c <= r.last; });
}

bool is_prohibited(UChar32 c) {
  UVersionInfo age;
  u_charAge(c, age);
  const bool assigned = age[0] != 0 && age[0] * 10 + age[1] <= 32;
  return !assigned || U_IS_UNICODE_NONCHAR(c) || is_among(kProhibited, c);
}

bool is_left_to_right(UChar32 c) {
  return (u_charDirection(c) == U_LEFT_TO_RIGHT) != is_among(kChangedDirection, c);
}

bool is_right_to_left(UChar32 c) {
  return u_charDirection(c) == U_RIGHT_TO_LEFT || u_charDirection(c) == U_RIGHT_TO_LEFT_ARABIC;
}

int32_t size_for_icu(const auto& text) { return static_cast<int32_t>(text.size()); }

}  // namespace

std::string sasl_prep(std::string_view password) {
  if (has_many_marks(password)) return std::string(password);
  // What is not UTF-8 becomes U+FFFD, which is prohibited.
  const auto given = icu::UnicodeString::fromUTF8({password.data(), size_for_icu(password)});
  std::vector<UChar32> mapped;
  for (int32_t at = 0; at < given.length(); at = given.moveIndex32(at, 1)) {
    const UChar32 c = given.char32At(at);
    if (is_among(kOtherSpaces, c))
      mapped.push_back(' ');
    else if (!is_among(kMappedToNothing, c))
      mapped.push_back(c);
  }
  if (mapped.empty() || std::ranges::any_of(mapped, is_prohibited)) return std::string(password);
  if (std::ranges::any_of(mapped, is_right_to_left) &&
      (std::ranges::any_of(mapped, is_left_to_right) || !is_right_to_left(mapped.front()) ||
       !is_right_to_left(mapped.back())))
    return std::string(password);
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const nfkc = icu::Normalizer2::getNFKCInstance(error);
  std::string out;
  if (U_SUCCESS(error))
    nfkc->normalize(icu::UnicodeString::fromUTF32(mapped.data(), size_for_icu(mapped)), error)
        .toUTF8String(out);
  if (U_FAILURE(error)) throw OutOfMemory(out_of_memory());
  return out;
}

std::string sasl_prep_of_icu(std::string_view password) {
  if (has_many_marks(password)) return std::string(password);
  constexpr size_t kGrowthMax = 18;  // of NFKC
  std::u16string wide(password.size() + 1, 0), prepared(wide.size() * kGrowthMax, 0);
  std::string out(prepared.size() * 3, 0);
  UErrorCode error = U_ZERO_ERROR;  // each call does nothing after a failure
  int32_t size = 0;
  u_strFromUTF8(wide.data(), size_for_icu(wide), &size, password.data(), size_for_icu(password),
                &error);
  const icu::LocalUStringPrepProfilePointer profile(
      usprep_openByType(USPREP_RFC4013_SASLPREP, &error));
  size = usprep_prepare(profile.getAlias(), wide.data(), size, prepared.data(),
                        size_for_icu(prepared), USPREP_DEFAULT, nullptr, &error);
  u_strToUTF8(out.data(), size_for_icu(out), &size, prepared.data(), size, &error);
  if (U_FAILURE(error) || size == 0) return std::string(password);
  return out.substr(0, static_cast<size_t>(size));
}

}  // namespace quorate::sql::scram
