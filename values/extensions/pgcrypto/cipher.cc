#include "values/extensions/pgcrypto/cipher.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/provider.h>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/text/letters.h"

namespace quorate::sql::pgcrypto {
namespace {

// OpenSSL 3 has Blowfish, DES and CAST5 only in its legacy provider. That gets a library context
// of its own, so that TLS never sees it.
EVP_CIPHER* fetch_cipher(const std::string& name) {
  EVP_CIPHER* cipher = EVP_CIPHER_fetch(nullptr, name.c_str(), nullptr);
  if (cipher == nullptr) {
    static OSSL_LIB_CTX* const legacy = [] {
      OSSL_LIB_CTX* context = OSSL_LIB_CTX_new();
      if (context != nullptr) OSSL_PROVIDER_load(context, "legacy");
      return context;
    }();
    cipher = EVP_CIPHER_fetch(legacy, name.c_str(), nullptr);
  }
  ERR_clear_error();
  return cipher;
}

const unsigned char* unsigned_bytes(BytesView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

struct NamedCipher {
  std::string_view names;  // pgcrypto's, separated by blanks
  std::string_view openssl;
  size_t key_bytes_max;
  bool fills_key;  // with zeros
};
constexpr NamedCipher kNamedCiphers[] = {{" aes rijndael ", "AES", 32, true},
                                         {" bf blowfish ", "BF", 56, false},
                                         {" cast5 ", "CAST5", 16, false},
                                         {" des ", "DES", 8, true},
                                         {" des3 3des ", "DES-EDE3", 24, true}};

// Whether the options ask for padding, or the reason why they cannot be used.
Result<bool> read_padding(std::string_view options) {
  std::string_view padding = "pkcs";
  while (!options.empty()) {
    const std::string_view option = options.substr(0, options.find('/'));
    options.remove_prefix(std::min(option.size() + 1, options.size()));
    if (option.empty()) continue;
    if (option.find(':') == option.npos) return failure("Badly formatted type");
    if (!option.starts_with("pad:")) return failure("Unknown option");
    padding = option.substr(4);
  }
  if (padding != "pkcs" && padding != "none") return failure("No such cipher algorithm");
  return padding == "pkcs";
}

}  // namespace

Status failure(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kExternalRoutineInvocationException);
}

Result<Bytes> run_cipher(const CipherRun& run, BytesView data) {
  constexpr size_t kStepBytes = 64 << 10;
  const std::unique_ptr<EVP_CIPHER, void (*)(EVP_CIPHER*)> cipher(fetch_cipher(run.name),
                                                                  EVP_CIPHER_free);
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owner(EVP_CIPHER_CTX_new(),
                                                                         EVP_CIPHER_CTX_free);
  const auto failed = [](const char* message) {
    ERR_clear_error();
    return failure(message);
  };
  EVP_CIPHER_CTX* const context = owner.get();
  Bytes iv(run.iv.substr(0, EVP_MAX_IV_LENGTH));
  iv.resize(EVP_MAX_IV_LENGTH);
  if (cipher == nullptr || context == nullptr || run.key.empty() ||
      EVP_CipherInit_ex2(context, cipher.get(), nullptr, nullptr, run.encrypts, nullptr) != 1 ||
      EVP_CIPHER_CTX_set_key_length(context, static_cast<int>(run.key.size())) != 1 ||
      EVP_CipherInit_ex2(context, nullptr, unsigned_bytes(run.key), unsigned_bytes(iv),
                         run.encrypts, nullptr) != 1 ||
      EVP_CIPHER_CTX_set_padding(context, run.pads) != 1)
    return failed("Cipher cannot be initialized");
  Bytes out(data.size() + size_t{2} * EVP_MAX_BLOCK_LENGTH, '\0');
  for (size_t size = 0;;) {
    const BytesView piece = data.substr(0, kStepBytes);
    data.remove_prefix(piece.size());
    count_work(kCallWork + kByteWork * piece.size());
    auto* const to = reinterpret_cast<unsigned char*>(out.data()) + size;
    int made = 0;
    if ((piece.empty() ? EVP_CipherFinal_ex(context, to, &made)
                       : EVP_CipherUpdate(context, to, &made, unsigned_bytes(piece),
                                          static_cast<int>(piece.size()))) != 1)
      return failed(run.encrypts ? "Encryption failed" : "Decryption failed");
    size += static_cast<size_t>(made);
    if (!piece.empty()) continue;
    out.resize(size);
    return out;
  }
}

Result<Bytes> run_named_cipher(std::string_view function, std::string_view type, BytesView key,
                               BytesView iv, BytesView data) {
  constexpr size_t kNameBytesMax = 63;
  const std::string lower = lower_text(type, Alphabet::kAscii).substr(0, kNameBytesMax);
  const auto unusable = [&](std::string_view why) {
    return invalid_argument(
        fmt::format("Cannot use \"{}\": {}", type.size() > kNameBytesMax ? type : lower, why));
  };
  const std::string name = lower.substr(0, lower.find('/')),
                    algorithm = name.substr(0, name.find('-'));
  const std::string mode = name == algorithm ? "cbc" : name.substr(algorithm.size() + 1);
  const Result<bool> pads = read_padding(std::string_view(lower).substr(name.size()));
  if (!pads.ok()) return unusable(pads.status().message());
  const auto* cipher = std::ranges::find_if(kNamedCiphers, [&](const NamedCipher& c) {
    return algorithm.find(' ') == algorithm.npos &&
           c.names.find(" " + algorithm + " ") != c.names.npos;
  });
  if (cipher == std::end(kNamedCiphers) ||
      (mode != "cbc" && mode != "ecb" && (mode != "cfb" || cipher->openssl != "BF")))
    return unusable("No such cipher algorithm");

  Bytes used_key(key.substr(0, cipher->key_bytes_max));
  std::string full_name(cipher->openssl);
  if (cipher->openssl == "AES") {
    used_key.resize(std::max<size_t>(16, (used_key.size() + 7) / 8 * 8));
    full_name += fmt::format("-{}", 8 * used_key.size());
  } else if (cipher->fills_key) {
    used_key.resize(cipher->key_bytes_max);
  }
  Result<Bytes> out = run_cipher(
      {full_name + "-" + mode, used_key, iv, function.starts_with("encrypt"), *pads}, data);
  if (!out.ok()) return failure(fmt::format("{} error: {}", function, out.status().message()));
  return out;
}

}  // namespace quorate::sql::pgcrypto
