// One suite for every driver of objects::Store, and then the bad days of each.
// tests/e2e/operations/object_storage.sh adds MinIO.
#include <gmock/gmock.h>
#include <sys/resource.h>

#include <filesystem>
#include <fstream>

#include "objects/http.h"
#include "objects/sim/s3_server.h"
#include "runtime/real/real_env.h"
#include "runtime/real/tls.h"
#include "runtime/sync.h"
#include "server/make_certificates.h"
#include "server/object_storage.h"

namespace quorate::objects {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using runtime::Task;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Bytes noise(size_t size) {
  runtime::Random random(size);
  Bytes out(size, 0);
  for (char& c : out) c = static_cast<char>(random.next());
  return out;
}

// Gives one answer as soon as a request begins, and then neither reads nor closes.
struct CannedServer {
  CannedServer(runtime::Env& env, const std::string& address, Bytes text, bool tls = false)
      : answer(std::move(text)),
        listener(env.network->listen_stream(address).value()),
        scope(*env.executor) {
    scope.spawn(serve(tls));
  }
  Task<void> serve(bool tls) {
    for (const runtime::CancelToken never;;) {
      auto accepted = co_await listener->accept(never);
      runtime::Stream* stream = streams.emplace_back(std::move(*accepted)).get();
      if (tls) {
        auto* encrypted = dynamic_cast<runtime::StartsTls*>(stream);
        const auto started = co_await encrypted->start_tls(runtime::TlsService::kHttp, {}, never);
        if (!started.ok()) continue;
      }
      heard.clear();
      (void)co_await stream->read(heard, 4096, never);
      (void)co_await stream->write(answer, never);
    }
  }
  std::string at(const std::string& host) const {
    return host + listener->local_address().substr(listener->local_address().rfind(':'));
  }

  Bytes answer, heard;
  std::unique_ptr<runtime::Listener> listener;
  std::vector<std::unique_ptr<runtime::Stream>> streams;
  runtime::TaskScope scope;
};

Bytes canned(int status, const Bytes& body) {
  return HttpMessage{"", "", status, {{"connection", "close"}}, body}.head() + body;
}

// create() and remove() give their error's message, and get() that or the bytes.
class Objects : public ::testing::Test {
 protected:
  Objects() {
    CHECK(::mkdtemp(root_.data()) != nullptr);
    fs::create_directory(root_ + "/backups");
    for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"})
      ::unsetenv(name);
  }
  ~Objects() override { fs::remove_all(root_); }

  void make_real(std::shared_ptr<runtime::Certificates> certificates = nullptr) {
    real_ = *runtime::RealEnv::open({.data_directory = root_, .certificates = certificates});
  }
  void use(std::unique_ptr<Stores> stores, const std::string& url) {
    store_ = *stores->open(url);
    stores_ = std::move(stores);
  }
  void use_directory() {
    make_real();
    use(*server::open_object_storage(env(), {.directory = root_ + "/backups"}), "file://top");
  }
  void use_real_s3(const std::string& endpoint, const std::string& keys) {
    use(*server::open_object_storage(env(), {.endpoint = endpoint, .credentials_file = keys}),
        "s3://bucket/" + fs::path(root_).filename().string());
  }
  void use_simulated(StoresOptions options = S3Server::client_options()) {
    use(make_stores(env(), std::move(options)), "s3://bucket/top");
  }
  void use_simulated(const CannedServer& server) {
    use_simulated({.endpoint = server.at("http://n1"),
                   .credentials = S3Server::client_options().credentials});
  }
  std::shared_ptr<runtime::Certificates> certificates_for(const std::string& host) {
    using Kind = server::CertificateRequest::Kind;
    for (const Kind kind : {Kind::kCa, Kind::kNode})
      CHECK(server::make_certificate({.kind = kind, .directory = root_, .hosts = {host}}).ok());
    return *runtime::Certificates::load(root_);
  }
  std::string keys_file(const std::string& id) {
    std::ofstream(root_ + "/keys") << "aws_secret_access_key=wrong\naws_access_key_id=" << id;
    return root_ + "/keys";
  }

