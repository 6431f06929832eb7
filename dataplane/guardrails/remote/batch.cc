#include "dataplane/guardrails/remote/batch.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "shared/crypto/sha256.h"

namespace aurora::remote_guard {
namespace {

constexpr size_t kIdentifierBytesMax = 64;
constexpr size_t kShortBytesMax = 256;
// An ordinary turn adds fewer texts than this, so each of its sentences is judged alone.
constexpr size_t kManyTexts = 16;
// A server may reject one text and still check the others.
constexpr size_t kFailuresMax = 8;

// Such as the name of an argument. A capitalized word could be the name of a person.
bool IsIdentifier(std::string_view text) {
  return text.size() <= kIdentifierBytesMax && (text.front() < 'A' || text.front() > 'Z') &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// Tenants share nothing, so that none can tell from the time of a request what another has sent.
std::string KeyOfScope(const Task& task) {
  std::string scope = std::to_string(task.tenant.size()) + (task.context.output ? ">" : "<") + task.tenant;
  if (task.service->api->traits().sends_user_path) {
    scope += task.context.user_path;
  }
  const crypto::Digest key = crypto::HmacSha256(task.service->cache->secret(), task.service->identity + scope);
  return {key.begin(), key.end()};
}

}  // namespace

Batch::Batch(Task task, Texts chunks)
    : task_(std::move(task)),
      cache_(task_.tenant.empty() ? nullptr : task_.service->cache.get()),
      findings_(chunks.size()) {
  const std::string key = cache_ == nullptr ? "" : KeyOfScope(task_);
  crypto::Sha256 hash;
  std::vector<Chunk> unknown;
  for (size_t i = 0; i < chunks.size(); ++i) {
    if (chunks[i].find_first_not_of(" \t\r\n") == std::string_view::npos) {
      continue;  // some servers reject a blank text
    }
    Fingerprint fingerprint = {};
    if (cache_ != nullptr) {
      std::memcpy(fingerprint.data(), hash.Update(key).Hash(chunks[i]).data(), sizeof fingerprint);
      if (std::optional<Finding> known = cache_->Find(fingerprint)) {
        findings_[i] = *std::move(known);
        continue;
      }
    }
    unknown.push_back({i, fingerprint, std::string(chunks[i])});
  }
  Enqueue(std::move(unknown));
}

void Batch::Enqueue(std::vector<Chunk> chunks) {
  constexpr size_t kSeparatorBytes = 2;
  const Api::Traits traits = task_.service->api->traits();
  const auto sentences = std::ranges::count_if(chunks, [](const Chunk& chunk) { return !IsIdentifier(chunk.text); });
  const bool packs_short = traits.packing == Packing::kShort && static_cast<size_t>(sentences) > kManyTexts;
  Pack* open = nullptr;
  size_t bytes = 0;
  for (Chunk& chunk : chunks) {
    const size_t size = chunk.text.size();
    if (traits.packing != Packing::kAll && !IsIdentifier(chunk.text) && !(packs_short && size <= kShortBytesMax)) {
      waiting_.emplace_back().push_back(std::move(chunk));
      continue;
    }
    if (open == nullptr || open->size() == traits.texts_per_call || bytes + size > task_.service->chunk_bytes) {
      open = &waiting_.emplace_back();
      bytes = 0;
    }
    bytes += size + kSeparatorBytes;
    open->push_back(std::move(chunk));
  }
}

std::vector<std::string_view> Batch::TextsOf(const Pack& pack) {
  std::vector<std::string_view> texts;
  texts.reserve(pack.size());
  for (const Chunk& chunk : pack) {
    texts.emplace_back(chunk.text);
  }
  return texts;
}

bool Batch::Next(steps::Call& call) {
  if (waiting_.empty()) {
    return false;
  }
  Request request = task_.service->api->Write(task_.context, TextsOf(waiting_.front()));
  if (request.server == nullptr) {
    Fail(std::move(request.problem), true);
    return false;
  }

  // A response may repeat the text with every character escaped.
  const size_t response_bytes_max = (size_t{1} << 20) + 6 * task_.service->chunk_bytes;
  const Attempts::Rules rules{task_.timeout, task_.retries, response_bytes_max, target_};
  Running& running = running_[++calls_];
  running = {std::move(waiting_.front()), std::make_unique<Attempts>(std::move(request), rules)};
  waiting_.pop_front();

  call = running.attempts->Current();
  call.id = calls_;
  return true;
}

bool Batch::OnReply(size_t id, const Reply& reply) {
  Running running = std::move(running_.extract(id).mapped());
  const Attempts& attempts = *running.attempts;
  if (reply.head == nullptr) {
    unavailable_ = true;
    Fail(reply.problem == kTimedOut
             ? "its server did not respond within " + std::to_string(task_.timeout.millis()) + " ms"
             : "the call to its server failed (" + std::string(reply.problem) + ")",
         true);
    return true;
  }
  const int status = reply.head->status;
  Response response = task_.service->api->Read(attempts.request(), TextsOf(running.pack), status, reply.body);
  if (response.findings.empty()) {
    unavailable_ = unavailable_ || attempts.unavailable();
    Fail(std::move(response.problem), status == 429 || status == 503 || ++failures_ >= kFailuresMax);
  } else {
    target_ = attempts.target();
    Record(std::move(running.pack), std::move(response));
  }
  return !blocked_;
}

void Batch::Record(Pack pack, Response response) {
  if (task_.stops_at_verdict && !response.findings.front().rule.empty()) {
    blocked_ = true;
    message_ = std::move(response.message);
    return;
  }
  if (response.findings.size() < pack.size() && !response.findings.front().empty()) {
    Divide(std::move(pack));
    return;
  }
  // The client is told about its newest message, in whichever order the responses arrive.
  if (!response.message.empty() && pack.front().index >= chunk_of_message_) {
    chunk_of_message_ = pack.front().index;
    message_ = std::move(response.message);
  }
  response.findings.resize(pack.size());
  for (size_t i = 0; i < pack.size(); ++i) {
    Finding& finding = response.findings[i];
    findings_[pack[i].index] =
        cache_ == nullptr ? std::move(finding) : cache_->Add(pack[i].fingerprint, std::move(finding));
  }
}

// Quarters need as many calls as halves do to find one text, in half as many round trips.
void Batch::Divide(Pack pack) {
  const size_t quarter = (pack.size() + 3) / 4;
  for (size_t i = 0; i < pack.size(); ++i) {
    if (i % quarter == 0) {
      waiting_.emplace_front();
    }
    waiting_.front().push_back(std::move(pack[i]));
  }
}

// The calls that are running still finish, so that their results are remembered.
void Batch::Fail(std::string problem, bool gives_up) {
  if (problem_.empty()) {
    problem_ = std::move(problem);
  }
  if (gives_up) {
    waiting_.clear();
  }
}

}  // namespace aurora::remote_guard
