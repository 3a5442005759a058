#include "range/allocator/intent.h"

#include "base/archive.h"
#include "range/keys.h"

namespace quorate::range {

static Bytes intent_key() { return keys::system_key("placement"); }

runtime::Task<Result<PlacementIntent>> read_intent(SystemKv* system) {
  CO_ASSIGN_OR_RETURN(const SystemKv::Entry entry, co_await system->get(intent_key()));
  PlacementIntent intent;
  if (!entry.value.empty()) CO_RETURN_IF_ERROR(decode(entry.value, intent));
  if (intent.format != PlacementIntent::kFormat)
    co_return corruption("the row `placement` is of a later release");
  intent.written = entry.version;
  co_return std::move(intent);
}

runtime::Task<Status> write_intent(SystemKv* system, PlacementIntent intent) {
  return system->put(intent_key(), encode(intent), intent.written);
}

}  // namespace quorate::range
