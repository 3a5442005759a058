#include "values/types/search/ts_query.h"

#include <algorithm>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/hash.h"
#include "values/types/legacy_crc.h"
#include "values/types/search/syntax.h"
#include "values/types/text/client_encoding.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace search {
namespace {

constexpr char kLexemeTag = 1, kOperatorTag = 2;

// `nodes` are in the order of the binary form.
Result<TsQuery> linked_query(std::vector<QueryNode> nodes) {
  TsQuery query;
  query.nodes.reserve(nodes.size());
  size_t trees = 0;
  for (auto n = nodes.rbegin(); n != nodes.rend(); ++n) {
    const size_t operands = n->kind == NodeKind::kLexeme ? 0 : n->kind == NodeKind::kNot ? 1 : 2;
    if (n->kind > NodeKind::kPhrase || n->distance < 0 || n->distance > kDistanceMax)
      return invalid_binary("invalid tsquery: unrecognized operator");
    if (operands == 0 && n->text.empty()) return invalid_binary("invalid tsquery: empty operand");
    if (trees < operands) return invalid_binary("malformed tsquery: operand not found");
    trees = trees - operands + 1;
    query.push(std::move(*n));
  }
  if (trees > 1) return invalid_binary("malformed tsquery: extra nodes");
  return query;
}

Result<TsQuery> take_binary_query(WireReader& in) {
  const size_t count = in.number(4);
  if (count > std::min(kQueryNodesMax, in.rest.size()))
    return invalid_binary("invalid size of tsquery");
  std::vector<QueryNode> nodes(count);
  for (QueryNode& n : nodes) {
    count_work(kItemWork);
    const uint64_t tag = in.number(1);
    if (tag == kOperatorTag) {
      n.kind = static_cast<NodeKind>(in.number(1));
      if (n.kind == NodeKind::kPhrase) n.distance = static_cast<int16_t>(in.number(2));
      continue;
    }
    if (tag != kLexemeTag)
      return invalid_binary(fmt::format("unrecognized tsquery node type: {}", tag));
    n.weights = static_cast<uint8_t>(in.number(1));
    n.prefix = in.number(1) != 0;
    n.text = take_terminated(in);
    if (n.weights > 0xf) return invalid_binary("invalid tsquery: invalid weight bitmap");
  }
  return linked_query(std::move(nodes));
}

Result<Datum> query_input(Type, std::string_view text, const IoContext&) try {
  QueryBuilder out;
  const auto read = [&](QueryNode operand) -> Status {
    if (operand.text.size() > kLexemeBytesMax)
      return resource_exhausted(fmt::format("word is too long in tsquery: \"{}\"", text));
    out.add_lexeme(std::move(operand));
    return {};
  };
  RETURN_IF_ERROR(parse_query(text, read, &out));
  return out.query().to_datum();
} catch (const Refusal& refusal) {
  return refusal.status();
}

void query_output(Oid, const Datum& v, const IoContext&, Bytes& out) {
  out += TsQuery::open(v).to_text();
}

Result<Datum> query_receive(Type, WireReader& in, const IoContext& io) {
  ASSIGN_OR_RETURN(TsQuery query, take_binary_query(in));
  Bytes buffer;
  for (QueryNode& n : query.nodes) {
    ASSIGN_OR_RETURN(const std::string_view text, text_from_client(io, n.text, &buffer));
    n.text = std::string(text);
  }
  return query.to_datum();
}

Status query_send(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  TsQuery query = TsQuery::open(v);
  for (QueryNode& n : query.nodes)
    RETURN_IF_ERROR(text_to_client(io, std::exchange(n.text, ""), n.text));
  ASSIGN_OR_RETURN(const Datum sent, query.to_datum());
  out += sent.as_bytes();
  return {};
}

// By the number of nodes, by the bytes of all lexemes, and then by the tree: a node's kind
// descending, its right and left operands, its distance descending. As in PostgreSQL, weights and
// prefix marks don't count.
Bytes query_to_key(const Datum& v) {
  const TsQuery query = TsQuery::open(v);
  Bytes tree;
  size_t text_bytes = 0;
  std::vector<size_t> phrases;  // whose distances are still to come
  for (size_t i = query.nodes.size(); i-- > 0;) {
    count_work(kItemWork);
    const QueryNode& n = query.nodes[i];
    tree += static_cast<char>(~static_cast<int>(n.kind));
    if (n.kind == NodeKind::kPhrase) phrases.push_back(i);
    if (n.kind != NodeKind::kLexeme) continue;
    text_bytes += n.text.size() + 1;
    tree.append(big_endian(lexeme_order(n.text), 4)).append(n.text).append(1, '\0');
    for (; !phrases.empty() && phrases.back() + 1 - query.nodes[phrases.back()].size == i;
         phrases.pop_back())
      tree += big_endian(~query.nodes[phrases.back()].distance, 2);
  }
  return big_endian(query.nodes.size(), 4) + big_endian(text_bytes, 4) + tree;
}

bool query_from_key(Oid, BytesView key, Datum* out) {
  WireReader in{key};
  in.bytes(8);
  std::vector<QueryNode> nodes;
  std::vector<std::pair<size_t, int>> open;  // operators, and how many operands each still lacks
  while (!in.rest.empty() && !in.overrun) {
    count_work(kItemWork);
    const auto kind = static_cast<NodeKind>(in.number(1) ^ 0xff);
    nodes.push_back({kind});
    if (kind != NodeKind::kLexeme) {
      open.emplace_back(nodes.size() - 1, kind == NodeKind::kNot ? 1 : 2);
      continue;
    }
    in.bytes(4);
    nodes.back().text = take_terminated(in);
    for (; !open.empty() && --open.back().second == 0; open.pop_back())
      if (QueryNode& n = nodes[open.back().first]; n.kind == NodeKind::kPhrase)
        n.distance = static_cast<int16_t>(~in.number(2));
  }
  const Result<TsQuery> query = linked_query(std::move(nodes));
  if (!query.ok()) return false;
  const Result<Datum> v = query->to_datum();
  if (v.ok()) *out = *v;
  return v.ok() && query_to_key(*v) == key;
}

int query_compare(const Datum& a, const Datum& b) {
  return query_to_key(a).compare(query_to_key(b));
}

uint64_t query_hash(const Datum& v) { return hash_bytes(query_to_key(v)); }

void put_query_node(const QueryNode& n, Bytes& out) {
  switch (n.kind) {
    case NodeKind::kLexeme:
      put_quoted_lexeme(n.text, out);
      if (n.prefix || n.weights != 0) out += n.prefix ? ":*" : ":";
      for (int weight = 3; weight >= 0 && n.weights != 0; --weight)
        if (n.accepts(weight)) out += kWeightLetters[weight];
      break;
    case NodeKind::kNot:
      out += '!';
      break;
    case NodeKind::kAnd:
      out += " & ";
      break;
    case NodeKind::kOr:
      out += " | ";
      break;
    case NodeKind::kPhrase:
      out += n.distance == 1 ? " <-> " : fmt::format(" <{}> ", n.distance);
  }
}

}  // namespace

