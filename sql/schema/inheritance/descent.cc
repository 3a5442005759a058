// How ALTER TABLE and RENAME pass from a table to its descendants.
//
// Actions on columns are repeated in each descendant. Checks and NOT NULL follow from what has
// changed in its parents, however the statement has caused that.
#include <fmt/format.h>

#include "sql/schema/access/access.h"
#include "sql/schema/inheritance/inheritance.h"
#include "sql/schema/partition/partition.h"

namespace quorate::sql {
namespace {

Status breaks_inheritance(std::string message) {
  return ddl_error(sqlstate::kInvalidTableDefinition, std::move(message));
}

// Whether a table of the list, other than its first, also has the part from a parent outside it.
TablePtr heir_of_outsider(const CatalogData& data, const std::vector<TablePtr>& members,
                          const std::function<bool(const TableDescriptor&)>& has_part) {
  for (const TablePtr& member : std::span(members).subspan(1))
    for (const Oid parent : member->parents)
      if (std::ranges::count(members, parent, &TableDescriptor::oid) == 0 &&
          has_part(*data.table(parent)))
        return member;
  return nullptr;
}

// Whether a check that is being added can be merged with the table's check of the same name.
Status check_mergeable(const TableDescriptor& t, const CheckDescriptor& own,
                       const std::string& expression, bool validated) {
  if (own.expression_sql != expression)
    return ddl_error(
        sqlstate::kDuplicateObject,
        fmt::format("constraint \"{}\" for relation \"{}\" already exists", own.name, t.name));
  if (!own.no_inherit && (own.validated || !validated)) return {};
  return ddl_error(sqlstate::kInvalidObjectDefinition,
                   fmt::format("constraint \"{}\" conflicts with {} constraint on relation \"{}\"",
                               own.name, own.no_inherit ? "non-inherited" : "NOT VALID", t.name));
}

class Descent {
 public:
  Descent(CatalogWriter& w, DdlContext& c, const AlterTable& s)
      : w_(w),
        c_(c),
        s_(s),
        top_(lookup_table(w.data(), c, s.name)),
        members_(with_descendants(w.data(), top_)),
        leaves_out_(s.only && members_.size() > 1) {
    for (const TablePtr& member : members_) before_[member->oid] = member;
  }

  Status run(Change* all) {
    RETURN_IF_ERROR(alter_top(all));
    const Rights rights = rights_in(w_.data(), c_);
    for (const TablePtr& member : std::span(members_).subspan(1)) {
      ASSIGN_OR_RETURN(const std::vector<AlterAction> actions, actions_for(*member));
      const TableEdit follow = [this](TableDescriptor* t) { return follow_parents(t); };
      if (actions.empty() && !parents_have_changed(*member)) continue;
      if (!s_.only) RETURN_IF_ERROR(rights.require_owner(w_.data(), member->oid));
      RETURN_IF_ERROR(alter_member(w_, c_, member->oid, actions, follow, all));
    }
    // DROP COLUMN ... CASCADE may have taken a generated column along.
    for (const TablePtr& member : members_) {
      const TablePtr now = w_.data().table(member->oid);
      for (const Oid parent : now->parents)
        for (const ColumnDescriptor& column : w_.data().table(parent)->columns)
          if (!column.dropped && now->column(std::string_view(column.name)) == nullptr)
            return breaks_inheritance("cannot drop inherited column \"" + column.name + "\"");
    }
    return {};
  }

 private:
  // --- the table that the statement names ---

  bool is_inherited(const std::string& column) const {
    return parents_with_column(w_.data(), *top_, column) > 0;
  }

