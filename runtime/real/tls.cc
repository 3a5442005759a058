#include "runtime/real/tls.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/error.hpp>
#include <cerrno>
#include <fstream>
#include <mutex>
#include <system_error>

#include "runtime/real/tls_client.h"

namespace quorate::runtime {
namespace tls_internal {

namespace net = boost::asio;
using ErrorCode = boost::system::error_code;

constexpr size_t kRecordBytes = 16 * 1024;
// A peer that provokes alerts and does not read them loses its connection.
constexpr size_t kUnsentBytesMax = 1 << 20;

TlsDetails details_of(const SSL* ssl) {
  const auto take = [](char* text) {
    std::string copy = text != nullptr ? text : "";
    OPENSSL_free(text);
    return copy;
  };
  TlsDetails out;
  out.version = SSL_get_version(ssl);
  out.cipher = SSL_get_cipher_name(ssl);
  out.bits = static_cast<uint32_t>(SSL_get_cipher_bits(ssl, nullptr));
  const X509* peer = SSL_get0_peer_certificate(ssl);
  if (peer == nullptr) return out;
  out.subject = take(X509_NAME_oneline(X509_get_subject_name(peer), nullptr, 0));
  out.issuer = take(X509_NAME_oneline(X509_get_issuer_name(peer), nullptr, 0));
  if (BIGNUM* serial = ASN1_INTEGER_to_BN(X509_get0_serialNumber(peer), nullptr)) {
    out.serial = take(BN_bn2dec(serial));
    BN_free(serial);
  }
  return out;
}

// Nothing where it is missing, ambiguous or holds a NUL.
std::optional<std::string> common_name(X509* certificate) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) return std::nullopt;
  unsigned char* text = nullptr;
  const int size =
      ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  if (size < 0) return std::nullopt;
  std::string name(text, text + size);
  OPENSSL_free(text);
  if (name.find('\0') != std::string::npos) return std::nullopt;
  return name;
}

// Empty for a node certificate.
std::string why_no_node(X509* certificate) {
  const std::optional<std::string> name = common_name(certificate);
  if (name != kNodeCommonName) {
    return std::string("its common name must be \"") + kNodeCommonName + "\"" +
           (name ? ", not \"" + *name + "\"" : "");
  }
  constexpr uint32_t kBoth = XKU_SSL_SERVER | XKU_SSL_CLIENT;
  if ((X509_get_extension_flags(certificate) & EXFLAG_XKUSAGE) == 0 ||
      (X509_get_extended_key_usage(certificate) & kBoth) != kBoth)
    return "its extended key usage must have both serverAuth and clientAuth";
  return "";
}

int verify_node(int verified, X509_STORE_CTX* chain) {
  if (verified != 1) return 0;
  if (why_no_node(X509_STORE_CTX_get0_cert(chain)).empty()) return 1;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_INVALID_PURPOSE);
  return 0;
}

Bytes end_point_binding(X509* certificate) {
  int hash = NID_undef;
  X509_get_signature_info(certificate, &hash, nullptr, nullptr, nullptr);
  if (hash == NID_md5 || hash == NID_sha1) hash = NID_sha256;
  const EVP_MD* method = EVP_get_digestbynid(hash);
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (method == nullptr || X509_digest(certificate, method, digest, &size) != 1) return {};
  return Bytes(digest, digest + size);
}

Status bad_file(const std::string& path, const std::string& why) {
  return invalid_argument(path + ": " + why, sqlstate::kConfigFileError);
}

// PostgreSQL's rule for a key: its owner's alone, or root's and readable by the group.
Status check_file(const std::string& path, bool secret) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0)
    return bad_file(path, std::generic_category().message(errno));
  if (!S_ISREG(info.st_mode)) return bad_file(path, "not a regular file");
  if (secret && (info.st_mode & (info.st_uid == 0 ? 037 : 077)) != 0)
    return bad_file(path, "has group or world access; use chmod 600");
  return {};
}

enum class PemKind : uint8_t { kCertificate, kKey };

