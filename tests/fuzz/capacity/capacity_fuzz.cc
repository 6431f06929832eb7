// Whatever another node reports, this node's share stays between nothing and all. The same bytes as a provider's stream
// get one class, however they are divided into reads.
#include <cstdint>
#include <memory>

#include "dataplane/http/payload/failure_class.h"
#include "dataplane/routing/capacity/pacer.h"
#include "dataplane/routing/pacing/report_codec.h"
#include "shared/base/check.h"

namespace aurora::capacity {
namespace {

void CheckReport(const Report& report, bool leaf) {
  const model::Capacity stated{.name = "c", .models = {}, .requests = 60, .concurrent_requests = 1};
  const auto pacer = std::make_unique<Pacer>(Pacer::Options());
  Instant now = Instant() + Duration::Seconds(100);
  pacer->SetPeers({.self = 1, .leaf = leaf, .hubs = {2}, .nodes = 3}, now);
  Waiter waiter{.options = {{{.id = 1, .capacity = &stated}, {}}}, .deadline = Instant::Never()};
  pacer->Enter(waiter, now);
  for (const NodeId from : {NodeId{2}, NodeId{3}}) {
    pacer->Receive(from, report, now);
    now = now + kReportEvery;
    pacer->Step(now);
  }
  for (const QuotaStatus& quota : pacer->Status(now)) {
    AURORA_CHECK(quota.share >= 0 && quota.share <= 1);
  }
}

void CheckStream(std::string_view bytes) {
  llm::FailureDetector whole(200, llm::FailureDetector::Body::kEventsAfterOpening);
  llm::FailureDetector in_parts = whole;
  const std::optional<llm::FailureClass> early = in_parts.Read(bytes.substr(0, bytes.size() / 2), false);
  AURORA_CHECK((early ? early : in_parts.Read(bytes, true)) == whole.Read(bytes, true));
}

}  // namespace
}  // namespace aurora::capacity

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto report = aurora::capacity::DecodeReport(bytes)) {
    aurora::capacity::CheckReport(*report, size % 2 == 0);
  }
  aurora::capacity::CheckStream(bytes);
  return 0;
}
