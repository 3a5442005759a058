#include "values/types/collation.h"

#include <unicode/locid.h>
#include <unicode/ucol.h>
#include <unicode/uloc.h>
#include <unicode/unistr.h>

#include "base/memory.h"
#include "base/work_meter.h"

namespace quorate::sql {
namespace {

constexpr Oid kUcsBasic = 12340, kCUtf8 = 12341, kFirstIcu = 12342;

UCollator* open_collator(const std::string& locale) {
  UErrorCode error = U_ZERO_ERROR;
  UCollator* c = ucol_open(locale.c_str(), &error);
  if (error == U_MEMORY_ALLOCATION_ERROR) throw OutOfMemory(out_of_memory());
  CHECK_MSG(U_SUCCESS(error), locale);  // ICU listed it
  return c;
}

// ICU can't pause.
constexpr size_t kCollatedInPlaceMax = 256 * 1024;

UCollationResult collate(const void* collator, BytesView a, BytesView b) {
  UErrorCode error = U_ZERO_ERROR;
  const UCollationResult r = ucol_strcollUTF8(static_cast<const UCollator*>(collator), a.data(),
                                              static_cast<int32_t>(a.size()), b.data(),
                                              static_cast<int32_t>(b.size()), &error);
  if (error == U_MEMORY_ALLOCATION_ERROR) throw OutOfMemory(out_of_memory());
  return r;
}

template <class Change>
std::string change_case(std::string_view s, Change change) {
  icu::UnicodeString text =
      icu::UnicodeString::fromUTF8(icu::StringPiece(s.data(), static_cast<int32_t>(s.size())));
  change(text);
  if (text.isBogus()) throw OutOfMemory(out_of_memory());
  std::string out;
  text.toUTF8String(out);
  if (out.empty() && !s.empty()) throw OutOfMemory(out_of_memory());  // ICU tells nothing
  return out;
}

}  // namespace

Collation::~Collation() {
  if (void* c = collator_.load(); c != nullptr) ucol_close(static_cast<UCollator*>(c));
}

int Collation::compare(BytesView a, BytesView b) const {
  if (!by_bytes()) {
    void* collator = collator_.load(std::memory_order_acquire);
    if (collator == nullptr) {
      UCollator* made = open_collator(locale_);
      // Whoever was faster has made the same.
      if (collator_.compare_exchange_strong(collator, made)) {
        collator = made;
      } else {
        ucol_close(made);
      }
    }
    count_work(kItemWork * (a.size() + b.size()));
    const UCollationResult r = a.size() + b.size() <= kCollatedInPlaceMax
                                   ? collate(collator, a, b)
                                   : apart([collator, x = copy_counted(a), y = copy_counted(b)] {
                                       return collate(collator, x, y);
                                     });
    if (r != UCOL_EQUAL) return r == UCOL_LESS ? -1 : 1;
  }
  const int c = a.compare(b);
  return c < 0 ? -1 : c > 0;
}

Alphabet Collation::alphabet() const {
  if (!by_bytes()) return Alphabet::kIcu;
  const bool ascii = oid_ == kCCollation || oid_ == kPosixCollation || oid_ == kUcsBasic;
  return ascii ? Alphabet::kAscii : Alphabet::kUnicode;
}

// ICU maps text as a whole: 'ß' becomes 'SS', and Turkish has an i of its own.
std::string Collation::lower(std::string_view s) const {
  if (by_bytes()) return lower_text(s, alphabet());
  return change_case(s, [&](icu::UnicodeString& t) { t.toLower(icu::Locale(locale_.c_str())); });
}
std::string Collation::upper(std::string_view s) const {
  if (by_bytes()) return upper_text(s, alphabet());
  return change_case(s, [&](icu::UnicodeString& t) { t.toUpper(icu::Locale(locale_.c_str())); });
}
std::string Collation::capitalized(std::string_view s) const {
  if (by_bytes()) return capitalized_text(s, alphabet());
  return change_case(
      s, [&](icu::UnicodeString& t) { t.toTitle(nullptr, icu::Locale(locale_.c_str())); });
}

const std::deque<Collation>& all_collations() {
  static const std::deque<Collation> all = [] {
    std::deque<Collation> list;
    using P = CollationProvider;
    list.emplace_back(kDefaultCollation, "default", P::kDefault, "");
    list.emplace_back(kCCollation, "C", P::kLibc, "C");
    list.emplace_back(kPosixCollation, "POSIX", P::kLibc, "POSIX");
    list.emplace_back(kUcsBasic, "ucs_basic", P::kLibc, "C");
    list.emplace_back(kCUtf8, "C.utf8", P::kLibc, "C.utf8");
    // The root's rules, then one collation a locale, as initdb makes them.
    Oid oid = kFirstIcu;
    for (int32_t i = -1; i < uloc_countAvailable(); ++i) {
      char tag[ULOC_FULLNAME_CAPACITY];
      UErrorCode error = U_ZERO_ERROR;
      uloc_toLanguageTag(i < 0 ? "" : uloc_getAvailable(i), tag, sizeof tag, 1, &error);
      if (U_SUCCESS(error)) list.emplace_back(oid++, std::string(tag) + "-x-icu", P::kIcu, tag);
    }
    return list;
  }();
  return all;
}

const Collation* find_collation(Oid oid) {
  for (const Collation& c : all_collations())
    if (c.oid() == oid) return &c;
  return nullptr;
}

const Collation* find_collation(std::string_view name) {
  for (const Collation& c : all_collations())
    if (c.name() == name) return &c;
  return nullptr;
}

}  // namespace quorate::sql
