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

}  // namespace quorate::sql
