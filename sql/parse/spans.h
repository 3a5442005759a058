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
size_t closing_parenthesis(std::span<const ScannedToken> tokens, size_t open);
// The token after an entry of a SELECT or RETURNING list.
size_t output_end(std::span<const ScannedToken> tokens, size_t begin);

}  // namespace quorate::sql
