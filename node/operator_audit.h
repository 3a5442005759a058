// The audit log's records of operators' commands, which arrive on the RPC port.
#pragma once

#include <string>

#include "node/admin.h"

namespace quorate::node {

class OperatorAudit {
 public:
  OperatorAudit(runtime::Env& env, bool enabled) : env_(env), enabled_(enabled) {}

  // A client repeats its request while it waits, so a record that equals the one before is left out.
  void record(runtime::PeerId from, const std::string& command, const Status& outcome,
              bool finished = true);
  // Does nothing for a command that only looks or waits.
  void record(runtime::PeerId from, const AdminRequest& request, const Result<Bytes>& reply);

 private:
  runtime::Env& env_;
  const bool enabled_;
  std::string last_;
};

}  // namespace quorate::node
