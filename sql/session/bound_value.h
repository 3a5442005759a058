// Reads a parameter of the protocol's Bind.
#pragma once

#include "base/work_meter.h"
#include "sql/context/result_sink.h"
#include "values/types/binary_io.h"
#include "values/types/text_io.h"

namespace quorate::sql {

inline Result<Datum> bound_value(Type type, const BoundParameter& param, const IoContext& io) {
  return interruptibly([&]() -> Result<Datum> {
    if (!param.bytes) {
      RETURN_IF_ERROR(check_domain(type.oid, Datum::null(), io));
      return Datum::null();
    }
    if (param.format == 1) return receive_binary(type, *param.bytes, io);
    return receive_as_text(type, *param.bytes, io);
  });
}

}  // namespace quorate::sql
