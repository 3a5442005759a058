// The collations of this process: the built-in ones, and all others that it has met.
//
// An entry is a function of what it is made from, so it holds for every cluster and every version
// of the catalog. None is removed. There is one for each definition that the process has used, and
// a limited number for rows.
#include <fmt/format.h>
#include <unicode/uloc.h>

#include <algorithm>
#include <map>

#include "base/archive.h"
#include "base/defect.h"
#include "base/shared.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

class CollationTable {
 public:
  static CollationTable& instance() {
    static CollationTable* const table = new CollationTable();  // threads may outlive main()
    return *table;
  }

  const std::deque<Collation>& builtins() const { return builtins_; }

  const Collation* builtin(std::string_view name) const {
    const auto found = builtin_names_.find(name);
    return found != builtin_names_.end() ? found->second : nullptr;
  }

  const Collation* find(Oid id) {
    if (id < kFirstMadeId) {
      const auto found = std::ranges::lower_bound(builtins_, id, {}, &Collation::id);
      return found != builtins_.end() && found->id() == id ? &*found : nullptr;
    }
    if (id == kConflictingCollation) return nullptr;
    // Each comparison of a query comes here, so the lock is taken only for new entries.
    thread_local std::vector<const Collation*> known;
    const size_t at = id - kFirstMadeId;
    if (at >= known.size()) {
      const MutexLock lock(&mutex_);
      while (known.size() < made_.size()) known.push_back(made_[known.size()].get());
    }
    return at < known.size() ? known[at] : nullptr;
  }

  const Collation& defined(Oid oid, const CollationRules& rules, bool ascii_letters) {
    TextOrder text_order = rules.order();
    text_order.ascii_letters = ascii_letters;
    const Collation* const order = of_order(text_order);
    return *intern(fmt::format("d{} {} {}", oid, ascii_letters, encode(rules)), [&](Collation* c) {
      describe(c, oid, rules, order);
      if (const Collation* own = find(oid)) c->name_ = own->name_;
    });
  }

  const Collation* of_order(const TextOrder& order) {
    if (order.is_bytewise()) return nullptr;
    return intern("o" + encode(order), [&](Collation* c) {
      c->text_order_ = order;
      c->order_ = c;
      c->equality_ = !order.deterministic || order.ascii_letters ? c : nullptr;
    });
  }

  // Null if all fields are.
  const Collation* of_row(std::vector<const Collation*> fields) {
    while (!fields.empty() && fields.back() == nullptr) fields.pop_back();
    if (fields.empty()) return nullptr;
    std::vector<const Collation*> orders;
    std::string key = "r";
    bool changes_equality = false;
    for (const Collation* field : fields) {
      orders.push_back(field != nullptr ? field->order() : nullptr);
      changes_equality |= field != nullptr && field->equality() != nullptr;
      key += fmt::format("{} ", field != nullptr ? field->id() : 0);
    }
    const bool is_order = orders == fields;
    const Collation* const order = is_order ? nullptr : of_row(std::move(orders));
    return intern(std::move(key), [&](Collation* c) {
      if (row_fields_ + fields.size() > kRowFieldsMax)
        throw Refusal(
            resource_exhausted("this node has compared rows with too many different collations",
                               sqlstate::kProgramLimitExceeded)
                .with_hint("Restart the node."));
      c->fields_ = fields;
      c->order_ = is_order ? c : order;
      c->equality_ = changes_equality ? c->order_ : nullptr;
      row_fields_ += fields.size();
    });
  }

 private:
  static constexpr Oid kFirstMadeId = 0x8000'0000;
  static constexpr Oid kEnUs = 12338, kEnUsUtf8 = 12339;
  static constexpr Oid kUcsBasic = 12340, kCUtf8 = 12341, kFirstIcu = 12342;
  // Of all collations of rows together.
  static constexpr size_t kRowFieldsMax = 1 << 20;

