// apply and diff: the documents of a file in one step of the node, or in several if they are too many.
#include "tools/aurora-ctl/apply.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/startup_policy/declared.h"
#include "shared/base/status.h"
#include "shared/policyfile/hints.h"
#include "shared/policyfile/mistakes.h"
#include "shared/policyfile/request.h"
#include "shared/schema/kinds.h"
#include "shared/schema/settings_owner.h"
#include "tools/aurora-ctl/apply_steps.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/differences.h"
#include "tools/aurora-ctl/plans/review.h"
#include "tools/aurora-ctl/undescribed.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

int FailAt(const Session& session, const Source& source, size_t index, const absl::Status& mistake) {
  const std::string message(Std(mistake.message()));
  return session.Fail(kUsage, Where(source, {index, message}) + message);
}

// With `secrets_optional`, those that cannot be read are listed in the source.
absl::Status Resolve(const Session& session, Source& source, size_t* index, bool secrets_optional = false) {
  *index = 0;
  for (const TextFile& file : source.files) {
    const std::string folder = file.path.substr(0, file.path.rfind('/') + 1);
    for (size_t i = 0; i < file.documents; ++i, ++*index) {
      policyfile::Document& document = source.documents[*index];
      std::vector<std::string> unread;
      AURORA_RETURN_IF_ERROR(
          policyfile::ResolveSecrets(session.environment, folder, document, secrets_optional ? &unread : nullptr));
      for (const std::string& secret : unread) {
        source.unread.push_back(Title(document) + ": " + secret);
      }
    }
  }
  for (; *index < source.documents.size(); ++*index) {  // from no file
    AURORA_RETURN_IF_ERROR(policyfile::ResolveSecrets(session.environment, "", source.documents[*index]));
  }
  return absl::OkStatus();
}

v1::ApplyRequest RequestOf(const Source& source, const ApplyFlags& flags, const WriteFlags& write) {
  v1::ApplyRequest request = policyfile::RequestOf(source.documents, flags.owner, flags.keep_disabled);
  request.set_prune(flags.prune);
  request.set_dry_run(flags.dry_run);
  request.set_adopt(flags.adopt && !flags.owner.empty());
  request.set_exact(flags.exact);
  request.set_keep_self_service(flags.keep_self_service);
  request.set_unread_secrets(!source.unread.empty());
  Apply(write, request.mutable_options());
  return request;
}

// Has the node check the documents again and again, each time without the mistake that it has found.
std::vector<policyfile::FoundMistake> AllMistakes(const Session& session, const Source& source) {
  return policyfile::FindMistakes(source.documents, [&](const std::vector<policyfile::Document>& remaining) {
    v1::ApplyRequest request = policyfile::RequestOf(remaining, /*owner=*/"", /*keep_disabled=*/false);
    request.set_dry_run(true);
    request.set_unread_secrets(!source.unread.empty());
    v1::ApplyResponse response;
    const grpc::Status status = FitsOneStep(request) ? session.client->Call(request, &response) : grpc::Status::OK;
    return status.error_code() == grpc::StatusCode::INVALID_ARGUMENT ? InvalidArgument(status.error_message())
                                                                     : absl::OkStatus();
  });
}

int FailCall(const Session& session, const Source& source, const grpc::Status& status) {
  const std::string message = status.error_message();
  const auto mistake = policyfile::ReadMistake(message, source.documents.size());
  if (!mistake.has_value()) {
    return session.Fail(status);
  }
  const bool usage = status.error_code() == grpc::StatusCode::INVALID_ARGUMENT;
  std::vector<policyfile::FoundMistake> found;
  if (usage) {
    found = AllMistakes(session, source);
  }
  if (found.empty()) {
    found.push_back({mistake->document, std::string(mistake->text)});
  }

  const ExitCode code = usage ? kUsage : ExitCodeOf(status);
  const bool is_short = std::ranges::any_of(source.files, &TextFile::is_short);
  for (const policyfile::FoundMistake& one : found) {
    const std::string text = is_short ? policyfile::InShortForm(one.text) : one.text;
    const char* const ending = &one == &found.back() ? "; nothing was applied" : "";
    session.Fail(code, Where(source, {one.document, one.text}) + text + ending);
  }
  return code;
}

struct Applied {
  Json rows = Json::array();
  Json shown = Json::array();  // for people
  int code = kOk;

