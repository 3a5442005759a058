#include "sql/catalog/extension_members.h"

#include "fmt/format.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/types.h"
#include "values/functions/index/index_class.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

struct MemberList {
  static constexpr Oid kTypes = 1247, kFunctions = 1255, kCasts = 2605, kClasses = 2616,
                       kOperators = 2617, kFamilies = 2753;

  const ExtensionPath& reader;
  std::vector<ExtensionMember> list = {};

  void add(Oid catalog, Oid oid, std::string_view noun, std::string_view name) {
    if (std::ranges::count(list, oid, &ExtensionMember::oid) == 0)
      list.push_back({catalog, oid, fmt::format("{} {}{}", noun, reader.qualifier(oid), name)});
  }

  static std::string signature(std::string_view name, const TypeList& args) {
    std::string types;
    for (const Oid type : args)
      types.append(types.empty() ? "" : ",").append(type == 0 ? "NONE" : format_type(type));
    return fmt::format("{}({})", name, types);
  }

  template <class Row>
  void add_function(const Row& f) {
    add(kFunctions, f.oid, "function", signature(quoted_identifier(f.name), f.args));
  }

  template <class Row>
  void add_class(const Row& c, IndexMethod method) {
    const auto of_method = [&](std::string_view name) {
      return fmt::format("{} for access method {}", name, method_info(method).name);
    };
    add(kClasses, c.oid, "operator class", of_method(c.name));
    add(kFamilies, c.family, "operator family",
        of_method(c.family_name.empty() ? c.name : c.family_name));
  }

  void add_type(const ExtensionType& t) {
    add(kTypes, t.info.oid, "type", t.info.name);
    for (const CastInfo& c : t.casts)
      list.push_back(
          {kCasts, c.oid,
           fmt::format("cast from {} to {}", format_type(c.source), format_type(c.target))});
    for (const BtreeClass& c : t.classes) add_class(c, IndexMethod::kBtree);
  }
};

}  // namespace

std::vector<ExtensionMember> members_of(const ExtensionInfo& extension,
                                        const ExtensionPath& reader) {
  const CatalogTypeScope types(&reader.catalog, reader.database, reader.path);
  MemberList out{reader};
  for (const ExtensionType& t : extension.types) out.add_type(t);
  for (const FunctionInfo& f : extension.functions) out.add_function(f);
  for (const AggregateInfo& a : extension.aggregates) out.add_function(a);
  for (const OperatorInfo& o : extension.operators)
    out.add(MemberList::kOperators, o.oid, "operator",
            MemberList::signature(o.name, {o.left, o.right}));
  for (const IndexClass& c : extension.classes) out.add_class(c, c.method);
  for (const OtherMember& m : extension.others) out.add(m.catalog, m.oid, m.noun, m.name);
  return std::move(out.list);
}

ExtensionMember find_member(Oid member, const ExtensionPath& reader) {
  const ExtensionInfo* extension = extension_of(member);
  if (extension == nullptr || member_schema(reader.catalog, reader.database, member) == 0)
    return {};
  if (is_extension_type(member)) {
    const CatalogTypeScope types(&reader.catalog, reader.database, reader.path);
    return {MemberList::kTypes, member, "type " + format_type(member)};
  }
  for (ExtensionMember& m : members_of(*extension, reader))
    if (m.oid == member) return std::move(m);
  return {};
}

bool has_member_like(const CatalogSnapshot& catalog, Oid schema, const RoutineDescriptor& r) {
  if (r.is_class() || r.is_cast()) return false;
  const auto is_here = [&](Oid member) {
    return !catalog.objects(ObjectKind::kExtension, schema, extension_of(member)->name).empty();
  };
  const Visibility all = Visibility::of_all_extensions();
  const std::vector<Oid> types = r.input_types();
  if (r.is_operator())
    return std::ranges::any_of(operators_named(r.name, all), [&](const OperatorInfo* o) {
      return o->left == (types.size() > 1 ? types[0] : 0) && o->right == types.back() &&
             is_here(o->oid);
    });
  const auto is_alike = [&](const auto* f) {
    return std::ranges::equal(f->args, types) && is_here(f->oid);
  };
  return std::ranges::any_of(functions_named(r.name, all), is_alike) ||
         std::ranges::any_of(aggregates_named(r.name, all), is_alike);
}

Status required_by_extension(Oid member, const ExtensionPath& reader) {
  const std::string_view extension = extension_of(member)->name;
  return invalid_argument(fmt::format("cannot drop {} because extension {} requires it",
                                      find_member(member, reader).description, extension),
                          sqlstate::kDependentObjectsStillExist)
      .with_hint(fmt::format("You can drop extension {} instead.", extension));
}

}  // namespace quorate::sql
