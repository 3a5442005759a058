#include "base/proto_codec.h"

#include <bit>
#include <cstring>

namespace quorate::proto {
namespace {

using Wire = protozero::pbf_wire_type;
static_assert(std::endian::native == std::endian::little);

constexpr size_t kFieldHeadMax = 5 + 10;  // a tag and a varint
// An empty request is 4 bytes on the wire and some 200 in memory.
constexpr size_t kMemoryPerByte = 64, kMemoryBase = 64 << 10;

struct Malformed {
  std::string why;
};

char* put_varint(char* at, uint64_t value) {
  return at + protozero::add_varint_to_buffer(at, value);
}
char* put_tag(char* at, uint32_t number, Wire type) {
  return put_varint(at, number << 3 | static_cast<uint32_t>(type));
}

}  // namespace

char* Writer::room(size_t bytes) {
  if (size_ + bytes > capacity_) [[unlikely]] {
    capacity_ = size_ + bytes + sizeof small_;
    large_.resize(capacity_);  // the string itself grows geometrically
    if (data_ == small_) std::memcpy(large_.data(), small_, size_);
    data_ = large_.data();
  }
  return data_ + size_;
}

Bytes Writer::finish() {
  if (data_ == small_) return Bytes(small_, size_);
  large_.resize(size_);
  return std::move(large_);
}

void Writer::append_varint(uint64_t value) {
  const char* end = put_varint(room(kFieldHeadMax), value);
  size_ = end - data_;
}

void Writer::append_fixed64(uint64_t value) {
  std::memcpy(room(sizeof value), &value, sizeof value);
  size_ += sizeof value;
}

void Writer::append(BytesView bytes) { size_ += bytes.copy(room(bytes.size()), bytes.size()); }

void Writer::varint_field(uint32_t number, uint64_t value) {
  const char* end = put_varint(put_tag(room(kFieldHeadMax), number, Wire::varint), value);
  size_ = end - data_;
}

void Writer::fixed64_field(uint32_t number, uint64_t value) {
  const char* end = put_tag(room(kFieldHeadMax), number, Wire::fixed64);
  size_ = end - data_;
  append_fixed64(value);
}

void Writer::bytes_field(uint32_t number, BytesView value) {
  const char* end =
      put_varint(put_tag(room(kFieldHeadMax), number, Wire::length_delimited), value.size());
  size_ = end - data_;
  append(value);
}

// One byte is left for the length. A longer length moves the body.
Writer::Open Writer::open(uint32_t number) {
  const size_t tag = size_;
  const char* end = put_tag(room(kFieldHeadMax), number, Wire::length_delimited);
  size_ = end - data_ + 1;
  return {tag, size_};
}

void Writer::close(Open field, bool always) {
  const size_t length = size_ - field.body;
  if (length == 0 && !always) {
    size_ = field.tag;
    return;
  }
  if (const size_t more = protozero::length_of_varint(length) - 1; more > 0) {
    room(more);
    std::memmove(data_ + field.body + more, data_ + field.body, length);
    size_ += more;
  }
  put_varint(data_ + field.body - 1, length);
}

Reader::Reader(BytesView in, Shared& shared) : in_(in.data(), in.size()), shared_(shared) {
  advance();
}

Status Reader::run(BytesView in, Version known, void* value, void (*read)(Reader&, void*)) {
  try {
    Shared shared{known, kMemoryBase + kMemoryPerByte * in.size()};
    Reader reader(in, shared);
    read(reader, value);
    reader.finish();
    return Status();
  } catch (const Malformed& e) {
    return corruption("malformed message: " + e.why);
  } catch (const protozero::exception& e) {
    return corruption(std::string("malformed message: ") + e.what());
  }
}

void Reader::fail(const char* why) { throw Malformed{why}; }

void Reader::advance() { tag_ = in_.next() ? in_.tag() : 0; }

void Reader::expect(Wire type) const {
  if (in_.wire_type() != type) fail("wrong wire type");
}

void Reader::finish() const {
  if (tag_ != 0) throw Malformed{"unknown or misplaced field " + std::to_string(tag_)};
}

void Reader::skip(uint32_t number) {
  for (; tag_ == number; advance()) in_.skip();
}

void Reader::charge(size_t bytes) {
  if (bytes > shared_.memory) fail("too many elements for its size");
  shared_.memory -= bytes;
}

uint64_t Reader::varint(uint32_t number) {
  if (tag_ != number) return 0;
  expect(Wire::varint);
  const uint64_t value = in_.get_uint64();
  advance();
  return value;
}

uint64_t Reader::fixed64(uint32_t number) {
  if (tag_ != number) return 0;
  expect(Wire::fixed64);
  const uint64_t value = in_.get_fixed64();
  advance();
  return value;
}

BytesView Reader::bytes(uint32_t number) {
  if (tag_ != number) return {};
  expect(Wire::length_delimited);
  const protozero::data_view view = in_.get_view();
  advance();
  return {view.data(), view.size()};
}

uint64_t Reader::take_varint(BytesView& packed) {
  const char* at = packed.data();
  const uint64_t value = protozero::decode_varint(&at, at + packed.size());
  packed.remove_prefix(at - packed.data());
  return value;
}

uint64_t Reader::take_fixed64(BytesView& packed) {
  uint64_t value = 0;
  if (packed.size() < sizeof value) fail();
  std::memcpy(&value, packed.data(), sizeof value);
  packed.remove_prefix(sizeof value);
  return value;
}

}  // namespace quorate::proto
