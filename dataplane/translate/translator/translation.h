// Translation: carries one attempt of a request to a provider that speaks another protocol than the client, and carries
// the response back. Guardrails see the response before and after its translation.
// Thread: one loop. Pure. Memory: one object for each translated attempt; relayed requests have none.
// Errors: refusal() says why this provider cannot serve the request; another one may.
// Always: a stream that breaks off ends with an error in the client's protocol.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/types/facts.h"
#include "dataplane/base/types/types.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/filter/step.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/translate/clouds/event_stream.h"
#include "dataplane/translate/media/media.h"
#include "dataplane/translate/translator/correction.h"
#include "dataplane/translate/translator/count.h"
#include "dataplane/translate/translator/embeddings.h"
#include "dataplane/translate/translator/translate.h"

namespace aurora::translation {

// Whether a request may take the route on which Bedrock or Azure serves the API of the model's own vendor.
enum class NativeUse : uint8_t {
  kNever,
  kLastResort,  // only if the request cannot be translated for the common route
  kKnownBetas,  // preferred, with only the betas that Bedrock is known to accept
  kPreferred,
};

struct Task {
  const routes::RouteInfo* route = nullptr;  // of the client
  std::string_view query;                    // of the client's path
  std::string_view body;
  std::string_view abridged = {};    // of the body, as llm::RequestScan::abridged
  std::string_view model;            // the name that the client used
  std::string_view model_there;      // the name that the provider uses
  std::string_view base_model = {};  // of a stored model; "": its name says what it is
  const model::Provider* provider = nullptr;
  int64_t output_max = 0;                                // the model's largest output in tokens; 0 = unknown
  const provider::Capabilities* capabilities = nullptr;  // null: the catalog does not list the model
  const model::FactsIndex* catalog = nullptr;            // for a model that is not listed; null: there is none
  const model::Alias* alias = nullptr;                   // null: the client has named the model itself
  bool asks_usage = false;                               // see dialect::RequestFacts
  dialect::Instructions instructions = dialect::Instructions::kOfClient;
  bool chat_only = false;  // the provider has responded to /responses with 404
  bool stream = false;
  bool may_mix_protocols = false;  // see dataplane/translate/translator/mixed_request.h
  int64_t unix_s = 0;
  uint64_t random = 0;
  uint32_t node_tag = 0;
  dialect::Files* files = nullptr;  // see dialect::RequestFacts
  const model::UnknownNames* unknown_names = nullptr;
  std::string betas = {};
  std::string extra_body = {};                // of the alias's target
  std::vector<std::string> drop_fields = {};  // likewise
  NativeUse native = NativeUse::kNever;
  std::string api_version = {};       // of a Messages client, for the body at a cloud; "": the first version
  std::string guardrail_config = {};  // for Converse, in place of the client's headers, which it does not read
  std::vector<dialect::Correction> corrections = {};  // of values that the target has rejected
  bool rejected = false;  // The target has rejected this very request, and this is its only retry.
  bool offloads = false;  // A long response is translated as a job.
};

// Whether a request for this endpoint must be translated for this provider. The body decides too: thinking that another
// protocol's provider has signed must be taken out.
bool Needed(const Task& task);

// Those of the task's model, whatever its route and alias.
provider::Capabilities CapabilitiesOfModel(const Task& task);

// The protocol of the native route that could serve the task, whatever Task::native says.
std::optional<dialect::Protocol> NativeProtocol(const Task& task, const provider::Capabilities& capabilities);

// Whether a Chat Completions request has tools while the model reasons. Newer models serve that only in Responses.
bool UsesToolsWithReasoning(std::string_view body, const provider::Capabilities& capabilities);

// Whether the task goes to the provider's /responses although the model may be served by Chat Completions too.
bool MayFallBackToChat(const Task& task);

// Returns true if a request for OpenAI's embeddings has numbers of tokens in place of texts.
bool EmbedsTokens(std::string_view body);

// For the body of a 400 that is relayed in OpenAI's or Anthropic's protocols: if a compatible server reports a full
// context window in its own way, it writes the error as the protocol's clients know it. After a request to embed
// tokens, it adds how to send text instead.
class ErrorRewording final : public steps::ResponseFilter {
 public:
  enum class Of : uint8_t { kGeneration, kTokens };

