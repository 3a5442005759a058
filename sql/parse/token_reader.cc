#include "sql/parse/token_reader.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {

bool TokenReader::at_end() const { return at_ == tokens_.size() || is(PG_QUERY__TOKEN__ASCII_59); }

bool TokenReader::take_identifier() {
  return advance_if(is(PG_QUERY__TOKEN__IDENT) || is(PG_QUERY__TOKEN__UIDENT) ||
                    (!at_end() && tokens_[at_].is_keyword));
}

bool skip_qualified_name(TokenReader& in) {
  do {
    if (!in.take_identifier()) return false;
  } while (in.take(PG_QUERY__TOKEN__ASCII_46));
  return true;
}

// The grammar knows the reserved words, the escapes and how long a name may be.
Result<QualifiedName> read_qualified_name(TokenReader& in) {
  constexpr std::string_view kPrefix = "TABLE ";
  const size_t begin = in.position();
  if (!skip_qualified_name(in)) return in.unexpected();
  const Result<ParsedStatement> parsed =
      parse_one(std::string(kPrefix).append(in.text_since(begin)), nullptr);
  if (!parsed.ok()) return in.placed(parsed.status(), begin, kPrefix.size());
  const PgQuery__RangeVar& name = *parsed->node()->select_stmt->from_clause[0]->range_var;
  const auto part = [](const char* text) { return std::string(text != nullptr ? text : ""); };
  return QualifiedName{part(name.catalogname), part(name.schemaname), part(name.relname), begin};
}

}  // namespace quorate::sql
