#include "backup/restore/renumbering.h"

#include <gtest/gtest.h>

#include "backup/restore/restore_plan.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/language.h"
#include "sql/catalog/role.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/types.h"
#include "sql/statistics/statistics.h"
#include "values/types/array.h"
#include "values/types/record.h"

namespace quorate::backup {
namespace {

// An archive that reaches every stored field: it makes each number, and so each format, as large as
// it gets, and gives each container one element.
struct FieldCounter {
  static constexpr bool kDecoding = false;
  int fields = 0;

  template <class... T>
  void operator()(T&... values) {
    (count(values), ...);
  }
  void fixed64(uint64_t) { ++fields; }

  template <class T>
  void count(T& value) {
    if constexpr (requires { value.serialize(*this); }) {
      value.serialize(*this);
    } else {
      ++fields;
      if constexpr (std::is_integral_v<T>) value = std::numeric_limits<T>::max();
    }
  }
  template <class T>
  void count(std::vector<T>& list) {
    count(list.emplace_back());
  }
  template <class T>
  void count(std::optional<T>& value) {
    count(value.emplace());
  }
  template <class K, class V>
  void count(std::map<K, V>& map) {
    count(map[K()]);
  }
  template <class A, class B>
  void count(std::pair<A, B>& pair) {
    (*this)(pair.first, pair.second);
  }
};

template <class Stored>
int stored_fields() {
  Stored stored;
  FieldCounter counter;
  counter(stored);
  return counter.fields;
}

TEST(Renumbering, knows_every_stored_field) {
  SCOPED_TRACE(
      "Does the new field hold an OID, an expression or a value? Then add it to "
      "renumbered_descriptors.cc, or to restored_objects.cc for a role or tablespace, and to "
      "tests/e2e/backup/renumbered.sql. Only then change the number here.");
  EXPECT_EQ(stored_fields<sql::TableDescriptor>(), 238);
  EXPECT_EQ(stored_fields<sql::SequenceDescriptor>(), 20);
  EXPECT_EQ(stored_fields<sql::SchemaDescriptor>(), 12);
  EXPECT_EQ(stored_fields<sql::DatabaseDescriptor>(), 21);
  EXPECT_EQ(stored_fields<sql::TypeDescriptor>(), 28);
  EXPECT_EQ(stored_fields<sql::RoutineDescriptor>(), 59);
  EXPECT_EQ(stored_fields<sql::RoleDescriptor>(), 34);
  EXPECT_EQ(stored_fields<sql::ExtensionDescriptor>(), 11);
  EXPECT_EQ(stored_fields<sql::LanguageDescriptor>(), 11);
  EXPECT_EQ(stored_fields<sql::TableStatistics>(), 30);
}

TEST(Renumbering, changes_references_once_and_no_other_text) {
  Renumbering numbers;
  numbers.set(20000, 20001);
  numbers.set(20001, 300000);
  EXPECT_EQ(numbers.expression("pg_routine_20000('[0:2]={20000,NULL,20001}'::regclass[], "
                               "(x)::pg_type.t1073821825, '1259'::regclass)"),
            "pg_routine_20001('[0:2]={20001,NULL,300000}'::regclass[], "
            "(x)::pg_type.t1073821829, '1259'::regclass)");
  const std::string plain =
      "f(20000, '20000'::oid, 'pg_routine_20000(''20000''::regclass)'::text, "
      "\"pg_routine_20000(\", 'integer'::regtype)";
  EXPECT_EQ(numbers.expression(plain), plain);
}

TEST(Renumbering, keeps_a_dangling_number_apart_from_a_new_one) {
  Renumbering numbers;
  numbers.set(20000, 30000);
  EXPECT_EQ(numbers.constant(sql::oid::kRegclassArray, "{20000,30000,40000}"),
            "{30000,2147513648,40000}");
}

TEST(Renumbering, reaches_nested_values_and_survives_damaged_ones) {
  const auto rows = [](sql::Oid table) {
    const std::vector<sql::Oid> types{sql::oid::kRegclass, sql::row_type_of(table), sql::oid::kOid};
    const std::vector values{sql::Datum::of_int(table), sql::Datum(), sql::Datum::of_int(20000)};
    const sql::Datum array =
        sql::Array::of(types[1], {sql::Datum(), sql::make_record(types, values)}, -3).to_datum();
    return Bytes(array.as_bytes());
  };
  Renumbering numbers;
  numbers.set(20000, 100'000'000);
  const sql::Oid type = sql::array_type(sql::row_type_of(20000));
  EXPECT_EQ(numbers.value(type, rows(20000)), rows(100'000'000));
  const Renumbering none;
  for (Bytes cut = rows(20000); !cut.empty(); cut.pop_back()) {
    EXPECT_EQ(none.value(type, cut), cut);
    Bytes damaged = rows(20000);
    for (int byte = 0; byte < 256; ++byte) {
      damaged[cut.size() - 1] = static_cast<char>(byte);
      EXPECT_LT(numbers.value(type, damaged).size(), 2 * damaged.size());
    }
  }
}

TEST(RestorePlan, is_frozen) {
  RestorePlan plan{{1, "d", {2}, 3, {{4, "s"}}, 5, true}, {6}, {7}, {{"t", 8}}, {}, 11};
  plan.numbers.set(9, 10);
  EXPECT_EQ(to_hex(encode(plan)), "010164010203010401730501010601070101740801090a010b");
  RestorePlan read;
  ASSERT_TRUE(decode(encode(plan), read).ok());
  EXPECT_TRUE(read.numbers.gives(10));
}

}  // namespace
}  // namespace quorate::backup
