// Computes the entries that rows have in the indexes of a BackfillJob.
#pragma once

#include <map>

#include "sql/schema/backfill.h"

namespace quorate::sql {

class Routines;

class IndexEntries {
 public:
  struct Entry {
    Bytes key, value;
    bool unique = false, is_row = false;
  };

  explicit IndexEntries(std::shared_ptr<const BackfillJob> job);

  // Appends the entries of a row of the job's new table.
  Status add(std::span<const Datum> row, std::vector<Entry>* out) const;
  // The same for a row as it is stored, where the job does not change the rows.
  // `txn` has read it.
  runtime::Task<Status> add_stored(txn::Transaction* txn, const range::RowSet* rows, size_t i,
                                   std::vector<Entry>* out) const;
  runtime::Task<Result<std::map<Bytes, Bytes>>> by_key(txn::Transaction* txn,
                                                       const range::RowSet* rows, size_t i) const;
  // The error for an entry whose key another row has.
  Status duplicate(BytesView key, BytesView value) const;

  const RowCodec& codec() const { return *codec_; }  // of the new table
  EvalContext* context() const { return job_->eval != nullptr ? job_->eval : &plain_context_; }
  Routines* routines() const { return routines_; }  // null unless an index has expressions

 private:
  Status collect(std::span<const Datum> row, std::vector<Entry>* out) const;
  Status collect_terms(size_t index, std::span<const Datum> row, std::vector<Entry>* out) const;

  const std::shared_ptr<const BackfillJob> job_;
  const std::shared_ptr<const RowCodec> codec_;
  Routines* routines_ = nullptr;
  std::vector<uint32_t> columns_needed_;
  mutable std::vector<Datum> decoded_;
  mutable EvalContext plain_context_;  // where nothing is asked of a session
};

}  // namespace quorate::sql
