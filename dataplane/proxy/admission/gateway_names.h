// Names of models that only this gateway knows, in a request that a provider stores and runs later, such as a batch.
// The provider would accept the batch, and fail each of its requests hours later. Thread: pure.
#pragma once

#include "dataplane/proxy/admission/admission.h"

namespace aurora::admission {

// Rejects a body that names an alias or PROVIDER/MODEL, unless `provider` has a model of that name.
Rejected RejectGatewayNames(const model::Catalog& catalog, const model::Provider& provider, const JsonBody& body,
                            memory::Arena& arena);

}  // namespace aurora::admission
