// CREATE SEQUENCE and ALTER SEQUENCE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {

std::optional<int64_t> DdlAnalyzer::integer(const Node* n) {
  if (n == nullptr) return std::nullopt;
  if (n->node_case == PG_QUERY__NODE__NODE_INTEGER) return n->integer->ival;
  if (n->node_case == PG_QUERY__NODE__NODE_FLOAT) {
    errno = 0;
    char* end = nullptr;
    long long v = std::strtoll(n->float_->fval, &end, 10);
    if (errno == 0 && *end == '\0') return v;
  }
  return std::nullopt;
}

Status DdlAnalyzer::sequence_options(Node* const* options, size_t n, SequenceOptions* out) {
  for (size_t i = 0; i < n; ++i) {
    const PgQuery__DefElem& d = *options[i]->def_elem;
    std::string name = text_of(d.defname);
    auto number = [&](std::optional<int64_t>* to) -> Status {
      *to = integer(d.arg);
      if (*to) return {};
      return a_.fail(sqlstate::kSyntaxError, name + " requires an integer value", d.location);
    };
    if (name == "as") {
      ASSIGN_OR_RETURN(Type t, a_.type_name(*d.arg->type_name));
      if (t.oid != oid::kInt2 && t.oid != oid::kInt4 && t.oid != oid::kInt8)
        return invalid_argument("sequence type must be smallint, integer, or bigint");
      out->type = t.oid;
    } else if (name == "start") {
      RETURN_IF_ERROR(number(&out->start));
    } else if (name == "increment") {
      RETURN_IF_ERROR(number(&out->increment));
    } else if (name == "minvalue") {
      out->no_min = d.arg == nullptr;
      if (d.arg != nullptr) RETURN_IF_ERROR(number(&out->min));
    } else if (name == "maxvalue") {
      out->no_max = d.arg == nullptr;
      if (d.arg != nullptr) RETURN_IF_ERROR(number(&out->max));
    } else if (name == "cache") {
      RETURN_IF_ERROR(number(&out->cache));
    } else if (name == "cycle") {
      out->cycle = d.arg == nullptr || d.arg->boolean->boolval != 0;
    } else if (name == "restart") {
      out->restart_at_start = d.arg == nullptr;
      if (d.arg != nullptr) RETURN_IF_ERROR(number(&out->restart));
    } else if (name == "sequence_name") {
      if (parsed_.tag().ends_with("SEQUENCE"))
        return a_.fail(sqlstate::kSyntaxError, "invalid sequence option SEQUENCE NAME", d.location);
      out->name = name_of_list(d.arg->list->items, d.arg->list->n_items).name;
    } else if (name == "owned_by") {
      const PgQuery__List& l = *d.arg->list;
      if (l.n_items == 1) {
        if (std::string(string_of(l.items[0])) != "none")
          return invalid_argument("invalid OWNED BY option", sqlstate::kSyntaxError)
              .with_hint("Specify OWNED BY table.column or OWNED BY NONE.");
        out->owned_by_none = true;
      } else {
        out->owned_by_table = name_of_list(l.items, l.n_items - 1);
        out->owned_by_column = string_of(l.items[l.n_items - 1]);
      }
    } else {
      return a_.unsupported("the sequence option " + name, d.location);
    }
  }
  return {};
}

Result<CreateSequence> DdlAnalyzer::create_sequence(const PgQuery__CreateSeqStmt& s) {
  CreateSequence out;
  out.name = name_of(*s.sequence);
  RETURN_IF_ERROR(
      place_relation(a_.context(), text_of(s.sequence->relpersistence) == "t", &out.name));
  out.if_not_exists = s.if_not_exists != 0;
  out.options.unlogged = text_of(s.sequence->relpersistence) == "u";
  RETURN_IF_ERROR(sequence_options(s.options, s.n_options, &out.options));
  return out;
}

Result<AlterSequence> DdlAnalyzer::alter_sequence(const PgQuery__AlterSeqStmt& s) {
  AlterSequence out;
  out.name = name_of(*s.sequence);
  out.if_exists = s.missing_ok != 0;
  RETURN_IF_ERROR(sequence_options(s.options, s.n_options, &out.options));
  return out;
}

}  // namespace quorate::sql
