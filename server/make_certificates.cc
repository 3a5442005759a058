#include "server/make_certificates.h"

#include <fcntl.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <cstring>
#include <filesystem>

#include "runtime/real/fd.h"
#include "runtime/real/tls.h"

namespace quorate::server {
namespace {

using CertificateKind = CertificateRequest::Kind;
constexpr int kBackdatedSeconds = 3600;  // for clocks that are behind
constexpr int kSerialBits = 127;
constexpr size_t kUserBytesMax = 63;

struct OpenSslFree {
  void operator()(X509* p) const { X509_free(p); }
  void operator()(X509_EXTENSION* p) const { X509_EXTENSION_free(p); }
  void operator()(EVP_PKEY* p) const { EVP_PKEY_free(p); }
  void operator()(BIO* p) const { BIO_free(p); }
  void operator()(BIGNUM* p) const { BN_free(p); }
  void operator()(ASN1_OCTET_STRING* p) const { ASN1_OCTET_STRING_free(p); }
};
template <class T>
using OpenSsl = std::unique_ptr<T, OpenSslFree>;

struct Credentials {
  OpenSsl<X509> certificate;
  OpenSsl<EVP_PKEY> key;
};

Result<Credentials> read_ca(const std::string& directory) {
  Credentials ca;
  const OpenSsl<BIO> key(BIO_new_file((directory + "/ca.key").c_str(), "r"));
  const OpenSsl<BIO> bundle(BIO_new_file((directory + "/ca.crt").c_str(), "r"));
  if (key) ca.key.reset(PEM_read_bio_PrivateKey(key.get(), nullptr, nullptr, nullptr));
  if (!ca.key || !bundle)
    return not_found("could not read ca.crt and ca.key in " + directory)
        .with_hint("run `quorate cert ca` first, or name the CA's directory with --ca");
  do {
    ca.certificate.reset(PEM_read_bio_X509(bundle.get(), nullptr, nullptr, nullptr));
    if (!ca.certificate) return invalid_argument(directory + "/ca.crt does not match ca.key");
  } while (X509_check_private_key(ca.certificate.get(), ca.key.get()) != 1);
  if (X509_cmp_current_time(X509_get0_notAfter(ca.certificate.get())) <= 0)
    return invalid_argument(directory + "/ca.crt has expired");
  return ca;
}

Result<std::string> alternative_names(const std::vector<std::string>& hosts) {
  const auto in_name = [](unsigned char c) { return std::isalnum(c) || std::strchr("-._*", c); };
  std::string out;
  for (const std::string& host : hosts) {
    const OpenSsl<ASN1_OCTET_STRING> address(a2i_IPADDRESS(host.c_str()));
    if (host.empty() || host.find(',') != std::string::npos ||
        (!address && !std::ranges::all_of(host, in_name)))
      return invalid_argument("\"" + host + "\" is neither a host name nor an IP address");
    if (!out.empty()) out += ',';
    out += (address ? "IP:" : "DNS:") + host;
  }
  return out;
}

bool add_extensions(X509* certificate, X509* issuer, CertificateKind kind,
                    const std::string& names) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const auto add = [&](int id, const char* value) {
    const OpenSsl<X509_EXTENSION> extension(X509V3_EXT_conf_nid(nullptr, &context, id, value));
    return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  };
  if (!add(NID_subject_key_identifier, "hash")) return false;
  if (kind == CertificateKind::kCa)
    return add(NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           add(NID_key_usage, "critical,keyCertSign,cRLSign");
  const bool node = kind == CertificateKind::kNode;
  return add(NID_authority_key_identifier, "keyid,issuer") &&
         add(NID_basic_constraints, "critical,CA:FALSE") &&
         add(NID_key_usage, "critical,digitalSignature") &&
         add(NID_ext_key_usage, node ? "serverAuth,clientAuth" : "clientAuth") &&
         (!node || add(NID_subject_alt_name, names.c_str()));
}

Result<Credentials> issue_certificate(const CertificateRequest& request, const Credentials& ca) {
  ASSIGN_OR_RETURN(const std::string names, alternative_names(request.hosts));
  const bool is_ca = request.kind == CertificateKind::kCa;
  std::string name = is_ca ? "Quorate CA" : runtime::kNodeCommonName;
  if (request.kind == CertificateKind::kClient) name = request.user;
  const int default_days = is_ca ? 3650 : 365;
  Credentials out{OpenSsl<X509>(X509_new()),
                  OpenSsl<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"))};
  const Credentials& issuer = is_ca ? out : ca;
  const OpenSsl<BIGNUM> serial(BN_new());
  X509* x = out.certificate.get();
  const bool made =
      x && out.key && serial && X509_set_version(x, X509_VERSION_3) &&
      BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(x)) &&
      X509_gmtime_adj(X509_getm_notBefore(x), -kBackdatedSeconds) &&
      X509_time_adj_ex(X509_getm_notAfter(x), request.days > 0 ? request.days : default_days, 0,
                       nullptr) &&
      X509_NAME_add_entry_by_NID(X509_get_subject_name(x), NID_commonName, MBSTRING_UTF8,
                                 reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0) &&
      X509_set_issuer_name(x, X509_get_subject_name(issuer.certificate.get())) &&
      X509_set_pubkey(x, out.key.get()) &&
      add_extensions(x, issuer.certificate.get(), request.kind, names) &&
      X509_sign(x, issuer.key.get(), EVP_sha256()) > 0;
  if (!made) return invalid_argument("could not make a certificate for \"" + name + "\"");
  return out;
}

template <class Write>
Status write_new_pem(const std::string& path, mode_t mode, Write write) {
  const runtime::Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!fd.valid()) return failed_precondition(path + ": " + std::strerror(errno));
  const OpenSsl<BIO> out(BIO_new_fd(fd.get(), BIO_NOCLOSE));
  if (out && write(out.get()) == 1 && ::fsync(fd.get()) == 0) return {};
  Status failed = failed_precondition(path + ": " + std::strerror(errno));
  ::unlink(path.c_str());
  return failed;
}

// Both files or neither.
Status write_credentials(const std::string& stem, const Credentials& c) {
  RETURN_IF_ERROR(write_new_pem(stem + ".key", 0600, [&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, c.key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  }));
  Status written = write_new_pem(
      stem + ".crt", 0644, [&](BIO* out) { return PEM_write_bio_X509(out, c.certificate.get()); });
  if (!written.ok()) ::unlink((stem + ".key").c_str());
  return written;
}

}  // namespace

std::string CertificateRequest::stem() const {
  if (kind == Kind::kClient) return directory + "/client." + user;
  return directory + (kind == Kind::kCa ? "/ca" : "/node");
}

Status make_certificate(const CertificateRequest& request) {
  const std::string& user = request.user;
  if (request.kind == CertificateKind::kClient &&
      (user.empty() || user.size() > kUserBytesMax || user.find('/') != std::string::npos))
    return invalid_argument("a user name must have 1 to 63 bytes and no \"/\"");
  const std::string& from = request.ca_directory.empty() ? request.directory : request.ca_directory;
  Credentials ca;
  if (request.kind != CertificateKind::kCa) {
    ASSIGN_OR_RETURN(ca, read_ca(from));
  }
  ASSIGN_OR_RETURN(const Credentials made, issue_certificate(request, ca));
  std::error_code error;
  std::filesystem::create_directories(request.directory, error);
  const std::string trusted = request.directory + "/ca.crt";
  if (!error && ca.key && !std::filesystem::exists(trusted, error))
    std::filesystem::copy_file(from + "/ca.crt", trusted, error);
  if (error) return failed_precondition(request.directory + ": " + error.message());
  return write_credentials(request.stem(), made);
}

}  // namespace quorate::server
