#include "values/types/text/code_table.h"

#include <gtest/gtest.h>

#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

// The sums of code times character over PostgreSQL 15's tables, for all codes of up to two bytes:
// as they are read, and as they are written.
TEST(CodeTable, has_the_characters_that_postgres_has) {
  constexpr struct {
    std::string_view name;
    uint64_t read, written;
  } kSums[] = {
      {"LATIN1", 4868800, 4868800},
      {"LATIN2", 6596371, 6596371},
      {"LATIN3", 5349442, 5349442},
      {"LATIN4", 6211738, 6211738},
      {"LATIN5", 4980857, 4980857},
      {"LATIN6", 7387181, 7387181},
      {"LATIN7", 12020489, 12020489},
      {"LATIN8", 35690046, 35690046},
      {"LATIN9", 6440058, 6440058},
      {"ISO_8859_5", 23319458, 23319458},
      {"ISO_8859_6", 17176969, 17176969},
      {"ISO_8859_7", 22722664, 22722664},
      {"ISO_8859_8", 17205788, 17205788},
      {"WIN866", 114537888, 114537888},
      {"WIN874", 75600484, 75600484},
      {"WIN1250", 26032236, 26032236},
      {"WIN1251", 42567587, 42567587},
      {"WIN1252", 24741580, 24741580},
      {"WIN1253", 36566977, 36566977},
      {"WIN1254", 24739179, 24739179},
      {"WIN1255", 43515161, 43515161},
      {"WIN1256", 48324387, 48324387},
      {"WIN1257", 25512483, 25512483},
      {"WIN1258", 27419281, 27419281},
      {"KOI8R", 100099749, 100099749},
      {"KOI8U", 88204186, 88204186},
      {"SJIS", 10476152307463, 9722281684928},
      {"GBK", 32958305389311, 32958305389311},
      {"UHC", 33572619361911, 33572619361911},
      {"EUC_KR", 15157981303338, 15157981303338},
      {"EUC_CN", 11418840460423, 11418840460423},
      {"GB18030", 39079964297556, 39079964297556},
  };
  for (const auto& expected : kSums) {
    const Encoding& encoding = *find_encoding(expected.name);
    const CodeTable& table = CodeTable::of(encoding);
    const bool small = encoding.form == CodeForm::kSingleByte;
    uint64_t read = 0, written = 0;
    for (uint64_t n = 0x80; n <= (small ? 0x25ff : 0xffff); ++n) {
      if (n <= 0xff || !small) read += n * table.character(big_endian(n, n <= 0xff ? 1 : 2));
      if (Bytes code; table.put_code(static_cast<char32_t>(n), code) && code.size() <= 2)
        written += n * from_big_endian(code);
    }
    EXPECT_EQ(read, expected.read) << expected.name;
    EXPECT_EQ(written, expected.written) << expected.name;
  }
}

}  // namespace
}  // namespace quorate::sql
