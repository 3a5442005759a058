// The collations of this process: the built-in ones, and all others that it has met.
//
// An entry is a function of what it is made from, so it holds for every cluster and every version
// of the catalog. Clients can make any number of them, so entries without a reference are removed
// as the table grows (docs/decisions/0092-collations.md).
#include <fmt/format.h>
#include <unicode/uloc.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/archive.h"
#include "base/check.h"
#include "base/defect.h"
#include "base/memory.h"
#include "base/shared.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// The place of a collation that is not built in. Places are used again and never freed. An id has
// the number of its place and of its use, so that the id of a removed entry leads nowhere.
struct CollationPlace {
  std::atomic<Oid> id{0};  // 0: the place is free
  std::atomic<uint32_t> references{0};
  std::unique_ptr<Collation> collation;
  uint32_t uses = 0;
  bool asked_for = false;  // since the last sweep
};

constexpr Oid kPlacesMax = 1 << 22, kPlacesPerBlock = 1 << 8;
constexpr Oid kPlaceUses = CollationId::kFirstMade / kPlacesMax - 1;  // no id is all ones
// Each comparison of a query comes here, so it is read without a lock.
constinit std::array<std::atomic<CollationPlace*>, kPlacesMax / kPlacesPerBlock> place_blocks{};

CollationPlace& place_at(Oid number) {
  CollationPlace* const block =
      place_blocks[number / kPlacesPerBlock].load(std::memory_order_acquire);
  CHECK(block != nullptr);
  return block[number % kPlacesPerBlock];
}

CollationPlace& place_of(Oid id) {
  CollationPlace& place = place_at(id % kPlacesMax);
  CHECK_MSG(place.id.load(std::memory_order_acquire) == id, "nothing has kept this collation");
  return place;
}

// Callers get a pointer or a plain id. Until they have stored it, other threads must not remove it.
const Collation* handed_out(CollationId id) {
  thread_local std::array<CollationId, 16> latest;
  thread_local size_t count = 0;
  const Collation* const collation = place_of(id).collation.get();
  latest[count++ % latest.size()] = std::move(id);
  return collation;
}

}  // namespace

void CollationId::retain() const {
  place_of(id_).references.fetch_add(1, std::memory_order_relaxed);
}

