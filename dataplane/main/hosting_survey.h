// Finds out, at the first start after an upgrade to 0.7.0, which providers were free until then.
// Source: docs/reference/pricing.md#self-hosted-models. Thread: the main thread, before traffic.db is created. It
// blocks.
#pragma once

#include "dataplane/snapshot/builder/hosting.h"
#include "shared/config/config.h"

namespace aurora::server {

// Returns the stored findings, after making them if there are none.
snapshot::HostingFindings SurveyHosting(const config::Config& config);

// A failure is only logged.
void StoreHosting(const config::Config& config, const snapshot::HostingFindings& findings);

}  // namespace aurora::server
