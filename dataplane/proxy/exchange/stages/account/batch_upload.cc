#include "dataplane/proxy/exchange/stages/account/batch_upload.h"

#include <algorithm>
#include <string>

#include "dataplane/objects/isolation/references.h"
#include "dataplane/objects/isolation/sealed_id.h"
#include "dataplane/proxy/exchange/attempts/attempt_end.h"
#include "dataplane/proxy/exchange/inputs.h"
#include "dataplane/proxy/exchange/state/memory.h"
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
  for (uint32_t i = 0; context_.steps != nullptr && i < client_.catalog().providers.size(); ++i) {
    steps::StepList list;
    context_.steps->StepsFor(FilterInputOf(client_, routing_, {i, routing::kNoModel}), *client_.admission.snapshot(),
                             list);
    const auto reads = [](const auto& filter) { return filter->sees_request(); };
    if (list.features.rules != nullptr && std::ranges::any_of(list.filters, reads)) {
      return true;
    }
  }
  return false;
}

Next BatchUpload::Plan(const Next::ClientHead& request) {
  const http::Head& head = *request.head;
  const uint64_t held_max = std::min(kHeldBytesMax, context_.options.body_bytes_max);
  const bool is_chunked = head.body == http::Head::Body::kChunked;
  const bool is_large = head.content_length > held_max && head.content_length <= kBatchFileBytesMax;
  const bool is_plain_form =
      client_.request.form() && !client_.request.compressed() && !client_.request.names_version();
  const bool uploads = head.method == http::Method::kPost && request.match->path == "/v1/files";
  const bool may_stream = uploads && is_plain_form && (is_chunked || is_large);
  if (!may_stream || IsGuarded()) {
    return {Next::kBodyExpected, request};
  }

  constexpr size_t kFirstProbeBytes = 1024;
  client_.request.set_streams_body(true);
  BatchFile& file = client_.request.KeepAccountRequest().file.emplace();
  file.announced = is_chunked ? 0 : head.content_length;
  file.probe_at = is_chunked ? held_max + 1 : kFirstProbeBytes;
  return {Next::kBodyExpected, request};
}

Next BatchUpload::OnBody(std::string_view bytes, Outbox& out) {
  BatchFile& file = state();
  const bool has_response = file.stage == BatchFile::Stage::kSending && !waiting_.in(Phase::kAwaitHead);
  if (has_response || waiting_.in(Phase::kFinished)) {
    return Next::kWait;
  }

  client_.record().request_bytes += bytes.size();
  if (const size_t end = bytes.rfind('\n'); end != std::string_view::npos) {
    file.whole_lines = file.pending.size() + end + 1;
  }
  file.pending += bytes;
  const bool has_long_line = file.pending.size() - file.whole_lines > context_.options.body_bytes_max;
  if (has_long_line || client_.record().request_bytes > kBatchFileBytesMax) {
    client_.response.CloseConnection();
    return BodyTooLarge();
  }
  if (Rejected rejected = FitMemory(client_, routing_, 2 * file.pending.size())) {
    return *rejected;
  }

  if (file.stage == BatchFile::Stage::kProbing) {
    waiting_.set_deadline(client_.request.BodyDeadline());
    return file.pending.size() < file.probe_at ? Next::kWait : Probe(out);
  }
  return Send(out);
}

Next BatchUpload::OnEnd(Outbox& out) {
  BatchFile& file = state();
  file.whole_lines = file.pending.size();
  if (file.stage != BatchFile::Stage::kProbing) {
    return Send(out);
  }
  const bool must_stream = file.pending.size() > context_.options.body_bytes_max;
  return must_stream ? Probe(out) : ReceiveWhole();
}

Next BatchUpload::Probe(Outbox& out) {
  BatchFile& file = state();
  const std::string_view whole = std::string_view(file.pending).substr(0, file.whole_lines);
  const std::string_view start = UpToFirstRequest(whole);
  admission::FormPurpose purpose;
  purpose.Read(start.empty() ? whole : start);
  const bool may_follow = !client_.request.ended() && !purpose.is_other() && file.whole_lines <= kStepBytes;
  if (start.empty() && may_follow) {
    file.probe_at = 2 * file.pending.size();
    return Next::kWait;
  }
  if (purpose.is_other() || admission::FindModelsInLines(start).names.empty()) {
    return ReceiveWhole();
  }

  // A file whose purpose follows it may have to stay as it is, so it is held as long as it can be.
  const uint64_t bytes_max = context_.options.body_bytes_max;
  if (!purpose.is_batch() && std::max<uint64_t>(file.announced, file.pending.size()) <= bytes_max) {
    file.probe_at = bytes_max + 1;
    return file.announced > 0 || client_.request.ended() ? ReceiveWhole() : Next::kWait;
  }

  const std::string_view delimiter = start.substr(0, start.find('\r'));
  if (Rejected rejected = client_.request.Append(context_.arena->Join({start, "\r\n", delimiter, "--\r\n"}))) {
    return *rejected;
  }
  file.stage = BatchFile::Stage::kRouting;
  routing_.may_detour = false;  // Another node would get only the first line.
  out.pause_client = !client_.request.ended();
  return Next::kBodyReceived;
}

