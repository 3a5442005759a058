#include "values/functions/regex/regex_automaton.h"

#include <algorithm>

#include "base/defect.h"
#include "base/stack.h"
#include "base/work_meter.h"

namespace quorate::sql {
namespace {

constexpr uint32_t kEndSymbol = 0;  // in edges: the end of the text; others are symbol + 1

LetterSet set_of(LetterClass k) {
  LetterSet s;
  s.add(k);
  return s;
}
LetterSet newline() {
  LetterSet s;
  s.add('\n', '\n');
  return s;
}

size_t reach_of(const RegexNode& n) {
  constexpr size_t kFar = size_t{1} << 31;
  if (n.kind == RegexNode::Kind::kLook) return 0;
  if (n.max == RegexNode::kUnlimited) return kFar;
  size_t sum = n.kind == RegexNode::Kind::kSet;
  for (const RegexNodePtr& p : n.parts) sum += reach_of(*p);
  return std::min(sum * static_cast<size_t>(n.max), kFar);
}

}  // namespace

void RegexSymbols::spend(size_t amount) {
  work += amount;
  count_work(kByteWork * amount);
  if (work > work_max)
    throw Refusal(resource_exhausted("regular expression needs too much time for this text",
                                     sqlstate::kProgramLimitExceeded));
}

RegexSymbols::RegexSymbols(std::vector<LetterSet> sets, Alphabet alphabet)
    : sets_(std::move(sets)), alphabet_(alphabet) {
  sets_.push_back(set_of(LetterClass::kWord));
  sets_.push_back(newline());
  for (char32_t c = 0; c < ascii_.size(); ++c) ascii_[c] = classify(c);
}

uint32_t RegexSymbols::of_other(char32_t c) {
  Seen& seen = others_[c % others_.size()];
  if (seen.c != c) seen = {c, classify(c)};
  return seen.symbol;
}

uint32_t RegexSymbols::classify(char32_t c) {
  count_work(kItemWork * (sets_.size() + members_.size()));
  std::vector<bool> member(sets_.size());
  for (size_t i = 0; i < sets_.size(); ++i) member[i] = sets_[i].contains(c, alphabet_);
  const auto symbol =
      static_cast<uint32_t>(std::find(members_.begin(), members_.end(), member) - members_.begin());
  if (symbol == members_.size()) members_.push_back(std::move(member));
  return symbol;
}

// --- the automaton's nodes ---

Status RegexAutomaton::build(std::span<const RegexNodePtr> parts, bool anywhere) {
  anywhere_ = anywhere;
  first_ = emit_sequence(parts, add({}));
  // No loop leads back to the node where a search begins: that tells whether a match has begun.
  if (anywhere) first_ = add({Node::Kind::kSplit, {}, 0, first_, first_});
  if (nodes_.size() >= kNodesMax) return invalid_regex("regular expression is too complex");
  marks_.assign(nodes_.size(), 0);
  states_.emplace_back();
  return {};
}

// Beyond the bound nothing more is kept; build() answers for it.
uint32_t RegexAutomaton::add(Node n) {
  if (nodes_.size() < kNodesMax) nodes_.push_back(n);
  return static_cast<uint32_t>(nodes_.size() - 1);
}

uint32_t RegexAutomaton::emit_sequence(std::span<const RegexNodePtr> parts, uint32_t next) {
  for (size_t i = parts.size(); i-- > 0;) next = emit(*parts[i], next);
  return next;
}

uint32_t RegexAutomaton::emit(const RegexNode& n, uint32_t next) {
  count_work(kItemWork);
  check_stack();
  switch (n.kind) {
    case RegexNode::Kind::kSet:
      return add({Node::Kind::kSet, {}, n.set, next, 0});
    case RegexNode::Kind::kAssertion:
      if (in_reference_) return add({Node::Kind::kSplit, {}, 0, next, next});
      switch (n.assertion) {
        case RegexAssertion::kTextBegin:
          asked_ |= kText;
          break;
        case RegexAssertion::kLineBegin:
          asked_ |= kText | kNewline;
          break;
        case RegexAssertion::kTextEnd:
        case RegexAssertion::kLineEnd:
          break;
        default:
          asked_ |= kWord;
      }
      return add({Node::Kind::kAssertion, n.assertion, 0, next, 0});
    case RegexNode::Kind::kLook:
      return in_reference_ ? add({Node::Kind::kSplit, {}, 0, next, next}) : emit_look(n, next);
    case RegexNode::Kind::kReference:
      return emit_reference(n, next);
    case RegexNode::Kind::kGroup:
    case RegexNode::Kind::kSequence:
      return emit_sequence(n.parts, next);
    case RegexNode::Kind::kChoice: {
      uint32_t all = emit(*n.parts.back(), next);
      for (size_t i = n.parts.size() - 1; i-- > 0;)
        all = add({Node::Kind::kSplit, {}, 0, emit(*n.parts[i], next), all});
      return all;
    }
    case RegexNode::Kind::kRepeat:
      return emit_repeat(n, next);
  }
  UNREACHABLE("regular expression");
}

uint32_t RegexAutomaton::emit_look(const RegexNode& n, uint32_t next) {
  if (nodes_.size() >= kNodesMax) return next;
  uint32_t i = 0;
  while (i < looks_.size() && looks_[i].node != &n) ++i;
  if (i == looks_.size()) {
    auto inner = std::make_unique<RegexAutomaton>(symbols_);
    inner->look_count_ = look_count_ + 1;
    if (look_count_ >= kLooksMax || !inner->build(n.parts, n.behind).ok()) nodes_.resize(kNodesMax);
    look_count_ = inner->look_count_;
    looks_.push_back({&n, reach_of(*n.parts[0]), std::move(inner)});
  }
  return add({Node::Kind::kLook, {}, i, next, 0});
}

// Matches all that the group could have matched anywhere; Regex checks the text itself.
uint32_t RegexAutomaton::emit_reference(const RegexNode& n, uint32_t next) {
  const uint32_t end = add({Node::Kind::kSplit, {}, 0, next, next});
  if (in_reference_ || nodes_.size() >= kNodesMax) {
    const uint32_t any = add({Node::Kind::kSet, {}, n.set, end, 0});
    nodes_[end].other = any;
    return end;
  }
  in_reference_ = true;
  next = emit(*n.group, end);
  in_reference_ = false;
  return next;
}

uint32_t RegexAutomaton::emit_repeat(const RegexNode& n, uint32_t next) {
  const RegexNode& part = *n.parts[0];
  if (n.max == RegexNode::kUnlimited) {
    const uint32_t loop = add({Node::Kind::kSplit, {}, 0, next, next});
    const uint32_t body = emit(part, loop);
    nodes_[loop].next = body;
    next = n.min == 0 ? loop : body;
  } else {
    const uint32_t end = next;
    for (int i = n.min; i < n.max && nodes_.size() < kNodesMax; ++i)
      next = add({Node::Kind::kSplit, {}, 0, emit(part, next), end});
    if (n.min == 0) return next;
    next = emit(part, next);
  }
  for (int i = 1; i < n.min && nodes_.size() < kNodesMax; ++i) next = emit(part, next);
  return next;
}

// --- its states ---

uint32_t RegexAutomaton::state_of(std::vector<uint32_t> nodes, uint8_t before) {
  if (nodes.empty()) return 0;
  before &= asked_;
  std::sort(nodes.begin(), nodes.end());
  std::string key(reinterpret_cast<const char*>(nodes.data()), nodes.size() * sizeof(uint32_t));
  key.push_back(static_cast<char>(before));
  const auto it = known_.find(key);
  if (it != known_.end()) return it->second;
  if (states_.size() >= kStatesMax || held_ > kStateBytesMax) {
    states_.resize(1);
    known_.clear();
    held_ = 0;
    ++flushes_;
  }
  held_ += 2 * key.size() + sizeof(State);
  State s;
  s.fresh = nodes.size() == 1 && nodes[0] == first_;
  s.nodes = std::move(nodes);
  s.before = before;
  states_.push_back(std::move(s));
  const auto id = static_cast<uint32_t>(states_.size() - 1);
  known_.emplace(std::move(key), id);
  return id;
}

uint32_t RegexAutomaton::start(std::string_view text, size_t begin) {
  uint8_t before = kText;
  if (begin > 0) {
    size_t size = 0;
    const uint32_t symbol =
        symbols_->of(first_character(text.substr(previous_character(text, begin)), &size));
    before = static_cast<uint8_t>((symbols_->is_word(symbol) ? kWord : 0) |
                                  (symbols_->is_newline(symbol) ? kNewline : 0));
  }
  return state_of({first_}, before);
}

bool RegexAutomaton::holds(RegexAssertion a, uint8_t before, uint32_t symbol) const {
  const bool end = symbol == kEndSymbol, after_word = (before & kWord) != 0;
  const bool before_word = !end && symbols_->is_word(symbol - 1);
  switch (a) {
    case RegexAssertion::kTextBegin:
      return (before & kText) != 0;
    case RegexAssertion::kLineBegin:
      return (before & (kText | kNewline)) != 0;
    case RegexAssertion::kTextEnd:
      return end;
    case RegexAssertion::kLineEnd:
      return end || symbols_->is_newline(symbol - 1);
    case RegexAssertion::kWordBegin:
      return !after_word && before_word;
    case RegexAssertion::kWordEnd:
      return after_word && !before_word;
    case RegexAssertion::kWordEdge:
      return after_word != before_word;
    case RegexAssertion::kNoWordEdge:
      return after_word == before_word;
  }
  UNREACHABLE("assertion");
}

int32_t RegexAutomaton::edge(uint32_t state, uint32_t symbol, std::string_view text, size_t place) {
  const std::vector<int32_t>& edges = states_[state].edges;
  if (symbol < edges.size() && edges[symbol] != kUnknown) return edges[symbol];
  return make_edge(state, symbol, text, place);
}

int32_t RegexAutomaton::make_edge(uint32_t state, uint32_t symbol, std::string_view text,
                                  size_t place) {
  const uint8_t before = states_[state].before;
  const uint64_t flushes = flushes_;
  std::vector<uint32_t> open = states_[state].nodes, reached;
  bool match = false, looked = false;  // an edge that looked around holds for this place only
  ++mark_;
  const uint32_t followed = mark_;
  while (!open.empty()) {
    const uint32_t at = open.back();
    open.pop_back();
    if (marks_[at] == followed) continue;
    marks_[at] = followed;
    symbols_->spend(8);
    const Node& n = nodes_[at];
    switch (n.kind) {
      case Node::Kind::kMatch:
        match = true;
        break;
      case Node::Kind::kSplit:
        open.push_back(n.next);
        open.push_back(n.other);
        break;
      case Node::Kind::kAssertion:
        if (holds(n.assertion, before, symbol)) open.push_back(n.next);
        break;
      case Node::Kind::kLook:
        looked = true;
        if (holds(looks_[n.set], text, place)) open.push_back(n.next);
        break;
      case Node::Kind::kSet:
        if (symbol != kEndSymbol && symbols_->in_set(symbol - 1, n.set)) reached.push_back(n.next);
        break;
    }
  }
  uint32_t behind = 0;
  if (symbol != kEndSymbol) {
    if (anywhere_) reached.push_back(first_);
    std::sort(reached.begin(), reached.end());
    reached.erase(std::unique(reached.begin(), reached.end()), reached.end());
    behind = state_of(std::move(reached),
                      static_cast<uint8_t>((symbols_->is_word(symbol - 1) ? kWord : 0) |
                                           (symbols_->is_newline(symbol - 1) ? kNewline : 0)));
  }
  const auto out = static_cast<int32_t>(behind << 1 | (match ? 1 : 0));
  if (flushes_ == flushes && !looked) {  // after a flush the state is gone
    std::vector<int32_t>& edges = states_[state].edges;
    if (edges.size() <= symbol) {
      held_ += (symbol + 1 - edges.size()) * sizeof(int32_t);
      edges.resize(symbol + 1, kUnknown);
    }
    edges[symbol] = out;
  }
  return out;
}

// --- runs ---

template <class Visit>
void RegexAutomaton::run(std::string_view text, size_t begin, Visit visit) {
  uint32_t state = start(text, begin);
  for (size_t at = begin, counted = begin;;) {
    uint32_t symbol = kEndSymbol;
    size_t size = 0;
    if (at < text.size()) {
      const auto byte = static_cast<unsigned char>(text[at]);
      size = 1;
      symbol = 1 + symbols_->of(byte < 0x80 ? byte : first_character(text.substr(at), &size));
    }
    const bool fresh = states_[state].fresh;
    const int32_t e = edge(state, symbol, text, at);
    if (!visit(at, fresh, (e & 1) != 0) || (e >> 1) == 0) return symbols_->spend(20 + at - begin);
    state = static_cast<uint32_t>(e >> 1);
    at += size;
    if (at - counted < kWorkPerLook) continue;
    count_work(at - counted);
    counted = at;
  }
}

bool RegexAutomaton::holds(const Look& look, std::string_view text, size_t place) {
  const bool behind = look.node->behind;
  size_t from = behind && look.reach >= place ? 0 : place;
  for (size_t i = 0; behind && i < look.reach && from > 0; ++i)
    from = previous_character(text, from);
  const size_t end = look.automaton->shortest(text, from, place, behind ? place : text.size());
  return (end != kNone) != look.node->negated;
}

size_t RegexAutomaton::longest(std::string_view text, size_t begin, size_t most) {
  size_t end = kNone;
  run(text, begin, [&](size_t at, bool, bool match) {
    if (match) end = at;
    return at < most;
  });
  return end;
}

size_t RegexAutomaton::shortest(std::string_view text, size_t begin, size_t least, size_t most) {
  size_t end = kNone;
  run(text, begin, [&](size_t at, bool, bool match) {
    if (match && at >= least) end = at;
    return end == kNone && at < most;
  });
  return end;
}

size_t RegexAutomaton::first_end(std::string_view text, size_t begin, size_t* earliest) {
  size_t end = kNone;
  run(text, begin, [&](size_t at, bool fresh, bool match) {
    if (fresh) *earliest = at;
    if (match) end = at;
    return !match;
  });
  return end;
}

}  // namespace quorate::sql
