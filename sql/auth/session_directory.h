// Who is connected to a node, on whichever reactor, or between two. For any reactor.
#pragma once

#include <algorithm>
#include <list>
#include <memory>
#include <optional>

#include "base/shared.h"
#include "sql/catalog/locks/claims.h"

namespace quorate::sql {

class SessionDirectory {
 public:
  struct Entry {
    int32_t pid = 0;
    uint32_t role = 0;  // that logged in
    uint32_t database = 0;
  };
  // Keeps its entry listed. It may outlive the directory.
  using Listing = std::shared_ptr<const Entry>;

  Listing add(Entry entry) {
    const auto entries = entries_->lock();
    const auto at = entries->insert(entries->end(), std::move(entry));
    return Listing(&*at, [all = entries_, at](const Entry*) { all->lock()->erase(at); });
  }
  std::optional<Entry> find(int64_t pid) const {
    const auto entries = entries_->lock();
    const auto at = std::ranges::find(*entries, pid, &Entry::pid);
    return at == entries->end() ? std::nullopt : std::optional(*at);
  }
  template <class Predicate>
  int32_t count(Predicate predicate) const {
    return static_cast<int32_t>(std::ranges::count_if(*entries_->lock(), predicate));
  }
  // Whether the claim is on a database in which a session other than its owner's is.
  bool meets(const locks::Claim& claim) const {
    return count([&claim](const Entry& session) {
             return session.pid != claim.owner.pid &&
                    std::ranges::binary_search(claim.tables, session.database, {},
                                               &TableUse::table);
           }) > 0;
  }

 private:
  // Copies of a directory share them.
  std::shared_ptr<Guarded<std::list<Entry>>> entries_ =
      std::make_shared<Guarded<std::list<Entry>>>();
};

}  // namespace quorate::sql
