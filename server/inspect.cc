#include "server/inspect.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

#include <fstream>
#include <iterator>

#include "base/proto_codec.h"
#include "range/command.h"
#include "range/eval/records.h"
#include "range/store/store.h"
#include "range/wire/messages.h"

namespace quorate::server {
namespace {

namespace gpb = google::protobuf;

struct Contract {
  Contract() {
    gpb::FileDescriptorSet set;
    CHECK(set.ParseFromArray(kContract.data(), static_cast<int>(kContract.size())));
    for (const gpb::FileDescriptorProto& file : set.file()) files.push_back(pool.BuildFile(file));
  }
  gpb::DescriptorPool pool;
  std::vector<const gpb::FileDescriptor*> files;
};

std::string field_type(const gpb::FieldDescriptor& field) {
  const std::string label = field.is_repeated()            ? "repeated "
                            : field.has_optional_keyword() ? "optional "
                                                           : "";
  if (field.message_type() != nullptr) return label + field.message_type()->name();
  if (field.enum_type() != nullptr) return label + field.enum_type()->name();
  return label + field.type_name();
}

template <class T>
Result<Bytes> transcode(BytesView stored) {
  T value;
  RETURN_IF_ERROR(decode(stored, value));
  return proto::encode(value);
}

Result<Bytes> stored_as_message(const std::string& type, BytesView stored) {
  static constexpr std::pair<std::string_view, Result<Bytes> (*)(BytesView)> kRecords[] = {
      {"BirthRecord", transcode<range::BirthRecord>},
      {"Command", transcode<range::Command>},
      {"ConfState", transcode<raft::ConfState>},
      {"HardState", transcode<raft::HardState>},
      {"Identity", transcode<range::Identity>},
      {"Intent", transcode<range::Intent>},
      {"RangeDescriptor", transcode<range::RangeDescriptor>},
      {"RunRecord", transcode<range::RunRecord>},
      {"TxnRecord", transcode<range::TxnRecord>}};
  std::string hint = "Stored records:";
  for (const auto& [name, convert] : kRecords) {
    if (name == type) return convert(stored);
    hint.append(" ").append(name);
  }
  return not_found(type + " is not a stored record").with_hint(hint);
}

std::optional<Bytes> file_content(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (in.peek() == std::ifstream::traits_type::eof()) return std::nullopt;
  return Bytes(std::istreambuf_iterator<char>(in), {});
}

}  // namespace

std::string list_contract() {
  const Contract contract;
  std::string out;
  for (const gpb::FileDescriptor* file : contract.files) {
    for (int m = 0; m < file->message_type_count(); ++m) {
      const gpb::Descriptor& message = *file->message_type(m);
      for (int f = 0; f < message.field_count(); ++f) {
        const gpb::FieldDescriptor& field = *message.field(f);
        out += fmt::format("{} {} {} {}\n", message.name(), field.number(), field_type(field),
                           field.name());
      }
    }
    for (int e = 0; e < file->enum_type_count(); ++e) {
      const gpb::EnumDescriptor& type = *file->enum_type(e);
      for (int v = 0; v < type.value_count(); ++v)
        out +=
            fmt::format("{} {} {}\n", type.name(), type.value(v)->number(), type.value(v)->name());
    }
  }
  return out;
}

Result<std::string> inspect_message(const std::string& type, BytesView bytes, bool stored) {
  const Contract contract;
  const gpb::Descriptor* descriptor = contract.pool.FindMessageTypeByName("quorate.pb." + type);
  if (descriptor == nullptr) {
    return not_found("unknown message type \"" + type + "\"")
        .with_hint("`quorate inspect --list` prints all types.");
  }
  Bytes encoded(bytes);
  if (stored) {
    ASSIGN_OR_RETURN(encoded, stored_as_message(type, bytes));
  }
  gpb::DynamicMessageFactory factory;
  const std::unique_ptr<gpb::Message> message(factory.GetPrototype(descriptor)->New());
  if (!message->ParseFromString(encoded))
    return invalid_argument("the input is not a valid " + type);
  return message->DebugString();
}

Result<std::string> inspect_directory(const std::string& directory) {
  const auto identity = file_content(directory + "/" + range::Cluster::kIdentityFile);
  if (!identity) return not_found("\"" + directory + "\" is not the data directory of a node");
  ASSIGN_OR_RETURN(const std::string who, inspect_message("Identity", *identity, true));
  std::string version = "none: cluster version 2 or older\n";
  if (const auto file = file_content(directory + "/" + range::NodeVersion::kFile)) {
    ASSIGN_OR_RETURN(version, inspect_message("ClusterVersion", *file, false));
  }
  return fmt::format("# identity\n{}# version\n{}# store\n{}", who, version,
                     file_content(directory + "/store/FORMAT").value_or("none\n"));
}

}  // namespace quorate::server
