#include "values/search/fingerprints.h"

#include <libstemmer.h>
#include <unicode/locid.h>
#include <unicode/uchar.h>
#include <unicode/ucol.h>
#include <unicode/unistr.h>

#include <algorithm>

#include "base/memory.h"
#include "values/types/search/ts_vector.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace {

// The hashes of the answers of ICU 72 and libstemmer 2.2.0.
constexpr uint64_t kReferenceLetters = 0x89d2'cf0f'e117'3284,
                   kReferenceIcuLocales = 0x09bb'70fc'2fa6'7ea6,
                   kReferenceStemmers = 0x718e'7c31'c28b'82c6;

// The higher planes have only ideographs, tags and characters for private use.
constexpr char32_t kSampledCharactersEnd = 0x20000;

// FNV-1a over words instead of bytes.
class AnswerHash {
 public:
  void add(uint64_t word) { value_ = (value_ ^ word) * 0x100'0000'01b3; }
  void add_text(std::string_view text) {
    for (const char c : text) add(static_cast<unsigned char>(c));
    add(text.size());
  }
  uint64_t value() const { return value_; }

 private:
  uint64_t value_ = 0xcbf2'9ce4'8422'2325;
};

uint64_t hash_of_letters() {
  using enum LetterClass;
  AnswerHash hash;
  for (char32_t c = 0; c < kSampledCharactersEnd; ++c) {
    hash.add(lower_character(c));
    hash.add(upper_character(c));
    for (const LetterClass k : {kAlpha, kUpper, kLower, kSpace, kPrint})
      hash.add(is_in_class(k, c));
  }
  return hash.value();
}

uint64_t hash_of_icu_locales() {
  AnswerHash hash;
  for (UChar32 c = 0; c < static_cast<UChar32>(kSampledCharactersEnd); ++c) {
    hash.add(static_cast<uint64_t>(u_tolower(c)));
    hash.add(static_cast<uint64_t>(u_toupper(c)));
    hash.add(static_cast<uint64_t>(u_charType(c)));
    hash.add(u_getCombiningClass(c));
  }
  // These languages have rules of their own for case.
  for (const char* language : {"", "az", "el", "hy", "lt", "nl", "tr"}) {
    const icu::Locale locale(language);
    icu::UnicodeString text(u"Iİıi Ì i\u0307\u0300 ijs Straße ǆ ΟΔΟΣ άϊ ή ᾳ և ﬁn o'er");
    std::string mapped;
    icu::UnicodeString(text).toLower(locale).toUTF8String(mapped);
    icu::UnicodeString(text).toUpper(locale).toUTF8String(mapped);
    text.toTitle(nullptr, locale).toUTF8String(mapped);
    hash.add_text(mapped);
  }
  // No sample can cover the order of all texts. ICU changes this version whenever the order changes.
  UErrorCode error = U_ZERO_ERROR;
  const icu::LocalUCollatorPointer root(ucol_open("", &error));
  if (U_FAILURE(error)) throw OutOfMemory(out_of_memory());
  UVersionInfo version;
  ucol_getVersion(root.getAlias(), version);
  for (const uint8_t part : version) hash.add(part);
  return hash.value();
}

// 0 for ICU 72. A release may change the order of one language and keep the version of the root.
uint64_t other_icu_release() {
  UVersionInfo version;
  u_getVersion(version);
  return version[0] ^ 72u;
}

