// OpenPGP's ASCII armor: base64 with header lines and a checksum.
#pragma once

#include <vector>

#include "values/extensions/pgcrypto/cipher.h"

namespace quorate::sql::pgcrypto {

using ArmorHeaders = std::vector<std::pair<std::string_view, std::string_view>>;

// 22023 for a header that could not be read back.
Result<std::string> armored(BytesView data, const ArmorHeaders& headers);
// Both ignore the text around the armor.
Result<Bytes> dearmored(std::string_view text);
Result<ArmorHeaders> headers_of_armor(std::string_view text);

}  // namespace quorate::sql::pgcrypto
