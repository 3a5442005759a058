#include "values/types/text/combining_marks.h"

#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <vector>

#include "base/memory.h"
#include "base/work_meter.h"

namespace quorate::sql {
namespace {

constexpr size_t kFewMarksMax = 1024;
// A mark takes at least two bytes, so a long run has more bytes than lie between two samples.
constexpr int32_t kLongRunMarks = 32, kSampleBytes = 2 * kLongRunMarks;

const icu::Normalizer2& decomposer(bool compatibility) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const form = compatibility ? icu::Normalizer2::getNFKDInstance(error)
                                                     : icu::Normalizer2::getNFDInstance(error);
  if (form == nullptr) throw OutOfMemory(out_of_memory());
  return *form;
}

template <class Visit>
void each_code_point(const icu::UnicodeString& text, Visit visit) {
  for (int32_t i = 0; i < text.length(); i = text.moveIndex32(i, 1)) {
    count_work(kItemWork);
    visit(text.char32At(i));
  }
}

}  // namespace

bool has_many_marks(BytesView text) {
  if (text.size() <= kFewMarksMax) return false;
  const icu::Normalizer2& form = decomposer(true);
  size_t marks = 0;
  each_code_point(icu::UnicodeString::fromUTF8(text),
                  [&](UChar32 c) { marks += form.hasBoundaryBefore(c) != 0 ? 0 : 1; });
  return marks > kFewMarksMax;
}

bool has_long_run_of_marks(BytesView text) {
  const auto* const bytes = reinterpret_cast<const uint8_t*>(text.data());
  const auto size = static_cast<int32_t>(text.size());
  for (int32_t sample = kSampleBytes - 1; sample < size; sample += kSampleBytes) {
    if (bytes[sample] < 0x80) continue;
    count_work(kItemWork);
    const icu::Normalizer2& form = decomposer(false);
    int32_t before = sample, marks = 0;
    U8_SET_CP_START(bytes, 0, before);
    UChar32 c = 0;
    for (int32_t after = before; after < size && marks < kLongRunMarks; ++marks) {
      U8_NEXT_OR_FFFD(bytes, after, size, c);
      if (form.hasBoundaryBefore(c) != 0) break;
    }
    for (; marks > 0 && before > 0 && marks < kLongRunMarks; ++marks) {
      U8_PREV_OR_FFFD(bytes, 0, before, c);
      if (form.hasBoundaryBefore(c) != 0) break;
    }
    if (marks == kLongRunMarks) return true;
  }
  return false;
}

std::string decomposed(BytesView text, bool compatibility) {
  const icu::Normalizer2& form = decomposer(compatibility);
  std::vector<UChar32> all;
  const auto add = [&all](UChar32 c) { all.push_back(c); };
  icu::UnicodeString parts;
  each_code_point(icu::UnicodeString::fromUTF8(text), [&](UChar32 c) {
    if (form.getDecomposition(c, parts) != 0)
      each_code_point(parts, add);
    else
      add(c);
  });
  const auto rank = [](UChar32 c) { return u_getCombiningClass(c); };
  for (auto marks = all.begin(); marks != all.end();) {
    const auto end = std::find_if(marks, all.end(), [&](UChar32 c) { return rank(c) == 0; });
    std::ranges::stable_sort(marks, end, CountedLess(), rank);
    marks = end == all.end() ? end : end + 1;
  }
  std::string out;
  icu::UnicodeString::fromUTF32(all.data(), static_cast<int32_t>(all.size())).toUTF8String(out);
  return out;
}

}  // namespace quorate::sql
