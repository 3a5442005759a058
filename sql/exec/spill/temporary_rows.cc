#include "sql/exec/spill/temporary_rows.h"

#include <fmt/format.h>

#include "base/charged_blocks.h"
#include "base/work_meter.h"
#include "sql/exec/spill/statement_memory.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// By a value's representation; any type that has it would do.
constexpr Oid kTypes[] = {oid::kBool, oid::kInt8, oid::kFloat8, oid::kBytea};
constexpr Rep kReps[] = {Rep::kBool, Rep::kInt, Rep::kDouble, Rep::kBytes};

void put(const Datum& v, Bytes& out) {
  if (v.is_null()) {
    out.push_back('\0');
    return;
  }
  const size_t rep = v.holds_bool() ? 0 : v.holds_int() ? 1 : v.holds_double() ? 2 : 3;
  if (rep == 3) {
    put_varint(1 + (uint64_t{v.as_bytes().size()} << 2 | rep), out);
    append_counted(v.as_bytes(), &out);
    return;
  }
  const size_t head = out.size();
  out.push_back('\0');
  encode_value(kTypes[rep], v, out);
  out[head] = static_cast<char>(1 + ((out.size() - head - 1) << 2 | rep));
}

bool take(BytesView& in, Datum* out) {
  uint64_t head = 0;
  if (!take_varint(in, head)) return false;
  if (head-- == 0) {
    *out = Datum::null();
    return true;
  }
  const size_t rep = head & 3, size = head >> 2;
  if (size > in.size() || !decode_value_fast(kReps[rep], kTypes[rep], in.substr(0, size), out))
    return false;
  in.remove_prefix(size);
  return true;
}

}  // namespace

TemporaryFiles::TemporaryFiles(runtime::TemporarySpace& space, Metrics& metrics, uint64_t kept_free)
    : space_(space),
      kept_free_(kept_free),
      written_(metrics.counter("quorate_sql_temporary_written_bytes_total",
                               "Bytes that statements wrote to temporary files")),
      shown_bytes_(metrics.counter("quorate_sql_temporary_bytes",
                                   "Current size of temporary files in bytes")),
      shown_files_(
          metrics.counter("quorate_sql_temporary_files", "Current number of temporary files")) {}

Task<Result<std::shared_ptr<TemporaryFiles::File>>> TemporaryFiles::open(TemporaryUse* use) {
  auto opened = co_await space_.open_temporary();
  if (!opened.ok()) co_return opened.status();
  co_return std::make_shared<File>(*this, *use, std::move(*opened));
}

TemporaryFiles::File::File(TemporaryFiles& owner, TemporaryUse& use,
                           std::unique_ptr<runtime::TemporaryFile> file)
    : owner_(owner), use_(use), file_(std::move(file)) {
  owner_.shown_files_.set(++owner_.files_);
  if (use_.usage != nullptr) ++use_.usage->of_database()[Use::kTemporaryFiles];
}

TemporaryFiles::File::~File() {
  use_.bytes -= end_;
  owner_.shown_files_.set(--owner_.files_);
  owner_.shown_bytes_.set(owner_.bytes_ -= end_);
}

Task<Result<uint64_t>> TemporaryFiles::File::append(BytesView bytes) {
  const uint64_t size = bytes.size();
  if (size > use_.limit - std::min(use_.limit, use_.bytes)) {
    co_return resource_exhausted(
        fmt::format("temporary file size exceeds temp_file_limit ({}kB)", use_.limit >> 10),
        sqlstate::kConfigurationLimitExceeded);
  }
  if (owner_.space_.free_bytes() < owner_.kept_free_ + owner_.being_written_ + size) {
    co_return resource_exhausted("could not write to temporary file: No space left on device",
                                 sqlstate::kDiskFull)
        .with_hint("The remaining disk space is reserved for the store.");
  }
  const uint64_t offset = end_;
  end_ += size;
  use_.bytes += size;
  if (use_.usage != nullptr) use_.usage->of_database()[Use::kTemporaryBytes] += size;
  owner_.shown_bytes_.set(owner_.bytes_ += size);
  owner_.written_.add(size);
  // Given back by whoever destroys this frame, too.
  struct BeingWritten {
    BeingWritten(uint64_t& all, uint64_t mine) : all(all), mine(mine) { all += mine; }
    ~BeingWritten() { all -= mine; }
    uint64_t& all;
    const uint64_t mine;
  } being_written(owner_.being_written_, size);
  Status written = co_await file_->write_at(offset, bytes);
  if (!written.ok()) co_return written;
  co_return offset;
}

Task<Result<Bytes>> TemporaryFiles::File::read(uint64_t offset, size_t length) {
  return file_->read_at(offset, length);
}

size_t TemporaryRows::block_bytes_of(size_t share) {
  return std::clamp(share / 64, limits::kTemporaryBlockBytes / 16, limits::kTemporaryBlockBytes);
}

void TemporaryRows::add(std::span<const Datum> row) {
  for (const Datum& v : row) put(v, buffer_);
  // A row without columns is one all the same.
  if (row.empty()) buffer_.push_back('\0');
  ++rows_;
}

Task<Status> TemporaryRows::write() {
  if (buffer_.empty()) co_return Status();
  const Bytes block = std::exchange(buffer_, Bytes());
  Result<uint64_t> offset = co_await file_->append(block);
  if (!offset.ok()) co_return offset.status();
  blocks_.push_back({*offset, block.size(), rows_});
  bytes_ += block.size();
  largest_block_ = std::max(largest_block_, block.size());
  co_return Status();
}

bool TemporaryReader::step() {
  if (rest_.empty()) return false;
  if (row_.empty()) rest_.remove_prefix(1);
  for (Datum& v : row_) {
    if (take(rest_, &v)) continue;
    damaged_ = true;
    return false;
  }
  ++stepped_;
  return true;
}

Task<Status> TemporaryReader::seek(uint64_t position) {
  const std::vector<TemporaryRows::Block>& blocks = rows_->blocks_;
  const auto after = std::upper_bound(blocks.begin(), blocks.end(), position,
                                      [](uint64_t p, const auto& block) { return p < block.end; });
  const auto wanted = static_cast<size_t>(after - blocks.begin());
  DCHECK(wanted < blocks.size());
  const bool here = block_ != nullptr && next_ == wanted + 1 && !at_end_;
  if (!here) {
    next_ = wanted;
    CO_RETURN_IF_ERROR(co_await load());
  }
  if (!here || position < stepped_) {
    rest_ = *block_;
    stepped_ = wanted == 0 ? 0 : blocks[wanted - 1].end;
  }
  while (stepped_ <= position) {
    if (!step()) co_return corruption("a temporary file is damaged");
  }
  co_return Status();
}

Task<Status> TemporaryReader::load() {
  DCHECK(rows_->buffer_.empty());
  if (damaged_) co_return corruption("a temporary file is damaged");
  at_end_ = next_ == rows_->blocks_.size();
  if (at_end_) co_return Status();
  const TemporaryRows::Block block = rows_->blocks_[next_];
  // After a failure, seek() must not take the old block for this one.
  block_.reset();
  rest_ = {};
  Result<Bytes> read = co_await rows_->file_->read(block.offset, block.bytes);
  if (!read.ok()) co_return read.status();
  if (read->size() != block.bytes) co_return corruption("a temporary file is damaged");
  block_ = std::make_shared<const Bytes>(std::move(*read));
  ChargedBlocks::adopt(block_->data(), MemoryAccount::current());
  rest_ = *block_;
  ++next_;
  co_return Status();
}

}  // namespace quorate::sql
