#include "sql/analyze/view_members.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "fmt/format.h"
#include "sql/analyze/analyzer.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/stored_names.h"

namespace quorate::sql {
namespace {

// One place of the text that names a member, or whose syntax implies one.
struct MemberUse {
  const EditedView& v;
  Oid member;
  size_t at;  // its first token

  void edit(const PgQuery__FuncCall& f) const {
    if (find_operator(member) != nullptr) return;  // the call behind ESCAPE or SIMILAR TO
    std::string name =
        with_type_names(stored_qualifier(member) + string_of(f.funcname[f.n_funcname - 1]) + "(");
    name.pop_back();
    size_t end = at + 1;
    while (end < v.tokens.size() && v.tokens[end].kind == '.') end += 2;
    put(end, name);
  }

  void edit(const PgQuery__RangeTableSample& s) const {
    PgQuery__FuncCall handler = PG_QUERY__FUNC_CALL__INIT;
    handler.funcname = s.method;
    handler.n_funcname = s.n_method;
    edit(handler);
  }

  void edit(const PgQuery__SubLink& s) const {
    if (s.testexpr == nullptr) return;
    if (s.n_oper_name > 0) {
      put(operator_end(), shown(string_of(s.oper_name[s.n_oper_name - 1])));
    } else if (is_hidden()) {
      put(operator_end(), in_as_operator());
    }
  }

  void edit(const PgQuery__AExpr& e) const {
    const std::string name = string_of(e.name[e.n_name - 1]);
    switch (e.kind) {
      case PG_QUERY__A__EXPR__KIND__AEXPR_OP:
        if (begins_with(PG_QUERY__TOKEN__OPERATOR) != is_hidden()) v.brackets.enclose(e);
        return put(operator_end(), shown(name));
      case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
      case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL:
        return put(operator_end(), shown(name));
      case PG_QUERY__A__EXPR__KIND__AEXPR_LIKE:
      case PG_QUERY__A__EXPR__KIND__AEXPR_ILIKE:
      case PG_QUERY__A__EXPR__KIND__AEXPR_SIMILAR:
        if (is_hidden()) pattern(e, name);
        return;
      case PG_QUERY__A__EXPR__KIND__AEXPR_IN:
        if (is_hidden()) in_list();
        return;
      default:
        if (is_hidden() && name.find("BETWEEN") != name.npos) between(e);
    }
  }

 private:
  bool begins_with(int token) const { return v.tokens[at].kind == token; }
  bool is_negated() const {
    return begins_with(PG_QUERY__TOKEN__NOT) || begins_with(PG_QUERY__TOKEN__NOT_LA);
  }

  std::string shown(std::string_view name) const {
    return with_type_names(qualified_operator(stored_qualifier(member), name));
  }

  bool is_hidden() const {
    const OperatorInfo* op = find_operator(member);
    return op != nullptr && shown(op->name) != op->name;
  }

  size_t operator_end() const {
    if (begins_with(PG_QUERY__TOKEN__OPERATOR)) return closing_parenthesis(v.tokens, at + 1) + 1;
    return at + (is_negated() ? 2 : 1);
  }

  size_t end_of(const Node* n, size_t begin) const {
    return expression_end(v.sql, v.tokens, begin, n);
  }

  void put(size_t end, const std::string& text) const {
    const auto gap = [&](size_t next, size_t neighbour) {
      return next < v.tokens.size() && v.tokens[neighbour].kind != '(' &&
                     v.tokens[next - 1].end == v.tokens[next].start
                 ? " "
                 : "";
    };
    for (size_t i = at; i < end; ++i) v.words[i].clear();
    v.words[at] = fmt::format("{}{}{}", gap(at, at - 1), text, gap(end, end));
  }

  std::string in_as_operator() const {
    return is_negated() ? shown("<>") + " ALL" : shown("=") + " ANY";
  }

  // For a list of rows the text can't be read back, which is better than another meaning.
  void in_list() const {
    const size_t open = operator_end();
    put(open, in_as_operator());
    v.words[open] = "(ARRAY[";
    v.words[closing_parenthesis(v.tokens, open)] =
        fmt::format("]::{}[])", format_type(find_operator(member)->right));
  }

  void pattern(const PgQuery__AExpr& e, std::string_view name) const {
    const size_t begin =
        operator_end() + (e.kind == PG_QUERY__A__EXPR__KIND__AEXPR_SIMILAR ? 1 : 0);
    put(begin, shown(name));
    if (e.rexpr->node_case != PG_QUERY__NODE__NODE_FUNC_CALL ||
        e.rexpr->func_call->location != e.location)
      return v.brackets.pass_to("", begin, end_of(e.rexpr, begin));
    const PgQuery__FuncCall& implied = *e.rexpr->func_call;
    size_t end = end_of(implied.args[0], begin);
    if (implied.n_args > 1) {
      v.words[end] = ",";  // ESCAPE
      end = end_of(implied.args[1], end + 1);
    }
    v.brackets.pass_to(fmt::format("pg_catalog.{}", string_of(implied.funcname[1])), begin, end);
  }

  // Only citext has the operators, and it compares in lower case.
  void between(const PgQuery__AExpr& e) const {
    constexpr std::string_view kLower = "pg_catalog.lower";
    v.brackets.pass_to(kLower, expression_begin(v.tokens, at, e.lexpr), at);
    size_t begin = operator_end();
    const int word = v.tokens[begin].kind;
    if (word == PG_QUERY__TOKEN__SYMMETRIC || word == PG_QUERY__TOKEN__ASYMMETRIC) ++begin;
    for (const Node* bound : std::span(e.rexpr->list->items, 2)) {
      const size_t end = end_of(bound, begin);
      v.brackets.pass_to(kLower, begin, end);
      begin = end + 1;
    }
  }
};

template <class T>
void edit_member_use(const EditedView& v, const ProtobufCMessage& m) {
  const auto& node = *reinterpret_cast<const T*>(&m);
  const auto bound = v.names.constants.find(node.location);
  if (bound == v.names.constants.end() || bound->second.type != kExtensionCall) return;
  if (const Oid member = member_named_by(bound->second))
    MemberUse{v, member, token_at_location(v.tokens, node.location)}.edit(node);
}

}  // namespace

void qualify_member(const EditedView& view, const ProtobufCMessage& node) {
  if (node.descriptor == &pg_query__func_call__descriptor)
    edit_member_use<PgQuery__FuncCall>(view, node);
  if (node.descriptor == &pg_query__a__expr__descriptor)
    edit_member_use<PgQuery__AExpr>(view, node);
  if (node.descriptor == &pg_query__range_table_sample__descriptor)
    edit_member_use<PgQuery__RangeTableSample>(view, node);
  if (node.descriptor == &pg_query__sub_link__descriptor)
    edit_member_use<PgQuery__SubLink>(view, node);
}

}  // namespace quorate::sql
