#include "dataplane/proxy/exchange/attempts/text_calls.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace aurora::exchange {

// So many calls are small ones, whose time is mostly that of the network.
size_t TextCalls::at_once() const {
  constexpr size_t kManyCalls = 100;
  return parts_->size() > kManyCalls ? 2 * kAtOnce : kAtOnce;
}

bool TextCalls::Next(steps::Call& call) {
  constexpr size_t kResponseBytesMin = size_t{1} << 20;
  constexpr size_t kVectorBytesMax = size_t{128} << 10;
  while (next_ < parts_->size() && parts_->has(next_)) {
    ++next_;
  }
  if (failed_ || next_ == parts_->size()) {
    return false;
  }

  running_[next_] = render_(next_ == 0 ? texts_.body() : texts_.more()[next_ - 1]);
  call = {.server = &provider_,
          .request = running_[next_],
          .answer_bytes_max = kResponseBytesMin + kVectorBytesMax * parts_->at(next_).count,
          .id = next_,
          .gated = true,
          .timeout = timeout_};
  texts_.paid().estimated_tokens += parts_->at(next_++).estimated_tokens;
  return true;
}

void TextCalls::Fail(AttemptFailure failure, std::string_view problem) {
  if (!std::exchange(failed_, true)) {
    failure_ = failure;
    problem_ = problem;
  }
}

std::shared_ptr<steps::Job> TextCalls::Prepare(size_t id, const Reply& reply) {
  const bool has_vectors = reply.head != nullptr && reply.head->status / 100 == 2;
  if (!has_vectors || !texts_.offloads() || reply.body.size() <= translation::kInlineVectorBytesMax) {
    return nullptr;
  }
  return jobs_[id] = std::make_shared<translation::EmbeddingPartJob>(parts_, id, reply.body);
}

void TextCalls::OnVectors(size_t id, const Reply& reply) {
  const std::string_view header = reply.head->Value("x-amzn-bedrock-input-token-count");
  uint32_t header_tokens = 0;
  std::from_chars(header.data(), header.data() + header.size(), header_tokens);

  const auto job = jobs_.extract(id);
  dialect::EmbeddingParts::Translated part = job ? std::move(job.mapped()->result) : parts_->Translate(id, reply.body);
  part.tokens = part.tokens > 0 ? part.tokens : header_tokens;
  freed_bytes_ = reply.body.size() - std::min(reply.body.size(), part.vectors.size());

  if (part.tokens > 0) {
    texts_.paid().reported_tokens += part.tokens;
    texts_.paid().estimated_tokens -= parts_->at(id).estimated_tokens;
  }
  if (part.vectors.empty()) {
    Fail(AttemptFailure::kBadResponse, "it did not return an embedding for each text");
    return;
  }
  added_vectors_ = true;
  parts_->Add(id, std::move(part));
}

bool TextCalls::OnReply(size_t id, const Reply& reply) {
  running_.erase(id);
  freed_bytes_ = 0;
  const int status = reply.head == nullptr ? 0 : reply.head->status;
  if (reply.head != nullptr && !failed_ && (head_ == nullptr || status >= 400)) {
    head_ = std::make_unique<http::KeptHead>(*reply.head);
  }
  if (status / 100 == 2) {
    OnVectors(id, reply);
    return true;
  }

  // The provider bills a call that this node has stopped waiting for, so its estimate stays.
  if (reply.connected && reply.problem == kTimedOut) {
    Fail(AttemptFailure::kFirstByteTimeout, "");
    return true;
  }

  texts_.paid().estimated_tokens -= parts_->at(id).estimated_tokens;
  if (status >= 400) {
    Fail(AttemptFailure::kNone, reply.body);
  } else if (status != 0) {
    Fail(AttemptFailure::kBadResponse, "it returned no embeddings");
  } else {
    Fail(reply.connected ? AttemptFailure::kReset : AttemptFailure::kConnect, reply.problem);
  }
  return true;
}

std::shared_ptr<steps::Job> TextCalls::PrepareJoin(std::string_view model) {
  constexpr size_t kInlineBytesMax = size_t{1} << 20;
  if (failed_ || head_ == nullptr) {
    return nullptr;
  }

  join_ = std::make_shared<translation::JoinEmbeddingsJob>(parts_->Take(), model);
  if (texts_.offloads() && join_->parts.bytes() > kInlineBytesMax) {
    return join_;
  }
  join_->Run();
  return nullptr;
}

const TextCalls::Joined& TextCalls::Join() {
  if (failure_ != AttemptFailure::kNone || head_ == nullptr) {
    joined_ = {.failure = failed_ ? failure_ : AttemptFailure::kConnect, .detail = problem_};
    return joined_;
  }

  joined_.head = head_->head();
  if (failed_) {
    joined_.body = translation::ShareWithPadding(std::move(problem_));
  } else {
    // The other headers describe a single call.
    const std::string_view id_header = provider::InfoOf(provider_.type).request_id_header;
    joined_.head.headers[0] = {"Content-Type", "application/json", http::HeaderId::kContentType};
    joined_.head.header_count = 1;
    if (const http::Header* const id = head_->head().Find(id_header.empty() ? "x-request-id" : id_header)) {
      joined_.head.headers[joined_.head.header_count++] = *id;
    }
    joined_.body = std::move(join_->response);
    texts_.OnJoined();
  }

  joined_.head.body = http::Head::Body::kLength;
  joined_.head.content_length = joined_.body.view.size();
  return joined_;
}

}  // namespace aurora::exchange
