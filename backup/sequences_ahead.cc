#include "backup/sequences_ahead.h"

#include "backup/saved_keys.h"
#include "base/archive.h"
#include "base/ordered_encoding.h"

namespace quorate::backup {
namespace {

// setval(), RESTART and DROP write the row of the holders. Between two versions of that row a
// sequence only advances, so it is enough to look at it just before each.
runtime::Task<Result<Bytes>> furthest_state(const Context* context, Bytes key, Bytes saved,
                                            Timestamp from, Timestamp until,
                                            runtime::CancelToken cancel) {
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const auto defined, co_await define_sequence(context, key, from, cancel));
  if (defined.sequence == nullptr) co_return std::move(saved);
  std::vector<Bytes> keys(1, key);
  keys.push_back(sql::catalog_store::sequence_holders_key(defined.sequence->oid));
  for (Timestamp at = until;;) {
    const auto txn = context->begin_reading(cancel, at);
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(keys, plain));
    if (rows.present(0)) {
      CO_ASSIGN_OR_RETURN(saved, further_state(*defined.sequence, saved, rows.value(0)));
    }
    const Timestamp changed = rows.ts(rows.present(0) ? 1 : 0);
    if (changed <= from) co_return std::move(saved);
    at = changed.prev();
    co_await runtime::yield(*context->env.executor);
  }
}

}  // namespace

runtime::Task<Result<DefinedSequence>> define_sequence(const Context* context, Bytes key,
                                                       Timestamp as_of,
                                                       runtime::CancelToken cancel) {
  BytesView rest = BytesView(key).substr(saved_sequences().start.size());
  sql::Oid oid = 0;
  if (!take_ordered_u32(rest, oid)) co_return corruption("the key of a sequence is too short");
  const txn::ReadOptions plain;
  const auto txn = context->begin_reading(cancel, as_of);
  const std::vector<Bytes> keys(1, sql::catalog_store::descriptor_key(oid));
  CO_ASSIGN_OR_RETURN(const range::RowSet descriptor, co_await txn->get(keys, plain));
  sql::CatalogData catalog;
  if (descriptor.present(0))
    CO_RETURN_IF_ERROR(sql::catalog_store::decode_descriptor(descriptor.value(0), &catalog));
  co_return DefinedSequence{catalog.sequence(oid), descriptor.ts(0)};
}

Result<Bytes> further_state(const sql::SequenceDescriptor& sequence, BytesView earlier,
                            BytesView later) {
  sql::SequenceState state, other;
  RETURN_IF_ERROR(decode(earlier, state));
  RETURN_IF_ERROR(decode(later, other));
  other.last_value = std::clamp(other.last_value, sequence.min, sequence.max);
  if (other.last_value == state.last_value)
    state.is_called |= other.is_called;
  else if ((other.last_value > state.last_value) == (sequence.increment > 0))
    state = other;
  return encode(state);
}

runtime::Task<Result<std::vector<Bytes>>> sequences_ahead(const Context* context,
                                                          const range::RowSet* rows,
                                                          Timestamp as_of,
                                                          runtime::CancelToken cancel) {
  std::vector<Bytes> keys, values;
  for (size_t i = 0; i < rows->size(); ++i) {
    keys.emplace_back(rows->key(i));
    values.emplace_back(rows->value(i));
  }
  if (keys.empty() || context->client.planted.has<"sequences_at_image_time">())
    co_return std::move(values);
  // Its timestamp moves above every block that has been handed out, whatever the clocks say.
  const auto txn = context->begin_reading(cancel);
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet now, co_await txn->get(keys, plain));
  const Timestamp until = txn->read_timestamp();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (now.ts(i) == rows->ts(i)) continue;
    CO_ASSIGN_OR_RETURN(values[i],
                        co_await furthest_state(context, keys[i], values[i], as_of, until, cancel));
    co_await runtime::yield(*context->env.executor);
  }
  co_return std::move(values);
}

}  // namespace quorate::backup
