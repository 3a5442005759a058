// The structs and the .proto files say the same, as libprotobuf reads them, and no released field
// or number of a call has changed (docs/dev/versions.md).
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <gtest/gtest.h>

#include <set>
#include <sstream>

#include "backup/format/envelope.h"
#include "backup/format/index.h"
#include "backup/probe.h"
#include "base/testing/source_path.h"
#include "node/admin.h"
#include "node/admission.h"
#include "node/cancel_request.h"
#include "node/catalog_notice.h"
#include "node/index_size.h"
#include "node/page/feed_request.h"
#include "range/recovery/messages.h"
#include "range/trace_reports.h"
#include "range/wire/clock_report.h"
#include "range/wire/messages.h"
#include "range/wire/placement_messages.h"
#include "range/wire/read_promise.h"
#include "runtime/rpc_frames.h"
#include "server/inspect.h"
#include "sql/catalog/locks/claims.h"
#include "sql/services/sequence_messages.h"
#include "sql/system/activity.h"
#include "tests/house/source_text.h"

namespace quorate {
namespace {

namespace gpb = google::protobuf;
using Field = gpb::FieldDescriptor;
using Names = std::vector<std::string>;

const std::filesystem::path kTop = source_directory();

template <class T>
Result<Bytes> through(BytesView bytes) {
  T value{};
  RETURN_IF_ERROR(proto::decode(bytes, value));
  return proto::encode(value);
}

constexpr std::pair<const char*, Result<Bytes> (*)(BytesView)> kMessages[] = {
    {"Hello", through<runtime::Hello>},
    {"RpcRequestFrame", through<runtime::RpcRequestFrame>},
    {"RpcReplyFrame", through<runtime::RpcReplyFrame>},
    {"RaftFrame", through<raft::RaftFrame>},
    {"BatchRequest", through<range::BatchRequest>},
    {"BatchResponse", through<range::BatchResponse>},
    {"RangeDescriptor", through<range::RangeDescriptor>},
    {"SupportFrame", through<range::SupportFrame>},
    {"HandOver", through<range::HandOver>},
    {"SnapshotChunk", through<range::SnapshotChunk>},
    {"VoterQuery", through<range::VoterQuery>},
    {"VoterAnswer", through<range::VoterAnswer>},
    {"FreezeQuery", through<range::FreezeQuery>},
    {"ChangesQuery", through<range::ChangesQuery>},
    {"PromiseQuery", through<range::PromiseQuery>},
    {"ReadPromise", through<range::ReadPromise>},
    {"PromiseReturned", through<range::PromiseReturned>},
    {"LedChanges", through<range::LedChanges>},
    {"ReplicaChecksum", through<range::ReplicaChecksum>},
    {"TxnId", through<TxnId>},
    {"ReplicationReport", through<range::ReplicationReport>},
    {"ReplicaLog", through<range::ReplicaLog>},
    {"ClockReading", through<uint64_t>},
    {"ClockReport", through<range::ClockReport>},
    {"ClosableTime", through<uint64_t>},
    {"RangeQuery", through<RangeId>},
    {"RangeList", through<std::vector<RangeId>>},
    {"TxnList", through<std::vector<TxnId>>},
    {"RangeSizeList", through<std::vector<range::RangeSize>>},
    {"DamagedReplicaList", through<std::vector<range::DamagedReplica>>},
    {"ReplicaPositionList", through<std::vector<range::ReplicaPosition>>},
    {"LockList", through<std::vector<range::LockInfo>>},
    {"RangeStatusList", through<std::vector<range::RangeStatus>>},
    {"Activity", through<sql::Activity>},
    {"ActivityRequest", through<sql::ActivityRequest>},
    {"SessionSignal", through<sql::SessionSignal>},
    {"Admission", through<node::Admission>},
    {"CancelRequest", through<node::CancelRequest>},
    {"CatalogNotice", through<node::CatalogNotice>},
    {"ClaimsQuestion", through<node::ClaimsQuestion>},
    {"SequenceRequest", through<sql::SequenceRequest>},
    {"SequenceValues", through<sql::SequenceValues>},
    {"SizeRequest", through<node::SizeRequest>},
    {"BackupProbe", through<backup::Probe>},
    {"BackupProbeAnswer", through<backup::ProbeAnswer>},
    {"SizeAnswer", through<node::SizeAnswer>},
    {"ClaimsAnswer", through<sql::locks::Answer>},
    {"AdminRequest", through<node::AdminRequest>},
    {"AdminReply", through<node::AdminReply>},
    {"FeedRequest", through<node::FeedRequest>},
    {"EventRowList", through<std::vector<sql::EventRow>>},
    {"NodeReport", through<range::NodeReport>},
    {"ReportAnswer", through<range::ReportAnswer>},
    {"Order", through<range::placement::Order>},
    {"AllocatorRequest", through<range::AllocatorRequest>},
    {"AllocatorAnswer", through<range::AllocatorAnswer>},
    {"NodeSurvey", through<range::recovery::NodeSurvey>},
    {"RecoveryStep", through<range::recovery::RecoveryStep>},
    {"Manifest", through<backup::Manifest>},
    {"ObjectIndex", through<backup::format::ObjectIndex>},
    {"KeyRecord", through<backup::format::KeyRecord>},
    {"EntryList", through<std::vector<raft::Entry>>},
    {"MoveRowList", through<std::vector<sql::MoveRow>>},
    {"LockRowList", through<std::vector<sql::LockRow>>}};

Bytes unhex(std::string_view hex) {
  Bytes out;
  CHECK(from_hex(hex, out));
  return out;
}

// Sets every field of a message, each to another value.
struct Filler {
  int alternative = 0;
  size_t text_bytes = 1;
  int spoiled_enum = -1;  // this one gets a value beyond its last
  int enums = 0;
  uint64_t next = 0;

