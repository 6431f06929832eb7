// `usage reconcile`: compares a month of a vendor's bill with Aurora's usage. Source: docs/reference/reconcile.md.
// Thread: one. Errors: one line on stderr, and an exit code.
// Always: the admin key goes only to the vendor's URL, and appears in no output.
#pragma once

#include <functional>

#include "tools/aurora-ctl/session.h"

namespace CLI {
class App;
}  // namespace CLI

namespace aurora::ctl::reconcile {

// Adds `reconcile` to `usage`. If it is parsed, it puts its work into `action`.
void AddReconcile(CLI::App& usage, std::function<int(Session&)>& action);

}  // namespace aurora::ctl::reconcile
