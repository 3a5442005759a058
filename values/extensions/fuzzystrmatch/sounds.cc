#include "values/extensions/fuzzystrmatch/sounds.h"

#include "base/work_meter.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::fuzzystrmatch {
namespace {

constexpr std::string_view kVowels = "AEIOU", kSoftening = "EIY";

// What a letter sounds like, and how many letters make that sound.
struct Phoneme {
  std::string_view code;
  int letters = 1;
};

// `letters` is 0 where the first letter is like any other.
Phoneme first_phoneme(const Spelling& s) {
  const std::string_view here = std::string_view(s.text).substr(static_cast<size_t>(s.at));
  if (s.has(0, "AE|GN|KN|PN|WH|WR")) return {here.substr(1, 1), 2};
  if (s[0] == 'W' && s.is(1, kVowels)) return {"W", 2};
  if (s[0] == 'X') return {"S"};
  return s.is(0, kVowels) ? Phoneme{here.substr(0, 1)} : Phoneme{"", 0};
}

Phoneme phoneme_of_c(const Spelling& s) {
  if (s.has(1, "IA")) return {"X"};
  if (s.is(1, kSoftening)) return {s[-1] == 'S' ? "" : "S"};
  if (s[1] == 'H') return {s[2] == 'R' || s[-1] == 'S' ? "K" : "X", 2};
  return {"K"};
}

Phoneme phoneme_of_g(const Spelling& s) {
  if (s[1] == 'H') return s.is(-3, "BDH") || s[-4] == 'H' ? Phoneme{""} : Phoneme{"F", 2};
  if (s[1] == 'N') return {!is_alpha(s[2]) || s.has(2, "ED") ? "" : "K"};
  return {s.is(1, kSoftening) ? "J" : "K"};
}

Phoneme next_phoneme(const Spelling& s) {
  if (s[0] == s[-1] && s[0] != 'C') return {""};
  if (s.has(0, "SIO|SIA|TIO|TIA")) return {"X"};
  if (s.has(0, "SCHW")) return {"X", 3};
  if (s.has(0, "SH|TH")) return {s[0] == 'S' ? "X" : "0", 2};
  if (s.has(0, "DGE|DGI|DGY")) return {"J", 2};
  if (s.has(-1, "MB|CK")) return {""};
  if (s.has(0, "PH")) return {"F"};
  if (s.is(0, "HWY") && (!s.is(1, kVowels) || s.has(-1, "CH|GH|PH|SH|TH"))) return {""};
  if (s[0] == 'C') return phoneme_of_c(s);
  if (s[0] == 'G') return phoneme_of_g(s);
  if (s[0] == 'X') return {"KS"};
  constexpr std::string_view kWritten = "BDFHJKLMNPQRSTVWYZ", kSpoken = "BTFHJKLMNPKRSTFWYS";
  return {s.is(0, kWritten) ? kSpoken.substr(kWritten.find(s[0]), 1) : ""};
}

char soundex_digit(char upper) {
  return is_alpha(upper) ? "01230120022455012623010202"[upper - 'A'] : upper;
}

}  // namespace

Spelling::Spelling(std::string_view given) : text(upper_text(given, Alphabet::kAscii)) {}

char Spelling::operator[](int offset) const {
  const auto place = static_cast<size_t>(at + offset);
  return place < text.size() ? text[place] : '\0';
}

bool Spelling::is(int offset, std::string_view letters) const {
  return letters.find((*this)[offset]) != letters.npos;
}

bool Spelling::has(int offset, std::string_view words) const {
  count_work(kItemWork);
  const auto place = static_cast<size_t>(at + offset);
  while (place < text.size() && !words.empty()) {
    const std::string_view word = words.substr(0, words.find('|'));
    if (text.compare(place, word.size(), word) == 0) return true;
    words.remove_prefix(std::min(word.size() + 1, words.size()));
  }
  return false;
}

std::string soundex(std::string_view text) {
  constexpr size_t kSize = 4;
  std::string out;
  for (Spelling s(text); s[0] != '\0' && out.size() < kSize; ++s.at) {
    count_work(kByteWork);
    if (!is_alpha(s[0])) continue;
    const char digit = soundex_digit(s[0]);
    if (out.empty())
      out += s[0];
    else if (digit != '0' && digit != soundex_digit(s[-1]))
      out += digit;
  }
  if (!out.empty()) out.resize(kSize, '0');
  return out;
}

std::string metaphone(std::string_view text, size_t size_max) {
  Spelling s(text);
  for (; s[0] != '\0' && !is_alpha(s[0]); ++s.at) count_work(kByteWork);
  std::string out;
  for (Phoneme p = first_phoneme(s);; p = next_phoneme(s)) {
    out += p.code;
    s.at += p.letters;
    if (s[0] == '\0') return out.substr(0, size_max);
  }
}

}  // namespace quorate::sql::fuzzystrmatch