// A script's sample is a root with every ending of up to two letters, and words with the longer
// endings and the exceptions that stemmers have rules for.
struct StemmerSample {
  std::string_view languages;  // empty: all others
  std::string_view root;
  std::u32string_view letters;
  std::string_view words;
};
constexpr StemmerSample kStemmerSamples[] = {
    {"arabic", "مكتب", U"ابتةسكلمنهوىي", "والمكتبات بالمدرسة يكتبون فليكتبا استكتبتموها للطالبين"},
    {"armenian", "գրադար", U"աբեըիկմնոսվտրցւ", "գրքերից ուսանողներին ազատությունը գրեցինք"},
    {"greek", "βιβλι", U"αεηιμνορςστυωάέί", "βιβλιοθήκες γράφονταν αγαπήσαμε μικρότερος ανθρώπων"},
    {"hindi nepali", "किताब", U"ािीुूेोंकतनयर", "लड़कियों खाएंगे पढ़ाऊंगा किताबहरूलाई गरेको"},
    {"russian", "читател", U"авеёийлмнотухшыьюя",
     "важнейшими прочитавшись ёлками возможностью читающего длинный"},
    {"tamil", "புத்தக", U"கஙடதனமரலளாிுை்", "புத்தகங்களை படிக்கிறான் வீட்டிலிருந்து"},
    {"yiddish", "שרײב", U"אגהטיכלםןסערש", "געשריבענע קינדערלעך פֿרײַהײט אַרױסגעגאַנגען"},
    {"", "kolumbar", U"abcdefghijklmnoprstuvyzáäåçéíóöü",
     "added ageing andes agreed biologist cats collection communism cosmos dying early ebbed "
     "emergency evening feed generalizations generously happiness hopping hopefully inning "
     "international lateral maps nationality news offing organization pasted ponies proceeding "
     "relational running sensibility skies succeeded ugly universal university vying women's "
     "aufeinanderfolgenden bildungen ergebnisse freundlichkeit haeuser häusern lehrerinnen "
     "straße system wandeln zeichnet gebouwen kinderen lichamelijke mogelijkheden huisje "
     "l'amour chevaux bijoux continuellement égoïsme finissaient mauvais aiguë "
     "acción alineacion canciones comiéndolo rápidamente divano abbandonarlo nazionalizzazione "
     "organizações possibilidades cançons llibreries științei ştiinţei copiilor "
     "säkerhet huset kärleksfullt løsningerne kjærlighetens havers taloissamme kirjoittaisi "
     "könyveinkben házakból kitaplarımızdan türkiye'de etxeetako mempertanggungjawabkan "
     "bukunya n-athair bhfuil mokytojams knjigama ljudima 0x0e00 2000s"}};

const StemmerSample& sample_for(std::string_view language) {
  return *std::ranges::find_if(kStemmerSamples, [language](const StemmerSample& s) {
    return s.languages.empty() || s.languages.find(language) != std::string_view::npos;
  });
}

void add_stems(const char* language, AnswerHash* hash) {
  const std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)> stemmer(
      sb_stemmer_new(language, "UTF_8"), sb_stemmer_delete);
  if (stemmer == nullptr) throw OutOfMemory(out_of_memory());
  const auto add = [&](std::string_view word) {
    const sb_symbol* stem =
        sb_stemmer_stem(stemmer.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                        static_cast<int>(word.size()));
    if (stem == nullptr) throw OutOfMemory(out_of_memory());
    hash->add_text({reinterpret_cast<const char*>(stem),
                    static_cast<size_t>(sb_stemmer_length(stemmer.get()))});
  };
  const StemmerSample& sample = sample_for(language);
  for (const char32_t first : sample.letters) {
    std::string word(sample.root);
    put_character(first, word);
    add(word);
    const size_t size = word.size();
    for (const char32_t second : sample.letters) {
      word.resize(size);
      put_character(second, word);
      add(word);
    }
  }
  for (std::string_view rest = sample.words; !rest.empty();) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    add(word);
    rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  }
}

// The names count too: a release that adds a language may have changed words outside the sample.
uint64_t hash_of_stemmers() {
  AnswerHash hash;
  for (const char** language = sb_stemmer_list(); *language != nullptr; ++language) {
    hash.add_text(*language);
    add_stems(*language, &hash);
  }
  return hash.value();
}

}  // namespace

const LibraryFingerprints& library_fingerprints() {
  static const LibraryFingerprints fingerprints{
      hash_of_letters() ^ kReferenceLetters,
      hash_of_icu_locales() ^ kReferenceIcuLocales ^ other_icu_release(),
      hash_of_stemmers() ^ kReferenceStemmers};
  return fingerprints;
}

bool uses_letters(const FunctionInfo& function) {
  const std::string_view name = function.name;
  if (function.args.size() == 0) return false;
  // For other arguments these give a bound of a range, or a part by its position.
  if (name == "lower" || name == "upper") return function.args[0] == oid::kText;
  if (name == "substring") return function.args[1] == oid::kText;
  constexpr std::string_view kPartsOfNames[] = {"initcap",    "iclike", "icnlike",   "regex",
                                                "jsonb_path", "trgm",   "similarity"};
  return function.args[0] == oid::kRegconfig || function.args[0] == oid::kRegdictionary ||
         std::ranges::any_of(kPartsOfNames, [name](std::string_view part) {
           return name.find(part) != std::string_view::npos;
         });
}

}  // namespace quorate::sql
