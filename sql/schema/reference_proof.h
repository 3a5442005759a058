// The foreign keys of a backfill: each row has its parent or, for DETACH PARTITION, no row has one in
// the partition that leaves.
#pragma once

#include "sql/catalog/key_conversion.h"
#include "sql/schema/backfill.h"

namespace quorate::sql {

class ReferenceProof {
 public:
  struct Reference {
    size_t constraint = 0;      // of the job's foreign keys
    std::vector<Datum> values;  // in the order of the constraint's columns
    std::vector<Bytes> keys;    // to be looked up
  };

  // Both arguments outlive the proof.
  static Result<std::unique_ptr<const ReferenceProof>> create(const BackfillJob* job,
                                                              const IoContext* io);
  virtual ~ReferenceProof() = default;

  // Adds what a row of `job->to` refers to.
  Status collect(std::span<const Datum> row, std::vector<Reference>* out) const;
  // 23503 for the first that breaks its key.
  runtime::Task<Status> check(txn::Transaction* txn, std::vector<Reference> references) const;

 protected:
  struct Constraint {
    const ForeignKeyDescriptor* key = nullptr;
    TablePtr parent;
    std::shared_ptr<const RowCodec> codec;   // the parent's
    size_t index = 0;                        // the referenced one
    std::vector<uint32_t> columns;           // positions in the child, in the constraint's order
    std::vector<uint32_t> index_columns;     // the same, in the index's order
    std::vector<KeyConversion> conversions;  // of `index_columns`
  };

  ReferenceProof(const BackfillJob* job, const IoContext* io) : job_(*job), io_(*io) {}
  virtual Status open();
  // For a row with a null in the key, which refers to nothing.
  virtual Status judge_nulls(const Constraint& constraint, std::span<const Datum> row) const = 0;
  // Adds the key to look up for a parent with these values, if any.
  virtual Status add_key(std::span<const Datum> parent, Reference* reference) const = 0;
  // `found`: one of its keys exists.
  virtual Status judge(const Reference& reference, bool found) const = 0;
  // 23503. The detail is the reference's key, followed by `problem`.
  Status violation(const Reference& reference, const std::string& action,
                   const std::string& problem) const;

  const BackfillJob& job_;
  const IoContext& io_;
  std::vector<Constraint> constraints_;
};

}  // namespace quorate::sql
