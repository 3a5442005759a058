#include "range/store/births.h"

#include "base/archive.h"

namespace quorate::range {
namespace {

Bytes birth_key(RangeId range) { return "birth/" + range.to_string(); }

}  // namespace

Births::Births(storage::LogStore& log) : log_(log) {
  for (RangeId range : log_.ranges()) {
    // One that can't be read stops the start of its replica.
    if (const Result<BirthRecord> birth = of(range); birth.ok()) link(range, *birth);
  }
}

Result<BirthRecord> Births::of(RangeId range) const {
  BirthRecord birth;
  if (const Bytes kept = log_.local(birth_key(range)); !kept.empty())
    RETURN_IF_ERROR(decode(kept, birth));
  return birth;
}

void Births::put(RangeId range, const BirthRecord& birth) {
  unlink(range);
  log_.put_local(birth_key(range), encode(birth));
  link(range, birth);
}

void Births::remove(RangeId range) {
  unlink(range);
  log_.put_local(birth_key(range), "");
}

std::vector<std::pair<RangeId, BirthRecord>> Births::children_of(RangeId parent) const {
  std::vector<std::pair<RangeId, BirthRecord>> out;
  for (auto it = children_.lower_bound({parent, RangeId()});
       it != children_.end() && it->first == parent; ++it) {
    Result<BirthRecord> birth = of(it->second);
    CHECK(birth.ok() && birth->parent == parent);
    out.emplace_back(it->second, std::move(*birth));
  }
  return out;
}

void Births::link(RangeId range, const BirthRecord& birth) {
  if (birth.parent && birth.parent_index != kNeverBorn) children_.emplace(birth.parent, range);
}

void Births::unlink(RangeId range) {
  if (const Result<BirthRecord> birth = of(range); birth.ok())
    children_.erase({birth->parent, range});
}

}  // namespace quorate::range