// OpenSSL's own words do not tell the usual reasons.
Status unloadable(const std::string& path, PemKind kind, const ErrorCode& error) {
  constexpr size_t kExaminedBytes = 64 << 10;
  ERR_clear_error();
  std::string text(kExaminedBytes, '\0');
  std::ifstream in(path, std::ios::binary);
  if (!in.is_open()) return bad_file(path, std::generic_category().message(errno));
  text.resize(static_cast<size_t>(in.read(text.data(), kExaminedBytes).gcount()));
  const auto has = [&text](std::string_view part) { return text.find(part) != text.npos; };
  const bool is_key = kind == PemKind::kKey;
  if (is_key && (has("BEGIN ENCRYPTED PRIVATE KEY") || has("Proc-Type: 4,ENCRYPTED")))
    return bad_file(path, "the key has a passphrase; remove it with `openssl pkey`");
  if (has(is_key ? "PRIVATE KEY-----" : "CERTIFICATE-----")) return bad_file(path, error.message());
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return bad_file(path, "the file is in UTF-16; save it as ASCII");
  // DER begins with the tag of a sequence.
  if (text.starts_with('\x30')) {
    return bad_file(path, std::string("the file is in DER, not PEM; convert it with `openssl ") +
                              (is_key ? "pkey" : "x509") + " -inform DER`");
  }
  return bad_file(
      path, is_key ? "the file has no private key in PEM" : "the file has no certificate in PEM");
}

