#include "values/types/ancestor_row.h"

#include <algorithm>

#include "base/work_meter.h"
#include "values/types/record.h"
#include "values/types/user_type.h"

namespace quorate::sql {

Result<Datum> row_of_ancestor(const IoContext& io, Type from, Type to, bool, const Datum& v) {
  const TypeScope scope(io);
  ASSIGN_OR_RETURN(const RowFields own, composite_fields(from.oid));
  ASSIGN_OR_RETURN(const RowFields wanted, composite_fields(to.oid));
  const std::vector<RecordField> given = open_record(v);
  std::vector<Datum> values;
  for (const RowField& field : wanted) {
    count_work(own.size());
    const auto at =
        static_cast<size_t>(std::ranges::find(own, field.name, &RowField::name) - own.begin());
    if (at == own.size() || own[at].type.oid != field.type.oid)
      return invalid_argument("cannot cast type " + format_type(from) + " to " + format_type(to),
                              sqlstate::kCannotCoerce);
    values.push_back(at < given.size() ? given[at].value : Datum::null());
  }
  return make_composite(wanted, values);
}

}  // namespace quorate::sql
