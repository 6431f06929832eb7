#include "controlplane/verdicts/verdict.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"

namespace aurora::verdicts {
namespace {

constexpr auto kSeverityNames =
    std::to_array<std::string_view>({"ok", "idle", "info", "unknown", "warning", "critical"});

}  // namespace

v1::Verdict MakeVerdict(std::string_view code, Severity severity, std::string_view title, std::string_view reason,
                        std::string_view advice) {
  v1::Verdict verdict;
  verdict.set_code(std::string(code));
  verdict.set_severity(std::string(kSeverityNames.at(std::to_underlying(severity))));
  verdict.set_title(std::string(title));
  verdict.set_reason(std::string(reason));
  verdict.set_advice(std::string(advice));
  return verdict;
}

v1::Verdict VerdictOf(const faults::Fault& fault) {
  const faults::Info& info = faults::InfoOf(fault.code);
  v1::Verdict verdict = MakeVerdict(info.name, info.severity, info.title, fault.text, info.advice);
  if (!fault.subject.empty()) {
    verdict.set_subject(fault.subject);
  }
  return verdict;
}

Severity SeverityOf(const v1::Verdict& verdict) {
  const auto* const found = std::ranges::find(kSeverityNames, verdict.severity());
  return found == kSeverityNames.end() ? Severity::kUnknown : static_cast<Severity>(found - kSeverityNames.begin());
}

bool HasCode(const v1::Verdict& fault, faults::Code code) {
  return fault.code() == faults::InfoOf(code).name;
}

void SortWorstFirst(Verdicts& faults) {
  std::stable_sort(faults.pointer_begin(), faults.pointer_end(),
                   [](const v1::Verdict* a, const v1::Verdict* b) { return SeverityOf(*a) > SeverityOf(*b); });
}

std::string Summary(const Verdicts& faults) {
  std::vector<std::string> titles;
  for (const v1::Verdict& fault : faults) {
    if (SeverityOf(fault) > Severity::kInfo && !std::ranges::contains(titles, fault.title())) {
      titles.push_back(fault.title());
    }
  }
  return titles.empty() ? "" : absl::StrJoin(titles, ". ") + ".";
}

}  // namespace aurora::verdicts
