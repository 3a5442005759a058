#include "sql/analyze/normal/sources.h"

#include <algorithm>

#include "base/stack.h"
#include "base/work_meter.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

using NameSet = std::set<std::string>;

std::string unique_name(const std::string& wish,
                        const std::function<bool(const std::string&)>& taken) {
  constexpr size_t kNameBytes = 63;
  std::string name = wish;
  for (int n = 1; taken(name); ++n) {
    count_work(kCallWork);
    const std::string suffix = fmt::format("_{}", n);
    size_t size = std::min(wish.size(), kNameBytes - suffix.size());
    while ((wish[size] & 0xc0) == 0x80) --size;
    name = wish.substr(0, size) + suffix;
  }
  return name;
}

// What a further column of the source can't be called.
NameSet taken_names(const Source& source, NameSet taken) {
  for (const Column& c : source.columns) taken.insert(c.shown);
  for (const Source* join = source.join; join != nullptr; join = join->join) {
    count_work(kByteWork * join->columns.size());
    for (const Column& c : join->columns)
      if (c.merged()) taken.insert(c.shown);
  }
  return taken;
}

void give_name(Column& c, const std::string& wish, NameSet* taken) {
  c.shown = unique_name(wish, [&](const std::string& name) { return taken->contains(name); });
  taken->insert(c.shown);
}

// The columns of USING have one name on both sides. If one of them can only be named without a
// table, all must be unique in the query: then they are the result.
NameSet name_merged_columns(std::list<Source>& sources) {
  const bool unique = std::ranges::any_of(sources, [](const Source& s) {
    return s.is_unnamed_join() && std::ranges::count(s.columns, nullptr, &Column::same) > 0;
  });
  NameSet reserved;
  const std::function<void(const Source*)> name_below = [&](const Source* parent) {
    check_stack();
    count_work(kByteWork * sources.size());
    for (Source& join : sources) {
      if (join.join != parent || join.kind != Source::Kind::kJoin) continue;
      NameSet taken = taken_names(join, reserved);
      for (Column& c : join.columns) {
        if (c.merged() && c.shown.empty()) {
          give_name(c, c.written, &taken);
          if (unique) reserved.insert(c.shown);
        }
        for (Column* side : {c.left, c.right})
          if (side != nullptr && (c.merged() || !join.aliased)) side->shown = c.shown;
      }
      name_below(&join);
    }
  };
  name_below(nullptr);
  return reserved;
}

void name_columns(Source& source, const NameSet& reserved) {
  NameSet taken = taken_names(source, reserved);
  for (const bool newer : {false, true}) {
    for (Column& c : source.columns) {
      if (c.written.empty() != newer) continue;
      if (source.kind == Source::Kind::kJoin) c.own = (c.left != nullptr ? c.left : c.right)->shown;
      if (source.is_unnamed_join()) c.shown = c.own;
      if (c.shown.empty()) give_name(c, c.aliased ? c.written : c.own, &taken);
      source.lists_columns |= c.shown != c.own;
    }
  }
}

}  // namespace

Column* Source::find(const std::string& written_name) {
  count_work(kByteWork * columns.size());
  const auto found = std::ranges::find(columns, written_name, &Column::written);
  return found != columns.end() ? &*found : nullptr;
}

std::string Source::column_list() const {
  Texts names;
  for (const Column& c : columns) names.push_back(quoted_identifier(c.shown));
  return names.empty() ? "" : fmt::format("({})", joined(names));
}

std::string Source::alias_clause() const {
  if (!aliased && !lists_columns && shown == own) return "";
  return fmt::format(" {}{}", quoted_identifier(shown), lists_columns ? column_list() : "");
}

void Level::choose_names() {
  const auto taken = [this](const std::string& name) {
    for (const Level* level = this; level != nullptr; level = level->parent)
      if (level->shown_names.contains(name)) return true;
    return false;
  };
  const NameSet reserved = name_merged_columns(sources);
  for (Source& s : sources) {
    name_columns(s, reserved);
    if (s.is_unnamed_join()) continue;
    s.shown = unique_name(s.aliased ? s.written : s.own, taken);
    shown_names.insert(s.shown);
  }
}

}  // namespace quorate::sql::normal