  runtime::Env& env() { return real_ ? real_->env() : node_.env(); }
  template <class T>
  static Task<void> finish(Task<T> task, std::optional<T>* out, runtime::RealEnv* stopped) {
    T value = co_await task;
    out->emplace(std::move(value));
    if (stopped != nullptr) stopped->stop();
  }
  template <class T>
  T run(Task<T> task) {
    if (!real_) return node_.run(std::move(task));
    std::optional<T> out;
    runtime::TaskScope scope(*env().executor);
    scope.spawn(finish(std::move(task), &out, real_.get()));
    real_->run();
    return std::move(*out);
  }
  std::string create(const std::string& name, const Bytes& content = "x") {
    return (last_ = run(store_->create(name, content, {}))).message();
  }
  Bytes get(const std::string& name, uint64_t offset = 0, size_t length = SIZE_MAX) {
    const Result<Bytes> part = run(store_->get(name, offset, length, {}));
    last_ = part.status();
    return part.ok() ? *part : last_.message();
  }
  Listing list(const std::string& folder, size_t limit = SIZE_MAX) {
    const Result<Listing> listing = run(store_->list(folder, limit, {}));
    last_ = listing.status();
    return listing.ok() ? *listing : Listing{{last_.message()}, {last_.message()}};
  }
  std::string remove(const std::string& name) { return run(store_->remove(name, {})).message(); }

