// Names the dependents of an entity before it is deleted, and asks a person at a terminal whether to go on.
#include "shared/policyfile/dependents.h"

#include <iostream>

#include <unistd.h>

#include "absl/strings/ascii.h"
#include "tools/aurora-ctl/apply.h"

namespace aurora::ctl {

bool ConfirmDelete(Session& session, const std::string& kind, const std::string& id, bool yes) {
  policyfile::Dependents dependents(kind, id);
  for (const std::string_view other : dependents.KindsToRead()) {
    const auto add = [&dependents, other](const nlohmann::ordered_json& entity) { dependents.Add(other, entity); };
    if (!EachEntity(session, std::string(other), add).ok()) {
      break;  // the delete reports its own errors
    }
  }
  const std::string warning = dependents.Warning();
  if (warning.empty()) {
    return true;
  }
  session.Fail(kOk, "warning: " + warning);
  if (yes || &session.in != &std::cin || ::isatty(STDIN_FILENO) == 0 || ::isatty(STDERR_FILENO) == 0) {
    return true;
  }
  session.err << "Delete it anyway? [y/N] " << std::flush;
  std::string reply;
  std::getline(session.in, reply);
  reply = absl::AsciiStrToLower(absl::StripAsciiWhitespace(reply));
  return reply == "y" || reply == "yes";
}

}  // namespace aurora::ctl
