// ltree: a path of labels. A value is held as its text, "a.b.c". Frozen: on disk.
// The dot sorts before every character of a label, so the bytes have the order of the paths.
#pragma once

#include <absl/container/inlined_vector.h>

#include "values/types/type.h"

namespace quorate::sql::ltree {

inline constexpr Oid kPath = 16204, kPaths = 16205, kPattern = 16206, kPatterns = 16207,
                     kTextQuery = 16208;
inline constexpr size_t kLevelsMax = 65535, kLabelCharactersMax = 255;

using Labels = absl::InlinedVector<std::string_view, 8>;

// The parts of a text between the separators. An empty text has none.
Labels split(std::string_view text, char separator = '.');
// The text from the first to the last of some neighboring labels of one path.
std::string_view joined(std::span<const std::string_view> labels);
// A path is its own ancestor.
bool is_ancestor(std::string_view ancestor, std::string_view path);
// The number of bytes at the start of `text` that a label may have.
size_t label_size(std::string_view text);

Result<Datum> read_path(Type, std::string_view text, const IoContext&);

// --- for the parsers; `rest` is the part of `text` that has not been read ---

size_t position_of(std::string_view text, std::string_view rest);
Status unexpected(std::string_view type, std::string_view text, std::string_view rest);
// The label ends where `rest` begins.
Status check_label_length(std::string_view label, std::string_view text, std::string_view rest);
Status check_levels(std::string_view what, size_t levels);

}  // namespace quorate::sql::ltree
