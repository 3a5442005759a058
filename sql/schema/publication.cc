#include "sql/schema/publication.h"

#include "base/mark.h"
#include "runtime/sync.h"
#include "sql/schema/locked_change.h"

namespace quorate::sql {

using runtime::Task;

bool may_repeat(const Status& s) {
  return s.code() == StatusCode::kAborted || s.code() == StatusCode::kUnavailable;
}

Task<Status> pause_before_retry(const DdlContext& c) {
  return runtime::sleep_for(*c.manager->client().env().executor, std::chrono::milliseconds(5),
                            c.cancel);
}

Task<Result<uint64_t>> publish(DdlContext* c, CatalogStep step) {
  for (;;) {
    auto txn = c->manager->client().begin({.lock_timeout_ms = c->lock_timeout_ms});
    txn->set_cancel(c->cancel);
    txn->begin_statement();
    CatalogWriter writer(txn.get(), *c->manager);
    const size_t notices = c->notices.size();
    Status s = co_await step_under_locks(&step, &writer, c);
    if (s.ok()) s = writer.seal();
    if (!s.ok()) {
      co_await txn->rollback();
      c->notices.resize(notices);
      if (!may_repeat(s)) co_return s;
      CO_RETURN_IF_ERROR(co_await pause_before_retry(*c));
      continue;
    }
    const uint64_t made = writer.publishes() ? writer.new_version() : writer.data().version();
    txn->set_deadline({Timestamp::max(), c->fence});
    s = co_await txn->commit();
    if (may_repeat(s)) {
      MARK("sql: a schema change is published again");
      c->notices.resize(notices);
      CO_RETURN_IF_ERROR(co_await pause_before_retry(*c));
      continue;
    }
    if (!s.ok()) co_return s;
    // The version stands, also if this node can't read it just now.
    c->published = made;
    (void)co_await c->manager->announce(made);
    co_return made;
  }
}

}  // namespace quorate::sql
