// Collations: in which order text stands, and which letters have two cases. The names are
// PostgreSQL's; ICU's rules come with the linked library.
//
// All are deterministic: texts are equal only where their bytes are. So equality, hashes and keys
// don't depend on a collation, and "C", the order of bytes, stays that of every index.
#pragma once

#include <atomic>
#include <deque>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "values/types/letters.h"
#include "values/types/type.h"

namespace quorate::sql {

inline constexpr Oid kDefaultCollation = 100, kCCollation = 950, kPosixCollation = 951;
// Of an expression whose parts have different collations: no function that needs one can use it.
inline constexpr Oid kConflictingCollation = ~Oid{0};

enum class CollationProvider : char { kDefault = 'd', kLibc = 'c', kIcu = 'i' };

class Collation {
 public:
  Collation(Oid oid, std::string name, CollationProvider provider, std::string locale)
      : oid_(oid), name_(std::move(name)), provider_(provider), locale_(std::move(locale)) {}
  ~Collation();
  Collation(const Collation&) = delete;

  Oid oid() const { return oid_; }
  const std::string& name() const { return name_; }
  CollationProvider provider() const { return provider_; }
  const std::string& locale() const { return locale_; }  // of pg_collation

  // Whether the order is that of the bytes.
  bool by_bytes() const { return provider_ != CollationProvider::kIcu; }
  int compare(BytesView a, BytesView b) const;  // < 0, 0, > 0
  Alphabet alphabet() const;
  std::string lower(std::string_view s) const;
  std::string upper(std::string_view s) const;
  std::string capitalized(std::string_view s) const;

 private:
  Oid oid_;
  std::string name_;
  CollationProvider provider_;
  std::string locale_;
  mutable std::atomic<void*> collator_{nullptr};  // ICU's, made at the first use
};

const std::deque<Collation>& all_collations();
// nullptr where there is none. They live for ever.
const Collation* find_collation(Oid oid);
const Collation* find_collation(std::string_view name);

// For text in that collation; nullptr where bytes decide.
inline const Collation* order_of_collation(Oid oid) {
  if (oid == 0 || oid == kDefaultCollation || oid == kCCollation) return nullptr;
  const Collation* c = find_collation(oid);
  return c == nullptr || c->by_bytes() ? nullptr : c;
}

}  // namespace quorate::sql
