// RequestBody: what a scan has found in the complete body of a request, and the changes that filters make to that body.
// Thread: one loop. Pure. Errors: a Rejection for a malformed body. Policy is checked by admission::Admit.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/filter/model_name.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/proxy/admission/other_models.h"
#include "dataplane/proxy/exchange/request/request_head.h"
#include "dataplane/translate/ir/files.h"

namespace aurora::dialect {
class EmbeddingParts;  // dataplane/translate/translator/embedding_parts.h
}

namespace aurora::exchange {

class RequestBody : public RequestHead {
 public:
  using RequestHead::RequestHead;

  // Reads the model and `stream` of a call of a model, also into `record`.
  Rejected Scan(model::UsageRecord& record);
  // Keeps what a job has found in the present body.
  void SetScanned(std::unique_ptr<const admission::OtherModels> models, uint64_t prompt_bytes) {
    findings().other_models = std::move(models);
    findings_->media_bytes = body_size_ - prompt_bytes;
  }
  // Makes the next scan keep the body's `user`. TakeUsers then returns admission::EndUsersOf the body.
  void ExpectUser() { findings().user.emplace(); }
  std::vector<std::string> TakeUsers();

  bool stream() const { return stream_; }
  // It may be a Chat request with parts of other protocols (dataplane/translate/translator/mixed_request.h).
  bool may_mix_protocols() const { return may_mix_protocols_; }
  // The body has Anthropic's `thread`, so the provider stores the conversation.
  bool has_thread() const { return has_thread_; }
  // Whether `stream_options` would make the provider report usage that the client has not asked for.
  bool lacks_stream_usage() const {
    return stream_ && usage_edit_ != llm::UsageEdit::kNone &&
           rules_->stream_options == routes::StreamOptions::kIncludeUsage;
  }
  uint32_t max_tokens() const { return max_tokens_; }  // 0: not known
  // Returns the size of the text that would have as many tokens.
  uint64_t PromptBytes() const;

  // What a search for names needs of the body (llm::RequestScan::abridged).
  std::string_view abridged() const {
    return findings_ == nullptr || findings_->abridged.empty() ? body() : std::string_view(findings_->abridged);
  }
  // Where the body has llm::RequestScan::middles, as far as that is known.
  std::span<const llm::ByteRange> middles() const {
    return findings_ == nullptr ? std::span<const llm::ByteRange>() : findings_->middles;
  }
  // llm::BulkOf a long body, as far as that is known.
  std::string_view bulk() const {
    const llm::ByteRange at = findings_ == nullptr ? llm::ByteRange() : findings_->bulk;
    return body().substr(at.begin, at.end - at.begin);
  }
  // The body, if it is a turn of a conversation.
  std::string_view conversation() const {
    return route_->affinity == routes::Affinity::kByConversation && !multipart_ ? body() : std::string_view();
  }
  // Null unless the body is a turn of a conversation that is long enough for a prompt cache.
  const llm::PromptParts* prompt_parts() const {
    return findings_ != nullptr && findings_->prompt.messages.end > 0 ? &findings_->prompt : nullptr;
  }
  bool may_ask_diagnosis() const { return findings_ != nullptr && findings_->may_ask_diagnosis; }
  // The body without its bulk, for members that are looked up by their path.
  llm::HollowObject Hollow() const {
    const std::string_view whole = body();
    return {{&whole, 1}, bulk()};
  }

  // `name` is another name of the same model. It must not lie in the request.
  void RenameModel(std::string_view name);
  // The request must be scanned again afterwards. Until then model() stays. `edited`: the output of an EditJob that
  // has written the request with this body.
  void ReplaceBody(std::string_view body, memory::BodyBuffer* edited = nullptr);
  // Applies steps::Work::edits in place. What the scan has found stays valid. `edited`: the output of an EditJob
  // that has applied them.
  void EditBody(std::span<const steps::Edit> edits, memory::BodyBuffer* edited = nullptr);
  // Whether ReplaceBody may have changed the `instructions` of a Responses request.
  bool instructions_changed() const { return instructions_changed_; }
  // Before Scan: continues as if the client had sent these headers and this body to `route`, without a query.
  // The headers must have anthropic-version.
  void MoveToRoute(const routes::RouteInfo& route, const std::string& headers, const std::string& body);
  bool moved() const { return moved_; }
  // The edits for a provider that knows the model by this name, sorted. Those that are not needed are empty.
  std::array<steps::Edit, 2> EditsFor(std::string_view upstream_model, bool asks_usage) const;

  // The files that the body names by URL.
  dialect::Files& files() { return findings().files; }
  // The embeddings that attempts have received so far, if the request takes several calls.
  std::shared_ptr<dialect::EmbeddingParts>& embedded() { return findings().embedded; }
  // Returns the size of the fetched files and of those embeddings.
  size_t file_bytes() const;
  // All memory of the request, with its files.
  size_t held_bytes() const {
    return buffer_.capacity() + (findings_ == nullptr ? 0 : findings_->abridged.size() + file_bytes());
  }
  // For steps::Job::input: keeps all that the views of the body refer to.
  std::shared_ptr<const void> Share();

 protected:
  void ScanJson(llm::RequestScan& scan);
  void TakeScan(const llm::RequestScan& scan);
  void SaveUser(std::string_view user);
  // The body names this model beside the one in the path.
  void KeepSecondModel(std::string_view name) { findings().second_model = name.substr(0, kModelNameMax); }
  admission::JsonBody JsonOfBody() const {
    return {json_ ? body() : std::string_view(),
            model_at_.end > 0,
            findings_ == nullptr ? nullptr : findings_->other_models.get(),
            json_ ? abridged() : std::string_view(),
            findings_ == nullptr ? std::string_view() : findings_->second_model,
            hides_model_};
  }
  void ReleaseFindings() { findings_.reset(); }

  llm::UsageEdit usage_edit_ = llm::UsageEdit::kNone;
  bool stream_ = false;
  bool json_ : 1 = false;  // The body is a JSON object.
  bool hides_model_ : 1 = false;

 private:
  // What only large or unusual bodies have.
  struct Findings {
    std::unique_ptr<const admission::OtherModels> other_models;
    std::optional<std::string> user;  // absent: it is not wanted
    std::string abridged;
    std::vector<llm::ByteRange> middles;
    llm::ByteRange bulk;
    llm::PromptParts prompt;
    bool may_ask_diagnosis = false;
    std::optional<uint64_t> media_bytes;  // The body is so much larger than PromptBytes.
    std::string second_model;
    dialect::Files files;
    std::shared_ptr<dialect::EmbeddingParts> embedded;
    [[gnu::noinline]] ~Findings() {}  // Inlined, it would lengthen the end of every request.
  };

  Rejected ScanForm(model::UsageRecord& record);
  Rejected SaveModel(std::string_view in_body, model::UsageRecord& record);
  Findings& findings();

  bool empty_object_ : 1 = false;
  bool model_in_body_ : 1 = true;
  bool instructions_changed_ : 1 = false;
  bool moved_ : 1 = false;
  bool may_mix_protocols_ : 1 = false;
  bool has_thread_ : 1 = false;
  std::shared_ptr<Findings> findings_;
  llm::ByteRange model_at_;  // positions in the body
  llm::ByteRange usage_at_;
  uint32_t max_tokens_ = 0;
};

}  // namespace aurora::exchange
