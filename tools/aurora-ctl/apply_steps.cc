#include "tools/aurora-ctl/apply_steps.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include <unistd.h>

#include "absl/strings/ascii.h"
#include "shared/json/parse.h"
#include "shared/policyfile/documents.h"
#include "shared/schema/kinds.h"

namespace aurora::ctl {
namespace {

constexpr int kDocumentsPerCallMax = 2000;
constexpr size_t kBytesPerCallMax = (size_t{4} << 20) - (size_t{64} << 10);
// Other writes, such as a revocation, wait while the node works on a step.
constexpr size_t kDocumentsPerStep = 500;
constexpr size_t kBytesPerStep = size_t{1} << 20;
constexpr int64_t kStepTimeoutMs = 60'000;

// A line that counts documents on a terminal, and disappears at the end.
class ProgressLine {
 public:
  ProgressLine(const Session& session, std::string_view verb, size_t total)
      : visible_(&session.err == &std::cerr && ::isatty(STDERR_FILENO) != 0), verb_(verb), total_(total) {
    Advance(0);
  }
  ~ProgressLine() { std::cerr << (visible_ ? "\r\033[K" : ""); }
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void Advance(size_t count) {
    done_ += count;
    if (visible_) {
      std::cerr << "\r" << verb_ << " " << done_ << " of " << total_ << " documents";
    }
  }

