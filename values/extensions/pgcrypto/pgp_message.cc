#include "values/extensions/pgcrypto/pgp_message.h"

#include <openssl/crypto.h>
#include <zlib.h>

#include "base/memory.h"
#include "base/work_meter.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::pgcrypto {
namespace {

constexpr int kUncompressed = 0, kZip = 1, kBzip2 = 3;  // 2 is ZLIB
// The header of the packet with the SHA-1 digest that ends a checked message.
constexpr BytesView kCheckHeader = "\xd3\x14";
constexpr size_t kCheckBytes = 20;

Status illegal_argument() { return failure("Illegal argument to function"); }
Status unsupported_compression() { return failure("Unsupported compression algorithm"); }

Result<int> option_value(std::string_view name, const std::string& text, const PgpOptions& before) {
  const bool expected = name.starts_with("expect-");
  if (expected) name.remove_prefix(7);
  if (name == "cipher-algo" || name == "s2k-cipher-algo") return pgp_cipher_code(text);
  if (name == "s2k-digest-algo") return pgp_digest_code(text);
  const auto n = static_cast<int>(
      std::clamp<int64_t>(std::strtoll(text.c_str(), nullptr, 10), INT32_MIN, INT32_MAX));
  if (name == "disable-mdc" || name == "sess-key" || name == "unicode-mode") return int{n != 0};
  const bool iterated = before.at("s2k-mode") == StringToKey::kIterated;
  const bool valid = name == "s2k-mode"        ? n == 0 || n == 1 || n == 3
                     : name == "s2k-count"     ? iterated && n >= 1024 && n <= 65011712
                     : name == "compress-algo" ? n >= kUncompressed && n <= kBzip2
                     : name == "compress-level"
                         ? n >= 0 && n <= 9
                         : !expected && (name == "convert-crlf" || name == "debug");
  if (!valid) return illegal_argument();
  return n;
}

// Compresses if there is a `level`. Else it expands to at most `bytes_max`.
Result<Bytes> run_zlib(int algorithm, std::optional<int> level, BytesView data, size_t bytes_max) {
  constexpr size_t kStepBytes = 16 << 10;
  const int window = algorithm == kZip ? -MAX_WBITS : MAX_WBITS;
  z_stream stream{};
  if ((level ? deflateInit2(&stream, *level, Z_DEFLATED, window, 8, Z_DEFAULT_STRATEGY)
             : inflateInit2(&stream, window)) != Z_OK)
    return failure("Compression error");
  const std::unique_ptr<z_stream, int (*)(z_stream*)> ending(&stream,
                                                             level ? deflateEnd : inflateEnd);
  Bytes out, buffer(kStepBytes, '\0');
  for (int outcome = Z_OK; outcome != Z_STREAM_END;) {
    count_work(kItemWork * kStepBytes);
    const size_t offered = std::min(data.size(), kStepBytes);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(data.data()));
    stream.avail_in = static_cast<uInt>(offered);
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = kStepBytes;
    outcome = level ? deflate(&stream, offered == data.size() ? Z_FINISH : Z_NO_FLUSH)
                    : inflate(&stream, Z_SYNC_FLUSH);
    if (outcome != Z_OK && outcome != Z_STREAM_END) return corrupt("bad compressed data");
    data.remove_prefix(offered - stream.avail_in);
    append_counted(BytesView(buffer).substr(0, kStepBytes - stream.avail_out), &out);
    if (out.size() > bytes_max) return value_too_large();
  }
  return out;
}

Bytes with_line_ends(BytesView text, BytesView from, BytesView to) {
  Bytes out;
  for (size_t at = text.find(from); at != text.npos; at = text.find(from)) {
    append_counted(text.substr(0, at), &out);
    out += to;
    text.remove_prefix(at + from.size());
  }
  append_counted(text, &out);
  return out;
}

