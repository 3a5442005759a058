// The catalog's rows are on disk. Neighbouring fields of a sample differ, so that a change of their
// order shows.
#include <gtest/gtest.h>

#include "base/testing/golden.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/extent_index.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/index_build.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/language.h"
#include "sql/catalog/locks/claims.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/role.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/text_search.h"
#include "sql/catalog/types.h"
#include "sql/testing/stored_rows.h"
#include "values/types/ranges/ranges.h"
#include "values/types/system/snapshots.h"
#include "values/types/text_io.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace golden {
namespace {

// A row of the table of descriptors: the kind's letter, and then these bytes.
template <class D>
void expect_descriptor(const D& descriptor, char kind, std::string_view hex) {
  ASSERT_NO_FATAL_FAILURE(expect_golden(descriptor, hex));
  const Bytes row = kind + bytes_of_hex(hex);
  EXPECT_EQ(catalog_store::encode_descriptor(descriptor), row);
  CatalogData catalog;
  EXPECT_TRUE(catalog_store::decode_descriptor(row, &catalog).ok());
}

template <class D>
D in_format(uint8_t format, D descriptor) {
  descriptor.format = format;
  return descriptor;
}

Ownership owned() { return {20, std::vector<Grant>{{21, 22, 3, 1}}}; }

template <class D>
D object() {
  D d;
  d.oid = 16390;
  d.parent = 2200;
  d.name = "o";
  d.ownership = owned();
  d.comment = "oc";
  d.depends_on = {23};
  return d;
}

ColumnDescriptor column() {
  return {.id = 1,
          .name = "a",
          .type = {oid::kInt4, 8},
          .not_null = true,
          .default_sql = "1",
          .missing_sql = "2",
          .identity = Identity::kAlways,
          .owned_sequence = 30,
          .collation = "C",
          .generated_sql = "3",
          .comment = "ac",
          .acl = {{31, 32, 2, 0}},
          .hints = {{"n_distinct=4"}, 33, 'x'}};
}

IndexDescriptor index() {
  return {.id = IndexId(1),
          .oid = 16385,
          .name = "i",
          .unique = true,
          .constraint = true,
          .comment = "ic",
          .constraint_comment = "icc",
          .state = SchemaState::kWriteOnly,
          .columns = {{1, true, false, 40, "a+1", {oid::kInt8}, "e"}},
          .included = {2},
          .predicate_sql = "a>0",
          .nulls_not_distinct = true,
          .deferrable = Deferrable::kInitiallyDeferred,
          .hints = {{"fillfactor=50"}, true, false},
          .parent = 41};
}

ForeignKeyDescriptor foreign_key() {
  return {.oid = 16387,
          .name = "f",
          .columns = {1},
          .referenced_table = 50,
          .referenced_columns = {2},
          .referenced_index = IndexId(3),
          .parent = 51,
          .comment = "fc",
          .on_delete = ForeignKeyAction::kSetNull,
          .on_update = ForeignKeyAction::kCascade,
          .validated = false,
          .deferrable = Deferrable::kInitiallyImmediate,
          .match_full = true,
          .set_on_delete = {4}};
}

TriggerDescriptor trigger() {
  return {.oid = 16388,
          .name = "g",
          .function = 60,
          .arguments = {"x"},
          .timing = TriggerTiming::kBefore,
          .events = static_cast<uint8_t>(TriggerEvent::kUpdate),
          .for_each_row = true,
          .mode = TriggerMode::kAlways,
          .columns = {1},
          .when_sql = "w",
          .when_columns = {2},
          .old_table = "old",
          .new_table = "new",
          .constraint = true,
          .initially_deferred = true,
          .referenced_table = 61,
          .comment = "gc",
          .parent = 62};
}

TableDescriptor bare_table() {
  TableDescriptor t;
  t.oid = 16384;
  t.storage = TableId(16400);
  t.schema = 2200;
  t.name = "t";
  return t;
}

TableDescriptor table() {
  TableDescriptor t = bare_table();
  t.version = 9;
  t.columns = {column()};
  t.indexes = {index()};
  t.checks = {{16386, "k", "a<9", false, "kc"}};
  t.foreign_keys = {foreign_key()};
  t.referenced_by = {70};
  t.next_column = 5;
  t.next_index = IndexId(6);
  t.hidden_rowid = true;
  t.offline_until = Timestamp(71);
  t.offline_by = NodeId(72);
  t.partition_key = {PartitionStrategy::kList, {{1, "a", {2}, {oid::kInt4}, 73, 74}}};
  t.partitions = {75};
  t.partition_of = 76;
  t.bound = {.lower = {{BoundValue::Kind::kMin, "", ""}},
             .upper = {{BoundValue::Kind::kMax, "", ""}},
             .values = {{BoundValue::Kind::kValue, "v", "k"}, {BoundValue::Kind::kNull, "", ""}},
             .modulus = 8,
             .remainder = 7};
  t.hints = {{"fillfactor=60"}, true, 'f'};
  t.on_commit = OnCommit::kDeleteRows;
  t.triggers = {trigger()};
  t.foreign_keys_disabled = true;
  t.comment = "tc";
  t.ownership = owned();
  return t;
}

ViewDefinition query() {
  return {.sql = "q",
          .sources = {{1, {80, "s", {"a"}}}},
          .constants = {{2, {oid::kText, "c"}}},
          .stars = {{3, {"b"}}},
          .output_names = {"n"},
          .dependencies = {{81, 4}},
          .check_option = CheckOption::kLocal,
          .rule = 82,
          .security_invoker = true,
          .grouped_keys = {83}};
}

RoutineDescriptor routine() {
  auto r = object<RoutineDescriptor>();
  r.language = Language::kPlpgsql;
  r.parameters = {{"p", oid::kInt4, ParameterMode::kInOut, "1"}};
  r.result = oid::kText;
  r.returns_set = r.strict = r.leakproof = true;
  r.settings = {{"s", "v"}};
  r.body = "b";
  r.form = RoutineDescriptor::Form::kAtomic;
  r.aggregate = {90, 91, 92, 93, "0", true};
  r.implementation = 94;
  return r;
}

TEST(CatalogFormats, table) {
  expect_descriptor(in_format(1, table()), 'r',
                    "018080019080019811017409010101611710010001310132611e01018180010169010001"
                    "020101010001828001016b03613c39000183800101660101320102036e63000146050601"
                    "4700000000000000");
  expect_descriptor(in_format(2, table()), 'r',
                    "028080019080019811017409010101611710010001310132611e01018180010169010001"
                    "020101010001828001016b03613c39000183800101660101320102036e63000146050601"
                    "470000000000000048");
  expect_descriptor(in_format(5, table()), 'r',
                    "058080019080019811017409010101611710010001310132611e01018180010169010001"
                    "020101010001828001016b03613c39000183800101660101320102036e63000146050601"
                    "4700000000000000480143013301010203613e30012803612b3114010165007202746302"
                    "616302696303696363026b630266630014010115160301011f2002000184800101673c01"
                    "017802100141010101770102036f6c64036e65770100013d0267630102010104010d6669"
                    "6c6c666163746f723d36300166010c6e5f64697374696e63743d344278010d66696c6c66"
                    "6163746f723d353001000001016c0101016101021701494a014b4c000102000001030000"
                    "02000176016b010000080729333e");
}

TEST(CatalogFormats, view) {
  TableDescriptor t = bare_table();
  t.view = query();
  expect_descriptor(in_format(5, t), 'r',
                    "058080019080019811017401000000000001010000000000000000000001017101025001"
                    "730101610104190163010601016201016e0151046c527000000a00010000000064000153"
                    "0001000000");
  std::swap(t.view, t.materialized);
  t.populated = false;
  expect_descriptor(in_format(5, t), 'r',
                    "0580800190800198110174010000000000010100000000000000000000007000000a0000"
                    "0000006401017101025001730101610104190163010601016201016e0151046c52000153"
                    "000000");
}

TEST(CatalogFormats, sequence) {
  const SequenceDescriptor s{4, 16384, 2200, "s",   oid::kInt4, 5,    -1,   -9,
                             9, 3,     true, 16385, 2,          true, "sc", owned()};
  expect_descriptor(in_format(1, s), 'S', "0180800198110173170a011112060181800102");
  expect_descriptor(s, 'S', "0480800198110173170a0111120601818001020273631401011516030101");
}

TEST(CatalogFormats, schema) {
  const SchemaDescriptor s{3, 16384, 5, "n", "nc", NodeId(2), owned()};
  expect_descriptor(in_format(1, s), 'n', "0180800105016e");
  expect_descriptor(s, 'n', "0380800105016e026e630214010115160301");
  const SchemaDescriptor attached{4, 16384, 5, "n", "nc", NodeId(2), owned(), "a"};
  expect_descriptor(attached, 'n', "0480800105016e026e6302140101151603010161");
}

TEST(CatalogFormats, database) {
  const DatabaseDescriptor d{3, 16384, "d", "dc", owned(), {{"s", "v"}}, 7, false};
  expect_descriptor(in_format(1, d), 'd', "018080010164");
  expect_descriptor(d, 'd', "0380800101640264631401011516030101017301760e00");
}

TEST(CatalogFormats, template_database) {
  DatabaseDescriptor d;
  d.set_template(true);
  EXPECT_EQ(encode(in_format(5, d)).substr(1), encode(d).substr(1) + bytes_of_hex("000101"));
}

TEST(CatalogFormats, role) {
  auto r = object<RoleDescriptor>();
  r.superuser = r.create_role = r.login = r.bypass_rls = true;
  r.inherit = false;
  r.connection_limit = 7;
  r.verifier = "v";
  r.valid_until = 8;
  r.member_of = {{30, 31, true}};
  r.settings = {{5, {{"s", "v"}}}};
  r.default_acls = {{32, 33, 34, AclKind::kSequence, {{35, 36, 2, 0}}}};
  expect_descriptor(r, 'u',
                    "018680019811016f14010115160301026f630117010001000100010e01760110011e1f01"
                    "0105010173017601202122730123240200");
}

TEST(CatalogFormats, routine) {
  RoutineDescriptor r = routine();
  expect_descriptor(r, 'f',
                    "018680019811016f14010115160301026f6301176670010170176201311901ec01ea0101"
                    "000103313030043130303001017301760162615a5b5c5d010130015e02");
  r.bound = {query(), "r", {{5, 95, 6, "t", "c"}}, {7}};
  expect_descriptor(in_format(2, r), 'f',
                    "028680019811016f14010115160301026f6301176670010170176201311901ec01ea0101"
                    "000103313030043130303001017301760162615a5b5c5d010130015e0201017101025001"
                    "730101610104190163010601016201016e0151046c5201530172010a5f0601740163010e");
}

TEST(CatalogFormats, operator_and_cast) {
  auto r = object<RoutineDescriptor>();
  r.routine_kind = RoutineKind::kOperator;
  r.implementation = 94;
  expect_descriptor(r, 'f',
                    "018680019811016f14010115160301026f6301176f73000000ec01ea0100000003313030"
                    "04313030300000710000000000005e02");
  r.routine_kind = RoutineKind::kCast;
  r.cast_context = CastContext::kAssignment;
  expect_descriptor(r, 'f',
                    "018680019811016f14010115160301026f6301176373000000ec01ea0100000003313030"
                    "04313030300000710000000000005e01");
}

TEST(CatalogFormats, enum_and_domain) {
  auto t = object<TypeDescriptor>();
  t.created = 30;
  t.labels = {{31, "l", "\x81", 1024}};
  t.base = {oid::kInt4, 8};
  t.not_null = true;
  t.default_sql = "1";
  t.checks = {{32, "k", "VALUE>0", false, "kc"}};
  expect_descriptor(t, 't',
                    "018680019811016f14010115160301026f6301171e011f016c0181801017100101310120"
                    "016b0756414c55453e3000026b63");
}

TEST(CatalogFormats, members_of_extensions) {
  EXPECT_EQ(members_called(
                "(public.uuid_nil() OPERATOR(pg_extension_14000.=) pg_extension_14200.akeys(h))"),
            (std::vector<Oid>{13750, 14100, 14231}));
}

TEST(CatalogFormats, extension_and_language) {
  expect_descriptor(object<ExtensionDescriptor>(), 'x', "018680019811016f14010115160301026f630117");
  expect_descriptor(object<LanguageDescriptor>(), 'l', "018680019811016f14010115160301026f630117");
}

TEST(CatalogFormats, text_search) {
  auto d = object<SearchDescriptor>();
  d.definition = {5, {{"a", "b"}}, {{search::TokenType::kEmail, {7, 8}}}};
  expect_descriptor(d, 'F', "018680019811016f14010115160301026f6301170501016101620104020708");
}

TEST(CatalogFormats, collation) {
  auto d = object<CollationDescriptor>();
  d.rules = {CollationProvider::kIcu, "a", "b", false};
  d.version = "c";
  expect_descriptor(d, 'c', "018680019811016f14010115160301026f6301176901610162000163");
}

TEST(CatalogFormats, tablespaces) {
  auto space = object<TablespaceDescriptor>();
  space.options = {"a=b"};
  expect_descriptor(space, 'b', "018680019811016f14010115160301026f6301170103613d62");
  TableDescriptor t;
  t.tablespace = 7;
  t.indexes.emplace_back().tablespace = 8;
  EXPECT_EQ(encode(in_format(6, t)).substr(1), encode(t).substr(1) + bytes_of_hex("0708"));
  DatabaseDescriptor d;
  d.tablespace = 9;
  EXPECT_EQ(encode(in_format(4, d)).substr(1), encode(d).substr(1) + bytes_of_hex("09"));
}

TEST(CatalogFormats, row_security) {
  TableDescriptor t;
  t.row_security.enabled = true;
  t.row_security.policies.push_back({.oid = 9,
                                     .name = "p",
                                     .command = PolicyCommand::kUpdate,
                                     .roles = {7},
                                     .filter = query(),
                                     .comment = "c"});
  EXPECT_TRUE(t.needs_third_release_format());
  const Bytes stored =
      bytes_of_hex("0100010901707701010701") + encode(query()) + bytes_of_hex("0001630153");
  EXPECT_EQ(to_hex(encode(in_format(7, t)).substr(encode(in_format(6, t)).size(), stored.size())),
            to_hex(stored));
}

TEST(CatalogFormats, statistics_targets_of_an_index) {
  TableDescriptor t;
  t.indexes.emplace_back().hints.statistics = {{2, 7}};
  EXPECT_TRUE(t.needs_newest_format());
  EXPECT_EQ(to_hex(encode(in_format(8, t)).substr(encode(in_format(7, t)).size())),
            "00000000000000000001020e");
}

TEST(CatalogFormats, rules_for_text) {
  TableDescriptor t;
  IndexDescriptor& index = t.indexes.emplace_back();
  index.columns.emplace_back();
  EXPECT_FALSE(t.needs_newest_format());
  index.built_with = {1, 2, 3, true};
  index.columns[0].collation = "C";
  index.columns[0].order = {"sv", false, true};
  EXPECT_TRUE(t.needs_newest_format());
  EXPECT_EQ(to_hex(encode(in_format(8, t)).substr(encode(in_format(7, t)).size())),
            "0000000000010203010001430273760001");
  DatabaseDescriptor d;
  d.ascii_letters = true;
  d.locale = {"a", "b", "c", "d"};
  EXPECT_EQ(to_hex(encode(in_format(6, d)).substr(encode(in_format(5, d)).size())),
            "01016101620163016400");
}

TEST(CatalogFormats, names_in_stored_expressions) {
  EXPECT_EQ(stored_type_name(1073807366), "pg_type.t1073807366");
  EXPECT_EQ(stored_type_oid("t1073807366"), 1073807366u);
  EXPECT_EQ(stored_constant(1073807366, Datum::of_bytes("\x01")), "01");
  EXPECT_EQ(stored_routine("pg_routine_16390"), 16390u);
}

TEST(CatalogFormats, keys_of_its_own_tables) {
  EXPECT_EQ(to_hex(catalog_store::head_key()), "10000000010001");
  EXPECT_EQ(to_hex(catalog_store::changes_key()), "10000000010002");
  EXPECT_EQ(to_hex(catalog_store::change_list_key(71)), "1000000001000300000007");
  EXPECT_EQ(to_hex(catalog_store::descriptor_key(7)), "1000000002000100000007");
  EXPECT_EQ(to_hex(catalog_store::lease_key(NodeId(7))), "100000000300010000000000000007");
  EXPECT_EQ(to_hex(catalog_store::sequence_key(7)), "1000000004000100000007");
  EXPECT_EQ(to_hex(catalog_store::sequence_holders_key(7)), "1000000004000200000007");
  EXPECT_EQ(to_hex(catalog_store::garbage_key(TableId(7))), "100000000500010000000000000007");
  EXPECT_EQ(to_hex(catalog_store::status_key(7)), "100000000600010000000000000007");
}

TEST(CatalogFormats, values_of_its_own_tables) {
  expect_golden(CatalogHead{.version = 2, .next_oid = 3}, "010203");
  expect_golden(ChangeList{.version = 2, .objects = {3, 4}}, "0102020304");
  expect_golden(NodeLease{.versions = {{2, Timestamp(3)}}}, "0101020300000000000000");
  expect_golden(SequenceState{.last_value = -2, .is_called = true}, "010301");
  expect_golden(
      SequenceHolders{.epoch = Timestamp(2), .nodes = {NodeId(3)}, .contested = Timestamp(4)},
      "01020000000000000001030400000000000000");
  EXPECT_EQ(static_cast<char>(TxnOutcome::kCommitted), 'c');
  EXPECT_EQ(static_cast<char>(TxnOutcome::kAborted), 'a');
}

TEST(CatalogFormats, table_locks) {
  CatalogHead head{.version = 2, .next_oid = 3};
  head.use_table_locks();
  expect_golden(head, "02020301");
  head.raise_oid_floor(4);
  head.restored = true;
  expect_golden(head, "030203010401");
  EXPECT_EQ(to_hex(catalog_store::next_oid_key()), "10000000010004");
  EXPECT_EQ(to_hex(locks::claims_key()), "10000000070004");
  EXPECT_EQ(to_hex(locks::lease_key({2, 3})), "1000000007000500000000000000020000000000000003");
  const locks::Claim claim{.owner = {{2, 3}, 4, 5},
                           .serial = 6,
                           .number = 7,
                           .tables = {{9, TableMode::kAccessExclusive}},
                           .held = {{9, TableMode::kAccessShare}},
                           .passes = {10}};
  expect_golden(locks::Claims{.sequence = 11, .list = {claim}},
                "010b0102030805060701010908010901010a");
  expect_golden(
      locks::LeaseRow{.expiry = Timestamp(2), .version = 3, .answer = {{4, 5}, Timestamp(6), {7}}},
      "01020000000000000003040506000000000000000107");
}

TEST(CatalogFormats, index_build) {
  const IndexBuild build{1, 2, 3, 4, true, Timestamp(5), NodeId(6), 7, 8, 9, "k"};
  txn::MapClient client;
  const auto txn = begin_with_statement(client);
  ASSERT_TRUE(put_index_build(txn.get(), build).ok());
  ASSERT_TRUE(run_task(client.executor(), txn->commit()).ok());
  EXPECT_EQ(stored_rows(client), "100000000f000100000002=01020304010500000000000000060e0809016b");
  const auto read = run_task(client.executor(), list_index_builds(&client, {}));
  ASSERT_TRUE(read.ok());
  ASSERT_EQ(read->size(), 1u);
  EXPECT_EQ(encode(read->front()), encode(build));
}

// Primary key (a), and an index on b.
TableDescriptor indexed_table(Oid type_of_b) {
  TableDescriptor t = bare_table();
  t.columns = {{1, "a", {oid::kInt4}}, {2, "b", {type_of_b}}};
  t.indexes = {{.id = IndexId(1), .unique = true, .primary = true, .columns = {{1}}},
               {.id = IndexId(2), .columns = {{2}}}};
  return t;
}

TEST(CatalogFormats, gin_index_on_an_array) {
  TableDescriptor t = indexed_table(oid::kInt4Array);
  t.indexes[1].columns[0].operator_class = 2742;
  EXPECT_TRUE(is_gin(t.indexes[1]));
  const Datum values[] = {input_text(Type{oid::kInt4Array}, "{7,NULL}", IoContext()).value()};
  EXPECT_EQ(*gin_terms(t, 1, values), GinTerms{0x53cc31f40401017b});
  std::string classes;
  for (const IndexClass& c : index_classes())
    if (is_released_class(c)) classes += std::string(c.name) + "=" + std::to_string(c.oid) + " ";
  EXPECT_EQ(classes, "array_ops=10064 jsonb_ops=10090 jsonb_path_ops=10091 ");
}

TEST(CatalogFormats, index_of_extents) {
  constexpr Oid kInt4Range = 3904, kNumRange = 3906, kRangeOps = 10078, kInetOps = 10017;
  const auto entry = [](Oid type, Oid index_class, std::string_view text) {
    TableDescriptor t = indexed_table(type);
    t.indexes[1].columns.resize(1);
    t.indexes[1].columns[0].operator_class = index_class;
    t.indexes[1].columns[0].excluded_by = index_class == 0 ? "=" : "&&";
    const Datum values[] = {input_text(Type{type}, text, IoContext()).value()};
    Bytes key, value;
    ExtentIndex(t, t.indexes[1]).encode(values, &key, &value);
    return to_hex(key.substr(index_prefix(t, t.indexes[1]).size())) + " " + to_hex(value);
  };
  EXPECT_EQ(entry(oid::kText, 0, "a"), "016100ff010001 110100040001610001");
  EXPECT_EQ(entry(kInt4Range, kRangeOps, "[1,10)"),
            "028000000000000002 1102000800100080000000000000028000000000000013");
  EXPECT_EQ(entry(kNumRange, kRangeOps, "(1,2]"),
            "0dbff0000000000001 11020008001000bff0000000000001c000000000000000");
  EXPECT_EQ(entry(oid::kInet, kInetOps, "10.0.0.1/24"),
            "02000000000a000000 11020008001000000000000a000000000000000a0000ff");
}

TEST(CatalogFormats, range_types_snapshots_classes_and_statistics) {
  EXPECT_EQ(with_type_number(user_range_over(oid::kFloat8), 1), 0x6000'7a28u);
  EXPECT_EQ(user_range_over(array_type(oid::kOid)), 0x6000'3adcu);
  EXPECT_EQ(domain_type_of(2, 0x6000'7a28), 0x6000'b828u);
  TypeDescriptor range;
  range.format = 2;
  range.difference = 5;
  range.collation = 6;
  EXPECT_TRUE(to_hex(encode(range)).ends_with("0506"));
  RoutineDescriptor hash_class;
  hash_class.format = 3;
  hash_class.equality = 96;
  EXPECT_TRUE(to_hex(encode(hash_class)).ends_with("0060"));
  EXPECT_EQ(to_hex(encode(StatisticsHint{7, "s", "c", "d", 0, {1}, {"e"}, {2}})),
            "070173016301640001010101650102");
  const Datum snapshot = input_text(Type{oid::kPgSnapshot}, "3:5:4", IoContext()).value();
  EXPECT_EQ(to_hex(snapshot.as_bytes()),
            "00000001000000000000000300000000000000050000000000000004");
}

TEST(CatalogFormats, publications_and_truncations) {
  PublicationDescriptor publication;
  publication.via_root = true;
  publication.schemas = {{5, 6}};
  EXPECT_TRUE(to_hex(encode(publication)).ends_with("0f0001010506"));
  TableDescriptor t;
  t.format = 7;
  t.publications = {{7, 8, {1, 2}, "a", {1}}};
  t.truncations = {9, true, false};
  EXPECT_TRUE(to_hex(encode(t)).ends_with("01070802010201610101090100"));
}

TEST(CatalogFormats, which_indexes_are_interleaved) {
  TableDescriptor t = indexed_table(oid::kInt4);
  t.hints.parameters = {"interleave=shop"};
  IndexDescriptor& second = t.indexes[1];
  EXPECT_EQ(to_hex(primary_prefix(t)), "12000040100001debc1946");
  EXPECT_EQ(to_hex(index_prefix(t, second)), "10000040100002");
  second.columns = {{1}, {2}};
  EXPECT_EQ(to_hex(index_prefix(t, second)), "12000040100002debc1946");
  second.columns[0].descending = true;
  EXPECT_EQ(to_hex(index_prefix(t, second)), "10000040100002");
}

}  // namespace
}  // namespace golden
}  // namespace quorate::sql
