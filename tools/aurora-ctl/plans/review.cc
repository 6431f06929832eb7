#include "tools/aurora-ctl/plans/review.h"

#include <iostream>
#include <set>
#include <string>

#include <unistd.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "shared/policyfile/planned_write.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/plans/text.h"

namespace aurora::ctl {
namespace {

bool HasTerminal(const Session& session) {
  return &session.in == &std::cin && ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0;
}

bool IsInteractive(const Session& session) {
  return HasTerminal(session) && ::isatty(STDOUT_FILENO) != 0 && PrintsTables(session);
}

// A leaked key must stop working at once.
bool OnlyRevokes(const v1::PlanChangeRequest& request) {
  const v1::UpdateAuthKeyRequest& update = request.update_auth_key();
  return request.has_deactivate_auth_key() ||
         (update.update_fields_size() == 1 && update.update_fields(0) == "enabled" && !update.auth_key().enabled());
}

std::set<std::string> TagsIn(const v1::PlanChangeResponse& plan) {
  std::set<std::string> tags;
  for (const v1::PlannedEntity& entity : plan.entities()) {
    tags.insert(entity.etag());
  }
  return tags;
}

// A question can stay open for a long time.
bool IsOutdated(Session& session, v1::PlanChangeRequest request, const v1::PlanChangeResponse& plan) {
  request.set_entities_only(true);
  v1::PlanChangeResponse now;
  return session.client->Call(request, &now).ok() && TagsIn(now) != TagsIn(plan);
}

std::optional<int> AskFirst(Session& session, const v1::PlanChangeRequest& request,
                            const v1::PlanChangeResponse& plan) {
  const Review& review = session.review;
  if ((!plan.harmful() && review.question.empty()) || review.yes || !HasTerminal(session) ||
      review.max_affected.has_value() || request.apply().dry_run()) {
    return std::nullopt;
  }
  if (!Confirms(session, review.question.empty() ? "Make this change anyway?" : review.question)) {
    return session.Fail(kError, "nothing was changed");
  }
  if (!plan.entities().empty() && IsOutdated(session, request, plan)) {
    return session.Fail(kConflict, "somebody has edited this since the plan, so nothing was changed; run it again");
  }
  session.review.restores_secrets = plan.restores_secrets();
  return std::nullopt;
}

}  // namespace

bool Confirms(Session& session, std::string_view question) {
  session.err << question << " [y/N] " << std::flush;
  std::string reply;
  std::getline(session.in, reply);
  reply = absl::AsciiStrToLower(absl::StripAsciiWhitespace(reply));
  return reply == "y" || reply == "yes";
}

bool WantsPlan(const Session& session) {
  return session.review.requested() || (!session.review.yes && IsInteractive(session));
}

void OfferUndo(Session& session) {
  if (!session.review.done || !IsInteractive(session)) {  // A command that only reads may have given its client away.
    return;
  }
  v1::ListChangesRequest request;
  request.set_id(session.client->change_id());
  v1::ListChangesResponse found;
  if (!request.id().empty() && session.Call(request, &found).ok() && found.changes_size() == 1 &&
      found.changes(0).state() != "permanent") {
    session.out << "Undo: aurora-ctl undo " << request.id() << "\n";
  }
}

grpc::Status FetchPlan(Session& session, const google::protobuf::Message& write, v1::PlanChangeResponse* plan) {
  return session.client->Call(policyfile::PlanRequestOf(write).value_or(v1::PlanChangeRequest()), plan);
}

int CheckPlan(const Session& session, const grpc::Status& status, const v1::PlanChangeResponse& plan) {
  const Review& review = session.review;
  if (!status.ok() && review.requested()) {
    return review.explain_failure ? review.explain_failure(status) : session.Fail(status);
  }
  if (!review.max_affected.has_value()) {
    return kOk;
  }
  if (!plan.has_traffic()) {
    return session.Fail(kUnhealthy, "--max-affected cannot be checked, so nothing was changed; try another node");
  }
  const v1::PlanTraffic& traffic = plan.traffic();
  if (100 * static_cast<double>(traffic.affected()) > *review.max_affected * static_cast<double>(traffic.requests())) {
    return session.Fail(kTooManyAffected, absl::StrCat(PercentText(traffic.affected(), traffic.requests()),
                                                       " of recent requests are affected, and --max-affected is ",
                                                       *review.max_affected, ", so nothing was changed"));
  }

  const bool can_exceed = !plan.entities().empty() && *review.max_affected < 100;
  if (plan.has_missing_requests() && can_exceed) {
    return session.Fail(kUnhealthy,
                        absl::StrCat("--max-affected cannot be checked, because up to ", plan.missing_requests(),
                                     " requests of the last hour could not be read, "
                                     "so nothing was changed; try again later, or omit the flag"));
  }
  return kOk;
}

std::optional<int> ReviewWrite(Session& session, const google::protobuf::Message& write) {
  const Review& review = session.review;
  const std::optional<v1::PlanChangeRequest> request = policyfile::PlanRequestOf(write);
  if (!request.has_value()) {
    return review.requested() ? std::optional(session.Fail(kUsage, "this command cannot be planned")) : std::nullopt;
  }
  if (OnlyRevokes(*request) && !review.plan_only) {
    if (review.requested()) {
      session.Fail(kOk, "warning: --max-affected does not apply to revoking or disabling a key");
    }
    return std::nullopt;
  }
  v1::PlanChangeResponse plan;
  if (!WantsPlan(session)) {
    return AskFirst(session, *request, plan);
  }
  const grpc::Status status = session.client->Call(*request, &plan);
  session.review.undoes = plan.undoes();
  if (status.ok() && review.plan_only) {
    PrintsTables(session) ? PrintPlan(session.out, plan)
                          : PrintEntity(session.out, session.format, protojson::ToJson(plan));
  } else if (status.ok() && (review.requested() || request->has_restore_backup() || !plan.problems().empty() ||
                             plan.traffic().affected() > 0 || !plan.has_traffic() || plan.has_missing_requests())) {
    PrintPlan(session.err, plan);
  }
  if (const int code = CheckPlan(session, status, plan); code != kOk || review.plan_only) {
    return code;
  }
  return AskFirst(session, *request, plan);
}

}  // namespace aurora::ctl