// The data begins with a random block and its last two bytes again. In a message without a check,
// the cipher starts anew after these.
Result<Bytes> run_session_cipher(const SessionKey& session, bool encrypts, bool checked,
                                 BytesView data) {
  const PgpCipher& cipher = *session.cipher;
  if (checked) return cipher.run(encrypts, session.key, {}, data);
  const BytesView prefix = data.substr(0, cipher.block_bytes + 2);
  ASSIGN_OR_RETURN(const Bytes head, cipher.run(encrypts, session.key, {}, prefix));
  const BytesView iv = (encrypts ? BytesView(head) : prefix).substr(2);
  ASSIGN_OR_RETURN(const Bytes rest,
                   cipher.run(encrypts, session.key, iv, data.substr(prefix.size())));
  return head + rest;
}

// --- writing ---

// Gives the body of the kPasswordSession packet. Unless the options ask for a separate session key,
// `*session` becomes the password's key.
Result<Bytes> seal_with_password(BytesView password, const PgpOptions& options,
                                 const RandomBytes& random, SessionKey* session) {
  StringToKey recipe{options.at("s2k-mode"), options.at("s2k-digest-algo")};
  if (recipe.mode != StringToKey::kSimple) recipe.salt = random(8);
  if (const auto count = options.find("s2k-count"); count != options.end()) {
    while (recipe.count() < count->second) ++recipe.coded_count;
  } else {
    recipe.coded_count = static_cast<uint8_t>(96 + (random(1)[0] & 31));  // 65,536 to 253,952
  }
  const bool separate = options.at("sess-key") != 0;
  const PgpCipher* cipher = session->cipher;
  if (const auto own = options.find("s2k-cipher-algo"); separate && own != options.end()) {
    ASSIGN_OR_RETURN(cipher, pgp_cipher(own->second));
  }
  ASSIGN_OR_RETURN(const Bytes key, recipe.key(password, cipher->key_bytes));
  const Bytes head = Bytes{4, static_cast<char>(cipher->code)} + recipe.bytes();
  if (!separate) {
    session->key = key;
    return head;
  }
  ASSIGN_OR_RETURN(
      const Bytes sealed,
      cipher->run(true, key, {}, static_cast<char>(session->cipher->code) + session->key));
  return head + sealed;
}

Result<Bytes> data_packets(BytesView data, bool is_text, const PgpOptions& options) {
  // Its type, an empty file name, and no time.
  Bytes literal = {!is_text ? 'b' : options.at("unicode-mode") != 0 ? 'u' : 't', 0, 0, 0, 0, 0};
  if (is_text && options.at("convert-crlf") != 0)
    literal += with_line_ends(data, "\n", "\r\n");
  else
    append_counted(data, &literal);
  literal = packet_bytes(PacketTag::kLiteral, literal);
  const int algorithm = options.at("compress-algo"), level = options.at("compress-level");
  if (algorithm == kUncompressed || level == 0) return literal;
  if (algorithm == kBzip2) return unsupported_compression();
  ASSIGN_OR_RETURN(const Bytes compressed, run_zlib(algorithm, level, literal, SIZE_MAX));
  return packet_bytes(PacketTag::kCompressed, static_cast<char>(algorithm) + compressed);
}

// --- reading ---

class MessageReader {
 public:
  MessageReader(Recipient recipient, size_t bytes_max)
      : recipient_(recipient), bytes_max_(bytes_max) {}

  Status read(BytesView message) {
    using enum PacketTag;
    bool decrypted = false;
    for (WireReader in{message}; !in.rest.empty();) {
      ASSIGN_OR_RETURN(const Packet packet, take_packet(in));
      const bool has_key = session_.cipher != nullptr;
      if (packet.tag == kPasswordSession && !has_key && recipient_.key == nullptr) {
        RETURN_IF_ERROR(unseal_with_password(packet.body));
      } else if (packet.tag == kPublicKeySession && !has_key && recipient_.key != nullptr) {
        ASSIGN_OR_RETURN(session_, recipient_.key->unseal(packet.body));
      } else if ((packet.tag == kEncrypted || packet.tag == kEncryptedWithCheck) && has_key &&
                 !decrypted) {
        RETURN_IF_ERROR(read_encrypted(packet.body, packet.tag == kEncryptedWithCheck));
        decrypted = true;
      } else if (packet.tag != kMarker) {
        return corrupt("unexpected packet");
      }
    }
    return has_data_ ? Status() : corrupt("the message has no data");
  }

