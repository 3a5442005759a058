// Indexes of trigrams. A term is the hash of a trigram's bytes.
#pragma once

#include "values/functions/index/terms.h"

namespace quorate::sql::pg_trgm {

// Answers =, LIKE, ILIKE, ~, ~*, %, %> and %>>.
extern const TermOps kTrigramTerms;

}  // namespace quorate::sql::pg_trgm