  Status check_action(const AlterAction& action) const {
    if (const auto* a = std::get_if<AddColumn>(&action); a && members_.size() > 1) {
      if (top_->column(std::string_view(a->column.name)) != nullptr) return {};
      if (leaves_out_) return breaks_inheritance("column must be added to child tables too");
      if (a->column.identity != Identity::kNone)
        return breaks_inheritance(
            "cannot recursively add identity column to table that has child tables");
      if (a->column.serial)
        return unimplemented("adding a serial column to a table that has children");
    }
    if (const auto* a = std::get_if<DropColumn>(&action); a && is_inherited(a->name))
      return breaks_inheritance("cannot drop inherited column \"" + a->name + "\"");
    if (const auto* a = std::get_if<SetColumnType>(&action)) return check_retyping(a->column);
    if (const auto* a = std::get_if<DropExpression>(&action)) {
      if (leaves_out_)
        return ddl_error(sqlstate::kFeatureNotSupported,
                         "ALTER TABLE / DROP EXPRESSION must be applied to child tables too");
      if (is_inherited(a->column))
        return breaks_inheritance("cannot drop generation expression from inherited column");
    }
    if (const CheckDefinition* a = added_check(action); a && leaves_out_ && !a->no_inherit)
      return breaks_inheritance("constraint must be added to child tables too");
    if (const auto* a = std::get_if<DropConstraint>(&action);
        a && parents_with_check(w_.data(), *top_, a->name) > 0)
      return breaks_inheritance(fmt::format(
          "cannot drop inherited constraint \"{}\" of relation \"{}\"", a->name, top_->name));
    if (const auto* a = std::get_if<ValidateConstraint>(&action); a && leaves_out_)
      if (const CheckDescriptor* check = check_named(*top_, a->name);
          check != nullptr && !check->validated && !check->no_inherit)
        return breaks_inheritance("constraint must be validated on child tables too");
    if (const auto* a = std::get_if<SetTableType>(&action); a && a->type != 0)
      return top_->parents.empty()
                 ? unimplemented("inheriting from a typed table")
                 : ddl_error(sqlstate::kWrongObjectType, "typed tables cannot inherit");
    return {};
  }

  Status check_retyping(const std::string& column) const {
    const std::string refusal = "cannot alter inherited column \"" + column + "\"";
    if (is_inherited(column)) return breaks_inheritance(refusal);
    if (leaves_out_)
      return breaks_inheritance("type of inherited column \"" + column +
                                "\" must be changed in child tables too");
    const TablePtr heir = heir_of_outsider(w_.data(), members_, [&](const TableDescriptor& t) {
      return t.column(std::string_view(column)) != nullptr;
    });
    return heir ? breaks_inheritance(refusal + " of relation \"" + heir->name + "\"") : Status();
  }

  static const CheckDefinition* added_check(const AlterAction& action) {
    const auto* add = std::get_if<AddConstraint>(&action);
    return add != nullptr ? std::get_if<CheckDefinition>(&add->constraint) : nullptr;
  }

  Status alter_top(Change* all) {
    std::vector<AlterAction> actions;
    std::set<std::string> adopted;  // inherited checks that the statement makes the table's own
    for (const AlterAction& action : s_.actions) {
      RETURN_IF_ERROR(check_action(action));
      if (const auto* drop = std::get_if<DropColumn>(&action))
        if (top_->column(std::string_view(drop->name)) != nullptr)
          dropped_[top_->oid].insert(drop->name);
      const CheckDefinition* check = added_check(action);
      const CheckDescriptor* own = check != nullptr ? check_named(*top_, check->name) : nullptr;
      if (own == nullptr || own->local) {
        actions.push_back(action);
        continue;
      }
      RETURN_IF_ERROR(check_mergeable(*top_, *own, check->expression_sql, !check->not_valid));
      if (check->no_inherit)
        return ddl_error(
            sqlstate::kInvalidObjectDefinition,
            fmt::format("constraint \"{}\" conflicts with inherited constraint on relation \"{}\"",
                        own->name, top_->name));
      notice(&c_, "merging constraint \"" + own->name + "\" with inherited definition");
      adopted.insert(own->name);
    }
    const TableEdit adopt = [&adopted](TableDescriptor* t) {
      for (CheckDescriptor& check : t->checks) check.local |= adopted.contains(check.name);
      return Status();
    };
    return alter_member(w_, c_, top_->oid, actions, adopt, all);
  }

