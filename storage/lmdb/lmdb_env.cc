#include "storage/lmdb/lmdb_env.h"

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>
#include <lmdb.h>
#include <sys/resource.h>
#include <unistd.h>

#include <charconv>
#include <cstring>
#include <filesystem>
#include <vector>

#include "runtime/memory_pressure.h"
#include "storage/engine_format.h"
#include "storage/lmdb/lmdb_changes.h"
#include "storage/lmdb/lmdb_free_pages.h"
#include "storage/lmdb/lmdb_guard.h"
#include "storage/lmdb/lmdb_holes.h"
#include "storage/lmdb/lmdb_read_ahead.h"
#include "storage/lmdb/lmdb_usage.h"
#include "storage/lmdb/row_block.h"
#include "storage/recent_use.h"
#include "storage/row_weight.h"
#include "storage/write_batch.h"

namespace quorate::storage {
namespace {

// With less than that a write may have been cut short.
constexpr uint64_t kShortWriteBytes = 16u << 20;

// LMDB keeps a value in consecutive pages. Of scattered free pages only so much counts as room, and
// less the larger the values are: what is on its way to the checkpoint must still fit in one piece.
constexpr uint64_t kScatteredBytesMax = 128u << 20, kLargestValuesOnTheWay = 4;
// With more room than this at the file's end, it does not matter how the free pages lie.
constexpr uint64_t kAmpleBytes = uint64_t{1} << 30;

// Free pages that stay in the file however little is written.
constexpr uint64_t kIdleFreeBytes = 4u << 20;
// So much goes back to the file system after one write, at most.
constexpr uint64_t kPunchedBytesMax = 256u << 20;

// Maps of files that may grow.
constexpr uint64_t kMapLeast = uint64_t{1} << 30;
#ifdef __SANITIZE_THREAD__
// ThreadSanitizer leaves a program about 1.5 TiB of addresses, at a place drawn anew each time.
constexpr uint64_t kMapUsual = uint64_t{1} << 36, kMapMost = kMapUsual;
#else
constexpr uint64_t kMapUsual = uint64_t{1} << 40, kMapMost = uint64_t{1} << 46;
#endif

// Twice the device, which may grow while we run. Where the process has a limit of addresses, half
// of that: the rest of it lives there too.
uint64_t map_for(const std::string& path) {
  std::error_code error;
  const std::filesystem::space_info device = std::filesystem::space(path, error);
  uint64_t wanted = kMapUsual;
  if (!error) wanted = std::clamp<uint64_t>(2 * device.capacity, kMapUsual, kMapMost);
  rlimit limit{};
  if (::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
    wanted = std::min<uint64_t>(wanted, limit.rlim_cur / 2);
  return std::max(wanted, kMapLeast) / kMapLeast * kMapLeast;
}

Status lmdb_error(int rc, std::string_view what) {
  if (rc == 0) return Status();
  std::string text = fmt::format("could not {}: {}", what, mdb_strerror(rc));
  switch (rc) {
    case MDB_MAP_FULL:
    case ENOSPC:
    case EDQUOT:
      return resource_exhausted(std::move(text), sqlstate::kDiskFull);
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_PANIC:
    case MDB_VERSION_MISMATCH:
    case MDB_INVALID:
      return corruption(std::move(text));
    case MDB_READERS_FULL:
      return resource_exhausted(std::move(text), sqlstate::kInsufficientResources);
    default:
      return internal_error(std::move(text));
  }
}

MDB_val to_val(BytesView b) { return {b.size(), const_cast<char*>(b.data())}; }
BytesView to_view(const MDB_val& v) { return {static_cast<const char*>(v.mv_data), v.mv_size}; }

// Database 0 is LMDB's own list of free pages, by the transaction that freed them.
template <class Visit>
void visit_free_list(MDB_txn* txn, Visit visit) {
  MDB_cursor* c = nullptr;
  if (mdb_cursor_open(txn, 0, &c) != 0) return;
  for (MDB_val key, list; mdb_cursor_get(c, &key, &list, MDB_NEXT) == 0;)
    visit(FreePages::number_at(to_view(key), 0), to_view(list));
  mdb_cursor_close(c);
}

// The oldest transaction that a reader of any process sees, the caller's own included.
size_t oldest_read(MDB_env* mdb) {
  size_t oldest = SIZE_MAX;
  // "pid thread txnid", with "-" for the id of an idle reader.
  const auto note = [](const char* line, void* out) {
    const std::string_view last =
        std::string_view(line).substr(std::string_view(line).rfind(' ') + 1);
    size_t id = 0;
    if (std::from_chars(last.data(), last.data() + last.size(), id).ec == std::errc())
      *static_cast<size_t*>(out) = std::min(*static_cast<size_t*>(out), id);
    return 0;
  };
  return mdb_reader_list(mdb, note, &oldest) < 0 || oldest == SIZE_MAX ? 0 : oldest;
}

class LmdbEnv;

// A transaction to read, with the cursors that were opened in it and are idle.
struct ReadTxn {
  MDB_txn* txn = nullptr;
  std::vector<MDB_cursor*> idle;
};

// Walks with a cursor that it does not own.
class Walk {
 public:
  explicit Walk(MDB_cursor* c) : cursor_(c) {}
  bool move(MDB_cursor_op op) {
    rc_ = mdb_cursor_get(cursor_, &key_, &value_, op);
    return rc_ == 0;
  }
  bool seek(BytesView key) {
    key_ = to_val(key);
    return key.empty() ? move(MDB_FIRST) : move(MDB_SET_RANGE);
  }
  // Also looks into a block. Gives LMDB's code.
  int find(BytesView key, BytesView& found) {
    if (!seek(key)) return rc_;
    found = value();
    if (!RowBlock::is_block(record())) return this->key() == key ? 0 : MDB_NOTFOUND;
    RowBlock block(record());
    const std::optional<BytesView> row = block.find(key);
    found = row.value_or(BytesView());
    return block.is_damaged() ? MDB_CORRUPTED : row ? 0 : MDB_NOTFOUND;
  }
  int rc() const { return rc_; }
  BytesView key() const { return to_view(key_); }
  BytesView value() const { return to_view(value_); }
  StoredRecord record() const { return {key(), value()}; }
  MDB_cursor* cursor() const { return cursor_; }

 private:
  MDB_cursor* cursor_;
  MDB_val key_{}, value_{};
  int rc_ = MDB_NOTFOUND;
};

class LmdbCursor final : public CheckpointCursor {
 public:
  // `idle` takes the LMDB cursor back; null: it is closed.
  LmdbCursor(const LmdbEnv& env, MDB_cursor* c, std::vector<MDB_cursor*>* idle, Status* status)
      : env_(env), walk_(c), idle_(idle), status_(status) {}
  ~LmdbCursor() override {
    if (idle_ != nullptr) {
      idle_->push_back(walk_.cursor());
    } else {
      mdb_cursor_close(walk_.cursor());
    }
  }
  bool seek(BytesView key) override {
    if (!enter(walk_.seek(key))) return false;
    seeks_.at(walk_.key().data());
    return stand(block_.size() > 0 ? block_.lower_bound(key) : 0);
  }
  bool seek_before(BytesView key) override {
    if (!key.empty() && seek(key)) return prev();
    return status_->ok() && enter(walk_.move(MDB_LAST)) && stand_on_last();
  }
  bool next() override { return step() && stand(position_); }
  size_t next_records(std::span<StoredRecord> out, std::span<char>& room) override {
    size_t count = 0;
    while (count < out.size() && room.size() >= sizeof key_ && step()) {
      out[count++] = block_.size() > 0 ? block_.row(position_, room.data()) : walk_.record();
      if (block_.size() > 0) room = room.subspan(out[count - 1].key.size());
      if (block_.is_damaged() || is_large_row(out[count - 1].value)) break;
    }
    // It has passed the last record of all.
    if (walk_.rc() == MDB_NOTFOUND && count > 0) seek(out[count - 1].key);
    return valid_ && stand(position_) ? count : 0;
  }
  bool prev() override {
    if (valid_ && position_ > 0) return stand(position_ - 1);
    return valid_ && enter(walk_.move(MDB_PREV)) && stand_on_last();
  }
  bool valid() const override { return valid_; }
  BytesView key() const override { return row_.key; }
  BytesView value() const override { return read_ahead(row_.value); }

 private:
  // After a move to another of LMDB's records.
  bool enter(bool found) {
    valid_ = found || fail(walk_.rc());
    position_ = 0;
    block_ = found && RowBlock::is_block(walk_.record()) ? RowBlock(walk_.record()) : RowBlock();
    return valid_;
  }
  // Moves on by a row, but leaves row_ as it is.
  bool step() {
    if (!valid_ || ++position_ < block_.size()) return valid_;
    if (!enter(walk_.move(MDB_NEXT))) return false;
    ahead_.at(walk_.key().data(), walk_.key().size() + walk_.value().size());
    return true;
  }
  bool stand(size_t position) {
    position_ = position;
    if (block_.size() == 0) row_ = walk_.record();
    if (position < block_.size()) row_ = block_.row(position, key_);
    return (!block_.is_damaged() && position < std::max<size_t>(block_.size(), 1)) ||
           fail(MDB_CORRUPTED);
  }
  bool stand_on_last() { return stand(std::max<size_t>(block_.size(), 1) - 1); }
  bool fail(int rc);  // always false

  const LmdbEnv& env_;
  Walk walk_;
  std::vector<MDB_cursor*>* idle_;
  Status* status_;
  WalkAhead ahead_;
  SeekAhead seeks_;
  bool valid_ = false;
  RowBlock block_;  // empty where the record is a single row
  size_t position_ = 0;
  StoredRecord row_;
  RowBlock::KeyBuffer key_;
};

// What stands in for a cursor that could not be opened.
class NoCursor : public CheckpointCursor {
 public:
  bool seek(BytesView) override { return false; }
  bool seek_before(BytesView) override { return false; }
  bool next() override { return false; }
  bool prev() override { return false; }
  bool valid() const override { return false; }
  BytesView key() const override { return {}; }
  BytesView value() const override { return {}; }
};

class LmdbReader final : public CheckpointReader {
 public:
  LmdbReader(LmdbEnv& env, ReadTxn txn, Status status)
      : env_(env), read_(std::move(txn)), status_(std::move(status)) {}
  ~LmdbReader() override;
  std::optional<BytesView> get(BytesView key) override {
    const std::optional<BytesView> value = peek(key);
    return value ? read_ahead(*value) : value;
  }
  std::optional<BytesView> peek(BytesView key) override;
  std::unique_ptr<CheckpointCursor> cursor() override;
  Status status() const override { return status_; }

 private:
  // Null after an error.
  MDB_cursor* take_cursor();

  LmdbEnv& env_;
  ReadTxn read_;
  Status status_;
};

class LmdbWriter final : public CheckpointWriter, RecordWriter {
 public:
  LmdbWriter(const LmdbEnv& env, MDB_txn* txn, MDB_dbi dbi, size_t page_bytes, PlantedBugs planted)
      : env_(env),
        txn_(txn),
        dbi_(dbi),
        page_bytes_(page_bytes),
        changes_(*this, page_bytes, planted) {}
  ~LmdbWriter() override { forget_places(); }
  void allow_blocks() override { changes_.allow_blocks(); }
  Status apply(std::span<const StoredChange> changes) override { return changes_.apply(changes); }
  Status put(BytesView key, BytesView value) override {
    const StoredChange change{key, value};
    return apply({&change, 1});
  }
  Status remove(BytesView key) override {
    const StoredChange change{key, std::nullopt};
    return apply({&change, 1});
  }
  Status remove_span(BytesView start, BytesView end) override {
    constexpr size_t kKeysAtOnce = 4096;
    std::vector<Bytes> doomed;
    do {
      doomed.clear();
      std::unique_ptr<CheckpointCursor> at = cursor();
      for (bool more = at->seek(start); more && doomed.size() < kKeysAtOnce; more = at->next()) {
        if (!end.empty() && at->key() >= end) break;
        doomed.emplace_back(at->key());
      }
      at.reset();
      RETURN_IF_ERROR(status_);
      RETURN_IF_ERROR(remove_all(doomed));
    } while (doomed.size() == kKeysAtOnce);
    return Status();
  }
  std::optional<BytesView> get(BytesView key) override {
    MDB_cursor* near = nullptr;
    BytesView value;
    int rc = place_for(key, &near);
    if (rc == 0) rc = Walk(near).find(key, value);
    if (rc != 0 && rc != MDB_NOTFOUND && status_.ok()) status_ = error(rc, "read the checkpoint");
    return rc == 0 ? std::optional<BytesView>(value) : std::nullopt;
  }
  std::unique_ptr<CheckpointCursor> cursor() override {
    MDB_cursor* c = nullptr;
    int rc = mdb_cursor_open(txn_, dbi_, &c);
    if (rc == 0) return std::make_unique<LmdbCursor>(env_, c, nullptr, &status_);
    if (status_.ok()) status_ = error(rc, "read the checkpoint");
    return std::make_unique<NoCursor>();
  }
  const Status& status() const { return status_; }
  uint64_t largest_value() const { return largest_value_; }
  // At least about as much as the pages that it has changed.
  uint64_t changed_bytes() const { return changed_bytes_; }

 private:
  Result<std::optional<StoredRecord>> first_record(BytesView key) override {
    MDB_cursor* near = nullptr;
    RETURN_IF_ERROR(error(place_for(key, &near), "write the checkpoint"));
    Walk walk(near);
    if (walk.seek(key)) return std::optional(walk.record());
    if (walk.rc() != MDB_NOTFOUND) return error(walk.rc(), "write the checkpoint");
    return std::optional<StoredRecord>();
  }
  Status put_record(BytesView key, BytesView value) override {
    largest_value_ = std::max<uint64_t>(largest_value_, value.size());
    changed_bytes_ += page_bytes_ + value.size();
    MDB_val k = to_val(key), v = to_val(value);
    MDB_cursor* near = nullptr;
    int rc = place_for(key, &near);
    if (rc == 0) rc = mdb_cursor_put(near, &k, &v, 0);
    return rc == 0 ? Status() : error(rc, "write the checkpoint");
  }
  Status remove_record(BytesView key) override {
    changed_bytes_ += page_bytes_;
    MDB_val k = to_val(key);
    MDB_cursor* near = nullptr;
    int rc = place_for(key, &near);
    forget_places(near);
    if (rc == 0) rc = mdb_cursor_get(near, &k, nullptr, MDB_SET);
    if (rc == 0) rc = mdb_cursor_del(near, 0);
    return rc == 0 || rc == MDB_NOTFOUND ? Status() : error(rc, "write the checkpoint");
  }
  Status damaged_block() override { return error(MDB_CORRUPTED, "read a block of rows"); }

  Status error(int rc, std::string_view what) const;
  // Rows come in order, and so does their history. A cursor looks in its page first.
  int place_for(BytesView key, MDB_cursor** near) {
    MDB_cursor*& place = places_[key.starts_with(kHistory) ? 1 : 0];
    const int rc = place == nullptr ? mdb_cursor_open(txn_, dbi_, &place) : 0;
    *near = place;
    return rc;
  }
  // Before a removal, so that LMDB need not move other cursors when it merges pages.
  void forget_places(const MDB_cursor* except = nullptr) {
    for (MDB_cursor*& place : places_)
      if (place != nullptr && place != except) mdb_cursor_close(std::exchange(place, nullptr));
  }

  std::array<MDB_cursor*, 2> places_{};
  uint64_t largest_value_ = 0, changed_bytes_ = 0;
  const LmdbEnv& env_;
  MDB_txn* txn_;
  MDB_dbi dbi_;
  const size_t page_bytes_;
  ChangeWriter changes_;
  Status status_;
};

class LmdbEnv : public CheckpointStore {
 public:
  LmdbEnv(runtime::Env& env, LmdbOptions options) : env_(env), options_(options) {
    // The load before the start may go on, so the free pages stay at first.
    changed_bytes_.add(env.executor->now(), options.free_bytes_kept.value_or(0));
    room_ = room_before_write();
  }
  ~LmdbEnv() override;
  Status open(const std::string& path, const std::string& damage_file);
  runtime::Task<Status> write(std::function<Status(CheckpointWriter&)> fill) override;
  std::unique_ptr<CheckpointReader> read() override;
  uint64_t used_bytes() const override { return room_.used_bytes - room_.free_list_bytes; }
  uint64_t free_bytes() const override;
  bool has_space_to_return() const override { return returnable_bytes(room_before_write()) > 0; }
  MDB_dbi dbi() const { return dbi_; }
  void give_back(ReadTxn txn);
  // What `rc` means. A damaged tree is written down: the store is of no use any more.
  Status error(int rc, std::string_view what) const;

 private:
  static constexpr size_t kPooledMax = 8;
  struct Room {
    uint64_t used_bytes = 0, free_list_bytes = 0;
    uint64_t largest_value = 0;  // that was written or tried since the start
    uint64_t usable_bytes = 0;   // of the free list, for such values
    uint64_t hole_bytes = 0;     // of the free list too
    uint64_t stuck_bytes = 0;    // free, and found in no run that could be punched
    uint64_t recent_bytes = 0;   // that the writes before this one have changed
    uint64_t changed_bytes = 0;  // by this one
    int punch_error = 0;
    uint64_t spare_bytes() const { return free_list_bytes - std::min(free_list_bytes, hole_bytes); }
    // LMDB may fill all holes before it comes to the other free pages. It makes small ones itself.
    bool can_fill_holes(uint64_t device_bytes) const {
      return hole_bytes <= device_bytes + kShortWriteBytes;
    }
  };
  // On the helper: what it finds of the room goes to the executor's room_ with its result.
  Status write_blocking(const std::function<Status(CheckpointWriter&)>& fill, Room& room);
  Room room_before_write() const;
  void measure(Room& room) const;
  uint64_t returnable_bytes(const Room& room) const;
  void return_space(Room& room) const;
  uint64_t room_at_end(const Room& room) const;
  int open_map(const std::string& path, uint64_t bytes);

  runtime::Env& env_;
  const LmdbOptions options_;
  MDB_env* mdb_ = nullptr;
  int fd_ = -1;
  MDB_dbi dbi_ = 0;
  uint64_t map_bytes_ = 0;
  LmdbGuard guard_;
  std::vector<ReadTxn> pool_;
  Room room_;  // as of the last write
  RecentUse changed_bytes_;
  bool writing_ = false, told_of_holes_ = false;
};

void close_txn(ReadTxn& read) {
  for (MDB_cursor* c : read.idle) mdb_cursor_close(c);
  mdb_txn_abort(read.txn);
}

Status LmdbEnv::error(int rc, std::string_view what) const {
  // It passes, as a full disk does.
  if (rc == ENOMEM) {
    runtime::note_memory_shortage();
    return resource_exhausted(fmt::format("could not {}: out of memory", what),
                              sqlstate::kOutOfMemory);
  }
  Status status = lmdb_error(rc, what);
  if (rc == MDB_MAP_FULL) {
    return std::move(status).with_hint(
        fmt::format("The store can grow to {} GiB. This limit is derived from the device at "
                    "startup; an address space limit (ulimit -v) lowers it.",
                    map_bytes_ >> 30));
  }
  if (rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND || rc == MDB_INVALID)
    guard_.write_down(status.message());
  return status;
}

bool LmdbCursor::fail(int rc) {
  if (rc != MDB_NOTFOUND && status_->ok()) *status_ = env_.error(rc, "scan the checkpoint");
  return valid_ = false;
}

Status LmdbWriter::error(int rc, std::string_view what) const { return env_.error(rc, what); }

LmdbReader::~LmdbReader() {
  if (read_.txn != nullptr) env_.give_back(std::move(read_));
}

std::optional<BytesView> LmdbReader::peek(BytesView key) {
  MDB_cursor* const c = take_cursor();
  if (c == nullptr) return std::nullopt;
  BytesView value;
  const int rc = Walk(c).find(key, value);
  read_.idle.push_back(c);
  if (rc == 0) return value;
  if (rc != MDB_NOTFOUND) status_ = env_.error(rc, "read the checkpoint");
  return std::nullopt;
}

MDB_cursor* LmdbReader::take_cursor() {
  if (!status_.ok()) return nullptr;
  MDB_cursor* c = nullptr;
  int rc = 0;
  if (!read_.idle.empty()) {
    c = read_.idle.back();
    read_.idle.pop_back();
    rc = mdb_cursor_renew(read_.txn, c);
  } else {
    rc = mdb_cursor_open(read_.txn, env_.dbi(), &c);
  }
  if (rc == 0) return c;
  status_ = env_.error(rc, "read the checkpoint");
  return nullptr;
}

std::unique_ptr<CheckpointCursor> LmdbReader::cursor() {
  MDB_cursor* const c = take_cursor();
  if (c == nullptr) return std::make_unique<NoCursor>();
  return std::make_unique<LmdbCursor>(env_, c, &read_.idle, &status_);
}

LmdbEnv::~LmdbEnv() {
  for (ReadTxn& r : pool_) close_txn(r);
  if (mdb_ != nullptr) mdb_env_close(mdb_);
}

Status LmdbEnv::open(const std::string& path, const std::string& damage_file) {
  if (!damage_file.empty()) RETURN_IF_ERROR(guard_.open(damage_file));
  const uint64_t wanted = options_.map_bytes != 0 ? options_.map_bytes : map_for(path);
  int rc = open_map(path, wanted);
  for (uint64_t less = wanted / 2; rc == ENOMEM && less >= kMapLeast; less /= 2)
    rc = open_map(path, less);
  if (rc == ENOMEM) {
    return resource_exhausted(
               fmt::format("could not map the checkpoint in \"{}\": not enough address space",
                           path),
               sqlstate::kOutOfMemory)
        .with_hint("Raise or remove the address space limit (ulimit -v).");
  }
  if (rc != 0) return error(rc, fmt::format("open the checkpoint in \"{}\"", path));
  MDB_envinfo info;
  mdb_env_info(mdb_, &info);
  map_bytes_ = info.me_mapsize;
  mdb_env_get_fd(mdb_, &fd_);
  if (options_.map_bytes == 0)
    env_.log.info("the store in \"{}\" can grow to {} GiB, disk space permitting", path,
                  map_bytes_ >> 30);
  if (Status watched = guard_.watch(path); !watched.ok())
    env_.log.warning("an unreadable page will terminate the node without a diagnostic: {}",
                     watched.message());
  if (options_.locked_bytes > 0) RETURN_IF_ERROR(lock_pages(path, options_.locked_bytes));
  // Slots of readers that died with a killed process would pin its pages.
  int dead = 0;
  mdb_reader_check(mdb_, &dead);
  // Nobody has this environment yet.
  return write_blocking([](CheckpointWriter&) { return Status(); }, room_);
}

int LmdbEnv::open_map(const std::string& path, uint64_t bytes) {
  if (mdb_ != nullptr) mdb_env_close(std::exchange(mdb_, nullptr));
  const unsigned no_sync = options_.sync ? 0 : MDB_NOSYNC;
  int rc = mdb_env_create(&mdb_);
  if (rc == 0) rc = mdb_env_set_mapsize(mdb_, bytes);
  if (rc == 0) rc = mdb_env_set_maxreaders(mdb_, options_.readers_max);
  if (rc == 0) rc = mdb_env_open(mdb_, path.c_str(), MDB_NOTLS | MDB_NORDAHEAD | no_sync, 0600);
  return rc;
}

Status LmdbEnv::write_blocking(const std::function<Status(CheckpointWriter&)>& fill, Room& room) {
  MDB_txn* txn = nullptr;
  int rc = mdb_txn_begin(mdb_, nullptr, 0, &txn);
  if (rc != 0) return error(rc, "begin a checkpoint");
  if (dbi_ == 0) rc = mdb_dbi_open(txn, nullptr, MDB_CREATE, &dbi_);
  MDB_stat stat{};
  if (rc == 0) rc = mdb_stat(txn, dbi_, &stat);
  Status filled = error(rc, "open the checkpoint");
  if (filled.ok()) {
    LmdbWriter writer(*this, txn, dbi_, stat.ms_psize, options_.planted);
    filled = fill(writer);
    if (filled.ok()) filled = writer.status();
    room.largest_value = std::max(room.largest_value, writer.largest_value());
    room.changed_bytes = writer.changed_bytes();
  }
  if (!filled.ok()) {
    mdb_txn_abort(txn);
    if (filled.code() == StatusCode::kResourceExhausted) measure(room);
    return filled;
  }
  rc = mdb_txn_commit(txn);
  // LMDB tells a write that a full disk cut short as an error of the device.
  if (rc == EIO && env_.disk->free_bytes() < kShortWriteBytes) rc = ENOSPC;
  Status committed = error(rc, "commit the checkpoint");
  if (!committed.ok()) return committed;
  // What it freed is in the list only now.
  measure(room);
  return_space(room);
  return Status();
}

void LmdbEnv::measure(Room& room) const {
  MDB_txn* txn = nullptr;
  if (mdb_txn_begin(mdb_, nullptr, MDB_RDONLY, &txn) != 0) return;
  const absl::Cleanup end = [txn] { mdb_txn_abort(txn); };
  MDB_envinfo info;
  MDB_stat stat;
  if (mdb_env_info(mdb_, &info) != 0 || mdb_stat(txn, dbi_, &stat) != 0) return;
  room.used_bytes = (info.me_last_pgno + 1) * stat.ms_psize;
  const uint64_t value_pages = room.largest_value / stat.ms_psize + 1;
  const bool by_runs = value_pages > 1 && room_at_end(room) < kAmpleBytes;
  FreePages free(info.me_last_pgno + 1, by_runs ? value_pages : 1);
  visit_free_list(txn, [&free](size_t, BytesView list) { free.add(list); });
  room.free_list_bytes = std::min(room.used_bytes, free.all() * stat.ms_psize);
  if (options_.free_bytes_kept)
    room.hole_bytes = std::min(room.free_list_bytes, hole_bytes(fd_, room.used_bytes));
  room.stuck_bytes = std::min(room.stuck_bytes, room.spare_bytes());
  const uint64_t scattered =
      kScatteredBytesMax -
      std::min(kScatteredBytesMax, kLargestValuesOnTheWay * room.largest_value);
  room.usable_bytes = std::min(room.free_list_bytes, free.in_runs() * stat.ms_psize + scattered);
}

LmdbEnv::Room LmdbEnv::room_before_write() const {
  Room room = room_;
  room.recent_bytes = changed_bytes_.at(env_.executor->now());
  room.changed_bytes = 0;
  return room;
}

// Zero unless it is worth a look at all free pages.
uint64_t LmdbEnv::returnable_bytes(const Room& room) const {
  if (!options_.free_bytes_kept) return 0;
  const uint64_t needed =
      std::min(*options_.free_bytes_kept, kIdleFreeBytes + room.recent_bytes + room.changed_bytes);
  const uint64_t worthwhile = std::max(needed / 8, room.used_bytes / 1024);
  if (room.punch_error != 0 || room.spare_bytes() <= room.stuck_bytes + worthwhile) return 0;
  const uint64_t kept = room.can_fill_holes(env_.disk->free_bytes()) ? needed : 0;
  return room.spare_bytes() > kept + worthwhile ? room.spare_bytes() - kept : 0;
}

// Only pages that LMDB itself may write over: freed before the oldest reader's transaction. The
// reader here has the newest, so neither meta page reaches them (safety: punch-unreachable).
void LmdbEnv::return_space(Room& room) const {
  const uint64_t wanted = room.hole_bytes + std::min(returnable_bytes(room), kPunchedBytesMax);
  MDB_txn* txn = nullptr;
  if (wanted == room.hole_bytes || mdb_txn_begin(mdb_, nullptr, MDB_RDONLY, &txn) != 0) return;
  const absl::Cleanup end = [txn] { mdb_txn_abort(txn); };
  MDB_stat stat;
  if (mdb_stat(txn, dbi_, &stat) != 0) return;
  HolePuncher puncher(fd_, room.used_bytes / stat.ms_psize, stat.ms_psize);
  uint64_t reached_bytes = 0;
  visit_free_list(txn, [&, oldest = oldest_read(mdb_)](size_t freed_by, BytesView list) {
    if (freed_by < oldest)
      puncher.add(list);
    else
      reached_bytes += FreePages::count_of(list) * stat.ms_psize;
  });
  room.punch_error = puncher.punch(wanted);
  room.hole_bytes = std::min(room.free_list_bytes, hole_bytes(fd_, room.used_bytes));
  if (room.hole_bytes < wanted)
    room.stuck_bytes = room.spare_bytes() - std::min(room.spare_bytes(), reached_bytes);
}

runtime::Task<Status> LmdbEnv::write(std::function<Status(CheckpointWriter&)> fill) {
  CHECK(!writing_);
  writing_ = true;
  // Shared, since the helper may outlive this frame.
  struct Outcome {
    Status status;
    Room room;
    uint64_t bytes = 0, micros = 0;
  };
  auto outcome = std::make_shared<Outcome>();
  outcome->room = room_before_write();
  auto work = [this, outcome, fill = std::move(fill)] {
    const uint64_t bytes = bytes_written_by_thread(), micros = cpu_micros_of_thread();
    outcome->status = write_blocking(fill, outcome->room);
    outcome->bytes = std::max(bytes, bytes_written_by_thread()) - bytes;
    outcome->micros = cpu_micros_of_thread() - micros;
  };
  co_await env_.disk->run_blocking(std::move(work));
  writing_ = false;
  room_ = outcome->room;
  changed_bytes_.add(env_.executor->now(), room_.changed_bytes);
  // Not in the simulator, where nothing may depend on the host.
  if (env_.metrics != nullptr && options_.sync) {
    env_.metrics
        ->counter("quorate_checkpoint_bytes_total", "Bytes written to LMDB, including snapshots")
        .add(outcome->bytes);
    env_.metrics
        ->counter("quorate_checkpoint_cpu_microseconds_total", "Processor time of writes to LMDB")
        .add(outcome->micros);
  }
  if (room_.punch_error != 0 && !std::exchange(told_of_holes_, true))
    env_.log.warning("could not return free space to the file system: {}",
                     std::strerror(room_.punch_error));
  if (room_.punch_error != EOPNOTSUPP && room_.punch_error != ENOSYS && room_.punch_error != 0) {
    room_.punch_error = 0;
    room_.stuck_bytes = room_.spare_bytes();  // again when more is free
  }
  co_return outcome->status;
}

std::unique_ptr<CheckpointReader> LmdbEnv::read() {
  ReadTxn read;
  int rc = 0;
  if (!pool_.empty()) {
    read = std::move(pool_.back());
    pool_.pop_back();
    rc = mdb_txn_renew(read.txn);
    if (rc != 0) {
      close_txn(read);
      read = {};
    }
  } else {
    rc = mdb_txn_begin(mdb_, nullptr, MDB_RDONLY, &read.txn);
  }
  return std::make_unique<LmdbReader>(*this, std::move(read), error(rc, "read the checkpoint"));
}

void LmdbEnv::give_back(ReadTxn read) {
  if (pool_.size() >= kPooledMax) return close_txn(read);
  mdb_txn_reset(read.txn);
  pool_.push_back(std::move(read));
}

uint64_t LmdbEnv::room_at_end(const Room& room) const {
  const uint64_t in_map = map_bytes_ > room.used_bytes ? map_bytes_ - room.used_bytes : 0;
  return std::min(in_map, env_.disk->free_bytes());
}

// A hole is room of the device, and counts once.
uint64_t LmdbEnv::free_bytes() const {
  const uint64_t in_map = map_bytes_ - std::min(map_bytes_, room_.used_bytes);
  const uint64_t device = env_.disk->free_bytes();
  const uint64_t in_file = room_.usable_bytes - std::min(room_.usable_bytes, room_.hole_bytes);
  return std::min(in_map + room_.usable_bytes,
                  device + (room_.can_fill_holes(device) ? in_file : 0));
}

}  // namespace

runtime::Task<Result<std::unique_ptr<CheckpointStore>>> open_lmdb(runtime::Env& env,
                                                                  std::string directory,
                                                                  LmdbOptions options) {
  CO_RETURN_IF_ERROR(co_await env.disk->make_directory(directory));
  auto lmdb = std::make_unique<LmdbEnv>(env, options);
  auto opened = std::make_shared<Status>();
  LmdbEnv* raw = lmdb.get();
  std::string path =
      options.host_directory.empty() ? env.disk->host_path(directory) : options.host_directory;
  std::string damage_file =
      options.damage_file.empty() ? "" : env.disk->host_path(options.damage_file);
  auto work = [raw, opened, path = std::move(path), damage_file = std::move(damage_file)] {
    *opened = raw->open(path, damage_file);
  };
  co_await env.disk->run_blocking(std::move(work));
  CO_RETURN_IF_ERROR(*opened);
  std::unique_ptr<CheckpointStore> out = std::move(lmdb);
  co_return std::move(out);
}

}  // namespace quorate::storage