  CollationTable() {
    using P = CollationProvider;
    add_builtin(kDefaultCollation, "default", {P::kDefault, "", ""});
    add_builtin(kCCollation, "C", {P::kLibc, "C", "C"});
    add_builtin(kPosixCollation, "POSIX", {P::kLibc, "POSIX", "POSIX"});
    // Most installations of PostgreSQL have these, so dumps name them.
    add_builtin(kEnUs, "en_US", {P::kLibc, "en_US.utf8", "en_US.utf8"});
    add_builtin(kEnUsUtf8, "en_US.utf8", {P::kLibc, "en_US.utf8", "en_US.utf8"});
    add_builtin(kUcsBasic, "ucs_basic", {P::kLibc, "C", "C"});
    add_builtin(kCUtf8, "C.utf8", {P::kLibc, "C.utf8", "C.utf8"});
    // The root's rules, then one collation a locale, as initdb makes them.
    Oid oid = kFirstIcu;
    for (int32_t i = -1; i < uloc_countAvailable(); ++i) {
      char tag[ULOC_FULLNAME_CAPACITY];
      UErrorCode error = U_ZERO_ERROR;
      uloc_toLanguageTag(i < 0 ? "" : uloc_getAvailable(i), tag, sizeof tag, 1, &error);
      if (U_SUCCESS(error)) add_builtin(oid++, std::string(tag) + "-x-icu", {P::kIcu, tag, ""});
    }
  }

  static void describe(Collation* c, Oid oid, const CollationRules& rules, const Collation* order) {
    c->oid_ = oid;
    c->rules_ = rules;
    c->order_ = order;
    if (order == nullptr) return;
    c->text_order_ = order->text_order_;
    c->equality_ = order->equality_;
  }

  void add_builtin(Oid oid, std::string name, const CollationRules& rules) {
    Collation& c = builtins_.emplace_back();
    describe(&c, oid, rules, of_order(rules.order()));
    c.id_ = oid;
    c.name_ = std::move(name);
    builtin_names_[c.name_] = &c;
  }

  template <class Fill>
  const Collation* intern(std::string key, Fill fill) {
    const MutexLock lock(&mutex_);
    if (const auto found = by_key_.find(key); found != by_key_.end()) return found->second;
    auto c = std::make_unique<Collation>();
    c->id_ = kFirstMadeId + static_cast<Oid>(made_.size());
    fill(c.get());
    made_.push_back(std::move(c));
    return by_key_[std::move(key)] = made_.back().get();
  }

  std::deque<Collation> builtins_;  // by OID
  std::map<std::string_view, const Collation*> builtin_names_;

  Mutex mutex_;                                   // for all below
  std::vector<std::unique_ptr<Collation>> made_;  // by id
  std::map<std::string, const Collation*> by_key_;
  size_t row_fields_ = 0;
};

const std::deque<Collation>& all_collations() { return CollationTable::instance().builtins(); }

const Collation* find_collation(Oid id) { return CollationTable::instance().find(id); }

const Collation* find_collation(std::string_view builtin_name) {
  return CollationTable::instance().builtin(builtin_name);
}

const Collation& defined_collation(Oid oid, const CollationRules& rules) {
  // Each statement asks for its database's.
  thread_local const Collation* last = nullptr;
  if (last == nullptr || last->oid() != oid || last->rules() != rules)
    last = &CollationTable::instance().defined(oid, rules, false);
  return *last;
}

const Collation* collation_of_order(const TextOrder& order) {
  if (order.is_bytewise()) return nullptr;
  // Plans ask again and again for the same one.
  thread_local const Collation* last = nullptr;
  if (last == nullptr || last->text_order() != order)
    last = CollationTable::instance().of_order(order);
  return last;
}

Oid with_ascii_letters(Oid id) {
  const Collation* c = find_collation(id);
  if (c == nullptr || c->is_of_row()) return id;
  return CollationTable::instance().defined(c->oid(), c->rules(), true).id();
}

Oid without_ascii_letters(Oid id) {
  const Collation* c = order_of_collation(id) != nullptr ? find_collation(id) : nullptr;
  if (c == nullptr || !c->text_order().ascii_letters) return id;
  const Collation* builtin = find_collation(c->oid());
  return builtin != nullptr && builtin->rules() == c->rules()
             ? builtin->id()
             : defined_collation(c->oid(), c->rules()).id();
}

Oid row_collation(std::span<const Oid> fields) {
  const auto is_plain = [](Oid id) { return id == 0 || id == kDefaultCollation; };
  if (std::ranges::all_of(fields, is_plain)) return 0;
  std::vector<const Collation*> found;
  for (const Oid id : fields) found.push_back(is_plain(id) ? nullptr : find_collation(id));
  const Collation* row = CollationTable::instance().of_row(std::move(found));
  return row != nullptr ? row->id() : 0;
}

bool is_default_collation(Oid id) {
  if (id == 0 || id == kDefaultCollation) return true;
  const Collation* c = find_collation(id);
  return c != nullptr && c->oid() == kDefaultCollation;
}

}  // namespace quorate::sql
