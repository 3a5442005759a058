// A statement's tree with parameters in the place of its literals, so that texts which differ in
// them alone share a plan.
//
// Left as they are: literals that shape the statement (ordinals in ORDER BY, GROUP BY and DISTINCT
// ON, LIMIT and OFFSET, modifiers of types, the target of ON CONFLICT) and those that the grammar keeps no constant of.
#pragma once

#include "sql/parse/normalize.h"
#include "sql/parse/parse.h"

namespace quorate::sql {

struct LiftedStatement {
  ParsedStatement statement;       // its locations are those of the text as it was written
  std::vector<uint32_t> literals;  // in NormalizedText::literals, ascending: $1 is the first
};

// `sql`: one statement, of which normalize() made `text`. `kept`: further literals to leave.
Result<LiftedStatement> lift_literals(std::string_view sql, const NormalizedText& text,
                                      const std::vector<uint32_t>& kept = {});

}  // namespace quorate::sql