  // --- a descendant, whose parents have been altered ---

  // Those of its parents that the statement may have changed, before and after it.
  std::vector<std::pair<TablePtr, TablePtr>> altered_parents(const TableDescriptor& t) const {
    std::vector<std::pair<TablePtr, TablePtr>> out;
    for (const Oid parent : t.parents)
      if (const auto old = before_.find(parent); old != before_.end())
        out.emplace_back(old->second, w_.data().table(parent));
    return out;
  }

  // Many statements, such as those on triggers and keys, need not touch or lock the descendants.
  bool parents_have_changed(const TableDescriptor& t) const {
    return std::ranges::any_of(altered_parents(t), [&](const auto& parent) {
      return inherited_outline(*parent.first) != inherited_outline(*parent.second);
    });
  }

  bool keeps_from_a_parent(const TableDescriptor& t, const std::string& column) {
    return std::ranges::any_of(t.parents, [&](Oid parent) {
      return !dropped_[parent].contains(column) &&
             w_.data().table(parent)->column(std::string_view(column)) != nullptr;
    });
  }

  Status pass_new_column(const TableDescriptor& t, const AddColumn& add,
                         std::vector<AlterAction>* out) {
    const std::string& name = add.column.name;
    const auto gains = [&](const auto& parent) {
      return parent.first->column(std::string_view(name)) == nullptr ||
             dropped_[parent.first->oid].contains(name);
    };
    const auto parents = altered_parents(t);
    auto merges = std::ranges::count_if(parents, gains);
    if (merges == 0) return {};
    const ColumnDescriptor* own = t.column(std::string_view(name));
    if (own != nullptr && !dropped_[t.oid].contains(name)) {
      const TablePtr top = w_.data().table(top_->oid);
      RETURN_IF_ERROR(check_child_column(t, *own, *top->column(std::string_view(name))));
    } else {
      AddColumn bare;
      bare.column = add.column;
      bare.column.local = false;
      out->push_back(std::move(bare));
      --merges;
    }
    for (; merges > 0; --merges)
      notice(&c_,
             fmt::format("merging definition of column \"{}\" for child \"{}\"", name, t.name));
    return {};
  }

  Result<std::vector<AlterAction>> actions_for(const TableDescriptor& t) {
    std::vector<AlterAction> out;
    if (s_.only) return out;
    for (const AlterAction& a : s_.actions) {
      if (const auto* add = std::get_if<AddColumn>(&a)) {
        RETURN_IF_ERROR(pass_new_column(t, *add, &out));
      } else if (const auto* drop = std::get_if<DropColumn>(&a)) {
        const ColumnDescriptor* own = t.column(std::string_view(drop->name));
        if (own == nullptr || own->local || keeps_from_a_parent(t, drop->name)) continue;
        dropped_[t.oid].insert(drop->name);
        out.push_back(a);
      } else if (const auto* hint = std::get_if<SetHint>(&a)) {
        if (hint->kind == SetHint::Kind::kStatistics || hint->kind == SetHint::Kind::kStorage)
          out.push_back(a);
      } else if (std::holds_alternative<SetDefault>(a) || std::holds_alternative<SetNotNull>(a) ||
                 std::holds_alternative<SetColumnType>(a) ||
                 std::holds_alternative<DropExpression>(a)) {
        out.push_back(a);
      }
    }
    return out;
  }

  Status follow_checks(const TableDescriptor& old, const TableDescriptor& parent,
                       TableDescriptor* t) {
    for (const CheckDescriptor& check : parent.checks) {
      if (check.no_inherit) continue;
      const auto own = std::ranges::find(t->checks, check.name, &CheckDescriptor::name);
      if (own == t->checks.end()) {
        RETURN_IF_ERROR(
            add_check(w_, t, {check.name, check.expression_sql, {}, !check.validated, false}));
      } else if (std::ranges::count(old.checks, check.oid, &CheckDescriptor::oid) > 0) {
        own->validated |= check.validated;
      } else {
        RETURN_IF_ERROR(check_mergeable(*t, *own, check.expression_sql, check.validated));
        notice(&c_, "merging constraint \"" + check.name + "\" with inherited definition");
      }
    }
    return {};
  }

