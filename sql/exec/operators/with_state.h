// What the parts of a statement share through WITH.
#pragma once

#include <memory>
#include <vector>

#include "sql/exec/spill/kept_rows.h"
#include "sql/exec/write/row_writer.h"

namespace quorate::sql {

struct WithState {
  // A query that runs once, and only as far as its readers ask.
  struct Rows {
    Rows(ExecContext& context, uint32_t width) : kept(context, width) {}
    OperatorPtr source;
    KeptRows kept;
    bool ended = false;
  };
  std::vector<std::unique_ptr<Rows>> ctes;  // null: not begun

  // Several parts write. None reads what another wrote, but unique keys hold across them, a row is
  // changed once, and foreign keys are checked after the last part.
  bool writing = false;
  RowWriter::Keys keys;
  TableTriggers::Statements triggers;
  std::vector<RowWriter*> unfinished;
  RowWriter* key_holder = nullptr;  // null: the keys are in `keys`

  // Hands the keys to the writer that is about to write, or takes them back (null). Returns the
  // writer that had them.
  RowWriter* give_keys_to(RowWriter* writer) {
    if (key_holder != nullptr) key_holder->swap_keys(&keys);
    if (writer != nullptr) writer->swap_keys(&keys);
    return std::exchange(key_holder, writer);
  }
};

}  // namespace quorate::sql
