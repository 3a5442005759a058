// A query that a built-in function is given as text. It runs like the body of a stable SQL function.
#include "base/work_meter.h"
#include "sql/exec/look_ahead.h"
#include "sql/routine/activation.h"

namespace quorate::sql::routine {
namespace {

class GivenQuery final : public Activation {
 public:
  using Activation::Activation;
  std::string where() const override { return "SQL statement \"" + routine_.body + "\""; }

  Status run(const Runner::ColumnCheck& check, const Runner::RowReader& read) {
    if (program_->sql.size() != 1)
      return invalid_argument("cannot open multi-query plan as cursor",
                              sqlstate::kInvalidCursorDefinition);
    Sql& sql = program_->sql[0];
    if (!sql.parsed.is_query())
      return invalid_argument(fmt::format("cannot open {} query as cursor", sql.parsed.tag()),
                              sqlstate::kInvalidCursorDefinition);
    std::optional<Status> verdict;
    const auto fits = [&](const ShapePtr& shape) {
      if (!verdict) verdict = shape ? check(shape->types) : check({});
      return verdict->ok();
    };
    const auto take = [&](const ShapePtr& shape, std::span<const Datum> row) -> Result<bool> {
      if (!fits(shape)) return false;
      RETURN_IF_ERROR(interruptibly([&] { return read(row); }));
      return true;
    };
    const Result<Outcome> done = execute({&sql}, take);
    if (!done.ok()) return runner_.located(done.status());
    return fits(done->shape) ? Status() : *verdict;
  }
};

}  // namespace

Status Runner::read_query(std::string_view sql, const ColumnCheck& check, const RowReader& read) {
  if (!runtime::Fiber::inside()) return unimplemented("a function that runs a query in this place");
  if (rehearses()) return not_rehearsed();
  return enter([&]() -> Status {
    auto r = std::make_shared<RoutineDescriptor>();
    r->language = Language::kSql;
    r->volatility = 's';
    r->result = oid::kVoid;
    r->body = sql;
    const auto program = [&] {
      AnalyzeContext context = host.analyze_context();
      return compile(r, {}, context);
    }();
    if (!program.ok()) return Status(program.status()).with_position(0);
    return GivenQuery(*this, *program, {}).run(check, read);
  });
}

}  // namespace quorate::sql::routine
