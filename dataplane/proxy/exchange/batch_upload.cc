// Relays a large batch file while it arrives (docs/reference/stored-objects.md#batch-files).
// Memory: kStepBytes and the longest line; for a body without Content-Length, kHeldBytesMax at first.
// Always: the provider gets a line only after it has passed the rules, and the end of the body only after all have
// and the purpose has proved to be that of a batch.
#include <algorithm>
#include <string>

#include "dataplane/objects/isolation/references.h"
#include "dataplane/objects/isolation/sealed_id.h"
#include "dataplane/proxy/admission/model_places.h"
#include "dataplane/proxy/exchange/stages.h"
#include "shared/http/encoder.h"

namespace aurora::exchange {
namespace {

// A smaller upload is held like any request, so that it can be retried.
constexpr uint64_t kHeldBytesMax = uint64_t{32} << 20;
constexpr uint64_t kBatchFileBytesMax = uint64_t{1} << 30;
// Rewriting this much takes the loop a few milliseconds.
constexpr size_t kStepBytes = size_t{256} << 10;

// Returns the form up to the end of its first line of JSON. "": it has not arrived yet.
std::string_view UpToFirstRequest(std::string_view lines) {
  constexpr std::string_view kSpaceAndByteOrderMark = " \t\r\n\xef\xbb\xbf";
  for (size_t at = lines.find('\n'); at != std::string_view::npos; at = lines.find('\n', at)) {
    at = lines.find_first_not_of(kSpaceAndByteOrderMark, at);
    if (at != std::string_view::npos && lines[at] == '{') {
      return lines.substr(0, lines.find('\n', at) + 1);
    }
  }
  return "";
}

}  // namespace

// A guardrail decides about a file as a whole.
bool BatchUpload::IsGuarded() const {
  for (uint32_t i = 0; s_.context.steps != nullptr && i < s_.admission.catalog().providers.size(); ++i) {
    steps::StepList list;
    s_.context.steps->StepsFor(Workflow(s_).FilterInput({i, routing::kNoModel}), *s_.admission.snapshot(), list);
    const auto reads = [](const auto& filter) { return filter->sees_request(); };
    if (list.features.rules != nullptr && std::ranges::any_of(list.filters, reads)) {
      return true;
    }
  }
  return false;
}

[[gnu::cold]] void BatchUpload::Plan(const http::Head& head, std::string_view path) {
  const uint64_t held_max = std::min(kHeldBytesMax, s_.context.options.body_bytes_max);
  const bool is_chunked = head.body == http::Head::Body::kChunked;
  const bool is_large = head.content_length > held_max && head.content_length <= kBatchFileBytesMax;
  const bool is_plain_form = s_.request.form() && !s_.request.compressed() && !s_.request.names_version();
  const bool uploads = head.method == http::Method::kPost && path == "/v1/files";
  if (!uploads || !is_plain_form || !(is_chunked || is_large) || IsGuarded()) {
    return;
  }

  constexpr size_t kFirstProbeBytes = 1024;
  BatchFile& file = s_.request.KeepAccountRequest().file.emplace();
  file.announced = is_chunked ? 0 : head.content_length;
  file.probe_at = is_chunked ? held_max + 1 : kFirstProbeBytes;
}

Ended BatchUpload::OnBody(std::string_view bytes, Outbox& out) {
  BatchFile& file = *s_.request.batch_file();
  const bool has_response = file.stage == BatchFile::Stage::kSending && s_.lane->phase != Phase::kAwaitHead;
  if (has_response || s_.lane->phase == Phase::kSwallow || s_.lane->phase == Phase::kFinished) {
    return {};
  }

  s_.record().request_bytes += bytes.size();
  if (const size_t end = bytes.rfind('\n'); end != std::string_view::npos) {
    file.whole_lines = file.pending.size() + end + 1;
  }
  file.pending += bytes;
  const bool has_long_line = file.pending.size() - file.whole_lines > s_.context.options.body_bytes_max;
  if (has_long_line || s_.record().request_bytes > kBatchFileBytesMax) {
    s_.client.CloseConnection();
    return BodyTooLarge();
  }
  if (Rejected rejected = s_.FitMemory(2 * file.pending.size())) {
    return rejected;
  }

  if (file.stage == BatchFile::Stage::kProbing) {
    s_.lane->deadline = s_.request.BodyDeadline();
    return file.pending.size() < file.probe_at ? Ended() : Probe(out);
  }
  return Send(out);
}

Ended BatchUpload::OnEnd(Outbox& out) {
  BatchFile& file = *s_.request.batch_file();
  file.whole_lines = file.pending.size();
  if (file.stage != BatchFile::Stage::kProbing) {
    return Send(out);
  }
  const bool must_stream = file.pending.size() > s_.context.options.body_bytes_max;
  return must_stream ? Probe(out) : ReceiveWhole(out);
}

Ended BatchUpload::Probe(Outbox& out) {
  BatchFile& file = *s_.request.batch_file();
  const std::string_view whole = std::string_view(file.pending).substr(0, file.whole_lines);
  const std::string_view start = UpToFirstRequest(whole);
  admission::FormPurpose purpose;
  purpose.Read(start.empty() ? whole : start);
  const bool may_follow = !s_.request.ended() && !purpose.is_other() && file.whole_lines <= kStepBytes;
  if (start.empty() && may_follow) {
    file.probe_at = 2 * file.pending.size();
    return {};
  }
  if (purpose.is_other() || admission::FindModelsInLines(start).names.empty()) {
    return ReceiveWhole(out);
  }

  // A file whose purpose follows it may have to stay as it is, so it is held as long as it can be.
  const uint64_t bytes_max = s_.context.options.body_bytes_max;
  if (!purpose.is_batch() && std::max<uint64_t>(file.announced, file.pending.size()) <= bytes_max) {
    file.probe_at = bytes_max + 1;
    return file.announced > 0 || s_.request.ended() ? ReceiveWhole(out) : Ended();
  }

  const std::string_view delimiter = start.substr(0, start.find('\r'));
  if (Rejected rejected = s_.request.Append(s_.context.arena->Join({start, "\r\n", delimiter, "--\r\n"}))) {
    return rejected;
  }
  file.stage = BatchFile::Stage::kRouting;
  s_.may_detour = false;  // Another node would get only the first line.
  out.pause_client = !s_.request.ended();
  return Intake(s_).ChooseAccount(out);
}

// The upload is small, or no batch file.
Ended BatchUpload::ReceiveWhole(Outbox& out) {
  const BatchFile file = std::move(*s_.request.batch_file());
  s_.request.account_request()->file.reset();
  const bool fits = file.announced <= s_.context.options.body_bytes_max;
  if (Rejected rejected = fits ? s_.request.Append(file.pending) : BodyTooLarge()) {
    s_.client.CloseConnection();
    return rejected;
  }
  return Intake(s_).ContinueBody(out);
}

Ended BatchUpload::OnConnected(Outbox& out) {
  s_.request.batch_file()->stage = BatchFile::Stage::kSending;
  s_.lane->phase = Phase::kAwaitHead;
  s_.request.Release(/*lent=*/false);  // No other attempt can follow.
  return Send(out);
}

Ended BatchUpload::SetBlocked(bool blocked, Outbox& out) {
  s_.request.batch_file()->is_blocked = blocked;
  return Send(out);
}

Ended BatchUpload::OnTimeout(Outbox& out) {
  const BatchFile& file = *s_.request.batch_file();
  if (file.stage == BatchFile::Stage::kSent || file.is_blocked || s_.context.now >= s_.total_deadline()) {
    return Delivery(s_).Failed(AttemptFailure::kFirstByteTimeout);
  }
  if (file.whole_lines > 0) {
    return Send(out);
  }
  return admission::ClientError(408, "request_timeout", "The body did not arrive in time.");
}

Rejected BatchUpload::Rewrite(std::string_view lines, std::string& rewritten) {
  AccountRequest& account = *s_.request.account_request();
  const admission::ModelPlaces places = admission::FindModelsInLines(lines);
  account.is_exhaustive = account.is_exhaustive && places.is_exhaustive;
  account.input.Add(places.input);
  const admission::AccountCall call{s_.request.route(), s_.request.dialect(), s_.record()};
  for (const std::string& name : places.names) {
    if (std::ranges::count(account.models, name, &admission::AccountModel::asked) > 0) {
      continue;
    }
    if (account.models.size() == admission::ModelPlaces::kNamesMax) {
      return admission::ClientError(400, "invalid_value", "A batch file may name at most 64 models.", "model");
    }
    if (Rejected rejected = s_.admission.AddAccountModel(call, s_.attempts.target().provider, name, account.models)) {
      return rejected;
    }
  }
  rewritten = admission::WithNamesThere(lines, places, account.models);

  const objects::Registry* const registry = s_.context.snapshot->objects.get();
  if (registry == nullptr) {
    return std::nullopt;
  }
  const auto tenant = objects::Tenant::Of(*registry, s_.admission.key(), s_.admission.PersonalPath(s_.record()));
  if (!tenant.is_restricted && !rewritten.contains(objects::kSealMark)) {
    return std::nullopt;
  }

  objects::References named(*registry, tenant);
  for (const admission::AccountModel& model : account.models) {
    named.AllowModel(model.there);
  }
  std::optional<std::string> unsealed = named.ReadBatchLines(rewritten);
  if (const std::string_view id = named.Forbidden(*s_.attempts.provider()); !id.empty()) {
    return Rejection{objects::NoSuchObject(id, *s_.context.arena), model::Outcome::kRejected};
  }
  if (named.too_many()) {
    return admission::ClientError(400, "too_many_objects", "A request can name at most 20000 stored items.");
  }
  if (unsealed.has_value()) {
    rewritten = *std::move(unsealed);
  }
  return std::nullopt;
}

// Sends the next lines if the provider takes them, and lets the client continue once none are left.
Ended BatchUpload::Send(Outbox& out) {
  BatchFile& file = *s_.request.batch_file();
  if (file.stage != BatchFile::Stage::kSending || s_.lane->phase != Phase::kAwaitHead) {
    return {};
  }

  memory::Arena& arena = *s_.context.arena;
  if (file.whole_lines > 0 && !file.is_blocked) {
    const std::string_view whole = std::string_view(file.pending).substr(0, file.whole_lines);
    const std::string_view lines = whole.substr(0, std::min(whole.find('\n', kStepBytes), whole.size()) + 1);
    file.purpose.Read(lines);
    if (file.purpose.is_other()) {
      return BodyTooLarge();  // The provider has not got the end of the form, so it stores nothing.
    }
    std::string rewritten;
    if (Rejected rejected = Rewrite(lines, rewritten)) {
      return rejected;
    }
    char room[http::kChunkHeaderMax];
    memory::AddJoining(out.upstream, arena, arena.Join({http::ChunkHeader(rewritten.size(), room), rewritten, "\r\n"}));
    file.whole_lines -= lines.size();
    file.pending.erase(0, lines.size());
  }

  const bool has_more = file.whole_lines > 0;
  out.pause_client = (has_more || file.is_blocked) && !s_.request.ended();
  out.resume_client = !out.pause_client;
  if (!has_more && s_.request.ended()) {
    if (!file.purpose.is_batch()) {
      return BodyTooLarge();
    }
    memory::AddJoining(out.upstream, arena, http::kLastChunk);
    file.stage = BatchFile::Stage::kSent;
    if (s_.objects != nullptr) {
      s_.objects->SetContent(s_.request.account_request()->ModelsOfObject(), s_.request.account_request()->input);
    }
    return s_.Await(Phase::kAwaitHead, s_.attempts.timeouts().first_byte());
  }
  return s_.Await(Phase::kAwaitHead,
                  has_more && !file.is_blocked ? Duration::Micros(1) : s_.context.options.body_timeout);
}

}  // namespace aurora::exchange