int precedence(NodeKind kind) {
  return kind == NodeKind::kOr ? 1 : kind == NodeKind::kAnd ? 2 : kind == NodeKind::kPhrase ? 3 : 4;
}

// PostgreSQL's checksum, descending as a signed number.
uint32_t lexeme_order(std::string_view text) {
  count_work(kByteWork * text.size());
  return legacy_crc32(text) ^ 0x7fffffff;
}

Status query_too_large() { return resource_exhausted("tsquery is too large"); }

Status check_distance(int64_t distance) {
  if (distance >= 0 && distance <= kDistanceMax) return {};
  return invalid_argument(fmt::format(
      "distance in phrase operator must be an integer value between zero and {} inclusive",
      kDistanceMax));
}

void TsQuery::push(QueryNode node) {
  count_work(kItemWork);
  node.size = 1;
  if (node.kind != NodeKind::kLexeme) node.size += nodes.back().size;
  if (node.kind > NodeKind::kNot) node.size += nodes[left(nodes.size())].size;
  nodes.push_back(std::move(node));
}

TsQuery TsQuery::open(const Datum& query) {
  WireReader in{query.as_bytes()};
  Result<TsQuery> opened = take_binary_query(in);
  CHECK(opened.ok());
  return std::move(*opened);
}

Result<Datum> TsQuery::to_datum() const {
  if (nodes.size() > kQueryNodesMax) return query_too_large();
  Bytes out = big_endian(nodes.size(), 4);
  size_t text_bytes = 0;
  for (auto n = nodes.rbegin(); n != nodes.rend(); ++n) {
    count_work(kItemWork);
    if (n->kind == NodeKind::kLexeme) {
      text_bytes += n->text.size() + 1;
      if (text_bytes > kValueBytesMax || n->text.size() > kLexemeBytesMax) return query_too_large();
      out += {kLexemeTag, static_cast<char>(n->weights), static_cast<char>(n->prefix)};
      out.append(n->text).append(1, '\0');
    } else {
      out += {kOperatorTag, static_cast<char>(n->kind)};
      if (n->kind == NodeKind::kPhrase) out += big_endian(n->distance, 2);
    }
  }
  return Datum::of_bytes(out);
}

std::string TsQuery::to_text() const {
  // What is still to be written, the next at the end.
  struct Step {
    enum { kSubtree, kNode, kClose } what;
    size_t node = 0;
    int bare_from = 0;  // the precedence from which a subtree needs no parentheses
  };
  std::vector<Step> steps;
  if (!empty()) steps.push_back({Step::kSubtree, root()});
  std::string out;
  while (!steps.empty()) {
    count_work(kItemWork);
    const Step step = steps.back();
    steps.pop_back();
    const QueryNode& n = nodes[step.node];
    if (step.what == Step::kClose) {
      out += " )";
    } else if (step.what == Step::kNode || n.kind == NodeKind::kLexeme) {
      put_query_node(n, out);
    } else {
      const int binds = precedence(n.kind);
      if (binds < step.bare_from) {
        out += "( ";
        steps.push_back({Step::kClose});
      }
      steps.push_back({Step::kSubtree, right(step.node), binds + (n.kind == NodeKind::kPhrase)});
      steps.push_back({Step::kNode, step.node});
      if (n.kind != NodeKind::kNot) steps.push_back({Step::kSubtree, left(step.node), binds});
    }
  }
  return out;
}

}  // namespace search

const TypeOps kTsqueryOps = {.input = search::query_input,
                             .output = search::query_output,
                             .receive = search::query_receive,
                             .send = search::query_send,
                             .compare = search::query_compare,
                             .hash = search::query_hash,
                             .to_key = search::query_to_key,
                             .from_key = search::query_from_key};

}  // namespace quorate::sql
