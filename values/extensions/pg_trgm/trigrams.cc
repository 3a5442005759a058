#include "values/extensions/pg_trgm/trigrams.h"

#include <algorithm>

#include "base/work_meter.h"
#include "values/types/legacy_crc.h"
#include "values/types/text_io.h"

namespace quorate::sql::pg_trgm {
namespace {

constexpr Trigram kSignBits = 0x808080;
constexpr size_t kUnsortedTrigramsMax = 1 << 16;
constexpr size_t kSearchedTextBytesMax = 4 << 20;

Trigram make_trigram(Symbol a, Symbol b, Symbol c) {
  if ((a | b | c) < 0x80) return (a << 16 | b << 8 | c) ^ kSignBits;
  std::string text;
  for (const Symbol s : {a, b, c}) put_character(s, text);
  return __builtin_bswap32(legacy_crc32(text)) >> 8 ^ kSignBits;
}

// Calls `visit(trigram, ends_word)` for each, in the order of the text.
template <class Visit>
void read_trigrams(std::string_view text, Alphabet alphabet, Visit visit) {
  TrigramReader reader;
  for (size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    count_work(kItemWork);
    const Symbol symbol = symbol_of(first_character(text, &size), alphabet);
    if (const auto trigram = reader.take(symbol)) visit(*trigram, symbol == kBetweenWords);
  }
  if (const auto trigram = reader.take(kBetweenWords)) visit(*trigram, true);
}

void keep_distinct(Trigrams* trigrams) {
  std::sort(trigrams->begin(), trigrams->end(), CountedLess());
  trigrams->erase(std::unique(trigrams->begin(), trigrams->end()), trigrams->end());
}

bool has_trigram(const Trigrams& all, Trigram trigram) {
  count_work(kItemWork);
  return std::ranges::binary_search(all, trigram);
}

// Slides a window over a text. Where it may end, it drops from its front what makes it best, and
// never takes that back. That can miss the best run, as PostgreSQL does.
class BestRun {
 public:
  BestRun(const Trigrams& sought, const Trigrams& present, bool whole_words)
      : sought_(sought),
        present_(present),
        whole_words_(whole_words),
        seen_until_(present.size()) {}

  void add(Trigram trigram, bool ends_word) {
    const auto number =
        static_cast<uint32_t>(std::ranges::lower_bound(present_, trigram) - present_.begin());
    const Place place{number, has_trigram(sought_, trigram), ends_word};
    places_.push_back(place);
    if (seen_until_[number] <= window_.begin) ++window_.count_of(place);
    seen_until_[number] = static_cast<uint32_t>(places_.size());
    if (whole_words_ ? ends_word : place.sought) trim();
  }
  float best() const { return best_; }

 private:
  struct Place {
    uint32_t number;  // in `present_`
    bool sought, ends_word;
  };
  // From `begin` to the last place. It counts distinct trigrams.
  struct Window {
    size_t begin = 0, shared = 0, foreign = 0;
    size_t& count_of(const Place& place) { return place.sought ? shared : foreign; }
  };

  float score(const Window& w) const { return share_of(w.shared, sought_.size() + w.foreign); }

  void trim() {
    // Beyond the loop's end, not even a window without foreign trigrams would be better.
    for (Window shorter = window_; share_of(shorter.shared, sought_.size()) > score(window_);) {
      count_work(kByteWork);
      const Place& dropped = places_[shorter.begin++];
      if (seen_until_[dropped.number] == shorter.begin) --shorter.count_of(dropped);
      if ((!whole_words_ || dropped.ends_word) && score(shorter) > score(window_))
        window_ = shorter;
    }
    best_ = std::max(best_, score(window_));
  }

  const Trigrams &sought_, &present_;
  const bool whole_words_;
  std::vector<Place> places_;
  std::vector<uint32_t> seen_until_;  // by number: the place behind its last one
  Window window_;
  float best_ = 0;
};

}  // namespace

Bytes bytes_of(Trigram trigram) {
  trigram ^= kSignBits;
  return {static_cast<char>(trigram >> 16), static_cast<char>(trigram >> 8),
          static_cast<char>(trigram)};
}

Symbol symbol_of(char32_t character, Alphabet alphabet) {
  return is_in_class(LetterClass::kAlnum, character, alphabet)
             ? lower_character(character, alphabet)
             : kBetweenWords;
}

std::optional<Trigram> TrigramReader::take(Symbol symbol) {
  const auto [first, second] = last_;
  last_ = {symbol == kBetweenWords ? symbol : second, symbol};
  if (first == kWildcard || second == kWildcard || symbol == kWildcard) return std::nullopt;
  if (second == kBetweenWords && symbol == kBetweenWords) return std::nullopt;
  return make_trigram(first, second, symbol);
}

Trigrams trigrams_of(std::string_view text, Alphabet alphabet) {
  Trigrams out;
  size_t distinct = 0;
  read_trigrams(text, alphabet, [&](Trigram trigram, bool) {
    out.push_back(trigram);
    if (out.size() < 2 * distinct + kUnsortedTrigramsMax) return;
    keep_distinct(&out);
    distinct = out.size();
  });
  keep_distinct(&out);
  return out;
}

Result<float> similarity(Extent extent, std::string_view sought, std::string_view text,
                         Alphabet alphabet) {
  if (extent != Extent::kWhole && text.size() > kSearchedTextBytesMax)
    return resource_exhausted("text is too long for word similarity, maximum is " +
                              std::to_string(kSearchedTextBytesMax) + " bytes");
  const Trigrams wanted = trigrams_of(sought, alphabet), present = trigrams_of(text, alphabet);
  if (extent == Extent::kWhole) {
    const auto shared = static_cast<size_t>(
        std::ranges::count_if(wanted, [&](Trigram t) { return has_trigram(present, t); }));
    return share_of(shared, wanted.size() + present.size() - shared);
  }
  BestRun run(wanted, present, extent == Extent::kWords);
  read_trigrams(text, alphabet,
                [&](Trigram trigram, bool ends_word) { run.add(trigram, ends_word); });
  return run.best();
}

std::string_view threshold_name(Extent extent) {
  if (extent == Extent::kWhole) return "pg_trgm.similarity_threshold";
  return extent == Extent::kStretch ? "pg_trgm.word_similarity_threshold"
                                    : "pg_trgm.strict_word_similarity_threshold";
}

Result<double> threshold(Extent extent, EvalContext& context) {
  if (context.session == nullptr) return unimplemented("a similarity operator in this place");
  ASSIGN_OR_RETURN(const std::string text, context.session->setting(threshold_name(extent)));
  ASSIGN_OR_RETURN(const Datum value, input_text(Type{oid::kFloat8}, text, context.io));
  return value.as_double();
}

}  // namespace quorate::sql::pg_trgm