  void Add(const Session& session, const std::string& title, const v1::AppliedDocument& document) {
    const std::string& kind = document.kind();
    Json row;
    row["kind"] = kind;
    row["name"] = document.name();
    row["result"] = document.result();
    for (const std::string& warning : document.warnings()) {
      row["warnings"].push_back(warning);
      PrintWarning(session, title, warning);
    }
    if (document.adopted()) {
      row["adopted"] = true;
    }
    rows.push_back(row);
    row["result"] = ResultText(row);
    if (kind == schema::kWorkflow && title.size() > kind.size() + 1) {
      row["name"] = title.substr(kind.size() + 1);  // its scope, instead of the generated id of the version
    }
    shown.push_back(std::move(row));
  }

  int Print(const Session& session) const {
    Json body;
    body["applied"] = rows;
    ctl::Print(session.out, session.format, body, shown, {{"KIND", "kind"}, {"NAME", "name"}, {"RESULT", "result"}});
    return code;
  }
};

// A file that would prune as much as it keeps, or all providers, is probably not the node's whole file.
bool IsFragment(const Session& session, Source source, ApplyFlags flags) {
  flags.dry_run = true;
  size_t index = 0;
  v1::ApplyResponse plan;
  if (!Resolve(session, source, &index).ok() || !session.client->Call(RequestOf(source, flags, {}), &plan).ok()) {
    return false;
  }

  const auto count = [&plan](const char* result) {
    return std::ranges::count(plan.documents(), result, &v1::AppliedDocument::result);
  };
  const auto pruned = count("deleted") + count("disabled");
  const bool prunes_all_providers =
      std::ranges::count(source.documents, schema::kProvider, &policyfile::Document::kind) == 0 &&
      std::ranges::count(plan.documents(), schema::kProvider, &v1::AppliedDocument::kind) > 0;
  return prunes_all_providers || (pruned > 0 && pruned >= count("unchanged") + count("changed"));
}

// The policy of a settings file has the same owner as when a node applies it, so that both prune the same entities.
ApplyFlags FlagsFor(const Session& session, const Source& source, ApplyFlags flags) {
  if (flags.exact) {
    flags.owner = flags.owner.empty() ? "git" : flags.owner;
    flags.prune = true;
    flags.keep_disabled = true;
  }
  if (!flags.owner.empty() || source.files.size() != 1 || !source.files.front().policy.has_value()) {
    return flags;
  }
  flags.owner = schema::kSettingsOwner;
  flags.adopt = false;
  flags.keep_disabled = true;

  const bool was_asked_to_prune = std::exchange(flags.prune, true);
  if (!was_asked_to_prune && source.files.front().is_short && IsFragment(session, source, flags)) {
    flags.prune = false;
    session.Fail(kOk,
                 "warning: the file lacks much of the node's settings file, so nothing is pruned; to prune "
                 "the rest, add --owner settings-file --prune");
  }
  return flags;
}

// A rotation leaves the old secret in the file, and the provider may have revoked it since.
void WarnOfReplacedSecrets(Session& session, v1::ApplyRequest request) {
  request.set_dry_run(true);
  v1::ApplyResponse plan;
  if (!session.client->Call(request, &plan).ok()) {
    return;  // The apply fails in the same way.
  }

  for (const v1::AppliedDocument& row : plan.documents()) {
    for (const std::string& secret : startup_policy::ReplacedSecrets(row)) {
      session.Fail(kOk,
                   absl::StrCat("warning: ", row.kind(), " ", row.name(), ": the file replaces the secret of ", secret,
                                ". If it was rotated since, this brings back the old one; `aurora reload` applies "
                                "only the edits of the file"));
      session.review.question = "Apply the whole file anyway?";
    }
  }
}

int PrintApplied(const Session& session, const Source& source, const v1::ApplyResponse& response,
                 const WriteFlags& write) {
  Applied applied;
  for (int i = 0; i < response.documents_size(); ++i) {
    applied.Add(session, TitleOf(source, response, i), response.documents(i));
  }
  if (session.CheckEnforced(response.propagation(), write) != kOk) {
    applied.code = kPartial;
  }
  return applied.Print(session);
}

int FailLargeOwner(const Session& session) {
  return session.Fail(kUsage,
                      "the files of one owner may have 2000 documents and 4 MiB; divide them among several owners, or "
                      "apply them without --owner");
}

int FailLargePlan(const Session& session) {
  return session.Fail(kUsage,
                      "a plan covers 2000 changed documents and 4 MiB, so nothing was changed; split the change, or "
                      "omit --plan and --max-affected");
}

// A plan needs at least one document, and an unchanged one says that nothing is affected.
v1::ApplyRequest RequestToPlan(const ApplySteps& steps, const v1::ApplyRequest& whole) {
  v1::ApplyRequest request = steps.Differences();
  if (request.documents().empty()) {
    *request.add_documents() = whole.documents(0);
  }
  return request;
}

