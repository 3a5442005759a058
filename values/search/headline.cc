#include "values/search/headline.h"

#include <algorithm>

#include "base/work_meter.h"
#include "values/search/match.h"

namespace quorate::sql::search {
namespace {

// A token. One that matches several lexemes of the query is followed by an echo for each further
// one. As in PostgreSQL, echoes count as words.
struct Piece {
  Token token;
  int position = 0;
  int node = -1;  // the query's lexeme that it matches
  bool echo = false, shown = false;

  bool is_hit() const { return node >= 0 && !echo; }
  bool is_word() const {
    return token.type != TokenType::kBlank && token.type != TokenType::kTag &&
           !has_parts(token.type);
  }
};

std::vector<Piece> pieces_of(Words& words, std::string_view text, const TsQuery& query) {
  std::vector<Piece> pieces;
  size_t hits = 0;
  words.read(text, [&](const Words::Word& word) {
    const size_t before = pieces.size();
    for (size_t i = query.nodes.size(); !word.lexeme.empty() && i-- > 0;) {
      count_work(kByteWork);
      const QueryNode& n = query.nodes[i];
      if (n.prefix ? !word.lexeme.starts_with(n.text) : word.lexeme != n.text) continue;
      check_hit_count(++hits);
      pieces.push_back({word.token, word.position, static_cast<int>(i), pieces.size() > before});
    }
    if (pieces.size() == before) pieces.push_back({word.token});
  });
  return pieces;
}

// Pieces from `first` to `last`, and how many of them are words and hits.
struct Passage {
  int64_t first = 0, last = first - 1;
  int64_t words = 0, hits = 0;
};

class Highlighter {
 public:
  Highlighter(std::vector<Piece> pieces, const HeadlineOptions& options)
      : pieces_(std::move(pieces)), end_(std::ssize(pieces_) - 1), o_(options) {}

  void choose(const TsQuery& query) {
    if (o_.highlight_all && o_.max_fragments == 0) return show({0, end_});
    const std::vector<Passage> all = covers(query);
    if (all.empty() || o_.max_fragments < 0)
      show(leading({0, end_}, o_.min_words));
    else if (o_.max_fragments == 0)
      show_best(all);
    else
      show_fragments(all);
  }

  std::string text() const {
    std::string out;
    bool begun = false, inside = false;
    for (const Piece& p : pieces_) {
      if (p.echo) continue;
      if (!std::exchange(inside, p.shown) && p.shown && std::exchange(begun, true))
        append_counted(o_.delimiter, &out);
      if (!p.shown || has_parts(p.token.type)) continue;
      if (p.token.type == TokenType::kTag && !o_.highlight_all) {
        out += ' ';
        continue;
      }
      if (p.is_hit()) append_counted(o_.start, &out);
      append_counted(p.token.text, &out);
      if (p.is_hit()) append_counted(o_.stop, &out);
    }
    return out;
  }

 private:
  const Piece& piece(int64_t i) const {
    count_work(kItemWork);
    return pieces_[static_cast<size_t>(i)];
  }
  void tally(Passage& p, int64_t i, int sign) const {
    p.words += sign * piece(i).is_word();
    p.hits += sign * piece(i).is_hit();
  }
  void grow_left(Passage& p) const { tally(p, --p.first, 1); }
  void grow_right(Passage& p) const { tally(p, ++p.last, 1); }
  void trim_left(Passage& p) const { tally(p, p.first++, -1); }
  void trim_right(Passage& p) const { tally(p, p.last--, -1); }
  void show(Passage p) {
    for (int64_t i = p.first; i <= p.last; ++i)
      pieces_[static_cast<size_t>(i)].shown = !piece(i).echo;
  }

  // A passage should not begin or end with a short word, a number or markup.
  bool is_good_edge(int64_t i) const {
    using enum TokenType;
    constexpr TokenType kPoor[] = {kScientific, kVersion,  kDecimal, kSigned,
                                   kUnsigned,   kProtocol, kEntity};
    const Piece& p = piece(i);
    return p.is_hit() || (p.is_word() && std::ssize(p.token.text) > o_.short_word &&
                          std::ranges::count(kPoor, p.token.type) == 0);
  }

  Passage leading(Passage whole, int64_t words) const {
    Passage p{whole.first};
    while (p.last < whole.last && p.words < words) grow_right(p);
    return p;
  }

