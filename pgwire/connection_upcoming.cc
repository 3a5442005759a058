// Shows the session the statements of a pipeline that have arrived behind the present one.
#include "pgwire/connection.h"

namespace quorate::pgwire {

void bind_parameters(const BindMessage& bind, std::vector<sql::BoundParameter>* out) {
  out->resize(bind.params.size());
  for (size_t i = 0; i < out->size(); ++i) {
    (*out)[i].bytes = bind.params[i];
    (*out)[i].format = bind.param_formats.empty()       ? int16_t{0}
                       : bind.param_formats.size() == 1 ? bind.param_formats[0]
                                                        : bind.param_formats[i];
  }
}

bool Connection::has_upcoming() const {
  const BytesView rest = pending();
  return encoding() == nullptr && frame_bytes_ > 0 && rest.size() > frame_bytes_ &&
         rest.front() == 'E' && (rest[frame_bytes_] == 'P' || rest[frame_bytes_] == 'B');
}

// Only the unnamed statement may be parsed on the way, and only the unnamed portal be used.
void Connection::each_upcoming(absl::FunctionRef<bool(const sql::UpcomingStatement&)> visit) const {
  if (!has_upcoming()) return;
  BytesView rest = pending().substr(frame_bytes_);
  std::optional<ParseMessage> parse;
  BindMessage bind;
  std::vector<sql::BoundParameter> params;
  for (bool is_bound = false;;) {
    const Result<std::optional<Frame>> next = next_frame(rest, limits::kClientMessageBytesMax);
    if (!next.ok() || !next->has_value()) return;
    const Frame& frame = **next;
    rest.remove_prefix(frame.bytes);
    if (frame.type == 'P' && !is_bound) {
      Result<ParseMessage> m = decode_parse(frame.body);
      if (!m.ok() || !m->statement.empty()) return;
      parse = std::move(*m);
    } else if (frame.type == 'B') {
      is_bound = decode_bind(frame.body, &bind).ok() && bind.portal.empty();
      if (!is_bound) return;
    } else if (frame.type == 'E' && std::exchange(is_bound, false)) {
      const Result<ExecuteMessage> m = decode_execute(frame.body);
      if (!m.ok() || !m->portal.empty()) return;
      bind_parameters(bind, &params);
      sql::UpcomingStatement statement{bind.statement, params, m->rows_max != 0};
      if (parse) statement.parsed = {parse->text, parse->types};
      if (!visit(statement)) return;
      parse.reset();
    } else if (frame.type != 'D') {
      return;
    }
  }
}

}  // namespace quorate::pgwire