  Status follow_parents(TableDescriptor* t) {
    const auto parents = altered_parents(*t);
    // A check that was dropped and added again is another one.
    const auto is_lost = [&](const CheckDescriptor& check) {
      return !check.local && std::ranges::none_of(t->parents, [&](Oid oid) {
        const CheckDescriptor* now = check_named(*w_.data().table(oid), check.name);
        const TablePtr old = before_.contains(oid) ? before_.at(oid) : w_.data().table(oid);
        return now != nullptr && !now->no_inherit &&
               std::ranges::count(old->checks, now->oid, &CheckDescriptor::oid) > 0;
      });
    };
    // One that a parent loses with a column stays where the column stays.
    for (const AlterAction& action : s_.actions)
      if (const auto* drop = std::get_if<DropConstraint>(&action); drop && !s_.only)
        std::erase_if(t->checks, [&](const CheckDescriptor& check) {
          return check.name == drop->name && is_lost(check);
        });
    for (CheckDescriptor& check : t->checks) check.local |= is_lost(check);
    for (const auto& [old, parent] : parents) RETURN_IF_ERROR(follow_checks(*old, *parent, t));
    for (ColumnDescriptor& column : t->columns) {
      column.local |= parents_with_column(w_.data(), *t, column.name) == 0;
      // A new primary key makes its columns NOT NULL.
      for (const auto& [old, parent] : parents) {
        const ColumnDescriptor* now = parent->column(std::string_view(column.name));
        if (s_.only || now == nullptr || !now->not_null) continue;
        const ColumnDescriptor* then = old->column(now->id);
        column.not_null |= then != nullptr ? !then->not_null : !column.local;
      }
    }
    return {};
  }

  CatalogWriter& w_;
  DdlContext& c_;
  const AlterTable& s_;
  const TablePtr top_;
  const std::vector<TablePtr> members_;  // as they were before the statement
  const bool leaves_out_;
  std::map<Oid, TablePtr> before_;
  std::map<Oid, std::set<std::string>> dropped_;  // the columns that each table has lost
};

}  // namespace

Bytes inherited_outline(const TableDescriptor& parent) {
  std::vector<CheckDescriptor> checks = parent.checks;
  std::erase_if(checks, [](const CheckDescriptor& check) { return check.no_inherit; });
  Bytes out = encode(checks);
  for (const ColumnDescriptor& c : parent.columns) out += c.dropped ? 'd' : c.not_null ? 'n' : '-';
  return out;
}

Status alter_hierarchy(CatalogWriter& w, DdlContext& c, const AlterTable& s, Change* all) {
  return Descent(w, c, s).run(all);
}

Result<std::vector<TablePtr>> heirs_to_rename_in(const CatalogData& data, const Rename& s,
                                                 const TablePtr& table) {
  const bool column = s.kind == Rename::Kind::kColumn;
  const auto passes_on = [&](const TableDescriptor& t) {
    const CheckDescriptor* check = check_named(t, s.old_part);
    return column ? t.column(std::string_view(s.old_part)) != nullptr
                  : check != nullptr && !check->no_inherit;
  };
  if (!passes_on(*table)) return std::vector<TablePtr>{table};
  const std::string part =
      fmt::format("inherited {} \"{}\"", column ? "column" : "constraint", s.old_part);
  if (s.only && !table->children.empty())
    return breaks_inheritance(part + " must be renamed in child tables too");
  std::vector<TablePtr> members = with_descendants(data, table);
  if (heir_of_outsider(data, members, passes_on) != nullptr ||
      std::ranges::any_of(table->parents, [&](Oid oid) { return passes_on(*data.table(oid)); }))
    return breaks_inheritance("cannot rename " + part);
  return members;
}

}  // namespace quorate::sql
