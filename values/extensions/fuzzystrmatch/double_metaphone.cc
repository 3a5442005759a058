// The rules of Double Metaphone. For each letter, the first rule that applies decides.
#include "base/work_meter.h"
#include "values/extensions/fuzzystrmatch/sounds.h"
#include "values/types/text/find_bytes.h"

namespace quorate::sql::fuzzystrmatch {
namespace {

struct Sound {
  int letters = 1;  // that make it
  std::string_view usual = {}, alternative = usual;
};

class Pronouncer {
 public:
  explicit Pronouncer(std::string_view text) : s_(text), size_(static_cast<int>(text.size())) {
    s_.text += "     ";
    slavic_ = std::ranges::any_of(std::array{"W", "K", "CZ"}, [this](BytesView sign) {
      return find_bytes(s_.text, sign) != BytesView::npos;
    });
    germanic_ = begins("VAN |VON |SCH");
  }

  std::array<std::string, 2> codes() {
    constexpr size_t kSize = 4;
    std::array<std::string, 2> out;
    while (s_.at < size_ && (out[0].size() < kSize || out[1].size() < kSize)) {
      count_work(kItemWork);
      const Sound next = sound();
      out[0] += next.usual;
      out[1] += next.alternative;
      s_.at += next.letters;
    }
    return {out[0].substr(0, kSize), out[1].substr(0, kSize)};
  }

 private:
  bool first() const { return s_.at == 0; }
  int to_last() const { return size_ - 1 - s_.at; }
  bool vowel(int offset) const { return s_.is(offset, "AEIOUY"); }
  bool begins(std::string_view words) const { return s_.has(-s_.at, words); }
  // One letter, or two if one of these follows.
  int with(std::string_view letters) const { return s_.is(1, letters) ? 2 : 1; }

  Sound sound() const {
    if (first() && s_.has(0, "GN|KN|PN|WR|PS")) return {};
    if (first() && s_[0] == 'X') return {1, "S"};
    if (vowel(0)) return {1, first() ? "A" : ""};
    switch (s_[0]) {
      case 'B':
        return {with("B"), "P"};
      case 'C':
        return of_c();
      case 'D':
        if (s_[1] == 'G') return s_.is(2, "IEY") ? Sound{3, "J"} : Sound{2, "TK"};
        return {with("TD"), "T"};
      case 'F':
        return {with("F"), "F"};
      case 'G':
        return s_[1] == 'H' ? of_gh() : of_g();
      case 'H':
        return (first() || vowel(-1)) && vowel(1) ? Sound{2, "H"} : Sound{};
      case 'J':
        return of_j();
      case 'K':
        return {with("K"), "K"};
      case 'L':
        return {with("L"), "L", is_spanish_ll() ? "" : "L"};
      case 'M':
        return {s_.has(-1, "UMB") && (to_last() == 1 || s_.has(2, "ER")) ? 2 : with("M"), "M"};
      case 'N':
        return {with("N"), "N"};
      case 'P':
        return {with("HPB"), s_[1] == 'H' ? "F" : "P"};
      case 'Q':
        return {with("Q"), "K"};
      case 'R':
        return {with("R"), is_french_r() ? "" : "R", "R"};
      case 'S':
        return of_s();
      case 'T':
        return of_t();
      case 'V':
        return {with("V"), "F"};
      case 'W':
        return of_w();
      case 'X':
        return {with("CX"), to_last() == 0 && s_.has(-2, "AU|OU") ? "" : "KS"};
      case 'Z':
        return of_z();
      // Ç and Ñ in Latin-1. PostgreSQL looks for these bytes in any encoding.
      case '\xc7':
        return {1, "S"};
      case '\xd1':
        return {1, "N"};
      default:
        return {};
    }
  }

  bool is_spanish_ll() const {
    if (to_last() == 2 && s_.has(-1, "ILLO|ILLA|ALLE")) return true;
    return s_.has(-1, "ALLE") && (s_.has(to_last() - 1, "AS|OS") || s_.is(to_last(), "AO"));
  }

  bool is_french_r() const {
    return to_last() == 0 && !slavic_ && s_.has(-2, "IE") && !s_.has(-4, "ME|MA");
  }

  Sound of_ch() const {
    if (s_.at > 1 && !vowel(-2) && s_[-1] == 'A' &&
        (!s_.is(2, "IE") || s_.has(-2, "BACHER|MACHER")))
      return {2, "K"};
    if (s_.has(2, "IA")) return {2, "K"};
    if (!first() && s_.has(2, "AE")) return {2, "K", "X"};
    const bool greek = first() && s_.has(2, "ARAC|ARIS|OR|YM|EM") && !begins("CHORE");
    if (greek || germanic_ || s_.has(-2, "ORCHES|ARCHIT|ORCHID") || s_.is(2, "TS") ||
        ((first() || s_.is(-1, "AOUE")) && s_.is(2, "LRNMBHFVW ")))
      return {2, "K"};
    if (first()) return {2, "X"};
    return {2, begins("MC") ? "K" : "X", "K"};
  }

