// The text and binary forms of an hstore.
#pragma once

#include "values/types/type_ops.h"

namespace quorate::sql::hstore {

// a=>1, "b c"=>NULL. 42601 if it is malformed.
Result<Datum> read_text(Type, std::string_view text, const IoContext&);
void write_text(Oid, const Datum& v, const IoContext&, Bytes& out);
Result<Datum> read_binary(Type, WireReader& in, const IoContext& io);
Status write_binary(Oid, const Datum& v, const IoContext& io, Bytes& out);

}  // namespace quorate::sql::hstore
