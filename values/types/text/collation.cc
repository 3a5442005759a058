// What a collation does with text. collation_table.cc makes and finds collations.
#include "values/types/text/collation.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <unicode/locid.h>
#include <unicode/ucol.h>
#include <unicode/uiter.h>
#include <unicode/uloc.h>
#include <unicode/unistr.h>

#include <algorithm>

#include "base/defect.h"
#include "base/memory.h"
#include "base/work_meter.h"
#include "values/types/text/combining_marks.h"

namespace quorate::sql {
namespace {

// ICU can't pause, but it can read text through an iterator that does. That is slower, and is for
// text above the first size. Above the second, what ICU does after reading takes too long as well.
constexpr size_t kCollatedAtOnceMax = 8 * 1024, kCollatedInPlaceMax = 256 * 1024;
constexpr size_t kCaseChangedInPlaceMax = 16 * 1024;  // capitals need a dictionary in some scripts
constexpr size_t kLocaleBytesMax = ULOC_FULLNAME_CAPACITY - 1;

Result<UCollator*> open_collator(const std::string& locale) {
  UErrorCode error = U_ILLEGAL_ARGUMENT_ERROR;
  UCollator* c = nullptr;
  if (locale.size() <= kLocaleBytesMax) {
    error = U_ZERO_ERROR;
    c = ucol_open(locale.c_str(), &error);
  }
  if (error == U_MEMORY_ALLOCATION_ERROR) return out_of_memory();
  if (U_SUCCESS(error)) return c;
  return invalid_argument(
      fmt::format("could not open collator for locale \"{}\": {}", locale, u_errorName(error)),
      sqlstate::kInvalidParameterValue);
}

// ICU's time grows with the square of a run of combining marks. It sorts them by insertion, and it
// looks through all that follow a mark that may begin a contraction, such as Tibetan U+0F71.
bool is_collated_at_once(BytesView text) {
  return text.size() <= kCollatedAtOnceMax && !has_long_run_of_marks(text);
}

// Text for ICU that counts each character that is read. A Refusal unwinds ICU's frames, which own
// their memory and hold no lock.
class CountedText {
 public:
  CountedText(const UCollator* collator, BytesView text) {
    if (has_long_run_of_marks(text)) {
      if (normalizes(collator, text)) text = ordered_ = decomposed(text, false);
      // Between two reads, ICU may go through all the marks that it has skipped in a contraction.
      reader_.work += text.size();
    }
    uiter_setUTF8(&reader_.iterator, text.data(), static_cast<int32_t>(text.size()));
    reader_.next = std::exchange(reader_.iterator.next, [](UCharIterator* iterator) {
      const auto* reader = reinterpret_cast<Reader*>(iterator);
      count_work(reader->work);
      return reader->next(iterator);
    });
  }
  CountedText(const CountedText&) = delete;

  UCharIterator* iterator() { return &reader_.iterator; }

 private:
  struct Reader {
    UCharIterator iterator;  // first, so that a pointer to it is one to the reader
    UCharIteratorNext* next;
    size_t work = kItemWork;  // of one character
  };

  // What ICU has normalized it reads from a buffer of its own. The identical level normalizes only
  // its own copy, so there the order of marks is changed only in text that is too long for a key.
  static bool normalizes(const UCollator* collator, BytesView text) {
    UErrorCode error = U_ZERO_ERROR;
    return ucol_getAttribute(collator, UCOL_NORMALIZATION_MODE, &error) == UCOL_ON ||
           (ucol_getStrength(collator) == UCOL_IDENTICAL && text.size() > kCollatedAtOnceMax);
  }

