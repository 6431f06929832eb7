// Connect: determines the node to call, the token and the timeout, from flags, then the environment, then a context.
// Thread: one. Errors: InvalidArgument names the flag, its value and what is allowed. Always: a token is sent only to
// the address that it was configured with.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "tools/aurora-ctl/client.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

struct Globals {
  std::string addr;
  std::string token;
  std::string token_file;
  std::string ca_cert;
  std::string context;
  std::string node;
  std::string if_match;
  std::string output = "table";
  std::string timeout;
  bool signs_in = false;  // the command is about the kept sign-in itself, so that is not used
};

std::string Variable(const Session& session, const std::string& name);
// `slow`: the command reads or writes much and has a longer default timeout.
absl::StatusOr<ClientOptions> Connect(const Session& session, Globals globals, bool slow);

}  // namespace aurora::ctl
