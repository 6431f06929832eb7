// Shows the entities that no policy file describes. Source: docs/reference/policy-files.md#what-no-file-describes.
// Thread: one.
#pragma once

#include <optional>
#include <string>

#include "aurora/v1/admin.pb.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

// Asks the node for at most `limit` of them. Nothing: it failed, `code` is the exit code, and the error was printed.
// A node of 0.6.0 ignores the fields of a request that it does not know, so this also checks that the node has
// `feature`.
std::optional<v1::Undescribed> FetchUndescribed(const Session& session, int limit, const std::string& feature,
                                                int* code);

// Returns "AuthKey 5d1c (intern), Credit path:/eng@extra, 7 that teams manage themselves", or "none".
std::string UndescribedLine(const v1::Undescribed& undescribed);

// Prints a line for each on stderr. They are no differences, so they do not belong on stdout.
void PrintUndescribed(const Session& session, const v1::Undescribed& undescribed);

}  // namespace aurora::ctl
