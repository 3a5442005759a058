// Reads rows by their stored keys: the transaction's own writes first, then the ranges, all of them
// at once. The public members are those of Transaction.
#pragma once

#include "txn/read/guessed_row.h"
#include "txn/read/read_parts.h"

namespace quorate::txn {

class RowGetter {
 public:
  RowGetter(const ReadParts& txn, GuessedRow& guess) : txn_(txn), guess_(guess) {}
  RowGetter(const RowGetter&) = delete;

  runtime::Task<Result<range::RowSet>> get(std::vector<Bytes> keys, ReadOptions options);
  bool try_get(std::span<const Bytes> keys, const ReadOptions& options, range::RowSet* out);
  bool infer_free(std::span<const Bytes> keys, std::span<const Bytes> parents);
  bool has_inferred() const { return has_inferred_; }
  void stop_inferring() { infers_ = false; }

  template <class A>
  void serialize(A& a) {
    a(infers_, has_inferred_);
  }

 private:
  struct Slot;  // of a get over several ranges

  bool try_get_unconfirmed(std::span<const Bytes> keys, const ReadOptions& options,
                           range::RowSet* out);
  bool try_get_in_range(std::span<const Bytes> keys, const ReadOptions& options,
                        range::RowSet* out);
  bool try_guess(std::span<const Bytes> keys, const ReadOptions& options, range::RowSet* out);
  runtime::Task<Result<range::RowSet>> get_one(Bytes key, ReadOptions options);
  runtime::Task<Result<range::RowSet>> get_many(std::vector<Bytes> keys, ReadOptions options);
  runtime::Task<Status> get_round(std::vector<Slot>* slots, const std::vector<Bytes>* keys,
                                  ReadOptions options, int n, size_t keys_max, bool raised);
  bool raised_since(Timestamp at) const {
    return txn_.state.is_serializable() && txn_.read_ts() > at;
  }
  Status note_locked(const range::RowSet& rows, size_t row, const ReadOptions& options) {
    return txn_.locks.note_locked(rows, row, options, txn_.bulk.has_runs());
  }
  bool keeps_rows(const ReadOptions& options) const;  // in LockedRows
  ColumnSet columns_to_ask(const ReadOptions& options) const;
  bool get_kept(std::span<const Bytes> keys, const ReadOptions& options, range::RowSet* out);
  bool is_own(BytesView key) const {
    return txn_.buffer.find(key, txn_.buffer.statement()) != nullptr;
  }
  // Adds the key's row to `out` if no range need be asked for it.
  bool own_row(BytesView key, range::RowSet& out) const;
  // Whether the transaction has written the row, perhaps under a weaker lock than is asked for.
  bool needs_stronger_lock(BytesView key, const ReadOptions& options) const;

  const ReadParts txn_;
  GuessedRow& guess_;
  bool infers_ = true, has_inferred_ = false;
  range::GetResponse got_;  // used again by reads in place
};

}  // namespace quorate::txn
