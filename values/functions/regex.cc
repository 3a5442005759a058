#include "values/functions/regex.h"

#include "absl/container/flat_hash_set.h"

namespace quorate::sql {
namespace {

constexpr size_t kNone = RegexAutomaton::kNone;

// What is known of a part: its preference, whether preferences differ inside, whether it captures.
enum : uint8_t { kLonger = 1, kShorter = 2, kMixed = 4, kCaptures = 8 };
constexpr uint8_t kPreference = kLonger | kShorter;

// What a part hands on to the one around it.
uint8_t upwards(uint8_t f) {
  const bool clash = (f & kPreference) == kPreference;
  return (f & (kMixed | kCaptures)) | (clash ? kMixed : 0);
}
bool needs_parts(uint8_t f) { return (f & (kMixed | kCaptures)) != 0; }
uint8_t combine(uint8_t a, uint8_t b) {
  const uint8_t preference = (a & kPreference) != 0 ? a & kPreference : b & kPreference;
  return upwards(a | b) | preference;
}

}  // namespace

// A pattern is taken apart only as far as groups and differing preferences ask for it: the rest is
// left to automata.
struct Regex::Part {
  enum class Kind : uint8_t { kPlain, kPair, kChoice, kRepeat } kind = Kind::kPlain;
  uint8_t flags = 0;
  int most = 0;                         // kRepeat: rounds, or RegexNode::kUnlimited
  std::vector<uint32_t> captures;       // the groups that are this part
  std::span<const RegexNodePtr> nodes;  // what it matches
  RegexNodePtr own;                     // where that stands nowhere in the pattern
  std::vector<PartPtr> parts;
  std::unique_ptr<RegexAutomaton> automaton;  // made at the first use
};

// Follows PostgreSQL's rules for which part decides first, which the manual tells only roughly.
class Regex::Planner {
 public:
  PartPtr choice(const RegexNode& n) {
    if (n.parts.size() == 1) return branch(n.parts[0]->parts);
    auto out = std::make_unique<Part>();
    out->flags = kLonger;
    for (const RegexNodePtr& b : n.parts) {
      out->parts.push_back(branch(b->parts));
      out->flags |= upwards(out->flags | out->parts.back()->flags);
    }
    if (needs_parts(out->flags)) {
      out->kind = Part::Kind::kChoice;
    } else {
      out->parts.clear();
    }
    return out;
  }

 private:
  static PartPtr plain(std::span<const RegexNodePtr> nodes, uint8_t flags) {
    auto out = std::make_unique<Part>();
    out->nodes = nodes;
    out->flags = flags;
    return out;
  }
  static PartPtr pair(std::span<const RegexNodePtr> nodes, uint8_t flags, PartPtr a, PartPtr b) {
    PartPtr out = plain(nodes, flags);
    out->kind = Part::Kind::kPair;
    out->parts.push_back(std::move(a));
    out->parts.push_back(std::move(b));
    return out;
  }

  // The atoms of a branch up to the first that needs parts, that one, and the rest.
  PartPtr branch(std::span<const RegexNodePtr> nodes) {
    uint8_t before = 0;
    for (size_t i = 0; i < nodes.size(); ++i) {
      const RegexNode& n = *nodes[i];
      if (n.kind == RegexNode::Kind::kAssertion || n.max == 0) continue;
      const bool repeated = n.kind == RegexNode::Kind::kRepeat;
      const RegexNodePtr& atom = repeated ? n.parts[0] : nodes[i];
      const auto preference = static_cast<uint8_t>(n.preference);
      PartPtr part;
      if (atom->kind == RegexNode::Kind::kGroup) {
        part = choice(*atom->parts[0]);
        part->nodes = atom->parts;
        if (atom->capture != 0) {
          part->flags |= kCaptures;
          part->captures.push_back(atom->capture);
        }
      }
      const uint8_t all = before | preference | (part != nullptr ? part->flags : 0);
      if (!needs_parts(upwards(all))) {
        before = all;
        continue;
      }
      if (part == nullptr) part = plain({&atom, 1}, 0);
      const uint8_t here = combine(preference, part->flags);
      if (repeated) part = rounds(nodes.subspan(i, 1), std::move(part));
      const std::span<const RegexNodePtr> rest = nodes.subspan(i + 1), with_rest = nodes.subspan(i);
      if (rest.empty()) {
        if (i == 0) return part;
        const uint8_t flags = before | combine(before, part->flags);
        return pair(nodes, flags, plain(nodes.first(i), before), std::move(part));
      }
      PartPtr after = branch(rest);
      const uint8_t tail = here | combine(here, after->flags);
      const uint8_t flags = before | combine(before, tail);
      if (i == 0) return pair(nodes, flags, std::move(part), std::move(after));
      const bool both_plain = part->kind == Part::Kind::kPlain && part->captures.empty() &&
                              after->kind == Part::Kind::kPlain && after->captures.empty() &&
                              !needs_parts(upwards(part->flags | after->flags));
      PartPtr second = both_plain ? plain(with_rest, combine(part->flags, after->flags))
                                  : pair(with_rest, tail, std::move(part), std::move(after));
      return pair(nodes, flags, plain(nodes.first(i), before), std::move(second));
    }
    return plain(nodes, before);
  }