// ALPN. As in PostgreSQL, a SQL client that offers only other protocols is refused.
int select_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* chosen_size,
                    const unsigned char* offered, unsigned size, void*) {
  const TlsRole role = *static_cast<const TlsRole*>(SSL_get_app_data(ssl));
  if (role == TlsRole::kAcceptNode) return SSL_TLSEXT_ERR_NOACK;
  const std::string_view own = role == TlsRole::kAcceptHttp ? "http/1.1" : "postgresql";
  // OpenSSL has checked that this is a list of names, each behind its length.
  for (unsigned at = 0; at < size; at += 1u + offered[at]) {
    if (std::string_view(reinterpret_cast<const char*>(offered) + at + 1, offered[at]) != own)
      continue;
    *chosen = offered + at + 1;
    *chosen_size = offered[at];
    return SSL_TLSEXT_ERR_OK;
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

// Whether other nodes will accept this one.
Status check_own_certificate(SSL_CTX* context, const std::string& path) {
  if (SSL_CTX_check_private_key(context) != 1) return bad_file(path, "does not match node.key");
  X509* certificate = SSL_CTX_get0_certificate(context);
  if (const std::string why = why_no_node(certificate); !why.empty())
    return bad_file(path, "not a node certificate: " + why);
  STACK_OF(X509)* intermediates = nullptr;
  SSL_CTX_get0_chain_certs(context, &intermediates);
  const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> chain(X509_STORE_CTX_new(),
                                                                         X509_STORE_CTX_free);
  CHECK(chain != nullptr);
  if (X509_STORE_CTX_init(chain.get(), SSL_CTX_get_cert_store(context), certificate,
                          intermediates) == 1 &&
      X509_verify_cert(chain.get()) == 1)
    return {};
  return bad_file(path, X509_verify_cert_error_string(X509_STORE_CTX_get_error(chain.get())));
}

Result<std::shared_ptr<net::ssl::context>> load_context(const std::string& directory) {
  const std::string ca = directory + "/ca.crt", own = directory + "/node.crt",
                    key = directory + "/node.key";
  for (const std::string& path : {ca, own, key}) RETURN_IF_ERROR(check_file(path, path == key));
  auto context = std::make_shared<net::ssl::context>(net::ssl::context::tls);
  SSL_CTX* native = context->native_handle();
  if (SSL_CTX_set_min_proto_version(native, TLS1_2_VERSION) != 1 ||
      SSL_CTX_set_cipher_list(native, "ECDHE+AESGCM:ECDHE+CHACHA20") != 1)
    return failed_precondition("OpenSSL offers no usable TLS version or cipher");
  // No resumption: each connection is checked against the present certificates.
  SSL_CTX_set_options(native, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_default_passwd_cb(native, [](char*, int, int, void*) { return -1; });  // no prompt
  SSL_CTX_set_alpn_select_cb(native, select_protocol, nullptr);
  ErrorCode error;
  context->load_verify_file(ca, error);
  if (error) return unloadable(ca, PemKind::kCertificate, error);
  context->use_certificate_chain_file(own, error);
  if (error) return unloadable(own, PemKind::kCertificate, error);
  context->use_private_key_file(key, net::ssl::context::pem, error);
  if (error) return unloadable(key, PemKind::kKey, error);
  RETURN_IF_ERROR(check_own_certificate(native, own));
  return context;
}

// Where OpenSSL reads and writes records. ssl::stream would copy each through two more buffers and
// clear OpenSSL's error queue for each call (docs/decisions/0005-asio.md).
struct MemoryLayer {
  Bytes* out;
  BytesView in = {};
  bool starved = false;  // a read found nothing

  static int read(BIO* bio, char* into, size_t size, size_t* done) {
    auto& layer = *static_cast<MemoryLayer*>(BIO_get_data(bio));
    *done = layer.in.copy(into, size);
    layer.in.remove_prefix(*done);
    if (*done > 0) return 1;
    layer.starved = true;
    BIO_set_retry_read(bio);
    return 0;
  }
  static int write(BIO* bio, const char* from, size_t size, size_t* done) {
    static_cast<MemoryLayer*>(BIO_get_data(bio))->out->append(from, size);
    *done = size;
    return 1;
  }
  static const BIO_METHOD* make_method() {
    BIO_METHOD* method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "memory layer");
    CHECK(method != nullptr);
    BIO_meth_set_read_ex(method, read);
    BIO_meth_set_write_ex(method, write);
    BIO_meth_set_ctrl(method, [](BIO*, int command, auto number, void*) -> decltype(number) {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return method;
  }
  void attach(SSL* ssl) {
    static const BIO_METHOD* const kMethod = make_method();
    BIO* bio = BIO_new(kMethod);
    CHECK(bio != nullptr);
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
  }
};

class MemorySession final : public TlsSession {
 public:
  MemorySession(std::shared_ptr<net::ssl::context> context, TlsRole role)
      : context_(std::move(context)),
        role_(role),
        ssl_(SSL_new(context_->native_handle()), SSL_free) {
    SSL* ssl = ssl_.get();
    CHECK(ssl != nullptr);
    layer_.attach(ssl);
    SSL_set_read_ahead(ssl, 1);  // a record's header and body in one call
    (role == TlsRole::kDialNode ? SSL_set_connect_state : SSL_set_accept_state)(ssl);
    SSL_set_app_data(ssl, &role_);
    if (role == TlsRole::kAcceptSql || role == TlsRole::kAcceptDirectSql)
      SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
    else if (role != TlsRole::kAcceptHttp)
      SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify_node);
  }

  // For the dialling side: the peer must be this host, and need not be a node.
  bool expect_host(const std::string& host, TlsSettings::Check check) {
    SSL* ssl = ssl_.get();
    SSL_set_verify(ssl, check == TlsSettings::Check::kNothing ? SSL_VERIFY_NONE : SSL_VERIFY_PEER,
                   [](int verified, X509_STORE_CTX*) { return verified; });
    const bool any_host = check != TlsSettings::Check::kIssuerAndHost;
    // SNI is for names only.
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) == 1)
      return !any_host || X509_VERIFY_PARAM_set1_ip(SSL_get0_param(ssl), nullptr, 0) == 1;
    return !host.empty() && (any_host || SSL_set1_host(ssl, host.c_str()) == 1) &&
           SSL_set_tlsext_host_name(ssl, host.c_str()) == 1;
  }

  Status decrypt(BytesView received, Bytes& plain) override {
    SSL* ssl = ssl_.get();
    layer_.in = received;
    layer_.starved = false;
    if (!established_ && SSL_do_handshake(ssl) == 1) {
      if (role_ == TlsRole::kAcceptDirectSql && !has_protocol())
        return failure("a direct connection needs the ALPN protocol \"postgresql\"");
      established_ = true;
    }
    bool ok = established_;
    char record[kRecordBytes];
    while (ok && (!layer_.in.empty() || SSL_has_pending(ssl) == 1)) {
      size_t size = 0;
      ok = SSL_read_ex(ssl, record, sizeof record, &size) == 1;
      if (ok) plain.append(record, size);
    }
    layer_.in = {};
    if (output.size() > kUnsentBytesMax) return failure("the peer does not read");
    if (ok || layer_.starved) return {};
    if (established_ && (SSL_get_shutdown(ssl) & SSL_RECEIVED_SHUTDOWN) && ERR_peek_error() == 0)
      return not_found("end of stream");
    return failure(reason());
  }

  bool established() const override { return established_; }

  Status encrypt(BytesView plain) override {
    size_t size = 0;
    if (plain.empty() || SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &size) == 1)
      return {};
    return failure(reason());
  }

  void shut_down() override {
    if (!failed_ && SSL_shutdown(ssl_.get()) < 0) ERR_clear_error();
  }

  TlsClient client() override {
    SSL* ssl = ssl_.get();
    TlsClient out;
    out.details = details_of(ssl);
    out.binding = end_point_binding(SSL_get_certificate(ssl));
    if (X509* peer = SSL_get0_peer_certificate(ssl)) out.name = common_name(peer).value_or("");
    return out;
  }

 private:
  bool has_protocol() const {
    const unsigned char* name = nullptr;
    unsigned size = 0;
    SSL_get0_alpn_selected(ssl_.get(), &name, &size);
    return size > 0;
  }

  const char* reason() const {
    const auto verdict = SSL_get_verify_result(ssl_.get());
    if (verdict != X509_V_OK) return X509_verify_cert_error_string(verdict);
    const char* text = ERR_reason_error_string(ERR_peek_last_error());
    return text != nullptr ? text : "connection ended";
  }

  Status failure(const std::string& why) {
    failed_ = true;
    ERR_clear_error();
    return unavailable("TLS: " + why, sqlstate::kConnectionFailure);
  }

  const std::shared_ptr<net::ssl::context> context_;
  TlsRole role_;  // select_protocol() has a pointer to it
  MemoryLayer layer_{&output};
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  bool established_ = false, failed_ = false;
};