  Decrypted out = {{}, {{"compress-algo", kUncompressed}, {"sess-key", 0}}};
  bool is_text = true;

 private:
  Status unseal_with_password(BytesView body) {
    WireReader in{body};
    if (in.number(1) != 4) return corrupt("unknown version of a session key");
    const auto code = static_cast<int>(in.number(1));
    ASSIGN_OR_RETURN(const StringToKey recipe, StringToKey::take(in));
    ASSIGN_OR_RETURN(session_.cipher, pgp_cipher(code));
    ASSIGN_OR_RETURN(session_.key, recipe.key(recipient_.password, session_.cipher->key_bytes));
    out.found["s2k-mode"] = recipe.mode;
    out.found["s2k-count"] = static_cast<int>(recipe.count());
    out.found["s2k-digest-algo"] = recipe.digest;
    if (in.rest.empty()) return {};
    out.found["sess-key"] = 1;
    out.found["s2k-cipher-algo"] = code;
    ASSIGN_OR_RETURN(const Bytes clear, session_.cipher->run(false, session_.key, {}, in.rest));
    const Result<const PgpCipher*> cipher = pgp_cipher(clear[0]);
    if (!cipher.ok() || (*cipher)->key_bytes != clear.size() - 1) return corrupt("bad session key");
    session_ = {*cipher, clear.substr(1)};
    return {};
  }

  Status read_encrypted(BytesView body, bool checked) {
    out.found["cipher-algo"] = session_.cipher->code;
    out.found["disable-mdc"] = !checked;
    WireReader in{body};
    const size_t block = session_.cipher->block_bytes,
                 trailer = checked ? kCheckHeader.size() + kCheckBytes : 0;
    if (checked && in.number(1) != 1) return corrupt("unknown version of the encrypted data");
    if (in.rest.size() < block + 2 + trailer) return corrupt("the encrypted data ends early");
    ASSIGN_OR_RETURN(const Bytes clear, run_session_cipher(session_, false, checked, in.rest));
    const BytesView content = BytesView(clear).substr(0, clear.size() - trailer);
    if (checked) {
      ASSIGN_OR_RETURN(const Bytes digest,
                       sha1_of(BytesView(clear).substr(0, clear.size() - kCheckBytes)));
      const Bytes expected = Bytes(kCheckHeader) + digest;
      if (CRYPTO_memcmp(expected.data(), clear.data() + content.size(), trailer) != 0)
        return corrupt("the integrity check failed");
    }
    // The prefix is judged last, so that the time of a failure does not tell of it.
    const Status read = read_data(content.substr(block + 2), true);
    return clear.compare(block - 2, 2, clear, block, 2) == 0 ? read : corrupt("bad prefix");
  }

  Status read_data(BytesView packets, bool may_be_compressed) {
    for (WireReader in{packets}; !in.rest.empty();) {
      ASSIGN_OR_RETURN(const Packet packet, take_packet(in));
      WireReader body{packet.body};
      const uint64_t type = body.number(1);
      if (packet.tag == PacketTag::kLiteral) {
        body.bytes(body.number(1) + 4);  // a file's name and time
        append_counted(body.rest, &out.data);
        has_data_ = true;
        is_text &= type == 't' || type == 'u';
        out.found["unicode-mode"] = type == 'u';
      } else if (packet.tag == PacketTag::kCompressed && may_be_compressed && !has_data_) {
        RETURN_IF_ERROR(read_compressed(static_cast<int>(type), body.rest));
      } else {
        return corrupt("unexpected packet");
      }
      if (body.overrun) return corrupt("the data ends early");
    }
    return {};
  }

