#include "replication/decode/update_order.h"

#include <absl/container/flat_hash_map.h>

namespace quorate::replication {
namespace {

class UpdateOrder {
 public:
  explicit UpdateOrder(std::span<const UniqueMoves> updates)
      : updates_(updates), states_(updates.size()) {}

  std::vector<UpdatePart> make() {
    absl::flat_hash_map<uint32_t, size_t> unknown;
    for (size_t i = 0; i < updates_.size(); ++i) {
      for (const Bytes& key : updates_[i].freed) holders_[key] = i;
      if (updates_[i].unknown_in != 0) ++unknown[updates_[i].unknown_in];
    }
    for (size_t i = 0; i < updates_.size(); ++i)
      if (unknown[updates_[i].unknown_in] > 1) free_early(i);
    for (size_t i = 0; i < updates_.size(); ++i)
      if (!states_[i].reached) add_with_holders(i);
    return std::move(out_);
  }

 private:
  struct State {
    bool reached = false, has_freed = false;
    size_t next_taken = 0;
  };

  void free_early(size_t update) {
    states_[update].has_freed = true;
    out_.push_back({UpdatePart::Kind::kDelete, update});
  }

  // Depth first. A chain may be as long as the list.
  void add_with_holders(size_t first) {
    for (std::vector<size_t> path{first}; !path.empty();) {
      const size_t at = path.back();
      State& state = states_[at];
      state.reached = true;
      if (state.next_taken == updates_[at].taken.size()) {
        out_.push_back(
            {state.has_freed ? UpdatePart::Kind::kInsert : UpdatePart::Kind::kWhole, at});
        state.has_freed = true;
        path.pop_back();
        continue;
      }
      const auto holder = holders_.find(updates_[at].taken[state.next_taken++]);
      if (holder == holders_.end() || states_[holder->second].has_freed) continue;
      if (states_[holder->second].reached)
        free_early(holder->second);
      else
        path.push_back(holder->second);
    }
  }

  const std::span<const UniqueMoves> updates_;
  std::vector<State> states_;
  absl::flat_hash_map<BytesView, size_t> holders_;
  std::vector<UpdatePart> out_;
};

}  // namespace

size_t UniqueMoves::bytes() const {
  size_t sum = sizeof(*this);
  for (const auto* keys : {&freed, &taken})
    for (const Bytes& key : *keys) sum += sizeof(Bytes) + key.size();
  return sum;
}

std::vector<UpdatePart> order_updates(std::span<const UniqueMoves> updates) {
  return UpdateOrder(updates).make();
}

}  // namespace quorate::replication
