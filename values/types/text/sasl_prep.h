// SASLprep (RFC 4013), which makes passwords equal that look the same. A password that it rejects
// is taken as it is.
#pragma once

#include <string>
#include <string_view>

namespace quorate::sql::scram {

// As PostgreSQL and libpq do it. Unlike the RFC, they look for prohibited characters and mixed
// directions before they normalize.
std::string sasl_prep(std::string_view password);
// As ICU does it, which made the verifiers of release 0.2.
std::string sasl_prep_of_icu(std::string_view password);

}  // namespace quorate::sql::scram