  Sound of_c() const {
    if (s_[1] == 'H') return of_ch();
    if (first() && s_.has(0, "CAESAR")) return {2, "S"};
    if (s_[1] == 'Z' && !s_.has(-2, "WICZ")) return {2, "S", "X"};
    if (s_.has(1, "CIA")) return {3, "X"};
    if (s_[1] == 'C' && !(s_.at == 1 && s_[-1] == 'M')) {
      if (!s_.is(2, "IEH") || s_.has(2, "HU")) return {2, "K"};
      return {3, (s_.at == 1 && s_[-1] == 'A') || s_.has(-1, "UCCEE|UCCES") ? "KS" : "X"};
    }
    if (s_.is(1, "IEY")) return {2, "S", s_.has(1, "IO|IE|IA") ? "X" : "S"};
    if (s_.has(1, " C| Q| G")) return {3, "K"};
    return {s_.has(1, "CE|CI") ? 1 : with("CKQG"), "K"};
  }

  Sound of_gh() const {
    if (first()) return {2, s_[2] == 'I' ? "J" : "K"};
    if (!vowel(-1)) return {2, "K"};
    if (s_.is(-2, "BHD") || s_.is(-3, "BHD") || s_.is(-4, "BH")) return {2};
    if (s_[-1] == 'U' && s_.is(-3, "CGLRT")) return {2, "F"};
    return {2, s_[-1] == 'I' ? "" : "K"};
  }

  Sound of_g() const {
    if (s_[1] == 'N') {
      if (s_.at == 1 && vowel(-1) && !slavic_) return {2, "KN", "N"};
      return {2, s_.has(2, "EY") || slavic_ ? "KN" : "N", "KN"};
    }
    if (s_.has(1, "LI") && !slavic_) return {2, "KL", "L"};
    if (first() && s_.has(1, "Y|ES|EP|EB|EL|EY|IB|IL|IN|IE|EI|ER")) return {2, "K", "J"};
    if (s_.has(1, "ER|Y") && !begins("DANGER|RANGER|MANGER") && !s_.has(-1, "E|I|RGY|OGY"))
      return {2, "K", "J"};
    if (!s_.is(1, "EIY") && !s_.has(-1, "AGGI|OGGI")) return {with("G"), "K"};
    if (germanic_ || s_.has(1, "ET")) return {2, "K"};
    return {2, "J", s_.has(1, "IER ") ? "J" : "K"};
  }

  Sound of_j() const {
    if (begins("SAN ") || (first() && s_.has(0, "JOSE "))) return {1, "H"};
    if (s_.has(0, "JOSE")) return {1, "J", "H"};
    if (first()) return {with("J"), "J", "A"};
    if (vowel(-1) && !slavic_ && s_.is(1, "AO")) return {1, "J", "H"};
    if (to_last() == 0) return {1, "J", ""};
    return {with("J"), s_.is(1, "LTKSNMBZ") || s_.is(-1, "SKL") ? "" : "J"};
  }

  Sound of_s() const {
    if (s_.has(-1, "ISL|YSL")) return {};
    if (first() && s_.has(0, "SUGAR")) return {1, "X", "S"};
    if (s_[1] == 'H') return {2, s_.has(2, "EIM|OEK|OLM|OLZ") ? "S" : "X"};
    if (s_.has(1, "IO|IA")) return {3, "S", slavic_ ? "S" : "X"};
    if ((first() && s_.is(1, "MNLW")) || s_[1] == 'Z') return {with("Z"), "S", "X"};
    if (s_.has(1, "CH")) {
      if (s_.has(3, "ER|EN")) return {3, "X", "SK"};
      if (s_.has(3, "OO|UY|ED|EM")) return {3, "SK"};
      return {3, "X", first() && !vowel(3) && s_[3] != 'W' ? "S" : "X"};
    }
    if (s_[1] == 'C') return {3, s_.is(2, "IEY") ? "S" : "SK"};
    return {with("S"), to_last() == 0 && s_.has(-2, "AI|OI") ? "" : "S", "S"};
  }

  Sound of_t() const {
    if (s_.has(1, "ION|IA|CH")) return {3, "X"};
    if (s_.has(1, "H|TH")) return {2, s_.has(2, "OM|AM") || germanic_ ? "T" : "0", "T"};
    return {with("TD"), "T"};
  }

  Sound of_w() const {
    if (s_[1] == 'R') return {2, "R"};
    const bool polish = s_.has(1, "ICZ|ITZ");
    if (first() && polish) return {4, "ATS", "FFX"};
    if (first() && vowel(1)) return {1, "A", "F"};
    if (first() && s_[1] == 'H') return {1, "A"};
    if ((to_last() == 0 && vowel(-1)) || s_.has(-1, "EWSKI|EWSKY|OWSKI|OWSKY") || begins("SCH"))
      return {1, "", "F"};
    return polish ? Sound{4, "TS", "FX"} : Sound{};
  }

  Sound of_z() const {
    if (s_[1] == 'H') return {2, "J"};
    const bool sharp = s_.has(1, "ZO|ZI|ZA") || (slavic_ && !first() && s_[-1] != 'T');
    return {with("Z"), "S", sharp ? "TS" : "S"};
  }

  Spelling s_;
  const int size_;
  bool slavic_ = false, germanic_ = false;
};

}  // namespace

std::array<std::string, 2> double_metaphone(std::string_view text) {
  return Pronouncer(text).codes();
}

}  // namespace quorate::sql::fuzzystrmatch