  void fill(gpb::Message* m) {
    const gpb::Descriptor* type = m->GetDescriptor();
    if (type->name() == "RowSet") {
      range::BatchResponse response;
      range::RowSet& rows = response.responses.emplace_back().emplace<range::GetResponse>().rows;
      rows.add("key", "value", Timestamp(7));
      rows.add_absent("gone", Timestamp());
      CHECK(m->ParseFromString(proto::encode(response).substr(6)));  // behind three field heads
      return;
    }
    for (int i = 0; i < type->field_count(); ++i) {
      const Field* f = type->field(i);
      if (f->real_containing_oneof() != nullptr && i != alternative % type->field_count()) continue;
      for (int n = f->is_repeated() ? 2 : 1; n > 0; --n) set(m, f);
    }
  }

  void set(gpb::Message* m, const Field* f) {
    const gpb::Reflection* r = m->GetReflection();
    const bool add = f->is_repeated();
    const uint64_t large = (uint64_t{1} << 40) + ++next;
    switch (f->cpp_type()) {
      case Field::CPPTYPE_MESSAGE:
        return fill(add ? r->AddMessage(m, f) : r->MutableMessage(m, f));
      case Field::CPPTYPE_STRING: {
        const Bytes text(f->name() == "sqlstate" ? 5 : text_bytes, 'a' + next % 26);
        return add ? r->AddString(m, f, text) : r->SetString(m, f, text);
      }
      case Field::CPPTYPE_ENUM: {
        const int last = f->enum_type()->value_count() - 1 + (enums++ == spoiled_enum ? 1 : 0);
        return add ? r->AddEnumValue(m, f, last) : r->SetEnumValue(m, f, last);
      }
      case Field::CPPTYPE_UINT64:
        return add ? r->AddUInt64(m, f, large) : r->SetUInt64(m, f, large);
      case Field::CPPTYPE_UINT32:
        return add ? r->AddUInt32(m, f, 2 + next % 200) : r->SetUInt32(m, f, 2 + next % 200);
      case Field::CPPTYPE_INT64:
        return r->SetInt64(m, f, -static_cast<int64_t>(large));
      case Field::CPPTYPE_INT32:
        return r->SetInt32(m, f, -static_cast<int32_t>(next));
      default:
        return r->SetBool(m, f, true);
    }
  }
};

class Contract : public testing::Test {
 protected:
  Contract() {
    CHECK(files.ParseFromString(Bytes(server::kContract)));
    for (const auto& file : files.file()) CHECK(pool.BuildFile(file) != nullptr);
  }
  const gpb::Descriptor* type(const std::string& name) {
    return pool.FindMessageTypeByName("quorate.pb." + name);
  }
  Bytes sample(const std::string& name, Filler& filler) {
    const std::unique_ptr<gpb::Message> message(factory.GetPrototype(type(name))->New());
    filler.fill(message.get());
    return message->SerializeAsString();
  }
  gpb::FileDescriptorSet files;
  gpb::DescriptorPool pool;
  gpb::DynamicMessageFactory factory;
};

constexpr int kAlternatives = std::variant_size_v<range::Request>;

TEST_F(Contract, structs_write_the_bytes_that_libprotobuf_writes) {
  for (const auto& [name, again] : kMessages) {
    EXPECT_EQ(*again(""), "") << name;
    for (int alternative = 0; alternative < kAlternatives; ++alternative) {
      for (size_t text_bytes : {1, 200, 20'000}) {
        Filler filler{alternative, text_bytes};
        const Bytes bytes = sample(name, filler);
        const Result<Bytes> written = again(bytes);
        ASSERT_TRUE(written.ok() && *written == bytes)
            << name << " " << alternative << " " << written.status().to_string();
      }
    }
  }
}

TEST_F(Contract, what_is_unknown_or_cut_off_is_refused) {
  for (const auto& [name, again] : kMessages) {
    for (int alternative = 0; alternative < kAlternatives; ++alternative) {
      Filler whole{alternative};
      const Bytes bytes = sample(name, whole);
      EXPECT_FALSE(again(bytes + unhex("f80701")).ok()) << name;
      EXPECT_FALSE(again(bytes.substr(0, bytes.size() - 1)).ok()) << name;
      for (int spoiled = 0; spoiled < whole.enums; ++spoiled) {
        Filler filler{alternative, 1, spoiled};
        EXPECT_FALSE(again(sample(name, filler)).ok()) << name;
      }
    }
  }
  EXPECT_FALSE(through<range::BatchRequest>(unhex("4203fa0700")).ok()) << "alternative 127";
  EXPECT_FALSE(through<raft::RaftFrame>(
                   proto::encode(raft::RaftFrame{{}, {}, std::vector<raft::Message>(100'000)}))
                   .ok())
      << "too much memory";
}

// Bytes cannot show two swapped members of one type, or one that the .proto lacks. Names do.
TEST_F(Contract, fields_have_the_names_of_the_members) {
  std::string source;
  for (const char* header :
       {"base/span.h", "base/ids.h", "runtime/rpc_frames.h", "raft/core/types.h",
        "raft/driver/raft_frame.h", "range/descriptor.h", "range/api.h", "range/wire/messages.h",
        "range/concurrency/lock_table.h", "range/store/store.h", "range/store/replica_checksum.h",
        "range/command.h", "range/eval/records.h", "node/admin.h", "sql/system/cluster_info.h"})
    source += read_file(kTop / header);
  for (const char* header :
       {"range/trace_event.h", "range/trace_reports.h", "range/wire/placement_messages.h",
        "range/placement/plan.h", "range/recovery/messages.h", "backup/format/manifest.h",
        "backup/format/index.h", "backup/format/envelope.h", "base/clock_offsets.h",
        "range/wire/clock_report.h"})
    source += read_file(kTop / header);
  const auto names_after = [&](size_t at, const std::string& start, const char* pattern) {
    at = source.find(start, at) + start.size();
    return all_of(source.substr(at, source.find(';', at) - at), pattern);
  };
  int compared = 0;
  for (const auto& file : files.file()) {
    for (const auto& message : file.message_type()) {
      const size_t at = source.find("struct " + message.name() + " {");
      if (at == std::string::npos || message.field_size() == 0) continue;
      Names fields;
      for (const auto& field : message.field()) fields.push_back(field.name());
      EXPECT_EQ(names_after(at, "  a(", R"(\b([a-z_]+)[,)])"), fields) << message.name();
      ++compared;
    }
    for (const auto& e : file.enum_type()) {
      const size_t at = source.find("enum class " + e.name() + " ");
      if (at == std::string::npos) continue;
      const std::string body =
          std::regex_replace(source.substr(at, source.find("};", at) - at), std::regex("//.*"), "");
      const size_t values = e.value_size() - e.value(0).name().ends_with("_UNSPECIFIED");
      EXPECT_EQ(all_of(body, R"(\b(k[A-Z]\w*))").size(), values) << e.name();
    }
  }
  EXPECT_GT(compared, 50);
  for (const std::string name : {"Request", "Response"}) {
    Names alternatives;
    for (int i = 0; i < type(name)->field_count(); ++i)
      alternatives.push_back(type(name)->field(i)->message_type()->name());
    EXPECT_EQ(names_after(0, "using " + name + " =", R"((\w+)[,>])"), alternatives);
  }
}

// A new table is added here too.
TEST_F(Contract, reserved_tables_keep_their_numbers_in_one_place) {
  const Names frozen = {"kHead{1}",           "kDescriptors{2}",    "kLeases{3}",
                        "kSequences{4}",      "kGarbage{5}",        "kTxnOutcomes{6}",
                        "kTableLocks{7}",     "kAdvisoryLocks{8}",  "kNotifications{9}",
                        "kStatistics{12}",    "kIndexBuilds{15}",   "kLoginSecret{19}",
                        "kJobRequests{30}",   "kJobs{31}",          "kBackups{32}",
                        "kSubscriptions{36}", "kChangeRecords{50}", "kOrigins{51}"};
  const std::filesystem::path list = kTop / "sql/catalog/reserved_tables.h";
  EXPECT_EQ(all_of(read_file(list), R"(TableId (\w+\{\d+\}))"), frozen);
  Names numbers = all_of(read_file(list), R"(\{(\d+)\})");
  std::ranges::sort(numbers);
  EXPECT_EQ(std::ranges::adjacent_find(numbers), numbers.end());
  for (const auto& entry : std::filesystem::recursive_directory_iterator(kTop / "sql")) {
    if (!entry.is_regular_file() || entry.path() == list ||
        entry.path().string().ends_with("_test.cc"))
      continue;
    std::istringstream text(read_file(entry.path()));
    for (std::string line; std::getline(text, line);) {
      if (line.find("TableId") == std::string::npos) continue;
      EXPECT_EQ(all_of(line, R"(TableId( k\w+)?[{(][1-9]\d?[})])"), Names()) << entry.path();
    }
  }
}

TEST_F(Contract, released_fields_are_unchanged_or_reserved) {
  const std::string now = "\n" + server::list_contract();
  std::istringstream released(read_file(kTop / "tests/stored/contract.txt"));
  int lines = 0;
  for (std::string line; std::getline(released, line); ++lines) {
    if (now.find("\n" + line + "\n") != std::string::npos) continue;
    std::string name;
    int number = 0;
    std::istringstream(line) >> name >> number;
    EXPECT_TRUE(type(name) != nullptr && type(name)->IsReservedNumber(number)) << line;
  }
  EXPECT_GT(lines, 300);
}

// A new call is added here too.
TEST_F(Contract, rpc_methods_keep_their_numbers) {
  const Names frozen = {"kBatch = 1",
                        "kSnapshot = 2",
                        "kJoin = 3",
                        "kInit = 4",
                        "kLockWaits = 5",
                        "kOpenTransactions = 6",
                        "kDescribe = 7",
                        "kDescriptor = 8",
                        "kDamaged = 9",
                        "kRangeStatus = 10",
                        "kDrain = 11",
                        "kCluster = 12",
                        "kVoter = 13",
                        "kClock = 14",
                        "kShrinks = 18",
                        "kLockRows = 20",
                        "kChecksum = 21",
                        "kFrozen = 30",
                        "kVersionPromise = 40",
                        "kAdmin = 41",
                        "kEvents = 50",
                        "kFeed = 51",
                        "kPing = 55",
                        "kReplication = 56",
                        "kLog = 57",
                        "kStatements = 58",
                        "kActivity = 60",
                        "kSignal = 61",
                        "kCancel = 65",
                        "kCatalog = 66",
                        "kClaims = 67",
                        "kSequence = 68",
                        "kReport = 70",
                        "kOrder = 71",
                        "kAllocator = 72",
                        "kMoves = 73",
                        "kSize = 74",
                        "kPositions = 75",
                        "kClosable = 76",
                        "kLedChanges = 77",
                        "kRecoveryStep = 80",
                        "kHistory = 81",
                        "kHybridClock = 89",
                        "kBackupProbe = 90",
                        "kUndrain = 94",
                        "kRestoreTarget = 95",
                        "kPeerProbe = 96",
                        "kDebugFile = 97",
                        "kClockReport = 105",
                        "kAdmission = 118",
                        "kReloadAccess = 119",
                        "kPromise = 120",
                        "kReturnPromise = 121",
                        "kDelegate = 122"};
  const std::string header = read_file(kTop / "range/wire/rpc_methods.h");
  const std::string code = std::regex_replace(header, std::regex("//.*"), "");
  EXPECT_EQ(all_of(code, R"((\bk[A-Z][^,}]*))"), frozen);
  const Names numbers = all_of(code, R"(= (\d+))");
  EXPECT_EQ(std::set(numbers.begin(), numbers.end()).size(), frozen.size());
}

TEST_F(Contract, rpc_methods_are_numbered_in_one_place) {
  for (const char* room : {"range", "txn", "sql", "pgwire", "node", "server", "sim"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(kTop / room)) {
      if (!entry.is_regular_file()) continue;
      const std::string text = read_file(entry.path());
      if (text.find("RpcMethod") == std::string::npos) continue;
      EXPECT_EQ(all_of(text, R"(RpcMethod (\w+) *[={] *\d)"), Names()) << entry.path();
    }
  }
}

TEST_F(Contract, inspect_prints_stored_records) {
  const Bytes stored = encode(raft::HardState{Term(5), ReplicaId(2), LogIndex(9), {}});
  EXPECT_EQ(*server::inspect_message("HardState", stored, true), "term: 5\nvote: 2\ncommit: 9\n");
  EXPECT_FALSE(server::inspect_message("HardState", "x", true).ok());
}

}  // namespace
}  // namespace quorate
