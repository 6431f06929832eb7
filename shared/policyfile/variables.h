// Replaces {env: NAME, default: VALUE} in a document, so that one file serves several environments.
// Source: docs/reference/policy-files.md#variables. Thread: pure.
// Errors: InvalidArgument names the field and the variable, but never the variable's value.
#pragma once

#include "absl/status/status.h"
#include "shared/config/config.h"
#include "shared/policyfile/documents.h"

namespace aurora::policyfile {

absl::Status ResolveVariables(const config::Environment& environment, Document& document);

}  // namespace aurora::policyfile
