#include "sql/schema/reference_proof.h"

#include "sql/catalog/privileges.h"
#include "sql/exec/write/foreign_keys.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

uint32_t position_in(const TableDescriptor& table, ColumnId id) {
  return static_cast<uint32_t>(std::ranges::find(table.columns, id, &ColumnDescriptor::id) -
                               table.columns.begin());
}

class EachHasParent final : public ReferenceProof {
 public:
  EachHasParent(const BackfillJob* job, const IoContext* io) : ReferenceProof(job, io) {}

 private:
  Status judge_nulls(const Constraint& c, std::span<const Datum> row) const override {
    if (!c.key->match_full) return {};
    return check_match_full(*job_.to, job_.schema, c.key->name, c.columns, row);
  }

  Status add_key(std::span<const Datum> parent, Reference* r) const override {
    const Constraint& c = constraints_[r->constraint];
    return c.codec->encode_search(c.index, parent, &r->keys.emplace_back());
  }

  Status judge(const Reference& r, bool found) const override {
    if (found) return {};
    return violation(r, "insert or update on table \"" + job_.to->name + "\"",
                     "is not present in table \"" + constraints_[r.constraint].parent->name + "\"");
  }
};

// A reference that is broken already does not matter.
class NoneHasDetachedParent final : public ReferenceProof {
 public:
  NoneHasDetachedParent(const BackfillJob* job, const IoContext* io) : ReferenceProof(job, io) {}

 private:
  Status open() override {
    RETURN_IF_ERROR(ReferenceProof::open());
    const CatalogPtr& before = job_.before_detach;
    for (const Constraint& c : constraints_) {
      ASSIGN_OR_RETURN(former_codecs_.emplace_back(),
                       referenced_codec(before, before->table(c.parent->oid), RowCodec::create));
    }
    return {};
  }

  Status judge_nulls(const Constraint&, std::span<const Datum>) const override { return {}; }

  Status add_key(std::span<const Datum> parent, Reference* r) const override {
    const Constraint& c = constraints_[r->constraint];
    Bytes now, former;
    RETURN_IF_ERROR(c.codec->encode_search(c.index, parent, &now));
    RETURN_IF_ERROR(former_codecs_[r->constraint]->encode_search(c.index, parent, &former));
    if (former != now) r->keys.push_back(std::move(former));  // else its partition stays
    return {};
  }

  Status judge(const Reference& r, bool found) const override {
    if (!found) return {};
    return violation(r, "removing partition \"" + job_.detached->name + "\"",
                     "is still referenced from table \"" + job_.to->name + "\"");
  }

  std::vector<std::shared_ptr<const RowCodec>> former_codecs_;  // the parents', by constraint
};

}  // namespace

Result<std::unique_ptr<const ReferenceProof>> ReferenceProof::create(const BackfillJob* job,
                                                                     const IoContext* io) {
  std::unique_ptr<ReferenceProof> proof;
  if (job->detached)
    proof = std::make_unique<NoneHasDetachedParent>(job, io);
  else
    proof = std::make_unique<EachHasParent>(job, io);
  RETURN_IF_ERROR(proof->open());
  return std::unique_ptr<const ReferenceProof>(std::move(proof));
}

Status ReferenceProof::open() {
  const TableDescriptor& child = *job_.to;
  for (const auto& [key, parent] : job_.foreign_keys) {
    Constraint& c = constraints_.emplace_back();
    c.key = &key;
    c.parent = parent;
    ASSIGN_OR_RETURN(c.codec, referenced_codec(job_.catalog, parent, RowCodec::create));
    while (parent->indexes[c.index].id != key.referenced_index) ++c.index;
    for (ColumnId id : key.columns) c.columns.push_back(position_in(child, id));
    for (const IndexColumn& column : parent->indexes[c.index].columns) {
      size_t k = 0;
      while (key.referenced_columns[k] != column.column) ++k;
      c.index_columns.push_back(c.columns[k]);
      c.conversions.emplace_back(child.columns[c.columns[k]].type,
                                 parent->column(column.column)->type);
    }
  }
  return {};
}

Status ReferenceProof::collect(std::span<const Datum> row, std::vector<Reference>* out) const {
  for (size_t i = 0; i < constraints_.size(); ++i) {
    const Constraint& c = constraints_[i];
    std::vector<Datum> values;
    for (uint32_t p : c.index_columns) values.push_back(row[p]);
    if (std::ranges::any_of(values, &Datum::is_null)) {
      RETURN_IF_ERROR(judge_nulls(c, row));
      continue;
    }
    Reference& r = out->emplace_back();
    r.constraint = i;
    for (uint32_t p : c.columns) r.values.push_back(row[p].own());
    ASSIGN_OR_RETURN(const auto parents, equal_parent_keys(c.conversions, values, io_));
    for (const std::vector<Datum>& parent : parents) RETURN_IF_ERROR(add_key(parent, &r));
  }
  return {};
}

runtime::Task<Status> ReferenceProof::check(txn::Transaction* txn,
                                            std::vector<Reference> references) const {
  // Several rows often refer to one parent.
  std::map<BytesView, bool> found;
  for (const Reference& r : references)
    for (const Bytes& key : r.keys) found.emplace(key, false);
  if (!found.empty()) {
    std::vector<Bytes> keys;
    keys.reserve(found.size());
    for (const auto& entry : found) keys.emplace_back(entry.first);
    const txn::ReadOptions options;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(std::move(keys), options));
    size_t i = 0;
    for (auto& entry : found) entry.second = rows.present(i++);
  }
  const auto exists = [&](const Bytes& key) { return found.at(key); };
  for (const Reference& r : references)
    CO_RETURN_IF_ERROR(judge(r, std::ranges::any_of(r.keys, exists)));
  co_return Status();
}

Status ReferenceProof::violation(const Reference& r, const std::string& action,
                                 const std::string& problem) const {
  const TableDescriptor& child = *job_.to;
  const Constraint& c = constraints_[r.constraint];
  std::string names, texts;
  for (size_t i = 0; i < c.columns.size(); ++i) {
    const ColumnDescriptor& column = child.columns[c.columns[i]];
    names += (i > 0 ? ", " : "") + column.name;
    texts += (i > 0 ? ", " : "") + to_text(column.type, r.values[i], io_);
  }
  const std::string key = may_show(io_, child, 0) ? "Key (" + names + ")=(" + texts + ") " : "Key ";
  return failed_precondition(action + " violates foreign key constraint \"" + c.key->name + "\"",
                             sqlstate::kForeignKeyViolation)
      .with_detail(key + problem + ".")
      .with_table(job_.schema, child.name)
      .with_constraint(c.key->name);
}

}  // namespace quorate::sql
