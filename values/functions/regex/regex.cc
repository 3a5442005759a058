#include "values/functions/regex/regex.h"

#include "absl/container/flat_hash_set.h"
#include "base/stack.h"
#include "base/work_meter.h"

namespace quorate::sql {
namespace {

constexpr size_t kNone = RegexAutomaton::kNone;

// What is known of a part: its preference, whether preferences differ inside, whether it captures.
enum : uint8_t { kLonger = 1, kShorter = 2, kMixed = 4, kCaptures = 8, kRefers = 16 };
constexpr size_t kRegexWorkMax = 100'000'000;
constexpr uint8_t kPreference = kLonger | kShorter;

// What a part hands on to the one around it.
uint8_t upwards(uint8_t f) {
  const bool clash = (f & kPreference) == kPreference;
  return (f & (kMixed | kCaptures | kRefers)) | (clash ? kMixed : 0);
}
bool needs_parts(uint8_t f) { return (f & (kMixed | kCaptures | kRefers)) != 0; }
uint8_t combine(uint8_t a, uint8_t b) {
  const uint8_t preference = (a & kPreference) != 0 ? a & kPreference : b & kPreference;
  return upwards(a | b) | preference;
}

}  // namespace

// A pattern is taken apart only as far as groups and differing preferences ask for it: the rest is
// left to automata.
struct Regex::Part {
  enum class Kind : uint8_t { kPlain, kPair, kChoice, kRepeat, kReference } kind = Kind::kPlain;
  uint8_t flags = 0;
  uint32_t group = 0;                   // kReference
  int least = 0, most = 0;              // kRepeat, kReference: rounds, or RegexNode::kUnlimited
  std::vector<uint32_t> captures;       // the groups that are this part
  std::span<const RegexNodePtr> nodes;  // what it matches
  RegexNodePtr own;                     // where that stands nowhere in the pattern
  std::vector<PartPtr> parts;
  std::unique_ptr<RegexAutomaton> automaton;  // made at the first use
};

// Follows PostgreSQL's rules for which part decides first, which the manual tells only roughly.
class Regex::Planner {
 public:
  bool too_deep = false;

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
  static constexpr int kDepthMax = 2000;
  int depth_ = 0;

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

  PartPtr branch(std::span<const RegexNodePtr> nodes) {
    too_deep |= ++depth_ > kDepthMax;
    PartPtr out = too_deep ? plain(nodes, 0) : split(nodes);
    --depth_;
    return out;
  }