 private:
  const bool visible_;
  const std::string_view verb_;
  const size_t total_;
  size_t done_ = 0;
};

// Returns what the document may not share with another one: the secret of a key, or the monthly budgets of a path.
std::string ClaimOf(const v1::ApplyDocument& document) {
  if (document.kind() == schema::kAuthKey) {
    const nlohmann::json spec = ParseJson(document.spec());
    return spec.contains("sha256") ? absl::AsciiStrToLower(spec["sha256"].dump()) : "";
  }
  if (document.kind() != schema::kTeam && document.kind() != schema::kBudget) {
    return "";
  }

  std::string path = document.name().substr(0, document.name().rfind("@month"));
  path.erase(0, path.starts_with("path:") ? path.find(':') + 1 : 0);
  std::erase_if(path, [](char c) { return c == '/' || c == '*'; });
  return absl::AsciiStrToLower(path);
}

// Traffic continues between the steps. A workflow fails without its guardrails, and a key must not work before the
// rules of its path do. A team may limit only a key that exists, so such limits keep their place among the keys.
int PhaseOf(const v1::ApplyDocument& document) {
  if (document.kind() == schema::kAuthKey || document.name().starts_with("key:")) {
    return 2;
  }
  return document.kind() == schema::kWorkflow ? 1 : 0;
}

bool Differs(const v1::AppliedDocument& document) {
  return document.result() != "unchanged";
}

}  // namespace

bool FitsOneStep(const v1::ApplyRequest& request) {
  return request.documents_size() <= kDocumentsPerCallMax && request.ByteSizeLong() <= kBytesPerCallMax;
}

ApplySteps::ApplySteps(Session& session, const v1::ApplyRequest& whole) : session_(session), whole_(whole) {
  session_.client->AllowAtLeast(kStepTimeoutMs);
}

v1::ApplyRequest ApplySteps::Select(const Indexes& indexes) const {
  v1::ApplyRequest request;
  *request.mutable_options() = whole_.options();
  request.set_dry_run(whole_.dry_run());
  request.set_unread_secrets(whole_.unread_secrets());
  for (const int index : indexes) {
    *request.add_documents() = whole_.documents(index);
  }
  return request;
}

std::vector<ApplySteps::Indexes> ApplySteps::Split(const Indexes& indexes) const {
  std::vector<Indexes> steps;
  size_t bytes = 0;
  for (const int index : indexes) {
    if (steps.empty() || steps.back().size() == kDocumentsPerStep || bytes > kBytesPerStep) {
      steps.emplace_back();
      bytes = 0;
    }
    steps.back().push_back(index);
    bytes += whole_.documents(index).ByteSizeLong();
  }
  return steps;
}

grpc::Status ApplySteps::Call(const Indexes& step, bool dry_run, v1::ApplyResponse* response) {
  v1::ApplyRequest request = Select(step);
  request.set_dry_run(dry_run);
  grpc::Status status = session_.client->Call(request, response);
  if (status.ok() && response->documents_size() < request.documents_size()) {
    return {grpc::StatusCode::INTERNAL, "the node's response omits documents"};
  }

  const std::string message = status.error_message();
  const auto mistake = policyfile::ReadMistake(message, step.size());
  if (!mistake.has_value()) {
    return status;
  }
  return {status.error_code(),
          "documents[" + std::to_string(step[mistake->document]) + "]: " + std::string(mistake->text)};
}

// A dry run does not see the documents of other steps, so those that may exclude each other get one together.
grpc::Status ApplySteps::CheckConflicts() {
  std::map<std::string, Indexes> claims;
  for (int i = 0; i < whole_.documents_size(); ++i) {
    const v1::ApplyDocument& document = whole_.documents(i);
    claims[ClaimOf(document)].push_back(i);
    claims[document.kind() + " " + document.name()].push_back(i);
  }
  claims.erase("");

  std::vector<Indexes> steps;
  for (auto& [claim, claimants] : claims) {
    if (claimants.size() < 2) {
      continue;
    }
    if (steps.empty() || steps.back().size() >= kDocumentsPerStep) {
      steps.emplace_back();
    }
    claimants.resize(std::min(claimants.size(), kDocumentsPerStep));
    steps.back().insert(steps.back().end(), claimants.begin(), claimants.end());
  }

  for (const Indexes& step : steps) {
    v1::ApplyResponse ignored;
    if (grpc::Status status = Call(step, /*dry_run=*/true, &ignored); !status.ok()) {
      return status;
    }
  }
  return grpc::Status::OK;
}

grpc::Status ApplySteps::Check() {
  Indexes all(static_cast<size_t>(whole_.documents_size()));
  std::iota(all.begin(), all.end(), 0);
  ProgressLine progress(session_, "Checked", all.size());
  std::set<std::pair<std::string, std::string>> sent;  // kinds and names

  for (const Indexes& step : Split(all)) {
    v1::ApplyResponse response;
    if (grpc::Status status = Call(step, /*dry_run=*/true, &response); !status.ok()) {
      return status;
    }

    // The budgets of teams follow the documents, and do not say which team they belong to.
    auto result = response.documents().begin();
    const bool budgets_differ = std::any_of(result + std::ssize(step), response.documents().end(), Differs);
    for (const int index : step) {
      const bool replaces_earlier = sent.contains({result->kind(), result->name()});
      const bool may_set_budget = budgets_differ && result->kind() == schema::kTeam;
      const bool may_erase_history = whole_.options().no_history() && result->kind() != schema::kAuthKey;
      if (Differs(*result) || replaces_earlier || may_set_budget || may_erase_history) {
        differing_.push_back(index);
        sent.emplace(result->kind(), result->name());
      }
      *response_.add_documents() = *result++;
    }
    progress.Advance(step.size());
  }
  return CheckConflicts();
}

void ApplySteps::TakeResults(const Indexes& step, const v1::ApplyResponse& response) {
  for (int i = 0; i < response.documents_size(); ++i) {
    const auto at = static_cast<size_t>(i);
    *(at < step.size() ? response_.mutable_documents(step[at]) : response_.add_documents()) = response.documents(i);
  }
  if (response.has_propagation()) {
    // A later step does not wait for other nodes, so it says nothing about an earlier revocation.
    if (!response_.propagation().revocation() || response.propagation().revocation()) {
      *response_.mutable_propagation() = response.propagation();
    }
  }
}

grpc::Status ApplySteps::SendInSteps() {
  std::ranges::stable_sort(differing_, {}, [this](int index) { return PhaseOf(whole_.documents(index)); });
  ProgressLine progress(session_, whole_.dry_run() ? "Compared" : "Applied", differing_.size());
  for (const Indexes& step : Split(differing_)) {
    const std::string previous_change = session_.client->change_id();
    v1::ApplyResponse response;
    if (grpc::Status status = Call(step, whole_.dry_run(), &response); !status.ok()) {
      return status;
    }
    if (session_.client->change_id() != previous_change) {
      changes_.push_back(session_.client->change_id());
    }

    // These would call a reference dangling although another step creates its target.
    for (v1::AppliedDocument& document : *response.mutable_documents()) {
      if (document.result() == "created") {
        document.clear_warnings();
      }
    }
    TakeResults(step, response);
    progress.Advance(step.size());
  }
  return grpc::Status::OK;
}

grpc::Status ApplySteps::Send() {
  if (differing_.empty() || !FitsOneStep(Differences())) {
    return SendInSteps();
  }
  v1::ApplyResponse response;
  grpc::Status status = Call(differing_, whole_.dry_run(), &response);
  TakeResults(differing_, response);
  return status;
}

}  // namespace aurora::ctl
