// Where the parts of a parse tree begin and end in their text.
#pragma once

#include <functional>
#include <span>

#include "sql/parse/parse.h"
#include "sql/parse/tokens.h"

struct ProtobufCMessage;

namespace quorate::sql {

// Calls `visit` for a message of a parse tree and all below it.
void visit_messages(const ProtobufCMessage* m,
                    const std::function<void(const ProtobufCMessage*)>& visit);
// The lowest location in the tree, which must have one.
int32_t first_location(const PgQuery__Node* n);

// These take and give positions in the tokens of a text that the grammar accepts.
size_t token_at_location(std::span<const ScannedToken> tokens, int32_t location);
size_t closing_parenthesis(std::span<const ScannedToken> tokens, size_t open);
// The token after an entry of a SELECT or RETURNING list.
size_t output_end(std::span<const ScannedToken> tokens, size_t begin);
// One end of an expression from the other. `end` is the token after it.
size_t expression_begin(std::span<const ScannedToken> tokens, size_t end, const PgQuery__Node* n);
size_t expression_end(std::string_view sql, std::span<const ScannedToken> tokens, size_t begin,
                      const PgQuery__Node* n);

}  // namespace quorate::sql