  Reader reader_{};
  std::string ordered_;
};

UCollationResult collate(const void* icu, BytesView a, BytesView b) {
  const auto* collator = static_cast<const UCollator*>(icu);
  UErrorCode error = U_ZERO_ERROR;
  UCollationResult r = UCOL_EQUAL;
  if (is_collated_at_once(a) && is_collated_at_once(b)) {
    r = ucol_strcollUTF8(collator, a.data(), static_cast<int32_t>(a.size()), b.data(),
                         static_cast<int32_t>(b.size()), &error);
  } else {
    CountedText x(collator, a), y(collator, b);
    r = ucol_strcollIter(collator, x.iterator(), y.iterator(), &error);
  }
  if (error == U_MEMORY_ALLOCATION_ERROR) throw OutOfMemory(out_of_memory());
  return r;
}

// The bytes of ucol_getSortKey(), in one part: ICU would begin again for each further one.
void append_counted_key(const UCollator* collator, BytesView text, Bytes& out) {
  CountedText counted(collator, text);
  const size_t start = out.size();
  for (size_t room = 4 * text.size() + 16;; room *= 4) {
    room = std::min<size_t>(room, INT32_MAX);
    out.resize(start + room);
    uint32_t state[2] = {0, 0};
    UErrorCode error = U_ZERO_ERROR;
    const auto size = static_cast<size_t>(ucol_nextSortKeyPart(
        collator, counted.iterator(), state, reinterpret_cast<uint8_t*>(out.data() + start),
        static_cast<int32_t>(room), &error));
    if (U_FAILURE(error) || size == INT32_MAX) throw OutOfMemory(out_of_memory());
    if (size == room) continue;
    out.resize(start + size);
    return out.push_back('\0');
  }
}

icu::UnicodeString in_utf16(std::string_view s) {
  return icu::UnicodeString::fromUTF8(icu::StringPiece(s.data(), static_cast<int32_t>(s.size())));
}

// ICU's key ends with its only zero byte.
void append_icu_key(const void* collator, BytesView text, Bytes& out) {
  if (!is_collated_at_once(text))
    return append_counted_key(static_cast<const UCollator*>(collator), text, out);
  const icu::UnicodeString wide = in_utf16(text);
  if (wide.isBogus()) throw OutOfMemory(out_of_memory());
  const size_t start = out.size();
  for (size_t room = 2 * text.size() + 16;;) {
    out.resize(start + room);
    const auto size = static_cast<size_t>(
        ucol_getSortKey(static_cast<const UCollator*>(collator), wide.getBuffer(), wide.length(),
                        reinterpret_cast<uint8_t*>(out.data() + start),
                        static_cast<int32_t>(std::min<size_t>(room, INT32_MAX))));
    if (size == 0) throw OutOfMemory(out_of_memory());
    if (size <= room) return out.resize(start + size);
    room = size;
  }
}

using CaseChange = void (*)(icu::UnicodeString&, const icu::Locale&);

std::string change_case_here(std::string_view s, const std::string& locale, CaseChange change) {
  icu::UnicodeString text = in_utf16(s);
  change(text, icu::Locale(locale.c_str()));
  if (text.isBogus()) throw OutOfMemory(out_of_memory());
  std::string out;
  text.toUTF8String(out);
  if (out.empty() && !s.empty()) throw OutOfMemory(out_of_memory());  // ICU tells nothing
  return out;
}

std::string change_case(std::string_view s, const std::string& locale, CaseChange change) {
  count_work(kItemWork * s.size());
  if (s.size() <= kCaseChangedInPlaceMax) return change_case_here(s, locale, change);
  return apart(
      [copy = copy_counted(s), locale, change] { return change_case_here(copy, locale, change); });
}

bool sorts_by_bytes(std::string_view libc_locale) {
  return is_c_locale(libc_locale) || libc_locale.starts_with("C.");
}

// "de_DE" of "de_DE.UTF-8" and of "de_DE@euro".
std::string language_and_country(std::string_view libc_locale) {
  return std::string(libc_locale.substr(0, libc_locale.find_first_of(".@")));
}

bool is_listed_code(const char* const* list, std::string_view code) {
  while (*list != nullptr && *list != code) ++list;
  return *list != nullptr;
}

// ICU falls back on its root locale for any name, so the language is checked here.
bool is_known_icu_locale(const std::string& locale) {
  const icu::Locale parsed(locale.c_str());
  const std::string_view language = parsed.getLanguage();
  if (parsed.isBogus()) return false;
  if (language.empty() || language == "und" || language == "root" ||
      is_listed_code(uloc_getISOLanguages(), language))
    return true;
  for (int32_t i = 0; i < uloc_countAvailable(); ++i)
    if (uloc_getAvailable(i) == language) return true;
  return false;
}

// The character sets of the C library's locales, however they are spelled.
bool is_known_codeset(std::string_view codeset) {
  constexpr std::string_view kFamilies[] = {"iso8859", "euc",  "koi8",  "cp125",
                                            "gb",      "big5", "tis620"};
  std::string plain;
  for (const char c : codeset)
    if (c != '-' && c != '_') plain += absl::ascii_tolower(static_cast<unsigned char>(c));
  return plain == "utf8" || std::ranges::any_of(kFamilies, [&](std::string_view family) {
           return plain.starts_with(family);
         });
}

}  // namespace

bool is_known_libc_locale(std::string_view locale) {
  // Other modifiers name a script or a dialect, which would be ignored.
  if (locale.ends_with("@euro")) locale = locale.substr(0, locale.rfind('@'));
  const size_t dot = locale.find('.');
  if (locale.find('@') != std::string_view::npos ||
      (dot != std::string_view::npos && !is_known_codeset(locale.substr(dot + 1))))
    return false;
  if (sorts_by_bytes(locale)) return true;
  const std::string_view name = locale.substr(0, dot), language = name.substr(0, name.find('_'));
  return is_listed_code(uloc_getISOLanguages(), language) &&
         (name == language ||
          is_listed_code(uloc_getISOCountries(), name.substr(language.size() + 1)));
}

bool is_c_locale(std::string_view locale) { return locale == "C" || locale == "POSIX"; }

TextOrder CollationRules::order() const {
  if (provider == CollationProvider::kIcu) return {locale.empty() ? "und" : locale, deterministic};
  if (provider == CollationProvider::kDefault || sorts_by_bytes(locale)) return {};
  // Like glibc, this looks at blanks, punctuation and symbols only where all else is equal.
  return {language_and_country(locale) + "@colAlternate=shifted;kv=symbol"};
}

std::string CollationRules::version() const {
  const std::string icu_locale = order().icu_locale;
  if (icu_locale.empty()) return {};
  const Result<UCollator*> opened = open_collator(icu_locale);
  if (!opened.ok()) return {};
  UVersionInfo version;
  ucol_getVersion(*opened, version);
  ucol_close(*opened);
  char text[U_MAX_VERSION_STRING_LENGTH];
  u_versionToString(version, text);
  return text;
}

Status CollationRules::check() const {
  if (provider == CollationProvider::kLibc) {
    for (const std::string& name : {locale, ctype})
      if (!is_known_libc_locale(name))
        return invalid_argument(
                   fmt::format("could not create locale \"{}\": No such file or directory", name),
                   sqlstate::kInvalidParameterValue)
            .with_detail(fmt::format("There is no locale data for the locale name \"{}\".", name));
  }
  if (order().icu_locale.empty()) return {};
  ASSIGN_OR_RETURN(UCollator* const opened, open_collator(order().icu_locale));
  ucol_close(opened);
  if (provider != CollationProvider::kIcu || is_known_icu_locale(locale)) return {};
  return invalid_argument(fmt::format("ICU locale \"{}\" has an unknown language", locale),
                          sqlstate::kInvalidParameterValue);
}

Collation::~Collation() {
  if (void* c = collator_.load(); c != nullptr) ucol_close(static_cast<UCollator*>(c));
}

const void* Collation::collator() const {
  void* collator = order_->collator_.load(std::memory_order_acquire);
  if (collator != nullptr) return collator;
  // Another version of ICU may refuse a locale that was checked when it was defined.
  const Result<UCollator*> made = open_collator(text_order_.icu_locale);
  if (!made.ok()) throw Refusal(made.status());
  // Whoever was faster has made the same.
  if (order_->collator_.compare_exchange_strong(collator, *made)) return *made;
  ucol_close(*made);
  return collator;
}

int Collation::compare(BytesView a, BytesView b) const {
  if (!by_bytes() && a != b) {
    const void* icu = collator();
    count_work(kItemWork * (a.size() + b.size()));
    const UCollationResult r = a.size() + b.size() <= kCollatedInPlaceMax
                                   ? collate(icu, a, b)
                                   : apart([icu, kept = CollationId(id_), x = copy_counted(a),
                                            y = copy_counted(b)] { return collate(icu, x, y); });
    if (r != UCOL_EQUAL) return r == UCOL_LESS ? -1 : 1;
    if (!text_order_.deterministic) return 0;
  }
  const int c = a.compare(b);
  return c < 0 ? -1 : c > 0;
}

void Collation::append_sort_key(BytesView text, Bytes& out) const {
  if (!by_bytes()) {
    const void* icu = collator();
    count_work(kItemWork * text.size());
    if (text.size() <= kCollatedInPlaceMax) {
      append_icu_key(icu, text, out);
    } else {
      append_counted(apart([icu, kept = CollationId(id_), copy = copy_counted(text)] {
                       Bytes key;
                       append_icu_key(icu, copy, key);
                       return key;
                     }),
                     &out);
    }
  }
  if (text_order_.deterministic) append_counted(text, &out);
}

std::optional<BytesView> Collation::text_of_sort_key(BytesView key) const {
  if (by_bytes()) return key;
  const size_t end = key.find('\0');
  if (!text_order_.deterministic || end == BytesView::npos) return std::nullopt;
  return key.substr(end + 1);
}

const Collation* Collation::field(size_t position) const {
  return fields_.empty() ? this : position < fields_.size() ? fields_[position] : nullptr;
}

Alphabet Collation::alphabet() const {
  if (provider() == CollationProvider::kIcu) return Alphabet::kIcu;
  if (provider() == CollationProvider::kDefault) return folding_of(order_);
  return is_c_locale(rules_.ctype) ? Alphabet::kAscii : Alphabet::kUnicode;
}

// ICU maps text as a whole: 'ß' becomes 'SS', and Turkish has an i of its own.
std::string Collation::lower(std::string_view s) const {
  if (alphabet() != Alphabet::kIcu) return lower_text(s, alphabet());
  return change_case(s, locale(),
                     [](icu::UnicodeString& t, const icu::Locale& l) { t.toLower(l); });
}
std::string Collation::upper(std::string_view s) const {
  if (alphabet() != Alphabet::kIcu) return upper_text(s, alphabet());
  return change_case(s, locale(),
                     [](icu::UnicodeString& t, const icu::Locale& l) { t.toUpper(l); });
}
std::string Collation::capitalized(std::string_view s) const {
  if (alphabet() != Alphabet::kIcu) return capitalized_text(s, alphabet());
  return change_case(s, locale(),
                     [](icu::UnicodeString& t, const icu::Locale& l) { t.toTitle(nullptr, l); });
}

}  // namespace quorate::sql
