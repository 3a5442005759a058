#include "values/extensions/pgcrypto/pgp_packets.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include "base/work_meter.h"
#include "values/functions/bytes/crypto.h"

namespace quorate::sql::pgcrypto {
namespace {

// The first name of a code is the one that it is found by.
constexpr PgpCipher kPgpCiphers[] = {
    {2, "3des", "DES-EDE3-CFB", 24, 8},   {3, "cast5", "CAST5-CFB", 16, 8},
    {4, "bf", "BF-CFB", 16, 8},           {4, "blowfish", "BF-CFB", 16, 8},
    {7, "aes", "AES-128-CFB", 16, 16},    {7, "aes128", "AES-128-CFB", 16, 16},
    {8, "aes192", "AES-192-CFB", 24, 16}, {9, "aes256", "AES-256-CFB", 32, 16}};

struct PgpDigest {
  int code;
  std::string_view name;  // also OpenSSL's
};
constexpr PgpDigest kPgpDigests[] = {{1, "md5"},    {2, "sha1"},   {2, "sha-1"},  {3, "ripemd160"},
                                     {8, "sha256"}, {9, "sha384"}, {10, "sha512"}};

Status unsupported_cipher() { return failure("Unsupported cipher algorithm"); }
Status unsupported_digest() { return failure("Unsupported digest algorithm"); }

}  // namespace

Status corrupt(std::string reason) {
  return failure("Wrong key or corrupt data").with_detail(std::move(reason));
}

Result<Packet> take_packet(WireReader& in) {
  const uint64_t header = in.number(1);
  if ((header & 0x80) == 0) return corrupt("no packet begins here");
  const bool new_format = (header & 0x40) != 0;
  Packet out{static_cast<PacketTag>(new_format ? header & 0x3f : header >> 2 & 0x0f), {}};
  for (bool partial = true; partial;) {
    uint64_t size = 0;
    if (!new_format) {
      partial = false;
      size = (header & 3) == 3 ? in.rest.size() : in.number(size_t{1} << (header & 3));
    } else {
      const uint64_t first = in.number(1);
      partial = first >= 224 && first < 255;
      size = partial        ? uint64_t{1} << (first & 0x1f)
             : first == 255 ? in.number(4)
             : first >= 192 ? ((first - 192) << 8) + in.number(1) + 192
                            : first;
    }
    append_counted(in.bytes(size), &out.body);
    if (in.overrun) return corrupt("a packet ends early");
  }
  return out;
}

// PostgreSQL reads no length above 16 MiB, so a long body goes in parts.
Bytes packet_bytes(PacketTag tag, BytesView body) {
  constexpr size_t kPartBits = 20, kPartBytes = size_t{1} << kPartBits;
  Bytes out = big_endian(0xc0 | static_cast<uint64_t>(tag), 1);
  for (; body.size() > kPartBytes; body.remove_prefix(kPartBytes)) {
    out += big_endian(224 + kPartBits, 1);
    append_counted(body.substr(0, kPartBytes), &out);
  }
  out += body.size() < 192    ? big_endian(body.size(), 1)
         : body.size() < 8384 ? big_endian(body.size() - 192 + (192 << 8), 2)
                              : "\xff" + big_endian(body.size(), 4);
  append_counted(body, &out);
  return out;
}

Result<Bytes> PgpCipher::run(bool encrypts, BytesView key, BytesView iv, BytesView data) const {
  return run_cipher({std::string(openssl), key, iv, encrypts}, data);
}

Result<const PgpCipher*> pgp_cipher(int64_t code) {
  const PgpCipher* found = std::ranges::find(kPgpCiphers, code, &PgpCipher::code);
  if (found == std::end(kPgpCiphers)) return unsupported_cipher();
  return found;
}

Result<int> pgp_cipher_code(std::string_view name) {
  const PgpCipher* found = std::ranges::find(kPgpCiphers, name, &PgpCipher::name);
  if (found == std::end(kPgpCiphers)) return unsupported_cipher();
  return found->code;
}

Result<int> pgp_digest_code(std::string_view name) {
  const PgpDigest* found = std::ranges::find(kPgpDigests, name, &PgpDigest::name);
  if (found == std::end(kPgpDigests)) return unsupported_digest();
  return found->code;
}

Result<Bytes> sha1_of(BytesView data) {
  count_work(data.size());
  ASSIGN_OR_RETURN(const Datum digest, digest_by("sha1", data));
  return Bytes(digest.as_bytes());
}

Bytes checksum_of(BytesView data) {
  uint64_t sum = 0;
  for (const char c : data) sum += static_cast<uint8_t>(c);
  return big_endian(sum & 0xffff, 2);
}

Result<StringToKey> StringToKey::take(WireReader& in) {
  StringToKey out;
  out.mode = static_cast<int>(in.number(1));
  out.digest = static_cast<int>(in.number(1));
  if (out.mode != kSimple && out.mode != kSalted && out.mode != kIterated)
    return failure("Bad S2K mode");
  if (out.mode != kSimple) out.salt = in.bytes(8);
  if (out.mode == kIterated) out.coded_count = static_cast<uint8_t>(in.number(1));
  if (in.overrun) return corrupt("the salt of a key ends early");
  return out;
}

Bytes StringToKey::bytes() const {
  Bytes out = {static_cast<char>(mode), static_cast<char>(digest)};
  return out + salt + (mode == kIterated ? big_endian(coded_count, 1) : "");
}

Result<Bytes> StringToKey::key(BytesView password, size_t size) const {
  constexpr size_t kStepBytes = 4096;
  const PgpDigest* found = std::ranges::find(kPgpDigests, digest, &PgpDigest::code);
  if (found == std::end(kPgpDigests)) return corrupt("unknown digest");
  const EVP_MD* const algorithm = EVP_get_digestbyname(std::string(found->name).c_str());
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(),
                                                                   EVP_MD_CTX_free);
  Bytes text = salt + Bytes(password);
  const size_t total =
      mode == kIterated ? std::max(static_cast<size_t>(count()), text.size()) : text.size();
  while (mode == kIterated && text.size() < kStepBytes) text += text;
  Bytes out;
  // Each further digest begins with one more zero.
  for (Bytes zeros; out.size() < size; zeros += '\0') {
    bool ok = context != nullptr && algorithm != nullptr &&
              EVP_DigestInit_ex(context.get(), algorithm, nullptr) == 1 &&
              EVP_DigestUpdate(context.get(), zeros.data(), zeros.size()) == 1;
    for (size_t done = 0; ok && done < total; done += text.size()) {
      count_work(kByteWork * text.size());
      ok = EVP_DigestUpdate(context.get(), text.data(), std::min(text.size(), total - done)) == 1;
    }
    unsigned char hash[EVP_MAX_MD_SIZE];
    unsigned hash_size = 0;
    if (!ok || EVP_DigestFinal_ex(context.get(), hash, &hash_size) != 1) {
      ERR_clear_error();
      return unsupported_digest();
    }
    out.append(reinterpret_cast<const char*>(hash), hash_size);
  }
  return out.substr(0, size);
}

}  // namespace quorate::sql::pgcrypto
