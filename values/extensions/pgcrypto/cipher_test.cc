#include "values/extensions/pgcrypto/cipher.h"

#include <gtest/gtest.h>

#include "values/extensions/pgcrypto/pgp_message.h"

namespace quorate::sql::pgcrypto {
namespace {

// Debian's PostgreSQL lacks these ciphers, so the answers are the published ones.
TEST(Pgcrypto, old_ciphers_give_their_known_answers) {
  const Bytes zeros(8, '\0'), counting = "\x01\x23\x45\x67\x89\xab\xcd\xef";
  const auto block = [](std::string_view type, BytesView key, BytesView data) {
    return to_hex(run_named_cipher("encrypt", type, key, "", data).value());
  };
  EXPECT_EQ(block("bf-ecb/pad:none", zeros, zeros), "4ef997456198dd78");
  EXPECT_EQ(block("des-ecb/pad:none", counting, "Now is t"), "3fa40e8a984d4815");
  EXPECT_EQ(block("cast5-ecb/pad:none", "\x01\x23\x45\x67\x12", counting), "7ac816d16e9b302e");
}

TEST(Pgcrypto, compressed_data_may_not_grow_without_bound) {
  const PgpOptions options = read_pgp_options("compress-algo=1, s2k-mode=0").value();
  const RandomBytes not_random = [](size_t count) { return Bytes(count, 'r'); };
  const Bytes message =
      encrypt_message(Bytes(200'000, 'a'), false, {"key"}, options, not_random).value();
  EXPECT_LT(message.size(), 1000u);
  EXPECT_TRUE(decrypt_message(message, false, {"key"}, options, 300'000).ok());
  EXPECT_EQ(decrypt_message(message, false, {"key"}, options, 100'000).status().sqlstate(),
            sqlstate::kOutOfMemory);
}

}  // namespace
}  // namespace quorate::sql::pgcrypto
