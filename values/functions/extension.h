// What CREATE EXTENSION can install. Each extension is a folder of values/extensions/ and is compiled
// in. Its members have fixed OIDs, by which the registry always finds them. By name it finds them only
// for a caller that asks for the extension.
#pragma once

#include "values/functions/index/index_class.h"
#include "values/functions/registry.h"
#include "values/types/extension_type.h"

namespace quorate::sql {

// A member that is defined elsewhere, such as a dictionary of text search.
struct OtherMember {
  Oid catalog = 0, oid = 0;
  std::string_view noun, name;
};

struct RowTrigger;  // row_trigger.h

// The code of a member that returns `trigger`.
struct TriggerFunction {
  Oid function = 0;
  Status (*run)(EvalContext&, const RowTrigger&) = nullptr;
};

// A method of TABLESAMPLE that takes a number of rows at random. It has the name of its handler.
struct SampleMethod {
  Oid handler = 0;
  const FunctionInfo* rows = nullptr;  // gives that number for the method's argument
};

// A member under the name that it has in the extension's library in PostgreSQL. A user may declare
// a function in LANGUAGE C with that name.
struct LibrarySymbol {
  std::string_view name;
  Oid function = 0;
};

struct ExtensionInfo {
  std::string_view name, version, comment;
  // Whatever has an OID from `first_oid` to `last_oid` is a member, also an operator class or a
  // dictionary in another table. Frozen: they are on disk.
  Oid first_oid = 0, last_oid = 0;
  std::span<const ExtensionType> types = {};
  std::span<const FunctionInfo> functions = {};
  std::span<const OperatorInfo> operators = {};
  std::span<const AggregateInfo> aggregates = {};
  std::span<const IndexClass> classes = {};
  std::span<const OtherMember> others = {};
  std::span<const TriggerFunction> triggers = {};
  std::span<const SampleMethod> sample_methods = {};
  std::span<const LibrarySymbol> symbols = {};
  // What stands in for members with the same OIDs in an SQL_ASCII database (raw_text.h).
  std::span<const FunctionInfo> raw_text_functions = {};
  // How the names of the functions begin that it has only in PostgreSQL, separated by blanks. A
  // dump may grant privileges on them.
  std::string_view absent_functions = {};
  std::string_view required = {};  // an extension that must be installed first
  bool trusted = true;             // false: only a superuser may install it

  bool always_installed() const { return first_oid == 0; }
  // Release 0.2 has it.
  bool released() const { return first_oid < 14000; }
  // Its functions call count_work() as they go.
  bool counts_its_work() const { return first_oid >= 15000; }
};

// Ordered by name. values/extensions/available.cc has the list.
std::span<const ExtensionInfo> available_extensions();
const ExtensionInfo* find_extension(std::string_view name);
// The extension of a type, function, operator or other member. Null for any other OID.
const ExtensionInfo* extension_of(Oid member);
const SampleMethod* find_sample_method(std::string_view name, Visibility visible);
// Null if the function is no trigger function of an extension.
const TriggerFunction* find_trigger_function(Oid function);

}  // namespace quorate::sql
