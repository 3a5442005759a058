// The text inside messages, for a client whose encoding is not UTF-8. Values are converted where
// they are read and written (values/types/binary_io.h). A null encoding converts nothing.
#pragma once

#include <initializer_list>

#include "base/bytes.h"
#include "base/status.h"
#include "values/types/io_context.h"

namespace quorate::pgwire {

// Converts statements and names, and makes them views of `buffer`.
Status convert_from_client(const sql::ClientEncoding* encoding,
                           std::initializer_list<std::string_view*> texts, Bytes* buffer);

// Converts the last message of `out`, which begins at `start`. Its body is all strings. A character
// that the client lacks becomes a question mark.
void convert_for_client(const sql::ClientEncoding* encoding, size_t start, Bytes& out);

// Appends a NotificationResponse, or gives 22P05 if the client lacks one of its characters.
Status put_client_notification(const sql::ClientEncoding* encoding, int32_t pid,
                               std::string_view channel, std::string_view payload, Bytes& out);

// Appends an ErrorResponse. As in PostgreSQL, 22P05 replaces an error that cannot be converted, unless
// that tells of the fate of the transaction or the session.
void put_client_error(const sql::ClientEncoding* encoding, std::string_view severity,
                      const Status& error, Bytes& out);

}  // namespace quorate::pgwire
