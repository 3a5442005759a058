#include "sql/parse/lift.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>

namespace quorate::sql {
namespace {

class TreeLifter {
 public:
  TreeLifter(std::string_view sql, const NormalizedText& text, const std::vector<uint32_t>& kept,
             std::pmr::memory_resource* memory)
      : sql_(sql), text_(text), kept_(kept), memory_(memory) {}

  // The literals that became parameters, in their order.
  std::vector<uint32_t> run(PgQuery__Node* statement) {
    Calls calls;
    calls.add_node(statement, false);
    keys_stay_ = calls.key_may_be_repeated();
    visit(statement, false);
    std::vector<uint32_t> out;
    for (const auto& [literal, param] : found_) out.push_back(literal);
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
    for (const auto& [literal, param] : found_) {
      param->number =
          static_cast<int32_t>(std::lower_bound(out.begin(), out.end(), literal) - out.begin()) + 1;
    }
    return out;
  }

 private:
  template <class T>
  T* allocate(void (*init)(T*)) {
    T* out = memory_.allocate_object<T>();
    init(out);
    return out;
  }

  PgQuery__Node* new_node(PgQuery__Node__NodeCase kind) {
    PgQuery__Node* out = allocate(pg_query__node__init);
    out->node_case = kind;
    return out;
  }

  // `shapes`: a constant that stands right here shapes the statement.
  void visit(PgQuery__Node* n, bool shapes) {
    if (n->node_case == PG_QUERY__NODE__NODE__NOT_SET) return;
    if (n->node_case == PG_QUERY__NODE__NODE_A_CONST) {
      if (!shapes) lift(n);
      return;
    }
    // GROUP BY (1, 2) is GROUP BY 1, 2.
    const bool inside = shapes && (n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR ||
                                   n->node_case == PG_QUERY__NODE__NODE_GROUPING_SET);
    const ProtobufCFieldDescriptor* field = protobuf_c_message_descriptor_get_field(
        &pg_query__node__descriptor, static_cast<unsigned>(n->node_case));
    if (field == nullptr || field->type != PROTOBUF_C_TYPE_MESSAGE) return;
    visit_fields(*at<ProtobufCMessage*>(n, field->offset), inside);
  }

  void visit_fields(ProtobufCMessage* m, bool all_shape) {
    const ProtobufCMessageDescriptor& d = *m->descriptor;
    const auto* select = &d == &pg_query__select_stmt__descriptor
                             ? reinterpret_cast<PgQuery__SelectStmt*>(m)
                             : nullptr;
    if (select != nullptr && has_grouping_sets(*select)) return;
    const bool keys_stay = select != nullptr && keys_stay_;
    for (unsigned i = 0; i < d.n_fields; ++i) {
      const ProtobufCFieldDescriptor& f = d.fields[i];
      if (f.type != PROTOBUF_C_TYPE_MESSAGE) continue;
      if (keys_stay && holds_targets_or_keys(f.name)) continue;
      const bool shapes = all_shape || shapes_statement(d, f);
      if (f.label != PROTOBUF_C_LABEL_REPEATED) {
        visit_child(*at<ProtobufCMessage*>(m, f.offset), f, shapes);
        continue;
      }
      const size_t n = *at<size_t>(m, f.quantifier_offset);
      for (size_t k = 0; k < n; ++k)
        visit_child((*at<ProtobufCMessage**>(m, f.offset))[k], f, shapes);
    }
  }

  void visit_child(ProtobufCMessage* child, const ProtobufCFieldDescriptor& f, bool shapes) {
    if (child == nullptr || f.descriptor == &pg_query__infer_clause__descriptor) return;
    if (f.descriptor == &pg_query__node__descriptor)
      visit(reinterpret_cast<PgQuery__Node*>(child), shapes);
    else
      visit_fields(child, false);
  }

  // There a + 1 is null or not depending on whether it equals a key: the literals must stay.
  static bool has_grouping_sets(const PgQuery__SelectStmt& s) {
    return std::any_of(
        s.group_clause, s.group_clause + s.n_group_clause,
        [](const PgQuery__Node* n) { return n->node_case == PG_QUERY__NODE__NODE_GROUPING_SET; });
  }

  static bool holds_keys(std::string_view field) {
    return field == "sort_clause" || field == "group_clause" || field == "distinct_clause" ||
           field == "partition_clause" || field == "order_clause" || field == "agg_order";
  }
  static bool holds_targets_or_keys(std::string_view field) {
    return field == "target_list" || field == "having_clause" || field == "window_clause" ||
           holds_keys(field);
  }

  // The functions that a statement calls. What repeats a volatile key has the key's value, and with
  // parameters for its literals it would not repeat it.
  class Calls {
   public:
    bool key_may_be_repeated() const {
      return key_has_constant_ && std::ranges::any_of(in_keys_, [this](std::string_view name) {
               return counts_.at(name) > 1;
             });
    }
    void add_node(PgQuery__Node* n, bool in_key) {
      if (n->node_case == PG_QUERY__NODE__NODE_A_CONST) {
        key_has_constant_ |= in_key;
        return;
      }
      if (n->node_case == PG_QUERY__NODE__NODE_FUNC_CALL) {
        const std::string_view name =
            n->func_call->funcname[n->func_call->n_funcname - 1]->string->sval;
        ++counts_[name];
        if (in_key) in_keys_.insert(name);
      }
      const ProtobufCFieldDescriptor* field = protobuf_c_message_descriptor_get_field(
          &pg_query__node__descriptor, static_cast<unsigned>(n->node_case));
      if (field != nullptr && field->type == PROTOBUF_C_TYPE_MESSAGE)
        add(*at<ProtobufCMessage*>(n, field->offset), in_key);
    }