  ErrorRewording(dialect::Protocol client, Of of) : client_(client), of_(of) {}
  uint8_t sees() const override { return kBody; }
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;

 private:
  const dialect::Protocol client_;
  const Of of_;
};

struct ResponseJob;  // response_job.h

class Translation final : public steps::ResponseFilter {
 public:
  // `workspace` is the loop's, and must outlive the object.
  Translation(dialect::Workspace& workspace, const Task& task);
  // For an object that was made on another thread: all later calls use this workspace.
  void MoveTo(dialect::Workspace& workspace) { workspace_ = &workspace; }

  // Null: the provider can serve the request.
  const dialect::Failure* refusal() const { return served_ ? nullptr : &request_.refusal; }
  // See dialect::TranslatedRequest for these two.
  bool lacks_search() const { return request_.lacks_search; }
  const std::optional<std::string>& betas() const { return request_.betas; }
  std::string_view body() const { return shared_body_ != nullptr ? *shared_body_ : request_.body; }
  // Keeps a long body() valid after ReleaseBody.
  memory::SharedBytes ShareBody();
  // llm::BulkOf body(), once a job has called FindBulk.
  std::string_view bulk() const { return body().empty() ? "" : body().substr(bulk_at_, bulk_size_); }
  void FindBulk();
  bool offloads() const { return offloads_; }
  dialect::Protocol protocol() const { return protocol_; }  // of body()
  std::string_view operation() const { return request_.operation; }
  std::string_view dropped() const { return request_.dropped; }
  void NoteDropped(std::string_view name) { request_.dropped.append(dropped().empty() ? "" : ", ").append(name); }
  // Task::files lists files that must be fetched first. Then the request is translated anew.
  bool waits() const { return served_ && request_.waits; }
  // An embeddings request may take further calls, whose bodies these are.
  const std::vector<std::string>& more() const { return request_.more; }
  const dialect::EmbeddingPlan& embedding_plan() const { return plan_; }
  // Their responses have been joined in the client's form, so the result is relayed.
  void OnJoined() { embeddings_ = false; }
  // This is what those calls have cost in this attempt. It is billed however the attempt ends.
  struct Paid {
    int64_t reported_tokens = 0;
    int64_t estimated_tokens = 0;  // These calls still run, or have reported nothing.
  };
  Paid& paid() { return paid_; }
  // Of body() and more().
  size_t request_bytes() const { return dialect::BytesOf(request_) + (shared_body_ != nullptr ? body().size() : 0); }
  void ReleaseBody() {
    shared_body_.reset();
    std::string().swap(request_.body);
    std::vector<std::string>().swap(request_.more);
  }

  // The protocol of the cloud's native route, if the request takes it.
  std::optional<dialect::Protocol> native() const { return native_; }
  // Call it before an error of that route is relayed. It may have the cloud's form, so OnBody rewrites it.
  void ExpectNativeError(std::string_view kind) { native_error_ = kind; }
  // Null unless the response is expected to be a stream of InvokeModel.
  clouds::InvokeStreamDecoder* invoke_stream() { return invoke_stream_.get(); }
  void ExpectNoInvokeStream() { invoke_stream_.reset(); }

  // Null unless the request is for images, speech, reranking or OCR.
  const media::Row* media() const { return media_; }
  // The Content-Type of such a request.
  std::string_view media_type() const { return media_type_; }
  // What the provider bills for such a request beside tokens. It is known after OnBody.
  const model::UnitCounts& media_units() const { return media_units_; }