  Status read_compressed(int algorithm, BytesView data) {
    out.found["compress-algo"] = algorithm;
    if (algorithm == kUncompressed) return read_data(data, false);
    if (algorithm == kBzip2) return unsupported_compression();
    if (algorithm > kBzip2) return corrupt("unknown compression");
    ASSIGN_OR_RETURN(const Bytes packets, run_zlib(algorithm, std::nullopt, data, bytes_max_));
    return read_data(packets, false);
  }

  const Recipient recipient_;
  const size_t bytes_max_;
  SessionKey session_;
  bool has_data_ = false;
};

}  // namespace

Result<PgpOptions> read_pgp_options(std::string_view given) {
  PgpOptions out = {{"cipher-algo", 7},  {"compress-algo", 0}, {"compress-level", 6},
                    {"convert-crlf", 0}, {"debug", 0},         {"disable-mdc", 0},
                    {"s2k-mode", 3},     {"sess-key", 0},      {"s2k-digest-algo", 2},
                    {"unicode-mode", 0}};
  const std::string text = lower_text(given, Alphabet::kAscii);
  for (std::string_view rest = text; !rest.empty();) {
    count_work(kCallWork);
    const std::string_view option = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(option.size() + 1, rest.size()));
    const size_t equals = option.find('=');
    if (equals == option.npos) return illegal_argument();
    const std::string name(trim_blanks(option.substr(0, equals))),
        value(trim_blanks(option.substr(equals + 1)));
    if (value.empty() || value.find_first_of(" \t\n=") != value.npos) return illegal_argument();
    ASSIGN_OR_RETURN(const int number, option_value(name, value, out));
    out[name] = number;
  }
  return out;
}

Result<Bytes> encrypt_message(BytesView data, bool is_text, Recipient recipient,
                              const PgpOptions& options, const RandomBytes& random) {
  if (recipient.key == nullptr && recipient.password.empty()) return illegal_argument();
  ASSIGN_OR_RETURN(const PgpCipher* cipher, pgp_cipher(options.at("cipher-algo")));
  SessionKey session{cipher, random(cipher->key_bytes)};
  ASSIGN_OR_RETURN(const Bytes sealed,
                   recipient.key != nullptr
                       ? recipient.key->seal(session, random)
                       : seal_with_password(recipient.password, options, random, &session));
  ASSIGN_OR_RETURN(Bytes content, data_packets(data, is_text, options));
  const Bytes block = random(cipher->block_bytes);
  content.insert(0, block + block.substr(block.size() - 2));
  const bool checked = options.at("disable-mdc") == 0;
  if (checked) {
    content += kCheckHeader;
    ASSIGN_OR_RETURN(const Bytes digest, sha1_of(content));
    content += digest;
  }
  ASSIGN_OR_RETURN(content, run_session_cipher(session, true, checked, content));
  if (checked) content.insert(0, "\1");
  using enum PacketTag;
  return packet_bytes(recipient.key != nullptr ? kPublicKeySession : kPasswordSession, sealed) +
         packet_bytes(checked ? kEncryptedWithCheck : kEncrypted, content);
}

Result<Decrypted> decrypt_message(BytesView message, bool as_text, Recipient recipient,
                                  const PgpOptions& options, size_t bytes_max) {
  if (recipient.key == nullptr && recipient.password.empty()) return illegal_argument();
  MessageReader reader(recipient, bytes_max);
  RETURN_IF_ERROR(reader.read(message));
  if (as_text && !reader.is_text) return failure("Not text data");
  if (as_text && options.at("convert-crlf") != 0)
    reader.out.data = with_line_ends(reader.out.data, "\r\n", "\n");
  return std::move(reader.out);
}

}  // namespace quorate::sql::pgcrypto