   private:
    void add(ProtobufCMessage* m, bool in_key) {
      if (m == nullptr) return;
      const ProtobufCMessageDescriptor& d = *m->descriptor;
      if (&d == &pg_query__node__descriptor)
        return add_node(reinterpret_cast<PgQuery__Node*>(m), in_key);
      // GROUP BY may name any target.
      const bool grouped = &d == &pg_query__select_stmt__descriptor &&
                           reinterpret_cast<PgQuery__SelectStmt*>(m)->n_group_clause > 0;
      for (const ProtobufCFieldDescriptor& f : std::span(d.fields, d.n_fields)) {
        if (f.type != PROTOBUF_C_TYPE_MESSAGE) continue;
        const bool many = f.label == PROTOBUF_C_LABEL_REPEATED;
        const size_t n = many ? *at<size_t>(m, f.quantifier_offset) : 1;
        const bool key =
            in_key ||
            (many && n > 0 &&
             (holds_keys(f.name) || (grouped && f.name == std::string_view("target_list"))));
        for (size_t k = 0; k < n; ++k)
          add(many ? (*at<ProtobufCMessage**>(m, f.offset))[k]
                   : *at<ProtobufCMessage*>(m, f.offset),
              key);
      }
    }

    std::map<std::string_view, size_t> counts_;
    std::set<std::string_view> in_keys_;
    bool key_has_constant_ = false;
  };

  static bool shapes_statement(const ProtobufCMessageDescriptor& in,
                               const ProtobufCFieldDescriptor& f) {
    const std::string_view name = f.name;
    if (&in == &pg_query__select_stmt__descriptor)
      return name == "group_clause" || name == "distinct_clause" || name == "limit_count" ||
             name == "limit_offset";
    return (&in == &pg_query__sort_by__descriptor && name == "node") ||
           (&in == &pg_query__type_name__descriptor && name == "typmods");
  }

  template <class T>
  static T* at(void* message, unsigned offset) {
    return reinterpret_cast<T*>(static_cast<char*>(message) + offset);
  }

  // The literal that a constant at `location` was made of. The grammar takes the signs before a
  // number, and parentheses between, into the constant.
  std::optional<uint32_t> literal_at(int32_t location) const {
    if (location < 0) return std::nullopt;
    size_t at = static_cast<size_t>(location);
    if (at < sql_.size() && sql_[at] == '-') at = sql_.find_first_not_of("-( \t\n\r\f", at);
    auto found =
        std::lower_bound(text_.literals.begin(), text_.literals.end(), at,
                         [](const Literal& l, size_t offset) { return l.offset < offset; });
    if (found == text_.literals.end() || found->offset != at) return std::nullopt;
    return static_cast<uint32_t>(found - text_.literals.begin());
  }

  void lift(PgQuery__Node* n) {
    const PgQuery__AConst& c = *n->a_const;
    const std::optional<uint32_t> literal = literal_at(c.location);
    if (!literal || c.isnull) return;
    if (std::find(kept_.begin(), kept_.end(), *literal) != kept_.end()) return;
    const bool number =
        c.val_case == PG_QUERY__A__CONST__VAL_IVAL || c.val_case == PG_QUERY__A__CONST__VAL_FVAL;
    if (!number && c.val_case != PG_QUERY__A__CONST__VAL_SVAL) return;
    // By the text: -0 has no sign, and the next value has.
    const char* const from = sql_.data() + c.location;
    const char* const to = sql_.data() + text_.literals[*literal].offset;
    const bool negative = number && std::count(from, to, '-') % 2 == 1;
    PgQuery__ParamRef* param = allocate(pg_query__param_ref__init);
    param->location = c.location;
    found_.emplace_back(*literal, param);
    if (!negative) {
      n->node_case = PG_QUERY__NODE__NODE_PARAM_REF;
      n->param_ref = param;
      return;
    }
    PgQuery__AExpr* minus = allocate(pg_query__a__expr__init);
    minus->kind = PG_QUERY__A__EXPR__KIND__AEXPR_OP;
    minus->location = param->location;
    minus->n_name = 1;
    minus->name = memory_.allocate_object<PgQuery__Node*>();
    minus->name[0] = new_node(PG_QUERY__NODE__NODE_STRING);
    minus->name[0]->string = allocate(pg_query__string__init);
    static char sign[] = "-";
    minus->name[0]->string->sval = sign;
    minus->rexpr = new_node(PG_QUERY__NODE__NODE_PARAM_REF);
    minus->rexpr->param_ref = param;
    n->node_case = PG_QUERY__NODE__NODE_A_EXPR;
    n->a_expr = minus;
  }

  const std::string_view sql_;
  const NormalizedText& text_;
  const std::vector<uint32_t>& kept_;
  std::pmr::polymorphic_allocator<> memory_;
  std::vector<std::pair<uint32_t, PgQuery__ParamRef*>> found_;
  bool keys_stay_ = false;
};

}  // namespace

Result<LiftedStatement> lift_literals(std::string_view sql, const NormalizedText& text,
                                      const std::vector<uint32_t>& kept) {
  LiftedStatement out;
  const auto lift = [&](PgQuery__Node* n, std::pmr::memory_resource* memory) {
    out.literals = TreeLifter(sql, text, kept, memory).run(n);
  };
  ASSIGN_OR_RETURN(out.statement, parse_one(sql, lift));
  return out;
}

}  // namespace quorate::sql
