#include "dataplane/guardrails/engine/guard_step.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "dataplane/base/scan/scan.h"
#include "dataplane/guardrails/engine/labels.h"
#include "dataplane/guardrails/engine/response_guard.h"
#include "dataplane/http/headers/endpoints.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/multipart.h"
#include "shared/http/url.h"

namespace aurora::guard {
namespace {

bool IsDownload(std::string_view target, memory::Arena& arena) {
  std::string_view path = heads::NormalizedPath(http::PathOf(target), arena);
  path = path.substr(0, path.find_last_not_of('/') + 1);
  const std::string_view last = path.substr(path.find_last_of("/:") + 1);
  return http::EqualsIgnoreCase(last, "content") || http::EqualsIgnoreCase(last, "download");
}

// As the run of a thread or the session of an agent does.
bool MayRunOnStoredText(const routes::RouteInfo& rules) {
  return rules.handling == routes::Handling::kAccount && rules.metering != routes::Metering::kFree &&
         rules.endpoint != model::Endpoint::kBatches;
}

// `curl -d` labels JSON as a form, which is harmless where providers take only JSON.
bool IsMislabelled(const steps::Request& request) {
  const routes::Action action = request.rules().action;
  const bool only_json =
      action != routes::Action::kNone && action != routes::Action::kMedia && action != routes::Action::kUntranslatable;
  return llm::IsMislabelledForm(request.body, request.headers) ||
         (!only_json && llm::HasUrlEncodedFields(request.body, request.headers));
}

enum class UploadPart : uint8_t { kNone, kFirst, kLater };

// A part of Google's resumable upload is a piece of a file, and no request.
UploadPart UploadPartOf(const steps::Request& request) {
  constexpr std::string_view kOffset = "x-goog-upload-offset: ";
  UploadPart part = UploadPart::kNone;
  for (std::string_view lines = request.route == &routes::kGoogleUpload ? request.headers : ""; !lines.empty();) {
    if (http::StartsWithIgnoreCase(lines, kOffset)) {
      part = std::max(part, lines.substr(kOffset.size()).starts_with("0\r") ? UploadPart::kFirst : UploadPart::kLater);
    }
    lines.remove_prefix(std::min(lines.find('\n'), lines.size() - 1) + 1);
  }
  return part;
}

// `prompt`: a text, a list of tokens, or a list of either. It is not parsed, because the loop would wait for that.
int64_t CountPrompts(std::string_view prompt) {
  int64_t count = 0;
  bool quoted = false;
  for (size_t at = 1; prompt.starts_with('[') && at < prompt.size(); ++at) {
    const char c = prompt[at];
    count += !quoted && (c == '"' || c == '[') ? 1 : 0;
    quoted = quoted != (c == '"');
    at += c == '\\' ? 1 : 0;
  }
  return std::max<int64_t>(count, 1);
}

// The most that a completion can have: `n` for each prompt of a list. 0: the request is no completion.
int64_t ChoicesOf(const steps::Request& request) {
  const routes::RouteInfo& rules = request.rules();
  const bool chat = rules.endpoint == model::Endpoint::kChatCompletions;
  if (!chat && rules.endpoint != model::Endpoint::kCompletions && rules.handling != routes::Handling::kPassthrough) {
    return 0;
  }
  std::string_view text = scan::Contains(request.body, "\"n\"") ? llm::FindMember(request.body, "n") : "";
  text.remove_prefix(text.starts_with('"') ? 1 : 0);
  int count = 1;
  std::from_chars(text.data(), text.data() + text.size(), count);
  const bool converses = chat || !llm::FindMember(request.body, "messages").empty();
  return std::max(count, 1) * (converses ? 1 : CountPrompts(llm::FindMember(request.body, "prompt")));
}

}  // namespace

restored::Caller GuardStep::Caller() const {
  return {setting_.catalog->placeholder_key, tenant_, record_->user_path.view()};
}

std::shared_ptr<const Recall> GuardStep::RecallSecrets() const {
  const LoopMemory& loop = *setting_.memory;
  if (loop.memory->empty()) {
    return nullptr;
  }

  Recall recall{loop, Caller(), nullptr, record_->started_unix_us / 1'000'000};
  recall.known = loop.memory->Find(recall.caller.id());
  return recall.known == nullptr ? nullptr : std::make_shared<const Recall>(std::move(recall));
}

steps::Verdict GuardStep::OnRequest(const steps::Request& request, steps::Work& work) {
  const Plan& plan = setting_.plan;
  inspection_.report().tenant = tenant_ = request.key->id;
  if (!plan.missing.empty()) {
    work.error = {503, "guardrail_missing",
                  work.arena.Copy("The workflow of this request needs the guardrail '" + plan.missing +
                                  "', which does not exist."),
                  ""};
    return steps::Verdict::kBlock;
  }
  inspection_.report().findings.secrets().Begin(setting_.catalog->placeholder_key, request.key->name);
  Originals& originals = inspection_.report().originals;
  originals.SetScope({setting_.catalog->placeholder_key, tenant_, setting_.user_path, setting_.for_tool});
  if (MayRunOnStoredText(request.rules())) {
    originals.StopNumbering();
  }
  setting_.choices = plan.output.empty() ? 0 : ChoicesOf(request);
  download_ = !request.read_target.empty() && IsDownload(request.read_target, work.arena);
  const UploadPart part = UploadPartOf(request);
  const bool may_split_match = part == UploadPart::kLater && !request.body.empty();
  const bool unreadable = part == UploadPart::kNone ? IsMislabelled(request) : may_split_match;
  const std::string_view why = may_split_match ? cause::kUploadInParts : cause::kMislabelled;
  if (unreadable && !Unreadable(plan, false, why, inspection_.report())) {
    return inspection_.Block(work);
  }
  if (request.body.empty() || (plan.input.empty() && plan.prompts.empty() && plan.prompts_of_models.empty())) {
    return steps::Verdict::kPass;
  }

  inspection_.report().files = setting_.files;
  if (plan.remembers && setting_.memory != nullptr && request.record != nullptr && !setting_.for_tool) {
    record_ = request.record;
    recall_ = RecallSecrets();
  }

  const Form form = request.route->handling == routes::Handling::kMcp ? Form::kMcp : Form::kBody;
  return inspection_.Begin({.form = part == UploadPart::kNone ? form : Form::kFile,
                            .route = &request.rules(),
                            .dialect_there = request.dialect_there,
                            .user_path = setting_.user_path,
                            .takes_edits = request.takes_edits,
                            .recall = recall_},
                           request.body, work);
}

std::string GuardStep::OnUncommonHeaders(std::string_view lines) {
  return HideInLabelHeaders(setting_.plan.input, lines, inspection_.report());
}

std::unique_ptr<ResponseGuard> GuardStep::GuardOf(const Plan& plan) const {
  // In a stored conversation the model knows placeholders that cannot be restored, which the log must show.
  const bool has_placeholders = plan.numbers || !originals().all().empty() || inspection_.report().continues;
  if (response_text_ == routes::ResponseText::kNotRead || plan.output.empty() ||
      (plan.only_restores && !has_placeholders)) {
    return nullptr;
  }
  const Form form = response_text_ == routes::ResponseText::kReadIfText ? Form::kStored : Form::kBody;
  auto guard =
      std::make_unique<ResponseGuard>(setting_.With(plan), download_ ? Form::kFile : form, originals(), tenant_);
  if (record_ != nullptr) {
    guard->RememberWith([this] {
      return recall_ != nullptr ? *recall_
                                : Recall{*setting_.memory, Caller(), nullptr, record_->started_unix_us / 1'000'000};
    });
  }
  return guard;
}

void GuardStep::AppendFileChecks(std::vector<uint64_t>& guardrails) const {
  const Report& report = inspection_.report();
  if (!report.uploads_batch || report.skipped != nullptr || report.blocked != nullptr) {
    return;
  }
  for (const GuardrailPtr& one : setting_.plan.guardrails) {
    if (one->Reads(false)) {
      guardrails.push_back(one->identity);
    }
  }
}

std::unique_ptr<steps::ResponseFilter> GuardStep::ForAttempt(int /*status*/) const {
  return GuardOf(setting_.plan);
}

GuardStep::Around GuardStep::ForRewritten(int status, steps::ResponseFilter& rewriter) const {
  std::unique_ptr<ResponseGuard> guard = GuardOf(setting_.plan);
  if (guard == nullptr || setting_.plan.before_translation == nullptr) {
    return {nullptr, std::move(guard)};
  }
  if (status >= 300) {  // a rewritten error only repeats a part of the original
    return {std::move(guard), nullptr};
  }
  std::unique_ptr<ResponseGuard> before = GuardOf(*setting_.plan.before_translation);
  before->Precede(rewriter, *guard);
  return {std::move(before), std::move(guard)};
}

// Requests that differ only in their personal data are equal once they are redacted, but their responses are not.
void GuardStep::AppendCacheKey(std::string& key) const {
  originals().AppendTo(key);
  if (record_ != nullptr && !originals().all().empty()) {
    // A cached response leaves no fingerprints, so only the caller who has them may get it.
    key.append(tenant_).append(record_->user_path.view()).push_back('\0');
  }
  const std::vector<const Guardrail*>& judges = setting_.plan.output.judges;
  if (std::any_of(judges.begin(), judges.end(), [](const Guardrail* one) { return one->type == Type::kWebhook; })) {
    key += setting_.user_path;  // a webhook may decide by it
  }
}

}  // namespace aurora::guard
