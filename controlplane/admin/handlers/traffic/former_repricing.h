// Reprices the rows that only the bucket has. The first hub does so after the last page of its own log, so a client
// that reprices on every node reaches them once. Source: docs/internals/request-log.md#repricing.
// Thread: any; the reply runs on any. Errors: those of the bucket and the data plane. A page may be repeated.
#pragma once

#include <string_view>

#include "aurora/v1/local.pb.h"
#include "controlplane/admin/handlers/deps.h"
#include "controlplane/admin/usage/worker.h"

namespace aurora::admin {

// The tokens of these pages begin with it, and end with the id of the page's first row.
inline constexpr std::string_view kFormerPageMark = "bucket:";

struct RepricingDeps {
  const Deps& deps;
  traffic::Worker& worker;
  Services& services;
};

// Replies with the last page of this node's own log, which gets a token if this node is the first hub.
void ContinueInBucket(const Deps& deps, v1::RepriceUsageResponse last_page, Reply<v1::RepriceUsageResponse> reply);
// Requires: there is a bucket. `range.after_row` is the id from the token.
void RepriceFormerRows(RepricingDeps deps, const v1::DataPlaneCall::Reprice& range,
                       Reply<v1::RepriceUsageResponse> reply);

}  // namespace aurora::admin
