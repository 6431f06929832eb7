#include "controlplane/verdicts/outages.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "controlplane/verdicts/verdict.h"

namespace aurora::verdicts {
namespace {

std::string FirstRemedy(const v1::Outage& outage) {
  std::string remedy = outage.nodes().remedy();
  for (const v1::OutageFinding& finding : outage.findings()) {
    remedy = remedy.empty() ? finding.remedy() : remedy;
  }
  if (!remedy.empty()) {
    remedy.front() = absl::ascii_toupper(static_cast<unsigned char>(remedy.front()));
    remedy += '.';
  }
  return remedy;
}

void JudgeOutage(int64_t served, v1::Outage& outage) {
  const std::string remedy = FirstRemedy(outage);
  v1::Verdict& verdict = *outage.mutable_verdict();
  if (outage.has_nodes() && outage.nodes().serving() == 0) {
    outage.set_failed_share(1);
    verdict = MakeVerdict("all_fail", Severity::kCritical, "All fail", "All requests fail. No node serves.", remedy);
    return;
  }
  if (served <= 0) {
    verdict = MakeVerdict("unknown", Severity::kUnknown, "Unknown", "It is unknown how many requests fail.", remedy);
    return;
  }

  outage.set_failed_share(std::min(static_cast<double>(outage.failed()) / static_cast<double>(served), 1.0));
  const bool is_partial = outage.failed() > 0 && outage.failed() < served;
  const std::string share = absl::StrFormat("%.*f%%", is_partial ? 1 : 0, FailedPercent(outage));
  const std::string effect = absl::StrCat(outage.failed(), " of ", served, " requests fail (", share, "), and ",
                                          outage.rerouted(), " go to another target.");
  if (outage.failed() == 0) {
    verdict = MakeVerdict("none_fail", Severity::kOk, "None fail", effect, remedy);
  } else {
    verdict = MakeVerdict(is_partial ? "some_fail" : "all_fail", Severity::kCritical, share + " fail", effect, remedy);
  }
}

}  // namespace

void JudgeOutages(v1::RehearseOutageResponse& rehearsal) {
  // Shares refer to these, so that a client that retries with a revoked key does not make an outage look smaller.
  rehearsal.set_served(rehearsal.requests() - rehearsal.failed_anyway());
  for (v1::Outage& outage : *rehearsal.mutable_outages()) {
    JudgeOutage(rehearsal.served(), outage);
  }
}

double FailedPercent(const v1::Outage& outage) {
  constexpr double kBinaryError = 1e-9;
  return std::max(0.0, std::ceil(1000 * outage.failed_share() - kBinaryError)) / 10;
}

}  // namespace aurora::verdicts
