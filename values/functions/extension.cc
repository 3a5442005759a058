#include "values/functions/extension.h"

#include <algorithm>

namespace quorate::sql {
namespace {

// PostgreSQL's own functions, operators and types are below it.
constexpr Oid kLeastMemberOid = 10000;

uint64_t extension_bit(const ExtensionInfo& e) {
  return uint64_t{1} << (&e - available_extensions().data());
}

}  // namespace

const ExtensionInfo* find_extension(std::string_view name) {
  const auto all = available_extensions();
  const auto found = std::ranges::find(all, name, &ExtensionInfo::name);
  return found == all.end() ? nullptr : &*found;
}

const ExtensionInfo* extension_of(Oid member) {
  if (member < kLeastMemberOid) return nullptr;
  for (const ExtensionInfo& e : available_extensions()) {
    if (member >= e.first_oid && member <= e.last_oid) return &e;
    for (const ExtensionType& t : e.types)
      if (t.info.oid == member || t.array.oid == member) return &e;
  }
  return nullptr;
}

const SampleMethod* find_sample_method(std::string_view name, Visibility visible) {
  for (const ExtensionInfo& e : available_extensions())
    for (const SampleMethod& method : e.sample_methods)
      if (find_function(method.handler)->name == name && visible.sees(method.handler))
        return &method;
  return nullptr;
}

const TriggerFunction* find_trigger_function(Oid function) {
  if (const ExtensionInfo* extension = extension_of(function))
    for (const TriggerFunction& t : extension->triggers)
      if (t.function == function) return &t;
  return nullptr;
}

void Visibility::add(const ExtensionInfo& extension) { extensions |= extension_bit(extension); }

bool Visibility::sees(Oid member) const {
  const ExtensionInfo* extension = extension_of(member);
  return extension == nullptr ? builtin : (extensions & extension_bit(*extension)) != 0;
}

}  // namespace quorate::sql