  // From each piece that the query names, the shortest stretch that matches. Not counted.
  std::vector<Passage> covers(const TsQuery& query) const {
    const int64_t reach = std::clamp<int64_t>(o_.max_words * 10, 100, INT32_MAX) *
                          std::max<int64_t>(o_.max_fragments, 1);
    std::vector<int64_t> named;
    for (int64_t i = 0; i <= end_; ++i)
      if (piece(i).node >= 0) named.push_back(i);
    std::vector<Passage> all;
    for (auto first = named.begin(); first != named.end(); ++first) {
      Excerpt excerpt(query);
      for (auto last = first; last != named.end() && *last - *first < reach; ++last) {
        excerpt.add(static_cast<size_t>(piece(*last).node), piece(*last).position);
        if (!excerpt.matches()) continue;
        all.push_back({*first, *last});
        break;
      }
    }
    return all;
  }

  // Brought to a length between MinWords and MaxWords.
  Passage fitted(Passage cover) const {
    Passage p = leading(cover, o_.max_words);
    if (p.words >= o_.max_words) {
      // Of a cover that was cut, PostgreSQL judges the piece behind the cut first.
      if (p.last < cover.last && !is_good_edge(p.last + 1))
        ++p.last;
      else if (p.last < cover.last)
        return p;
      while (p.words > o_.min_words && !is_good_edge(p.last)) trim_right(p);
      return p;
    }
    const auto is_enough = [&](int64_t edge) {
      return p.words >= o_.max_words || (p.words >= o_.min_words && is_good_edge(edge));
    };
    while (p.last < end_ && !is_enough(p.last)) grow_right(p);
    if (p.words >= o_.min_words) return p;
    while (p.first > 0 && !is_enough(p.first)) grow_left(p);
    return p;
  }

  void show_best(const std::vector<Passage>& covers) {
    const auto merit = [&](Passage cover) {
      const Passage p = fitted(cover);
      return std::tuple(p.last >= cover.last, p.hits, is_good_edge(p.last));
    };
    show(fitted(*std::ranges::max_element(covers, {}, merit)));
  }

  // Cuts it into passages of at most MaxWords that begin and end with hits.
  void split(Passage cover, std::vector<Passage>* out) const {
    while (cover.first <= cover.last) {
      while (cover.first < cover.last && !piece(cover.first).is_hit()) ++cover.first;
      Passage p = leading(cover, o_.max_words);
      // PostgreSQL takes in the piece behind the cut without counting it.
      if (p.last < cover.last && ++p.last < cover.last)
        while (!piece(p.last).is_hit()) trim_right(p);
      out->push_back(p);
      check_hit_count(out->size());
      cover.first = p.last + 1;
    }
  }

  // With words of both sides, up to MaxWords.
  Passage padded(const Passage core) const {
    Passage p = core;
    const int64_t halfway = core.words + (o_.max_words - core.words) / 2;
    while (p.first > 0 && p.words < halfway && !piece(p.first - 1).shown) grow_left(p);
    while (p.first < core.first && !is_good_edge(p.first)) trim_left(p);
    while (p.last < end_ && p.words < o_.max_words && !piece(p.last + 1).shown) grow_right(p);
    while (p.last > core.last && !is_good_edge(p.last)) trim_right(p);
    return p;
  }

  void show_fragments(const std::vector<Passage>& covers) {
    std::vector<Passage> left;
    for (const Passage& cover : covers) split(cover, &left);
    for (int64_t n = 0; n < o_.max_fragments && !left.empty(); ++n) {
      count_work(kByteWork * left.size());
      const Passage best = padded(*std::ranges::max_element(
          left, {}, [](const Passage& p) { return std::pair(p.hits, -p.words); }));
      show(best);
      std::erase_if(left,
                    [&](const Passage& p) { return p.first <= best.last && p.last >= best.first; });
    }
  }

  std::vector<Piece> pieces_;
  const int64_t end_;  // the last piece
  const HeadlineOptions& o_;
};

}  // namespace

std::string headline(Words words, std::string_view text, const TsQuery& query,
                     const HeadlineOptions& options) {
  Highlighter highlighter(pieces_of(words, text, query), options);
  highlighter.choose(query);
  return highlighter.text();
}

}  // namespace quorate::sql::search