// The upload is small, or no batch file.
Next BatchUpload::ReceiveWhole() {
  const BatchFile file = std::move(state());
  client_.request.account_request()->file.reset();
  client_.request.set_streams_body(false);

  const bool fits = file.announced <= context_.options.body_bytes_max;
  if (Rejected rejected = fits ? client_.request.Append(file.pending) : BodyTooLarge()) {
    client_.response.CloseConnection();
    return *rejected;
  }
  return Next::kBodyChanged;
}

Next BatchUpload::BeginSending(Outbox& out) {
  state().stage = BatchFile::Stage::kSending;
  waiting_.Enter(Phase::kAwaitHead);
  client_.request.Release(/*lent=*/false);  // No other attempt can follow.
  return Send(out);
}

Next BatchUpload::SetBlocked(bool blocked, Outbox& out) {
  state().is_blocked = blocked;
  return Send(out);
}

Next BatchUpload::OnTimeout(Outbox& out) {
  const BatchFile& file = state();
  if (file.stage == BatchFile::Stage::kSent || file.is_blocked || context_.now >= attempts_.deadline()) {
    return FailedAttempt(attempts_, AttemptFailure::kFirstByteTimeout);
  }
  if (file.whole_lines > 0) {
    return Send(out);
  }
  return BodyTimedOut();
}

Rejected BatchUpload::Rewrite(std::string_view lines, std::string& rewritten) {
  AccountRequest& account = *client_.request.account_request();
  const admission::ModelPlaces places = admission::FindModelsInLines(lines);
  account.is_exhaustive = account.is_exhaustive && places.is_exhaustive;
  account.input.Add(places.input);
  const admission::AccountCall call{client_.request.route(), client_.request.dialect(), client_.record()};
  for (const std::string& name : places.names) {
    if (std::ranges::count(account.models, name, &admission::AccountModel::asked) > 0) {
      continue;
    }
    if (account.models.size() == admission::ModelPlaces::kNamesMax) {
      return admission::ClientError(400, "invalid_value", "A batch file may name at most 64 models.", "model");
    }
    if (Rejected rejected =
            client_.admission.AddAccountModel(call, attempts_.target().provider, name, account.models)) {
      return rejected;
    }
  }
  rewritten = admission::WithNamesThere(lines, places, account.models);

  const objects::Registry* const registry = context_.snapshot->objects.get();
  if (registry == nullptr) {
    return std::nullopt;
  }
  const auto tenant =
      objects::Tenant::Of(*registry, client_.admission.key(), client_.admission.PersonalPath(client_.record()));
  if (!tenant.is_restricted && !rewritten.contains(objects::kSealMark)) {
    return std::nullopt;
  }

  objects::References named(*registry, tenant);
  for (const admission::AccountModel& model : account.models) {
    named.AllowModel(model.there);
  }
  std::optional<std::string> unsealed = named.ReadBatchLines(rewritten);
  if (const std::string_view id = named.Forbidden(*attempts_.provider()); !id.empty()) {
    return Rejection{objects::NoSuchObject(id, *context_.arena), model::Outcome::kRejected};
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
Next BatchUpload::Send(Outbox& out) {
  BatchFile& file = state();
  if (file.stage != BatchFile::Stage::kSending || !waiting_.in(Phase::kAwaitHead)) {
    return Next::kWait;
  }

  memory::Arena& arena = *context_.arena;
  if (file.whole_lines > 0 && !file.is_blocked) {
    const std::string_view whole = std::string_view(file.pending).substr(0, file.whole_lines);
    const std::string_view lines = whole.substr(0, std::min(whole.find('\n', kStepBytes), whole.size()) + 1);
    file.purpose.Read(lines);
    if (file.purpose.is_other()) {
      return BodyTooLarge();  // The provider has not got the end of the form, so it stores nothing.
    }
    std::string rewritten;
    if (Rejected rejected = Rewrite(lines, rewritten)) {
      return *rejected;
    }
    char room[http::kChunkHeaderMax];
    memory::AddJoining(out.upstream, arena, arena.Join({http::ChunkHeader(rewritten.size(), room), rewritten, "\r\n"}));
    file.whole_lines -= lines.size();
    file.pending.erase(0, lines.size());
  }

  const bool has_more = file.whole_lines > 0;
  out.pause_client = (has_more || file.is_blocked) && !client_.request.ended();
  out.resume_client = !out.pause_client;
  if (!has_more && client_.request.ended()) {
    if (!file.purpose.is_batch()) {
      return BodyTooLarge();
    }
    memory::AddJoining(out.upstream, arena, http::kLastChunk);
    file.stage = BatchFile::Stage::kSent;
    if (routing_.objects != nullptr) {
      routing_.objects->SetContent(client_.request.account_request()->ModelsOfObject(),
                                   client_.request.account_request()->input);
    }
    return waiting_.Await(Phase::kAwaitHead, context_.now + attempts_.timeouts().first_byte());
  }

  // The next lines follow in another iteration of the loop, so that other requests get their turn.
  const Duration wait = has_more && !file.is_blocked ? Duration::Micros(1) : context_.options.body_timeout;
  return waiting_.Await(Phase::kAwaitHead, context_.now + wait);
}

}  // namespace aurora::exchange
