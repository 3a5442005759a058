# Writes a descriptor set as the source file of server::kContract.
#   cmake -DFROM=contract.bin -DTO=contract.cc -P cmake/contract.cmake
file(READ ${FROM} hex HEX)
file(SIZE ${FROM} size)
string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${hex}")
file(WRITE ${TO} "#include <string_view>

namespace quorate::server {
extern const std::string_view kContract(\"${escaped}\", ${size});
}
")
