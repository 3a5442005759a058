// Comparison of parse trees.
#pragma once

struct ProtobufCMessage;

namespace quorate::sql {

// Whether two parts of a parse tree say the same, wherever they stand in the text.
bool same_tree(const ProtobufCMessage* a, const ProtobufCMessage* b);

}  // namespace quorate::sql
