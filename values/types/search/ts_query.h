// tsquery: a tree of operators over lexemes.
//
// A Datum holds the binary form (frozen, it is on disk): 4 bytes for the number of nodes, then each
// node before its right and its left operand.
//
//   lexeme     1, its weights, 1 if it is a prefix, its text, a zero byte
//   operator   2, its NodeKind, and for a phrase 2 bytes of distance
#pragma once

#include "values/types/search/ts_vector.h"

namespace quorate::sql::search {

inline constexpr int kDistanceMax = 16384;
inline constexpr size_t kQueryNodesMax = 1 << 20;

enum class NodeKind : uint8_t { kLexeme, kNot, kAnd, kOr, kPhrase };

struct QueryNode {
  NodeKind kind = NodeKind::kLexeme;
  int16_t distance = 0;  // of a phrase
  std::string text = {};
  uint8_t weights = 0;  // 1 << weight for each that matches; 0: all
  bool prefix = false;
  size_t size = 1;  // of its subtree

  bool accepts(int weight) const { return weights == 0 || (weights >> weight & 1) != 0; }
};

// The nodes stand in postfix order, so a loop with a stack can evaluate them. A tree may be as deep
// as it is large. The empty query matches nothing.
struct TsQuery {
  std::vector<QueryNode> nodes;

  static TsQuery open(const Datum& query);
  // 54000 beyond kValueBytesMax or kQueryNodesMax.
  Result<Datum> to_datum() const;
  std::string to_text() const;

  bool empty() const { return nodes.empty(); }
  size_t root() const { return nodes.size() - 1; }
  size_t right(size_t node) const { return node - 1; }  // also the operand of kNot
  size_t left(size_t node) const { return node - 1 - nodes[node - 1].size; }
  // An operator takes the last one or two subtrees.
  void push(QueryNode node);
};

// How tightly it binds.
int precedence(NodeKind kind);
// Lexemes of queries are ordered by this number first, and then by their bytes.
uint32_t lexeme_order(std::string_view text);
Status query_too_large();
// 22023 outside of 0 .. kDistanceMax.
Status check_distance(int64_t distance);

}  // namespace quorate::sql::search