void CollationId::release() const noexcept {
  place_blocks[id_ % kPlacesMax / kPlacesPerBlock]
      .load(std::memory_order_acquire)[id_ % kPlacesPerBlock]
      .references.fetch_sub(1, std::memory_order_release);
}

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
    if (id < CollationId::kFirstMade) {
      const auto found = std::ranges::lower_bound(builtins_, id, {}, &Collation::id);
      return found != builtins_.end() && found->id() == id ? &*found : nullptr;
    }
    return id == kConflictingCollation ? nullptr : place_of(id).collation.get();
  }

  size_t made() {
    const MutexLock lock(&mutex_);
    return by_key_.size();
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
      c->text_order_ = {order.icu_locale, order.deterministic, order.ascii_letters};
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
      c->fields_ = fields;
      for (const Collation* field : fields) keep(c, field);
      keep(c, order);
      c->order_ = is_order ? c : order;
      c->equality_ = changes_equality ? c->order_ : nullptr;
    });
  }

 private:
  static constexpr Oid kEnUs = 12338, kEnUsUtf8 = 12339;
  static constexpr Oid kUcsBasic = 12340, kCUtf8 = 12341, kFirstIcu = 12342;
  // The table grows by at least so much between two sweeps.
  static constexpr size_t kSweepBytesLeast = 2u << 20;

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
    keep(c, order);
  }

  static void keep(Collation* c, const Collation* part) {
    if (part != nullptr && part->id() >= CollationId::kFirstMade)
      c->parts_.emplace_back(part->id());
  }

  // With the table's own, and an allowance for ICU's.
  static size_t bytes_of(const std::string& key, const Collation& c) {
    return 1024 + key.size() + c.fields_.size() * (sizeof(void*) + sizeof(CollationId));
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
    const AllocationLimit::Lifted lifted;  // the table changes in one step that can't fail
    const MutexLock lock(&mutex_);
    auto found = by_key_.find(key);
    if (found == by_key_.end()) {
      if (bytes_ >= sweep_at_) sweep();
      const Oid number = free_place();
      CollationPlace& place = place_at(number);
      const Oid id = CollationId::kFirstMade + place.uses++ % kPlaceUses * kPlacesMax + number;
      place.collation = std::make_unique<Collation>();
      place.collation->id_ = id;
      fill(place.collation.get());
      place.id.store(id, std::memory_order_release);
      bytes_ += bytes_of(key, *place.collation);
      found = by_key_.emplace(std::move(key), id).first;
    }
    place_of(found->second).asked_for = true;
    return handed_out(found->second);
  }

  Oid free_place() {
    if (!free_places_.empty()) {
      const Oid number = free_places_.front();
      free_places_.pop_front();
      return number;
    }
    if (places_ == kPlacesMax) throw OutOfMemory(out_of_memory());  // gigabytes are referred to
    if (places_ % kPlacesPerBlock == 0)
      place_blocks[places_ / kPlacesPerBlock].store(new CollationPlace[kPlacesPerBlock],
                                                    std::memory_order_release);
    return places_++;
  }

  // An entry that was asked for since the last sweep stays, since a statement may have paused with
  // its plain id. What only a removed entry has kept goes with the next sweep.
  void sweep() {
    size_t referred_to = 0;
    std::erase_if(by_key_, [&](const auto& entry) {
      CollationPlace& place = place_of(entry.second);
      const size_t bytes = bytes_of(entry.first, *place.collation);
      const bool is_kept = place.references.load(std::memory_order_acquire) > 0;
      if (is_kept) referred_to += bytes;
      if (std::exchange(place.asked_for, false) || is_kept) return false;
      place.id.store(0, std::memory_order_release);
      place.collation.reset();
      free_places_.push_back(entry.second % kPlacesMax);
      bytes_ -= bytes;
      return true;
    });
    sweep_at_ = bytes_ + std::max(kSweepBytesLeast, referred_to / 4);
  }

  std::deque<Collation> builtins_;  // by OID
  std::map<std::string_view, const Collation*> builtin_names_;

  Mutex mutex_;  // for all below, and for changes of places
  std::map<std::string, Oid> by_key_;
  Oid places_ = 0;
  std::deque<Oid> free_places_;
  size_t bytes_ = 0, sweep_at_ = kSweepBytesLeast;
};

const std::deque<Collation>& all_collations() { return CollationTable::instance().builtins(); }

const Collation* find_collation(Oid id) { return CollationTable::instance().find(id); }

const Collation* find_collation(std::string_view builtin_name) {
  return CollationTable::instance().builtin(builtin_name);
}

const Collation& defined_collation(Oid oid, const CollationRules& rules) {
  // Each statement asks for its database's.
  thread_local CollationId last;
  const Collation* c = last.is_made() ? find_collation(last) : nullptr;
  if (c == nullptr || c->oid() != oid || c->rules() != rules) {
    c = &CollationTable::instance().defined(oid, rules, false);
    last = c->id();
  }
  return *c;
}

const Collation* collation_of_order(const TextOrder& order) {
  if (order.is_bytewise()) return nullptr;
  if (order.collation.is_made()) return find_collation(order.collation);
  // Keys of citext and of trigrams have this order, and nothing else keeps it.
  if (order == TextOrder{.ascii_letters = true}) {
    static const CollationId folded = CollationTable::instance().of_order(order)->id();
    return find_collation(folded);
  }
  return CollationTable::instance().of_order(order);
}

void TextOrder::keep_collation() {
  collation = {};
  if (const Collation* c = collation_of_order(*this)) collation = c->id();
}

TextOrder Collation::key_order() const {
  TextOrder order = text_order_;
  order.keep_collation();
  return order;
}

size_t made_collations() { return CollationTable::instance().made(); }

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

Oid row_collation(std::span<const CollationId> fields) {
  const auto is_plain = [](Oid id) { return id == 0 || id == kDefaultCollation; };
  if (std::ranges::all_of(fields, is_plain)) return 0;
  std::vector<const Collation*> found;
  for (const CollationId& id : fields) found.push_back(is_plain(id) ? nullptr : find_collation(id));
  const Collation* row = CollationTable::instance().of_row(std::move(found));
  return row != nullptr ? row->id() : 0;
}

bool is_default_collation(Oid id) {
  if (id == 0 || id == kDefaultCollation) return true;
  const Collation* c = find_collation(id);
  return c != nullptr && c->oid() == kDefaultCollation;
}

}  // namespace quorate::sql
