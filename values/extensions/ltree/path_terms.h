// The terms of paths in an inverted index. Frozen: on disk. Each is the hash of:
//
//   "<" and the path's first labels, for each number of them up to 32
//   "=" and the whole path
//   "~" and a label in lower case, for each label
//
// A single path also has an ordered term: its first bytes. An array has the terms of its elements.
#pragma once

#include "values/functions/index/terms.h"

namespace quorate::sql::ltree {

extern const TermOps kPathTerms, kPathArrayTerms;

}  // namespace quorate::sql::ltree
