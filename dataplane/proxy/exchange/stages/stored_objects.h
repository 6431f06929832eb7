// StoredObjects: the stage that checks whether the caller owns the stored objects that a request names, and keeps only
// the targets that store them. Source: docs/reference/stored-objects.md.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include <string>
#include <vector>

#include "dataplane/objects/isolation/object_check.h"
#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class StoredObjects {
 public:
  StoredObjects(ClientSide& client, Routing& routing, Waiting& waiting)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        waiting_(waiting) {}

  Next Check(Outbox& out);

 private:
  Next OnChecked(objects::ObjectCheck& check);
  std::vector<std::string> ApprovedModels() const;

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
