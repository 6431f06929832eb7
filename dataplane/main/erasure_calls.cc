#include "dataplane/main/erasure_calls.h"

#include <memory>
#include <set>
#include <string>

#include "aurora/v1/erasure.pb.h"
#include "shared/erasure/selection.h"

namespace aurora::server {

void AddErasureCalls(const MeteringWiring& metering, const CacheWiring& cache, ControlCalls& calls) {
  // The control plane repeats an erasure until it is finished, but the cache is emptied only once for it.
  const auto seen_ids = std::make_shared<std::set<std::string>>();

  calls.Add(DataPlaneCall::kErase,
            [&metering, &cache, seen_ids](const DataPlaneCall& call, const channel::Reply& reply) {
              v1::ErasureCall request;
              if (!request.ParseFromString(call.erase())) {
                reply(InvalidArgument("the erasures cannot be read"));
                return;
              }

              erasure::Selection unseen;
              for (const v1::Erasure& one : request.erasures()) {
                metering.writer().Erase(one);
                if (seen_ids->insert(one.id()).second) {
                  unseen.Add(one);
                }
              }
              if (!unseen.empty()) {
                cache.Erase(unseen);
              }

              if (metering.writer().counters().alarm) {
                reply(Unavailable("traffic.db cannot be written now"));
                return;
              }
              reply(std::string());
            });
}

}  // namespace aurora::server
