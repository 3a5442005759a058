// Keys of interleaved tables (docs/decisions/0026). The tables of a group are stored by the value of
// their first key column, the prefix, so that all rows with one prefix lie in one place.
//
//   stored form   11 group prefix table index rest      frozen: on disk
//   index form    12 table index group prefix rest      what SQL sees: an index is one span
//
// group: 4 bytes, of which the lowest bit tells how the prefix is encoded. prefix: a tag, then an
// ordered i64 or ordered bytes (values/types/key_encoding.h). Both forms sort an index alike.
#pragma once

#include <optional>
#include <span>

#include "range/keys.h"

namespace quorate::range::keys {

enum class PrefixType : uint8_t { kInteger = 0, kBytes = 1 };

// Groups whose names have the same hash share ranges, which does no harm. Never zero.
uint32_t group_number(std::string_view name, PrefixType type);
KeySpan group_span(uint32_t group);
// Of the index form.
Bytes interleaved_index_prefix(TableId table, IndexId index, uint32_t group);

inline bool in_index_form(BytesView key) { return key.starts_with(kIndexFormPrefix); }
// These leave other keys as they are. A bound that ends within its prefix keeps its place in the
// order, but loses its table and index.
Bytes stored_key(BytesView key);
Bytes index_form(BytesView key);
void to_index_form(std::span<char> key);
// Like stored_key(), but a key that ends with its prefix goes before all tables of that prefix.
Bytes stored_bound(BytesView key);

// A key of either form up to the end of its prefix; empty where it has no whole one.
BytesView through_prefix(BytesView key);
// Where a table's rows of one prefix are stored. `prefix`: through_prefix() of a stored key.
KeySpan table_section(BytesView prefix, TableId table);

// What a span of the index form holds of one prefix.
struct Section {
  KeySpan stored;
  Bytes prefix;  // through_prefix() of its keys in the index form
};
// The section that holds the near end of `span`, if the bounds tell.
std::optional<Section> first_section(const KeySpan& span, bool reverse);
// The section of `span` with the prefix of a stored key of any table.
Section section_beside(const KeySpan& span, BytesView stored);
// What is left of `span` when `stored_rest` is left of the section.
KeySpan rest_after(const KeySpan& span, const Section& section, const KeySpan& stored_rest,
                   bool reverse);
// Holds all stored keys of `span`, among those of other tables.
KeySpan stored_hull(const KeySpan& span);

}  // namespace quorate::range::keys