  // The answer's own protocol is that of the client already.
  bool relays_answer() const {
    return !answer_.has_value() && !embeddings_ && !counts_ && !native_error_ && media_ == nullptr;
  }
  // The whole answer to a request that only counts tokens, where the provider has no counter. "" = ask the provider.
  std::string_view Estimate();
  // Whether the answer, once it is there, is an estimate.
  bool estimated() const { return count_.estimated; }
  // Must be called before OnBody with the provider's x-amzn-ErrorType; "" = it sent none.
  void SetErrorKind(std::string_view kind) {
    if (answer_.has_value()) {
      answer_->SetErrorKind(kind);
    }
  }
  // The same with x-amzn-bedrock-input-token-count, because Cohere's embeddings have no count in their body.
  void SetEmbeddedTokens(std::string_view header);
  // The error with which OnEnd ends a stream that is incomplete.
  void SetBreakReason(const llm::ApiError& error);
  // It has returned the last event of the client's stream.
  bool finished() const { return answer_.has_value() && answer_->finished(); }
  // Null: the response has not failed.
  const dialect::Failure* failure() const {
    return answer_.has_value() && answer_->failure().status != 0 ? &answer_->failure() : nullptr;
  }
  std::string_view content_type() const;
  // The content type of a stream for this client.
  std::string_view stream_type() const { return dialect::InfoOf(client_).response.stream_type; }
  int status() const { return status_; }  // of a whole answer, after OnBody
  // The pause that the body of an error asks for, in seconds; -1: none.
  int64_t retry_after_s() const { return answer_.has_value() ? answer_->failure().retry_after_s : -1; }
  // The tokens of embeddings, for which some providers have names that only the translation knows; 0 = none.
  int64_t embedded_tokens() const { return plan_.tokens; }

  // Embeddings and token counts are never streamed.
  uint8_t sees() const override { return relays_answer() ? 0 : answer_.has_value() ? kEvents | kBody : kBody; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnEnd(steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
  bool keeps_single_texts() const override { return answer_.has_value() && answer_->KeepsSingleTexts(); }
  void OnReasoningChanged() override;

  std::optional<std::array<uint8_t, 32>> body_sha256;  // A job may have computed it for a signature.

 private:
  void TranslateWithoutFields(const Task& task);
  void Translate(const Task& task);
  void TranslateCommon(const Task& task, const dialect::RequestFacts& facts);
  void BeginAnswer(const Task& task, dialect::Protocol provider);
  // These four are in translation_native.cc. False: the native route cannot serve the request.
  void ChooseRoute(const Task& task, const dialect::RequestFacts& facts, dialect::Protocol native);
  bool TranslateNative(const Task& task, const dialect::RequestFacts& facts, dialect::Protocol native);
  bool WrapForBedrock(const Task& task, const dialect::RequestFacts& facts, dialect::Protocol native);
  steps::Verdict OnNativeError(int status, std::string_view body, steps::Work& work);
  // These three are in translation_media.cc.
  void TranslateMedia(const Task& task);
  steps::Verdict OnMediaBody(int status, std::string_view body, steps::Work& work);
  steps::Verdict TakeMedia(media::Result result, steps::Work& work);
  void TranslateForPartner(const Task& task, dialect::RequestFacts facts);
  void TranslateGeneration(const Task& task, const dialect::RequestFacts& facts);
  steps::Verdict Take(dialect::AnswerTranslator::State state, steps::Work& work);
  steps::Verdict TakeWhole(steps::Work& work);
  steps::Verdict TakeAnswer(steps::Work& work);
  // Null: this kind of response is never long.
  std::shared_ptr<ResponseJob> JobFor(int status, std::string_view body, const steps::Work& work) const;

  dialect::Workspace* workspace_;
  const dialect::Protocol client_;
  dialect::Protocol protocol_ = client_;
  dialect::TranslatedRequest request_;
  std::optional<dialect::AnswerTranslator> answer_;
  dialect::EmbeddingPlan plan_;
  Paid paid_;
  dialect::CountPlan count_;
  std::string model_;  // the name that the client used
  std::string provider_name_;
  std::string text_;  // memory that the calls reuse
  std::shared_ptr<const std::string> shared_body_;
  memory::SharedBytes long_response_;
  std::shared_ptr<ResponseJob> job_;
  std::unique_ptr<clouds::InvokeStreamDecoder> invoke_stream_;
  std::optional<std::string> native_error_;  // the header x-amzn-ErrorType
  std::optional<dialect::Protocol> native_;
  const media::Row* media_ = nullptr;
  media::Plan media_plan_;
  std::string media_type_;
  model::UnitCounts media_units_;
  std::string_view whole_type_ = "application/json";  // of a response that no AnswerTranslator writes
  size_t bulk_at_ = 0;
  size_t bulk_size_ = 0;
  int status_ = 200;
  bool embeddings_ = false;
  bool counts_ = false;
  bool array_ = false;  // see WantsArray
  bool offloads_ = false;
  bool served_ = false;
};

}  // namespace aurora::translation
