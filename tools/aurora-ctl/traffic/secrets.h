// aurora-ctl secrets: the secrets that guardrails have found in prompts. Source: docs/reference/leaked-secrets.md.
// Thread: one. Always: a secret is read from stdin, never from the command line, and is never printed.
#pragma once

#include <functional>

#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

void AddFoundSecrets(CLI::App& group, ListFlags& list, std::function<int(Session&)>& action);

}  // namespace aurora::ctl
