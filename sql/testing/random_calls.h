// Random statements over every function, operator, aggregate and cast that there is, with values
// that are ordinary, null, extreme or of another type. What they answer is not looked at: none may
// meet a defect (base/defect.h).
//
//     RandomCalls calls(seed);
//     session.run(RandomCalls::table());   // one column a type
//     session.run(calls.draw());
#pragma once

#include <string>

#include "runtime/random.h"
#include "values/functions/registry.h"

namespace quorate::sql {

class RandomCalls {
 public:
  explicit RandomCalls(uint64_t seed) : random_(seed) {}

  // Makes the table `every` and a few rows of it.
  static std::string table();
  std::string draw();

 private:
  bool one_in(uint64_t n) { return random_.below(n) == 0; }
  template <class List>
  const auto& any(const List& list) {
    return list[random_.below(list.size())];
  }
  // An expression of the type, or by chance of another one.
  std::string value(Oid type, int depth);
  std::string literal(Oid type);
  std::string call(const FunctionInfo& f, int depth);
  std::string operation(const OperatorInfo& o, int depth);
  std::string aggregate(int depth);
  std::string expression(int depth);
  std::string construct(int depth);
  std::string arguments(const TypeList& types, int depth);

  runtime::Random random_;
  bool columns_ = false;  // the present statement has the table's
};

}  // namespace quorate::sql
