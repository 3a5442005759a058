#include "sql/parse/spans.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

// None of these keywords can be an alias without AS.
bool ends_output(std::span<const ScannedToken> tokens, size_t at) {
  const int before = tokens[at - 1].kind;
  if (tokens[at].is_keyword && (before == PG_QUERY__TOKEN__AS || before == '.')) return false;
  switch (tokens[at].kind) {
    case PG_QUERY__TOKEN__FROM:
      return before != PG_QUERY__TOKEN__DISTINCT || (tokens[at - 2].kind != PG_QUERY__TOKEN__IS &&
                                                     tokens[at - 2].kind != PG_QUERY__TOKEN__NOT);
    case PG_QUERY__TOKEN__GROUP_P:
      return at + 1 == tokens.size() || tokens[at + 1].kind != '(';  // else WITHIN GROUP
    case PG_QUERY__TOKEN__FOR:
      return before != PG_QUERY__TOKEN__COLLATION;
    case ',':
    case ')':
    case ';':
    case PG_QUERY__TOKEN__WHERE:
    case PG_QUERY__TOKEN__HAVING:
    case PG_QUERY__TOKEN__WINDOW:
    case PG_QUERY__TOKEN__UNION:
    case PG_QUERY__TOKEN__INTERSECT:
    case PG_QUERY__TOKEN__EXCEPT:
    case PG_QUERY__TOKEN__ORDER:
    case PG_QUERY__TOKEN__LIMIT:
    case PG_QUERY__TOKEN__OFFSET:
    case PG_QUERY__TOKEN__FETCH:
    case PG_QUERY__TOKEN__ON:
    case PG_QUERY__TOKEN__RETURNING:
      return true;
    default:
      return false;
  }
}

int depth_change(const ScannedToken& t) {
  return (t.kind == '(' || t.kind == '[') - (t.kind == ')' || t.kind == ']');
}

struct TreeExtent {
  int32_t first = INT32_MAX, last = 0;  // locations
  size_t messages = 0;
};

TreeExtent extent_of(const PgQuery__Node* n) {
  TreeExtent out;
  visit_messages(&n->base, [&](const ProtobufCMessage* m) {
    count_work(kCallWork);
    ++out.messages;
    for (const auto& f : std::span(m->descriptor->fields, m->descriptor->n_fields)) {
      if (f.type != PROTOBUF_C_TYPE_INT32 || f.name != std::string_view("location")) continue;
      const auto at =
          *reinterpret_cast<const int32_t*>(reinterpret_cast<const char*>(m) + f.offset);
      if (at > 0) out.first = std::min(out.first, at);
      out.last = std::max(out.last, at);
    }
  });
  return out;
}

}  // namespace

void visit_messages(const ProtobufCMessage* m,
                    const std::function<void(const ProtobufCMessage*)>& visit) {
  if (m == nullptr) return;
  visit(m);
  const char* base = reinterpret_cast<const char*>(m);
  for (unsigned i = 0; i < m->descriptor->n_fields; ++i) {
    const ProtobufCFieldDescriptor& f = m->descriptor->fields[i];
    if (f.type != PROTOBUF_C_TYPE_MESSAGE) continue;
    const void *field = base + f.offset, *quantifier = base + f.quantifier_offset;
    if (f.label == PROTOBUF_C_LABEL_REPEATED) {
      for (size_t k = 0; k < *static_cast<const size_t*>(quantifier); ++k)
        visit_messages((*static_cast<ProtobufCMessage** const*>(field))[k], visit);
    } else if ((f.flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
               *static_cast<const uint32_t*>(quantifier) == f.id) {
      visit_messages(*static_cast<ProtobufCMessage* const*>(field), visit);
    }
  }
}

int32_t first_location(const PgQuery__Node* n) { return extent_of(n).first; }

size_t token_at_location(std::span<const ScannedToken> tokens, int32_t location) {
  const auto at =
      std::ranges::lower_bound(tokens, static_cast<size_t>(location), {}, &ScannedToken::start);
  CHECK(at != tokens.end());
  return static_cast<size_t>(at - tokens.begin());
}

size_t closing_parenthesis(std::span<const ScannedToken> tokens, size_t open) {
  size_t at = open;
  for (int depth = 1; depth > 0 && at + 1 < tokens.size();) depth += depth_change(tokens[++at]);
  return at;
}

size_t output_end(std::span<const ScannedToken> tokens, size_t begin) {
  size_t at = begin;
  for (int depth = 0; at < tokens.size() && (depth > 0 || !ends_output(tokens, at)); ++at)
    depth += depth_change(tokens[at]);
  return at;
}

size_t expression_begin(std::span<const ScannedToken> tokens, size_t end, const PgQuery__Node* n) {
  const size_t first = token_at_location(tokens, first_location(n));
  size_t at = end;
  for (int depth = 0; at > first || depth < 0;) depth += depth_change(tokens[--at]);
  return at;
}

// A tree has no end locations, so the grammar is asked: this is the longest run of tokens that gives a tree of the same size.
size_t expression_end(std::string_view sql, std::span<const ScannedToken> tokens, size_t begin,
                      const PgQuery__Node* n) {
  constexpr size_t kWordsWithoutNode = 4;  // WITHOUT TIME ZONE
  const TreeExtent wanted = extent_of(n);
  size_t end = 0;
  int depth = 0;
  for (size_t at = begin; at < tokens.size() && (end == 0 || at < end + kWordsWithoutNode); ++at) {
    if ((depth += depth_change(tokens[at])) < 0) break;
    if (depth > 0 || tokens[at].start < static_cast<size_t>(wanted.last)) continue;
    const std::string text(sql.substr(tokens[begin].start, tokens[at].end - tokens[begin].start));
    const auto parsed = parse("SELECT (" + text + ")::int");
    if (!parsed.ok()) continue;
    const PgQuery__Node* cast =
        parsed->front().node()->select_stmt->target_list[0]->res_target->val;
    if (extent_of(cast->type_cast->arg).messages == wanted.messages) end = at + 1;
  }
  CHECK(end != 0);
  return end;
}

}  // namespace quorate::sql