  // The atoms of a branch up to the first that needs parts, that one, and the rest.
  PartPtr split(std::span<const RegexNodePtr> nodes) {
    count_work(kItemWork * nodes.size());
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
      const bool refers = atom->kind == RegexNode::Kind::kReference;
      if (refers) {
        part = plain(nodes.subspan(i, 1), kRefers | preference);
        part->kind = Part::Kind::kReference;
        part->group = atom->group->capture;
        part->least = n.min;
        part->most = n.max;
      }
      const uint8_t all = before | preference | (part != nullptr ? part->flags : 0);
      if (!needs_parts(upwards(all))) {
        before = all;
        continue;
      }
      if (part == nullptr) part = plain({&atom, 1}, 0);
      const uint8_t here = combine(preference, part->flags);
      if (repeated && !refers) part = rounds(nodes.subspan(i, 1), std::move(part));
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
    if ((part->flags & (kCaptures | kRefers)) == 0) return plain(nodes, flags);
    if (n.min > 0 && (flags & kRefers) == 0) {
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
    out->least = n.min;
    out->most = n.max;
    out->parts.push_back(std::move(part));
    return out;
  }

  static RegexNodePtr share(const RegexNode& n) {
    auto out = std::make_unique<RegexNode>();
    out->kind = n.kind;
    out->set = n.set;
    out->assertion = n.assertion;
    out->behind = n.behind;
    out->negated = n.negated;
    out->group = n.group;
    out->min = n.min;
    out->max = n.max;
    for (const RegexNodePtr& p : n.parts) out->parts.push_back(share(*p));
    return out;
  }
};

Regex::Regex(RegexTree tree, const RegexOptions& options)
    : options_(options),
      tree_(std::move(tree)),
      symbols_(tree_.sets, options.alphabet),
      search_(&symbols_) {
  if (!tree_.regular) symbols_.work_max = kRegexWorkMax;
}
Regex::~Regex() = default;

Result<std::unique_ptr<Regex>> Regex::compile(std::string_view pattern, RegexOptions options) {
  if (options.literal && (options.expanded || options.newline_stops || options.newline_anchors))
    return invalid_regex("invalid argument to regex function");
  ASSIGN_OR_RETURN(RegexTree tree, parse_regex(pattern, &options));
  std::unique_ptr<Regex> out(new Regex(std::move(tree), options));
  Planner planner;
  out->root_ = planner.choice(*out->tree_.root);
  out->root_->nodes = {&out->tree_.root, 1};
  if (planner.too_deep) return invalid_regex("regular expression is too complex");
  RETURN_IF_ERROR(out->search_.build(out->root_->nodes, true));
  return out;
}

RegexAutomaton& Regex::automaton(Part& part) {
  if (part.automaton == nullptr) {
    // Kept only when it is whole: a cancel may end the build.
    auto automaton = std::make_unique<RegexAutomaton>(&symbols_);
    // The whole pattern was not too large, and no part is larger.
    const Status built = automaton->build(part.nodes, false);
    CHECK(built.ok());
    part.automaton = std::move(automaton);
  }
  return *part.automaton;
}

bool Regex::matches(std::string_view text) {
  if ((root_->flags & kRefers) != 0) return find(text, 0, {});
  size_t earliest = 0;
  return search_.first_end(text, 0, &earliest) != kNone;
}

bool Regex::find(std::string_view text, size_t from, std::span<RegexSpan> spans) {
  size_t begin = from;
  const size_t close = search_.first_end(text, from, &begin);
  if (close == kNone) return false;
  if ((root_->flags & kRefers) != 0) return find_checked(text, begin, spans);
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
  check_stack();
  for (;;) {
    for (const uint32_t c : part->captures)
      if (c < spans.size()) spans[c] = {begin, end};
    switch (part->kind) {
      case Part::Kind::kReference:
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

// --- back references ---

size_t Regex::next_end(std::string_view text, Part& part, size_t begin, size_t most, size_t after) {
  RegexAutomaton& a = automaton(part);
  const bool shorter = (part.flags & kShorter) != 0;
  if (after == (shorter ? most : begin)) return kNone;
  if (shorter)
    return a.shortest(text, begin, after == kNone ? begin : next_character(text, after), most);
  return a.longest(text, begin, after == kNone ? most : previous_character(text, after));
}

bool Regex::find_checked(std::string_view text, size_t from, std::span<RegexSpan> spans) {
  std::vector<RegexSpan> all(std::max(spans.size(), captures() + 1));
  for (size_t begin = from; begin <= text.size(); begin = next_character(text, begin)) {
    for (size_t end = kNone; (end = next_end(text, *root_, begin, text.size(), end)) != kNone;) {
      if (!check(text, *root_, begin, end, all)) continue;
      all[0] = {begin, end};
      std::copy_n(all.begin(), spans.size(), spans.begin());
      return true;
    }
  }
  return false;
}

void Regex::forget(const Part& part, std::span<RegexSpan> spans) {
  symbols_.spend(1);
  for (const uint32_t c : part.captures) spans[c] = {};
  for (const PartPtr& p : part.parts) forget(*p, spans);
}

bool Regex::check(std::string_view text, Part& part, size_t begin, size_t end,
                  std::span<RegexSpan> spans) {
  check_stack();
  forget(part, spans);
  if ((part.flags & kRefers) == 0) {
    dissect(text, &part, begin, end, spans);
    return true;
  }
  const auto fits = [&](Part& p, size_t from) {
    return automaton(p).longest(text, from, end) == end;
  };
  bool found = false;
  if (part.kind == Part::Kind::kReference) {
    const RegexSpan& group = spans[part.group];
    found = group.matched() && repeats(part, group.in(text), text.substr(begin, end - begin));
  } else if (part.kind == Part::Kind::kRepeat) {
    found = check_rounds(text, part, begin, end, spans);
  } else if (part.kind == Part::Kind::kChoice) {
    for (const PartPtr& p : part.parts)
      found = found || (fits(*p, begin) && check(text, *p, begin, end, spans));
  } else {
    Part &left = *part.parts[0], &right = *part.parts[1];
    for (size_t at = kNone; !found && (at = next_end(text, left, begin, end, at)) != kNone;)
      found = fits(right, at) && check(text, left, begin, at, spans) &&
              check(text, right, at, end, spans);
  }
  for (const uint32_t c : part.captures) spans[c] = {begin, end};
  if (!found) forget(part, spans);
  return found;
}

// A round is empty only to reach the least number of them.
bool Regex::check_rounds(std::string_view text, Part& part, size_t begin, size_t end,
                         std::span<RegexSpan> spans) {
  check_stack();
  Part& round = *part.parts[0];
  if (begin == end && part.least == 0 && (round.flags & kShorter) != 0) return true;
  const int least = std::max(part.least, 1);
  std::vector<size_t> ends = {begin, kNone};
  while (ends.size() > 1) {
    const ptrdiff_t count = std::ssize(ends) - 1;
    const size_t from = ends[ends.size() - 2];
    const size_t at = ends.back() = next_end(text, round, from, end, ends.back());
    if (at == kNone) {
      ends.pop_back();
    } else if ((at > from || at == end || count < least) && check(text, round, from, at, spans)) {
      if (at == end && count >= least) return true;
      if (count != part.most) ends.push_back(kNone);
    }
  }
  return begin == end && part.least == 0;
}

bool Regex::repeats(const Part& part, std::string_view group, std::string_view text) const {
  count_work(kItemWork * text.size());
  if (group.empty()) return text.empty();
  const auto take = [this](std::string_view& s) {
    size_t size = 0;
    const char32_t c = first_character(s, &size);
    s.remove_prefix(size);
    return options_.ignore_case ? lower_character(c, options_.alphabet) : c;
  };
  int count = 0;
  for (; !text.empty(); ++count)
    for (std::string_view rest = group; !rest.empty();)
      if (text.empty() || take(rest) != take(text)) return false;
  return count >= part.least && (part.most == RegexNode::kUnlimited || count <= part.most);
}

}  // namespace quorate::sql