int ApplyLarge(Session& session, const Source& source, const v1::ApplyRequest& request, const WriteFlags& write) {
  if (!request.owner().empty()) {
    return FailLargeOwner(session);
  }
  ApplySteps steps(session, request);
  const grpc::Status checked = steps.Check();
  if (!checked.ok()) {
    return FailCall(session, source, checked);
  }

  if (const v1::ApplyRequest planned = RequestToPlan(steps, request); FitsOneStep(planned)) {
    session.review.done = true;
    if (const std::optional<int> code = ReviewWrite(session, planned); code.has_value()) {
      return *code;
    }
  } else if (session.review.requested()) {
    return FailLargePlan(session);
  }

  const grpc::Status sent = steps.Send();
  if (steps.changes().empty() && !sent.ok()) {
    return FailCall(session, source, sent);
  }
  if (!steps.changes().empty()) {
    session.Fail(kOk, "written in steps, as the changes " + absl::StrJoin(steps.changes(), " ") +
                          "; aurora-ctl status has the warnings about new entities");
  }
  if (!sent.ok()) {
    session.Fail(kOk, "the next step failed; repeat the command to apply the rest");
    return session.Fail(sent);
  }
  return PrintApplied(session, source, steps.response(), write);
}

int DiffLarge(Session& session, const Source& source, const v1::ApplyRequest& request) {
  if (!request.owner().empty()) {
    return FailLargeOwner(session);
  }
  ApplySteps steps(session, request);
  grpc::Status status = steps.Check();
  if (status.ok()) {
    status = steps.Send();
  }
  if (!status.ok()) {
    return FailCall(session, source, status);
  }

  const v1::ApplyRequest planned = RequestToPlan(steps, request);
  if (!FitsOneStep(planned) && session.review.requested()) {
    return FailLargePlan(session);
  }
  return PrintDiff(session, source, planned, steps.response());
}

}  // namespace

int ApplyDocuments(Session& session, Source source, const ApplyFlags& flags, const WriteFlags& write) {
  size_t index = 0;
  if (const absl::Status status = Resolve(session, source, &index); !status.ok()) {
    return FailAt(session, source, index, status);
  }
  const v1::ApplyRequest request = RequestOf(source, flags, write);
  if (!FitsOneStep(request)) {
    return ApplyLarge(session, source, request, write);
  }
  if (flags.prune) {
    WarnOfPrunedDependents(session, request);
  }
  if (flags.owner == schema::kSettingsOwner) {
    WarnOfReplacedSecrets(session, request);
  }
  session.review.explain_failure = [&](const grpc::Status& status) { return FailCall(session, source, status); };
  v1::ApplyResponse response;
  const grpc::Status status = session.Call(request, &response);
  if (!status.ok()) {
    return FailCall(session, source, status);
  }
  return PrintApplied(session, source, response, write);
}

int ApplyFiles(Session& session, const std::string& kind, const std::vector<std::string>& paths,
               const ApplyFlags& flags, const WriteFlags& write) {
  int code = kOk;
  std::optional<Source> source = ReadSource(session, kind, paths, &code);
  if (!source.has_value()) {
    return code;
  }
  if (flags.exact && !FetchUndescribed(session, /*limit=*/1, "--exact", &code).has_value()) {
    return code;
  }
  const ApplyFlags effective = FlagsFor(session, *source, flags);
  return ApplyDocuments(session, *std::move(source), effective, write);
}

int DiffFiles(Session& session, const std::vector<std::string>& paths, const ApplyFlags& flags) {
  int code = kOk;
  std::optional<Source> source = ReadSource(session, "", paths, &code);
  if (!source.has_value()) {
    return code;
  }
  size_t index = 0;
  if (const absl::Status status = Resolve(session, *source, &index, /*secrets_optional=*/true); !status.ok()) {
    return FailAt(session, *source, index, status);
  }
  if (flags.exact || !source->unread.empty()) {
    const std::string feature =
        flags.exact ? "--exact" : "a diff without the secret of " + Cell(source->unread.front());
    if (!FetchUndescribed(session, /*limit=*/1, feature, &code).has_value()) {
      return code;
    }
  }

  ApplyFlags dry = FlagsFor(session, *source, flags);
  dry.dry_run = true;
  v1::ApplyResponse response;
  const v1::ApplyRequest request = RequestOf(*source, dry, {});
  if (!FitsOneStep(request)) {
    return DiffLarge(session, *source, request);
  }
  constexpr int kUndescribedMax = 1000;
  v1::ApplyRequest listing = request;
  listing.set_list_undescribed(kUndescribedMax);
  const grpc::Status status = session.client->Call(listing, &response);
  if (!status.ok()) {
    return FailCall(session, *source, status);
  }
  return PrintDiff(session, *source, request, response);
}

}  // namespace aurora::ctl
