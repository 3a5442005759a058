// Answers a node's reads of attached tables. On the store's reactor, and it outlives those reads.
//
// The first read of a table reads its source, and the first of a moment the newest manifest. It forgets
// both after a minute without a read. So it needs no news of ATTACH or DETACH, and is idle without them.
#pragma once

#include "backup/context.h"
#include "txn/read/attached_rows.h"

namespace quorate::backup {

class AttachedTable;
class BlockCache;
struct AttachedMoment;

class AttachedReader final : public txn::AttachedRows {
 public:
  explicit AttachedReader(const Context& context);
  ~AttachedReader();
  AttachedReader(const AttachedReader&) = delete;

  // XX001 for damage; 58P01 if the moment has expired; 55000 if the table has no source.
  runtime::Task<Result<txn::AttachedAnswer>> read(txn::AttachedRead request,
                                                  runtime::CancelToken cancel) override;

 private:
  struct OpenMoment;
  using Token = runtime::CancelToken;
  using TablePtr = std::shared_ptr<const AttachedTable>;
  template <class T>
  struct Kept {
    std::shared_ptr<T> value;
    mutable bool used = true;  // since the last sweep
  };

  runtime::Task<Result<txn::AttachedAnswer>> answer(const txn::AttachedRead* request, Token cancel);
  runtime::Task<Result<txn::AttachedAnswer>> read_table(TablePtr table,
                                                        const txn::AttachedRead* request,
                                                        Token cancel);
  runtime::Task<Result<TablePtr>> table(TableId storage, std::optional<Timestamp> as_of,
                                        Token cancel);
  runtime::Task<Result<std::shared_ptr<OpenMoment>>> open(const AttachedMoment* moment,
                                                          Token cancel);
  void start_sweeping();
  runtime::Task<void> sweep();

  const Context& context_;
  Counter& fetched_;
  std::weak_ptr<BlockCache> cache_;  // it goes with the last open moment
  std::map<TableId, Kept<const AttachedTable>> tables_;
  std::map<Bytes, Kept<OpenMoment>> moments_;  // by the encoded AttachedMoment
  runtime::TaskScope sweeper_;
};

}  // namespace quorate::backup
