#include "runtime/contain.h"

#include "base/memory.h"

namespace quorate::runtime {

Counter& defect_counter(Env& env) {
  return env.metrics->counter("quorate_defects_total",
                              "Statements and background jobs ended by a failed check");
}

Status contain(Env& env, std::string_view work) {
  std::string what = "exception", stack;
  try {
    throw;
  } catch (const Refusal& refusal) {
    env.log.warning("{}; in: {}", refusal.what(), work);
    return refusal.status();
  } catch (const std::bad_alloc&) {
    env.log.warning("out of memory; in: {}", work);
    return out_of_memory();
  } catch (const Defect& d) {
    what = d.what();
    stack = d.stack();
  } catch (const std::exception& e) {
    what = e.what();
  } catch (...) {
  }
  defect_counter(env).add();
  env.log.error("defect: {}; in: {}; stack: {}", what, work, stack);
  return internal_error(what);
}

}  // namespace quorate::runtime
