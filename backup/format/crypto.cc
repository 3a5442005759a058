#include "backup/format/crypto.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>

#include <memory>

#include "base/memory.h"

namespace quorate::backup::format {
namespace {

const unsigned char* octets(const char* p) { return reinterpret_cast<const unsigned char*>(p); }
unsigned char* octets(char* p) { return reinterpret_cast<unsigned char*>(p); }

// `sealed` ends with the tag, which encrypting writes and decrypting checks.
bool run_gcm(BytesView key, uint64_t nonce, std::span<char> sealed, bool encrypt) {
  unsigned char iv[12] = {};
  for (int i = 0; i < 8; ++i) iv[i] = static_cast<unsigned char>(nonce >> 8 * i);
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const context = owner.get();
  const int size = static_cast<int>(sealed.size() - kTagBytes);
  unsigned char *const text = octets(sealed.data()), *const tag = text + size;
  int written = 0;
  CHECK(context != nullptr &&
        EVP_CipherInit_ex(context, EVP_aes_256_gcm(), nullptr, octets(key.data()), iv, encrypt) ==
            1 &&
        EVP_CipherUpdate(context, text, &written, text, size) == 1);
  return (encrypt || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag) == 1) &&
         EVP_CipherFinal_ex(context, tag, &written) == 1 &&
         (!encrypt || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) == 1);
}

}  // namespace

Bytes sha256(BytesView bytes) {
  Bytes hash(kHashBytes, '\0');
  CHECK(EVP_Digest(bytes.data(), bytes.size(), octets(hash.data()), nullptr, EVP_sha256(),
                   nullptr) == 1);
  return hash;
}

Result<Bytes> scrypt(BytesView passphrase, BytesView salt, uint32_t cost) {
  Bytes key(kSecretBytes, '\0');
  if (EVP_PBE_scrypt(passphrase.data(), passphrase.size(), octets(salt.data()), salt.size(),
                     uint64_t{1} << cost, 8, 1, /*maxmem=*/uint64_t{4096} << cost,
                     octets(key.data()), key.size()) != 1) {
    ERR_clear_error();
    return out_of_memory();
  }
  return key;
}

Cipher::Cipher(BytesView secret, BytesView salt) {
  if (secret.empty()) return;
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> owner(
      EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY_CTX* const context = owner.get();
  size_t size = kSecretBytes;
  key_.resize(size);
  CHECK(context != nullptr && EVP_PKEY_derive_init(context) == 1 &&
        EVP_PKEY_CTX_set_hkdf_md(context, EVP_sha256()) == 1 &&
        EVP_PKEY_CTX_set1_hkdf_salt(context, octets(salt.data()), static_cast<int>(salt.size())) ==
            1 &&
        EVP_PKEY_CTX_set1_hkdf_key(context, octets(secret.data()),
                                   static_cast<int>(secret.size())) == 1 &&
        EVP_PKEY_derive(context, octets(key_.data()), &size) == 1);
}

void Cipher::seal(uint64_t nonce, Bytes& buffer, size_t start) const {
  if (key_.empty()) return;
  buffer.append(kTagBytes, '\0');
  CHECK(run_gcm(key_, nonce, std::span(buffer).subspan(start), true));
}

std::optional<BytesView> Cipher::open(uint64_t nonce, std::span<char> sealed) const {
  if (key_.empty()) return BytesView(sealed.data(), sealed.size());
  if (sealed.size() < kTagBytes || !run_gcm(key_, nonce, sealed, false)) return std::nullopt;
  return BytesView(sealed.data(), sealed.size() - kTagBytes);
}

}  // namespace quorate::backup::format
