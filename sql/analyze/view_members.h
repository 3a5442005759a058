// Writes the functions and operators of extensions in a view's text so that its reader finds them.
#pragma once

#include "sql/analyze/view_calls.h"

struct ProtobufCMessage;

namespace quorate::sql {

struct EditedView {
  std::string_view sql;
  std::span<const ScannedToken> tokens;
  const ViewDefinition& names;
  std::vector<std::string>& words;  // what is printed for each token
  CallBrackets& brackets;
};

// For each node of the parse tree, outer ones first.
void qualify_member(const EditedView& view, const ProtobufCMessage& node);

}  // namespace quorate::sql
