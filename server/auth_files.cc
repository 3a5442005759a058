#include "server/auth_files.h"

#include <openssl/rand.h>

#include <fstream>
#include <mutex>

#include "node/node.h"
#include "runtime/real/tls.h"

namespace quorate::server {
namespace {

Bytes secret_bytes(size_t size) {
  Bytes out(size, 0);
  CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(size)) == 1);
  return out;
}

class HbaFile {
 public:
  using Rules = std::vector<sql::HbaRule>;
  explicit HbaFile(std::string path) : path_(std::move(path)) {}

  Status load() {
    const std::lock_guard lock(mutex_);
    ASSIGN_OR_RETURN(const std::string text, read_auth_file(path_));
    Result<Rules> parsed = sql::parse_hba(text);
    if (!parsed.ok()) return parsed.status().with_context(path_);
    rules_ = std::make_shared<const Rules>(std::move(*parsed));
    return {};
  }

  std::shared_ptr<const Rules> rules() {
    const std::lock_guard lock(mutex_);
    return rules_;
  }

 private:
  const std::string path_;
  std::mutex mutex_;
  std::shared_ptr<const Rules> rules_;
};

}  // namespace

Result<std::string> read_auth_file(const std::string& path) {
  constexpr size_t kBytesMax = 1 << 20;
  std::ifstream in(path, std::ios::binary);
  std::string text(kBytesMax, 0);
  in.read(text.data(), kBytesMax);
  if (!in.eof() || in.bad())
    return invalid_argument(path + (in ? ": larger than 1 MiB" : ": could not be read"),
                            sqlstate::kConfigFileError);
  text.resize(static_cast<size_t>(in.gcount()));
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
      text.find('\0') != std::string::npos) {
    return invalid_argument(path + ": the file is in UTF-16 or has a zero byte; save it as UTF-8",
                            sqlstate::kConfigFileError);
  }
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  return text;
}

Result<std::string> read_first_line(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, read_auth_file(path));
  return text.substr(0, text.find_first_of("\r\n"));
}

Status load_auth_files(const std::string& hba, const std::string& password_file,
                       node::NodeOptions* node) {
  if (hba.empty()) return {};
  sql::AuthConfig& out = node->auth;
  const auto file = std::make_shared<HbaFile>(hba);
  RETURN_IF_ERROR(file->load());
  out.rules = [file] { return file->rules(); };
  out.reload = [file] { return file->load(); };
  out.secret = secret_bytes(sql::scram::kKeyBytes);
  if (password_file.empty()) return {};
  ASSIGN_OR_RETURN(const std::string line, read_first_line(password_file));
  if (line.empty() || line.size() > sql::scram::kPasswordBytesMax)
    return invalid_argument(password_file +
                            ": the first line must be a password of 1 to 1024 bytes");
  out.first_verifier =
      sql::scram::Verifier::parse(line)
          ? line
          : sql::scram::Verifier::of(line, secret_bytes(sql::scram::kSaltBytes)).text();
  node->is_first_password = [line](const std::string& verifier) {
    const auto parsed = sql::scram::Verifier::parse(verifier);
    return verifier == line || (parsed && parsed->matches(line));
  };
  return {};
}

Status load_certificates(const std::string& directory, runtime::RealEnvOptions& env,
                         sql::AuthConfig* auth) {
  if (directory.empty()) return {};
  ASSIGN_OR_RETURN(env.certificates, runtime::Certificates::load(directory));
  if (auth == nullptr) return {};
  auth->has_tls = true;
  auth->reload = [rules = auth->reload, certificates = env.certificates] {
    const Status first = rules ? rules() : Status(), second = certificates->reload();
    return first.ok() ? second : first;
  };
  return {};
}

}  // namespace quorate::server
