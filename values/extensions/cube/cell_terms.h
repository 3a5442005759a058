// The terms of cubes in an inverted index. Frozen: on disk.
//
// The first one to three dimensions make a space, whose coordinates are rounded like short
// floating-point numbers. The space is halved along each dimension in turn, up to 54 times. A box
// has one ordered term, which names the smallest of these cells that holds it:
//
//   2 bits    the number of dimensions used; 0 for a box without any, or with NaN among them
//   55 bits   the choices that lead to the cell, a 1, and zeros
//
// The cells inside a cell are thus a range of terms around its own.
#pragma once

#include "values/functions/index/terms.h"

namespace quorate::sql::cube {

extern const TermOps kCellTerms;

}  // namespace quorate::sql::cube