  // `nodes` is the one repetition, `part` what it repeats.
  static PartPtr rounds(std::span<const RegexNodePtr> nodes, PartPtr part) {
    const RegexNode& n = *nodes[0];
    const auto preference = static_cast<uint8_t>(n.preference);
    const uint8_t own = part->flags & (kPreference | kMixed);
    if (n.min == 1 && n.max == 1 && (preference == 0 || own == 0 || preference == own)) return part;
    const uint8_t flags = combine(preference, part->flags);
    if ((part->flags & kCaptures) == 0) return plain(nodes, flags);
    if (n.min > 0) {
      // Groups tell of the last round alone: x{m,n} is x{m-1,n-1} and then x.
      auto earlier = std::make_unique<RegexNode>();
      earlier->kind = RegexNode::Kind::kRepeat;
      earlier->min = n.min - 1;
      earlier->max = n.max == RegexNode::kUnlimited ? n.max : n.max - 1;
      earlier->parts.push_back(share(*n.parts[0]));
      PartPtr first = plain({}, flags & kPreference);
      first->own = std::move(earlier);
      first->nodes = {&first->own, 1};
      return pair(nodes, flags, std::move(first), std::move(part));
    }
    PartPtr out = plain(nodes, flags);
    out->kind = Part::Kind::kRepeat;
    out->most = n.max;
    out->parts.push_back(std::move(part));
    return out;
  }