int64_t end_of(const X509* certificate) {
  std::tm time{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1 ? ::timegm(&time) : 0;
}

class Directory final : public Certificates {
 public:
  explicit Directory(std::string path) : path_(std::move(path)) {}

  Status reload() override {
    const std::lock_guard one_at_a_time(loading_);
    ASSIGN_OR_RETURN(auto context, load_context(path_));
    const std::lock_guard lock(mutex_);
    context_.swap(context);
    return {};
  }

  std::unique_ptr<TlsSession> session(TlsRole role) override {
    const std::lock_guard lock(mutex_);
    return std::make_unique<MemorySession>(context_, role);
  }

  // During a change of authority ca.crt has two, and the one that has signed this node counts.
  Expiry expiry() override {
    const std::lock_guard lock(mutex_);
    SSL_CTX* const native = context_->native_handle();
    X509* const own = SSL_CTX_get0_certificate(native);
    Expiry out{.node = end_of(own), .authority = 0};
    STACK_OF(X509)* intermediates = nullptr;
    SSL_CTX_get0_chain_certs(native, &intermediates);
    const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> check(X509_STORE_CTX_new(),
                                                                           X509_STORE_CTX_free);
    CHECK(check != nullptr);
    if (X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(native), own, intermediates) != 1)
      return out;
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    if (X509_verify_cert(check.get()) != 1) ERR_clear_error();
    const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(check.get());
    for (int i = 1; i < sk_X509_num(chain); ++i) {
      const int64_t end = end_of(sk_X509_value(chain, i));
      out.authority = i == 1 ? end : std::min(out.authority, end);
    }
    return out;
  }

 private:
  const std::string path_;
  std::mutex loading_, mutex_;
  std::shared_ptr<net::ssl::context> context_;  // under mutex_
};

}  // namespace tls_internal

Result<ClientSessions> client_sessions(const TlsSettings& settings) {
  const std::string& ca_file = settings.ca_file;
  const TlsSettings::Check check = settings.check;
  namespace ssl = boost::asio::ssl;
  auto context = std::make_shared<ssl::context>(ssl::context::tls_client);
  SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_2_VERSION);
  SSL_CTX_set_options(context->native_handle(), SSL_OP_NO_RENEGOTIATION);
  tls_internal::ErrorCode error;
  if (ca_file.empty()) {
    if (check != TlsSettings::Check::kNothing) context->set_default_verify_paths(error);
  } else {
    RETURN_IF_ERROR(tls_internal::check_file(ca_file, false));
    context->load_verify_file(ca_file, error);
  }
  using tls_internal::PemKind;
  if (error && ca_file.empty()) return tls_internal::bad_file("system CAs", error.message());
  if (error) return tls_internal::unloadable(ca_file, PemKind::kCertificate, error);
  if (!settings.certificate_file.empty()) {
    RETURN_IF_ERROR(tls_internal::check_file(settings.certificate_file, false));
    RETURN_IF_ERROR(tls_internal::check_file(settings.key_file, true));
    // OpenSSL would ask at the terminal for the passphrase of a key.
    context->set_password_callback([](size_t, auto) { return std::string(); });
    context->use_certificate_chain_file(settings.certificate_file, error);
    if (error)
      return tls_internal::unloadable(settings.certificate_file, PemKind::kCertificate, error);
    context->use_private_key_file(settings.key_file, ssl::context::pem, error);
    if (error) return tls_internal::unloadable(settings.key_file, PemKind::kKey, error);
  }
  return ClientSessions(
      [context, check](const std::string& host) -> Result<std::unique_ptr<TlsSession>> {
        auto session = std::make_unique<tls_internal::MemorySession>(context, TlsRole::kDialNode);
        if (!session->expect_host(host, check))
          return invalid_argument("invalid host name \"" + host + "\"");
        return std::unique_ptr<TlsSession>(std::move(session));
      });
}

Result<std::shared_ptr<Certificates>> Certificates::load(const std::string& directory) {
  std::shared_ptr<Certificates> out = std::make_shared<tls_internal::Directory>(directory);
  RETURN_IF_ERROR(out->reload());
  return out;
}

}  // namespace quorate::runtime
