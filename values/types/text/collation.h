// Collations: in which order text stands, which texts are equal, and which letters have two cases.
// The names are PostgreSQL's; ICU's rules come with the linked library.
//
// Expressions and plans name a collation by its id. That of a built-in collation is its OID. All
// others get a number when this process meets them, so an id is never stored or sent. Collations
// are immutable and are shared by all threads. One that is not built in goes some time after its
// last CollationId (collation_id.h), and a pointer to it is good for as long as that.
//
// Code that compares text asks two questions:
//
//   order_of_collation(id)     null: text is ordered by its bytes
//   equality_of_collation(id)  null: texts are equal only where their bytes are
//
// Collations that order text alike give the same pointer, which compare.h and Type::order take.
#pragma once

#include <atomic>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "values/types/text/letters.h"
#include "values/types/text/text_order.h"
#include "values/types/type.h"

namespace quorate::sql {

// In a database with a linguistic locale the default collation has another id.
inline constexpr Oid kDefaultCollation = 100, kCCollation = 950, kPosixCollation = 951;

enum class CollationProvider : char { kDefault = 'd', kLibc = 'c', kIcu = 'i' };

// What CREATE COLLATION defines. Frozen: on disk.
struct CollationRules {
  CollationProvider provider = CollationProvider::kLibc;
  std::string locale;  // ICU's, or LC_COLLATE
  std::string ctype;   // LC_CTYPE; empty with ICU
  bool deterministic = true;

  // ICU stands in for the locales of libc, so that the order does not depend on the machine.
  TextOrder order() const;
  // What pg_collation.collversion would be now. Empty if the order is that of the bytes.
  std::string version() const;
  // 22023 for a locale that is not known.
  Status check() const;
  friend bool operator==(const CollationRules&, const CollationRules&) = default;
  template <class A>
  void serialize(A& a) {
    a(provider, locale, ctype, deterministic);
  }
};

class Collation {
 public:
  Collation() = default;
  ~Collation();
  Collation(const Collation&) = delete;

  Oid id() const { return id_; }
  Oid oid() const { return oid_; }                   // in pg_collation; 0: it is not there
  const std::string& name() const { return name_; }  // empty unless it is built in
  const CollationRules& rules() const { return rules_; }
  CollationProvider provider() const { return rules_.provider; }
  const std::string& locale() const { return rules_.locale; }

  // See the top of this file.
  const Collation* order() const { return order_; }
  const Collation* equality() const { return equality_; }
  const TextOrder& text_order() const { return text_order_; }
  TextOrder key_order() const;  // the same, for a descriptor

  // Whether the order of plain text is that of the bytes.
  bool by_bytes() const { return text_order_.icu_locale.empty(); }
  int compare(BytesView a, BytesView b) const;  // < 0, 0, > 0
  // Appends bytes that compare as the text does. If the collation is deterministic, they end with
  // the text, which text_of_sort_key() gives back.
  void append_sort_key(BytesView text, Bytes& out) const;
  std::optional<BytesView> text_of_sort_key(BytesView key) const;

  // The collation of a row's field. Any other than a row's collation holds for all fields.
  bool is_of_row() const { return !fields_.empty(); }
  const Collation* field(size_t position) const;  // null: that of the field's type

  Alphabet alphabet() const;
  std::string lower(std::string_view s) const;
  std::string upper(std::string_view s) const;
  std::string capitalized(std::string_view s) const;

 private:
  friend class CollationTable;
  const void* collator() const;

  Oid id_ = 0, oid_ = 0;
  std::string name_;
  CollationRules rules_;
  TextOrder text_order_;
  std::vector<const Collation*> fields_;
  std::vector<CollationId> parts_;  // keeps the fields and the order
  const Collation* order_ = nullptr;
  const Collation* equality_ = nullptr;
  mutable std::atomic<void*> collator_{nullptr};  // ICU's, made at the first use
};

// The built-in ones.
const std::deque<Collation>& all_collations();
// Null where there is none.
const Collation* find_collation(Oid id);
const Collation* find_collation(std::string_view builtin_name);

// One that CREATE COLLATION has made, or with kDefaultCollation the default of a database.
const Collation& defined_collation(Oid oid, const CollationRules& rules);
// Null if it is bytewise.
const Collation* collation_of_order(const TextOrder& order);
// The same collation for a type that folds the case of its text, where LC_CTYPE is C.
Oid with_ascii_letters(Oid id);
Oid without_ascii_letters(Oid id);
// For a row whose fields have these collations, where 0 is that of the field's type. It is 0 if all
// are.
Oid row_collation(std::span<const CollationId> fields);
// How many collations the process holds that are not built in.
size_t made_collations();

bool is_default_collation(Oid id);  // also 0
// Whether it is C or POSIX, in which only ASCII has letters.
bool is_c_locale(std::string_view locale);
// Whether it is C, or names a language in the way of the C library, as "de_DE.UTF-8" does.
bool is_known_libc_locale(std::string_view locale);

inline const Collation* order_of_collation(Oid id) {
  if (id == 0 || id == kDefaultCollation || id == kCCollation) return nullptr;
  const Collation* c = find_collation(id);
  return c == nullptr ? nullptr : c->order();
}
inline const Collation* equality_of_collation(Oid id) {
  const Collation* order = order_of_collation(id);
  return order == nullptr ? nullptr : order->equality();
}
// The letters whose case citext and trigrams fold. `order` may be null.
inline Alphabet folding_of(const Collation* order) {
  return order != nullptr && order->text_order().ascii_letters ? Alphabet::kAscii
                                                               : Alphabet::kUnicode;
}
// The type of a key by which rows are grouped, joined or told apart.
inline Type key_type_of(Type type, Oid collation) {
  type.order = equality_of_collation(collation);
  return type;
}

}  // namespace quorate::sql