  static RegexNodePtr share(const RegexNode& n) {
    auto out = std::make_unique<RegexNode>();
    out->kind = n.kind;
    out->set = n.set;
    out->assertion = n.assertion;
    out->min = n.min;
    out->max = n.max;
    for (const RegexNodePtr& p : n.parts) out->parts.push_back(share(*p));
    return out;
  }
};

Regex::Regex(RegexTree tree, Alphabet alphabet)
    : tree_(std::move(tree)), symbols_(tree_.sets, alphabet), search_(&symbols_) {
  root_ = Planner().choice(*tree_.root);
  root_->nodes = {&tree_.root, 1};
}
Regex::~Regex() = default;

Result<std::unique_ptr<Regex>> Regex::compile(std::string_view pattern, RegexOptions options) {
  if (options.literal && (options.expanded || options.newline_stops || options.newline_anchors))
    return invalid_regex("invalid argument to regex function");
  ASSIGN_OR_RETURN(RegexTree tree, parse_regex(pattern, &options));
  std::unique_ptr<Regex> out(new Regex(std::move(tree), options.alphabet));
  RETURN_IF_ERROR(out->search_.build(out->root_->nodes, true));
  return out;
}

RegexAutomaton& Regex::automaton(Part& part) {
  if (part.automaton == nullptr) {
    part.automaton = std::make_unique<RegexAutomaton>(&symbols_);
    // The whole pattern was not too large, and no part is larger.
    const Status built = part.automaton->build(part.nodes, false);
    CHECK(built.ok());
  }
  return *part.automaton;
}

bool Regex::matches(std::string_view text) {
  size_t earliest = 0;
  return search_.first_end(text, 0, &earliest) != kNone;
}

bool Regex::find(std::string_view text, size_t from, std::span<RegexSpan> spans) {
  size_t begin = from;
  const size_t close = search_.first_end(text, from, &begin);
  if (close == kNone) return false;
  if (spans.empty()) return true;
  RegexAutomaton& whole = automaton(*root_);
  for (;; begin = next_character(text, begin)) {
    CHECK(begin <= close);  // some match ends there
    const size_t end = (root_->flags & kShorter) != 0
                           ? whole.shortest(text, begin, begin, text.size())
                           : whole.longest(text, begin, text.size());
    if (end == kNone) continue;
    std::fill(spans.begin(), spans.end(), RegexSpan{});
    if (spans.size() > 1) dissect(text, root_.get(), begin, end, spans);
    spans[0] = {begin, end};
    return true;
  }
}

void Regex::dissect(std::string_view text, Part* part, size_t begin, size_t end,
                    std::span<RegexSpan> spans) {
  for (;;) {
    for (const uint32_t c : part->captures)
      if (c < spans.size()) spans[c] = {begin, end};
    switch (part->kind) {
      case Part::Kind::kPlain:
        return;
      case Part::Kind::kPair: {
        const size_t middle = border(text, *part->parts[0], *part->parts[1], begin, end);
        dissect(text, part->parts[0].get(), begin, middle, spans);
        begin = middle;
        part = part->parts[1].get();
        break;
      }
      case Part::Kind::kChoice: {
        size_t i = 0;
        while (automaton(*part->parts[i]).longest(text, begin, end) != end) ++i;
        part = part->parts[i].get();
        break;
      }
      case Part::Kind::kRepeat:
        // An empty text needs no round; one is made all the same where it can be and isn't against
        // the part's preference.
        if (begin == end && ((part->parts[0]->flags & kShorter) != 0 ||
                             automaton(*part->parts[0]).longest(text, begin, end) == kNone))
          return;
        if (begin < end) begin = last_round(text, *part->parts[0], part->most, begin, end);
        part = part->parts[0].get();
        break;
    }
  }
}

size_t Regex::border(std::string_view text, Part& left, Part& right, size_t begin, size_t end) {
  RegexAutomaton &a = automaton(left), &b = automaton(right);
  const bool shorter = (left.flags & kShorter) != 0;
  size_t middle = shorter ? a.shortest(text, begin, begin, end) : a.longest(text, begin, end);
  while (middle != kNone && b.longest(text, middle, end) != end) {
    if (middle == (shorter ? end : begin)) {
      middle = kNone;
    } else if (shorter) {
      middle = a.shortest(text, begin, next_character(text, middle), end);
    } else {
      middle = a.longest(text, begin, previous_character(text, middle));
    }
  }
  CHECK(middle != kNone);  // both together match
  return middle;
}

// Each round takes what it prefers, as long as the others can take the rest; none is empty.
size_t Regex::last_round(std::string_view text, Part& part, int most, size_t begin, size_t end) {
  RegexAutomaton& a = automaton(part);
  const bool shorter = (part.flags & kShorter) != 0, counted = most != RegexNode::kUnlimited;
  std::vector<size_t> ends = {begin};
  absl::flat_hash_set<std::pair<size_t, size_t>> hopeless;  // rounds done, where they ended
  const auto try_next = [&](size_t after) {
    const size_t from = ends.back();
    size_t at = kNone;
    if (shorter) {
      if (after == kNone) after = from;
      if (after < end) at = a.shortest(text, from, next_character(text, after), end);
    } else {
      at = a.longest(text, from, after == kNone ? end : previous_character(text, after));
    }
    return at != kNone && at > from ? at : kNone;
  };
  for (size_t after = kNone;;) {
    const bool allowed = !counted || ends.size() <= static_cast<size_t>(most);
    const size_t at = allowed ? try_next(after) : kNone;
    if (at == end) return ends.back();
    if (at != kNone) {
      if (hopeless.contains({counted ? ends.size() : 0, at})) {
        after = at;
        continue;
      }
      ends.push_back(at);
      after = kNone;
      continue;
    }
    CHECK(ends.size() > 1);  // some way leads to the end
    after = ends.back();
    ends.pop_back();
    hopeless.insert({counted ? ends.size() : 0, after});
  }
}

}  // namespace quorate::sql