  std::string root_ = fs::temp_directory_path() / "quorate_objects_XXXXXX";
  runtime::SimWorld world_{1};
  S3Server s3_{world_};
  runtime::SimNodeEnv node_{world_, "n1"};
  std::unique_ptr<runtime::RealEnv> real_;
  std::unique_ptr<Stores> stores_;
  std::unique_ptr<Store> store_;
  Status last_;
};

class AnyStore : public Objects, public ::testing::WithParamInterface<std::string> {
 protected:
  void SetUp() override {
    if (GetParam() == "directory") return use_directory();
    if (GetParam() == "faulty") s3_.faults = S3Faults::passing(0.08);
    s3_.faults.late_max = 10ms;  // a later one could bring a removed object back
    if (GetParam() != "minio") return use_simulated();
    make_real();
    use_real_s3(std::getenv("QUORATE_TEST_S3"), std::getenv("QUORATE_TEST_S3_KEYS"));
  }
};
class AnyS3 : public AnyStore {};

auto and_minio(std::vector<std::string> kinds) {
  if (std::getenv("QUORATE_TEST_S3") != nullptr) kinds.emplace_back("minio");
  return ::testing::ValuesIn(kinds);
}
std::string kind_of(const ::testing::TestParamInfo<std::string>& info) { return info.param; }
INSTANTIATE_TEST_SUITE_P(, AnyStore, and_minio({"directory", "simulated", "faulty"}), kind_of);
INSTANTIATE_TEST_SUITE_P(, AnyS3, and_minio({"simulated"}), kind_of);

TEST_P(AnyStore, reads_any_part) {
  for (const Bytes content : {"", "0123456789"}) {
    const std::string name = "a=1/b+" + content;
    ASSERT_EQ(create(name, content), "");
    for (const uint64_t offset : {0ul, 3ul, 9ul, 10ul, 11ul, UINT64_MAX})
      for (const size_t length : {0ul, 1ul, 7ul, 10ul, SIZE_MAX})
        EXPECT_EQ(get(name, offset, length),
                  content.substr(std::min(offset, content.size()), length));
  }
  for (const std::string name : {"none", "a=1", "no/ne"}) {
    EXPECT_EQ(get(name), "object \"" + store_->url() + "/" + name + "\" does not exist");
    EXPECT_EQ(last_.code(), StatusCode::kNotFound);
  }
}

TEST_P(AnyStore, never_overwrites) {
  for (const size_t size : {1, (4 << 20) + 1}) {
    const Bytes content = noise(size), name = std::to_string(size),
                less = content.substr(0, size - 1);
    EXPECT_EQ(create(name, content), "");
    EXPECT_EQ(create(name, content), "");
    for (const Bytes& other : {less, content + "x", less + static_cast<char>(~content.back())}) {
      EXPECT_THAT(create(name, other), HasSubstr("already exists"));
      EXPECT_EQ(last_.code(), StatusCode::kAlreadyExists);
    }
    EXPECT_TRUE(get(name) == content);
  }
}

TEST_P(AnyStore, a_race_has_one_winner) {
  for (int round = 0; round < 20; ++round) {
    const std::string name = fmt::format("{}/x", round);
    std::vector<Task<Status>> tasks;
    for (int i = 0; i < 6; ++i) tasks.push_back(store_->create(name, std::to_string(i), {}));
    const std::vector<Status> ends = run(runtime::when_all(*env().executor, std::move(tasks)));
    const int winner = std::stoi(get(name));
    for (int i = 0; i < 6; ++i)
      EXPECT_EQ(ends[i].code(), i == winner ? StatusCode::kOk : StatusCode::kAlreadyExists);
  }
}

TEST_P(AnyStore, lists_and_removes) {
  EXPECT_THAT(list("").objects, IsEmpty());
  for (const char* name : {"z", "b/1", "b/c/d/2", "b-b/3", "a"}) ASSERT_EQ(create(name), "");
  EXPECT_THAT(list("").objects, ElementsAre("a", "z"));
  EXPECT_THAT(list("").folders, ElementsAre("b", "b-b"));
  EXPECT_THAT(list("", 3).objects, ElementsAre("a"));
  EXPECT_THAT(list("", 0).objects, IsEmpty());
  EXPECT_THAT(list("b").objects, ElementsAre("1"));
  EXPECT_THAT(list("b/").folders, ElementsAre("c"));
  for (const char* name : {"b/c/d/2", "b/c/d/2", "a"}) EXPECT_EQ(remove(name), "");
  EXPECT_THAT(list("b").folders, IsEmpty());
  EXPECT_THAT(list("").objects, ElementsAre("z"));
}

TEST_P(AnyStore, refuses_names_that_lead_elsewhere) {
  for (const char* name : {"../x", "/x", "a/../../x", "a//b", ".x", "a?b"}) {
    for (const auto& error : {create(name), get(name), remove(name), list(name).objects.at(0)})
      EXPECT_THAT(error, HasSubstr("invalid object name"));
  }
}

TEST_P(AnyStore, a_dropped_write_is_whole_or_absent) {
  const Bytes content = noise(1 << 20);
  for (int i = 0; i < 20; ++i) {
    std::optional<Status> end;
    runtime::TaskScope scope(*env().executor);
    scope.spawn_now(finish(store_->create(std::to_string(i), content, {}), &end, nullptr));
    ASSERT_TRUE(run(runtime::sleep_for(*env().executor, i * i * 30us)).ok());
  }
  for (int i = 0; i < 20; ++i) EXPECT_EQ(create(std::to_string(i), content), "");
}

TEST_P(AnyS3, lists_more_than_a_page) {
  std::vector<std::string> names;
  for (int i = 0; i < 1003; ++i) ASSERT_EQ(create(names.emplace_back(fmt::format("{:04}", i))), "");
  EXPECT_EQ(list("").objects, names);
  s3_.faults.short_page = 1;
  names.resize(1001);
  EXPECT_EQ(list("", 1001).objects, names);
}

TEST_P(AnyS3, names_an_absent_bucket) {
  store_ = *stores_->open("s3://absent/x");
  for (const auto& error : {create("a"), get("a"), remove("a"), list("").objects.at(0)})
    EXPECT_EQ(error, "bucket \"absent\" does not exist");
  EXPECT_EQ(last_.code(), StatusCode::kFailedPrecondition);
}

TEST_P(AnyS3, names_a_wrong_key) {
  StoresOptions options = S3Server::client_options();
  options.credentials = []() -> Task<Result<Credentials>> { co_return Credentials(); };
  for (const char* id : {"dummy-key", "unknown"}) {
    real_ ? use_real_s3(std::getenv("QUORATE_TEST_S3"), keys_file(id)) : use_simulated(options);
    for (const auto& error : {create("a"), get("a")})
      EXPECT_THAT(error, HasSubstr("does not accept this node's access key"));
  }
}

TEST_P(AnyS3, names_a_wrong_clock) {
  runtime::SimClock behind(world_);
  behind.set_offset(-3'600'000'000);
  runtime::Clock* right = std::exchange(env().clock, &behind);
  EXPECT_THAT(create("a"), HasSubstr("clock is too far"));
  env().clock = right;
}

TEST_F(Objects, missing_and_wrong_flags_are_named) {
  make_real();
  const auto refusal = [this](const server::ObjectStorageFlags& flags, const char* url = "s3://b") {
    const auto stores = server::open_object_storage(env(), flags);
    return stores.ok() ? (*stores)->open(url).status().to_string() : stores.status().to_string();
  };
  EXPECT_THAT(refusal({}, "file://x"), HasSubstr("needs --backup-dir"));
  EXPECT_THAT(refusal({}), HasSubstr("needs --s3-endpoint"));
  EXPECT_THAT(refusal({"", "localhost"}), HasSubstr("--s3-endpoint must be"));
  EXPECT_THAT(refusal({"", "http://localhost"}), HasSubstr("needs --s3-credentials"));
  EXPECT_THAT(refusal({"", "http://localhost", "a b"}), HasSubstr("--s3-region must be"));
  EXPECT_THAT(refusal({"", "http://localhost", "r", keys_file("")}), HasSubstr("both needed"));
}

TEST_F(Objects, an_absent_directory_is_not_an_empty_one) {
  use_directory();
  fs::remove(root_ + "/backups");
  for (const auto& error : {create("a"), get("a"), remove("a"), list("").objects.at(0)})
    EXPECT_THAT(error, HasSubstr("could not open directory"));
  EXPECT_EQ(last_.code(), StatusCode::kFailedPrecondition);
}

TEST_F(Objects, a_lack_of_descriptors_may_pass) {
  use_directory();
  ASSERT_EQ(create("a"), "");
  rlimit usual{};
  ::getrlimit(RLIMIT_NOFILE, &usual);
  const rlimit few{3, usual.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &few);
  create("b");
  ::setrlimit(RLIMIT_NOFILE, &usual);
  EXPECT_EQ(last_.code(), StatusCode::kUnavailable);
}

TEST_F(Objects, partial_files_are_hidden_and_go_when_old) {
  use_directory();
  const fs::path file = root_ + "/backups/top/a/.quorate-partial-1";
  fs::create_directories(file.parent_path());
  std::ofstream(file) << "half";
  EXPECT_THAT(list("a").objects, IsEmpty());
  ASSERT_TRUE(fs::exists(file));
  fs::last_write_time(file, fs::last_write_time(file) - 2h);
  list("a");
  EXPECT_TRUE(fs::is_empty(root_ + "/backups/top"));
}

TEST_F(Objects, one_connection_and_one_probe_serve_many_writes) {
  use_simulated();
  for (const char* name : {"a", "b", "c", "d"}) ASSERT_EQ(create(name), "");
  EXPECT_EQ(s3_.connections, 1u);
  EXPECT_EQ(s3_.requests, 3u + 4);
  EXPECT_EQ(s3_.objects.size(), 4u);
  world_.run_for(1min);
  EXPECT_EQ(get("a"), "x");
  EXPECT_EQ(s3_.connections, 2u);
}

TEST_F(Objects, a_foreign_key_that_xml_cannot_hold_does_not_spoil_a_list) {
  use_simulated();
  EXPECT_EQ(create("day=1+2"), "");
  s3_.objects["top/a\x01 b"] = "x";
  EXPECT_THAT(list("").objects, ElementsAre("day=1+2"));
}

TEST_F(Objects, a_server_that_overwrites_or_is_full_is_named) {
  use_simulated();
  s3_.faults = {.ignores_conditions = true};
  EXPECT_THAT(create("a"), HasSubstr("ignores If-None-Match"));
  s3_.faults = {.full = true};
  EXPECT_THAT(create("a"), HasSubstr("bucket \"bucket\" is full"));
  EXPECT_THAT(s3_.objects, IsEmpty());
}

TEST_F(Objects, retries_end_and_can_be_cancelled) {
  use_simulated();
  for (const S3Faults& faults :
       {S3Faults{.busy = 1}, {.cut_body = 1}, {.silence = 1}, {.outage = true}}) {
    s3_.faults = faults;
    const uint64_t before = s3_.connections;
    runtime::Instant start = world_.now();
    EXPECT_THAT(create("a"), HasSubstr("the S3 server at s3:9000 is unavailable: "));
    EXPECT_EQ(last_.code(), StatusCode::kUnavailable);
    EXPECT_GT(world_.now() - start, 25s);
    EXPECT_LT(world_.now() - start, 71s);
    EXPECT_LT(s3_.connections - before, 25u);

    runtime::CancelSource source;
    start = world_.now();
    env().executor->schedule_after(5s, [&source] { source.cancel(cancelled()); });
    EXPECT_EQ(run(store_->create("a", "x", source.token())).code(), StatusCode::kCancelled);
    EXPECT_LT(world_.now() - start, 5001ms);
  }
  world_.after(10s, [this] { s3_.faults = {}; });
  EXPECT_EQ(create("a"), "");
}

TEST_F(Objects, a_slow_link_is_no_timeout) {
  use_simulated();
  world_.network().defaults().bytes_per_second = 50'000;
  const Bytes content = noise(3 << 20);
  EXPECT_EQ(create("a", content), "");
  EXPECT_TRUE(get("a") == content);
  EXPECT_EQ(s3_.connections, 1u);
}

TEST_F(Objects, a_refusal_is_heard_in_mid_upload) {
  CannedServer server(env(), ":0", canned(412, ""));
  use_simulated(server);
  create("passes-the-probe");
  server.answer = canned(507, "");
  const runtime::Instant start = world_.now();
  EXPECT_THAT(create("a", Bytes(8 << 20, 'x')), HasSubstr("is full"));
  EXPECT_THAT(server.heard, HasSubstr("PUT /bucket/top/a "));
  EXPECT_LT(world_.now() - start, 1s);
}

TEST_F(Objects, redirects_and_endless_lists_are_errors) {
  CannedServer server(env(), ":0",
                      "HTTP/1.0 307 \r\nLocation: http://s3:9000/\r\nContent-Length: 0\r\n\r\n");
  use_simulated(server);
  EXPECT_THAT(get("a"), HasSubstr("needs another --s3-endpoint"));
  EXPECT_EQ(s3_.connections, 0u);
  const auto pages_with = [&](const std::string& keys) {
    server.answer = canned(
        200, "<ListBucketResult><IsTruncated>true</IsTruncated><Contents>" + keys +
                 "</Contents><NextContinuationToken>t</NextContinuationToken></ListBucketResult>");
    return list("").objects.at(0);
  };
  EXPECT_THAT(pages_with("<Key>top/a</Key>"), HasSubstr("does not end"));
  EXPECT_THAT(pages_with("<Key>top/a</Key><Key>top/b</Key>"), HasSubstr("out of order"));
  EXPECT_THAT(pages_with("<Key>a</Key>"), HasSubstr("from elsewhere"));
}

TEST_F(Objects, keys_come_from_the_present_file_or_else_from_variables) {
  make_real();
  CannedServer server(env(), "127.0.0.1:0", canned(200, "x"));
  const auto request = [&] {
    store_ = *stores_->open("s3://bucket");
    EXPECT_EQ(get("a"), "x");
    return server.heard;
  };
  for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"})
    ::setenv(name, "variable", 1);
  use_real_s3(server.at("http://127.0.0.1"), "");
  EXPECT_THAT(request(), HasSubstr("x-amz-security-token: variable\r\n"));
  use_real_s3(server.at("http://127.0.0.1"), keys_file("first"));
  EXPECT_THAT(request(), HasSubstr("Credential=first/"));
  for (const char* id : {"second", ""}) {
    keys_file(id);
    EXPECT_THAT(request(), HasSubstr("Credential=second/"));
  }
}

TEST_F(Objects, tls_checks_authority_and_name) {
  make_real(certificates_for("localhost"));
  CannedServer server(env(), "127.0.0.1:0", canned(200, "x"), true);
  CannedServer plain(env(), "127.0.0.1:0", canned(200, "x"));
  const auto get_from = [this](const std::string& endpoint) {
    use_real_s3(endpoint, keys_file("id"));
    return get("a");
  };
  EXPECT_THAT(get_from(server.at("https://localhost")), HasSubstr("certificate"));
  EXPECT_EQ(last_.code(), StatusCode::kFailedPrecondition);
  ::setenv("SSL_CERT_FILE", (root_ + "/ca.crt").c_str(), 1);
  EXPECT_THAT(get_from(server.at("https://127.0.0.1")), HasSubstr("IP address mismatch"));
  EXPECT_EQ(server.heard, "");
  EXPECT_EQ(get_from(server.at("https://localhost")), "x");
  EXPECT_THAT(get_from(plain.at("https://localhost")), HasSubstr("TLS: "));
  EXPECT_THAT(plain.heard, HasSubstr("localhost"));  // SNI
}

TEST_F(Objects, tls_refuses_the_certificate_of_another_name) {
  make_real(certificates_for("127.0.0.1"));
  CannedServer server(env(), "127.0.0.1:0", canned(200, "x"), true);
  ::setenv("SSL_CERT_FILE", (root_ + "/ca.crt").c_str(), 1);
  use_real_s3(server.at("https://localhost"), keys_file("id"));
  EXPECT_THAT(get("a"), HasSubstr("hostname mismatch"));
  use_real_s3(server.at("https://127.0.0.1"), keys_file("id"));
  EXPECT_EQ(get("a"), "x");
}

}  // namespace
}  // namespace quorate::objects
