// Input and output of the type xml. A value is the text as it was given.
#pragma once

#include "values/types/datum.h"
#include "values/types/io_context.h"

namespace quorate::sql {

// Fails with 2200N or 2200M unless the text is well-formed as `option` demands. Nothing outside the
// text, such as an external entity, is ever read.
Result<Datum> xml_input(std::string_view text, XmlOption option);

// Leaves out the encoding, and the whole declaration if it says only what is the default. The value
// need not be well-formed, because releases up to 0.3 stored any text.
void xml_output(std::string_view value, Bytes& out);

}  // namespace quorate::sql
