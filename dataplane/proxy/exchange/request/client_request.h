// ClientRequest: what a received request means: its route, the headers that the provider will see, and what a scan has
// found in its body. Thread: one loop. Pure.
// Errors: a Rejection for a request that is malformed or too large. Policy is checked by admission::Admission.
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
#include "dataplane/http/operations/match.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/admission/malformed.h"
#include "dataplane/proxy/exchange/request/account_request.h"
#include "dataplane/proxy/exchange/request/received_request.h"
#include "dataplane/proxy/settlement/settlement.h"
#include "dataplane/translate/ir/files.h"
#include "shared/http/message.h"

namespace aurora::dialect {
class EmbeddingParts;  // dataplane/translate/translator/embedding_parts.h
}

namespace aurora::exchange {

using admission::CheckRoute;

// A request of a resumable upload has one of these (dataplane/proxy/exchange/uploads.h).
struct Upload {
  std::string origin;  // The client that begins it reaches this gateway here.
  std::string target;  // The provider takes this part here.
};

class ClientRequest : public ReceivedRequest {
 public:
  using ReceivedRequest::ReceivedRequest;

  // The headers have arrived. `route` is null if the path is unknown.
  void Open(const http::Head& head, const routes::RouteInfo* route);
  // What metering() will be. `path`: the one that the provider gets.
  routes::Metering MeteringOf(std::string_view path) const;
  // Before Accept. Providers do not get `header`, which must outlive the request. `in_body`: TakeUsers follows.
  void KeepPerson(std::string_view header, bool in_body);
  // The client's Authorization, and the header lines that select its project. They are kept apart from headers(), which
  // any provider may get, and freed with the request.
  void KeepCredential(std::string_view value, std::string account_lines) {
    extras().credential = "Authorization: " + std::string(value) + "\r\n";
    extras_->account_lines = std::move(account_lines);
  }
  // These two return the header lines if this provider takes them.
  std::string_view CredentialFor(const model::Provider& provider) const {
    return provider.client_credential && extras_ != nullptr ? extras_->credential : std::string_view();
  }
  std::string_view AccountLinesFor(const model::Provider& provider) const {
    return provider.client_credential && extras_ != nullptr ? extras_->account_lines : std::string_view();
  }
  // Only requests whose route does not say how they are billed have an operation. It outlasts Release.
  void KeepOperation(const operations::Match& operation);
  const settlement::Operation* operation() const {
    return extras_ == nullptr || !extras_->operation.has_value() ? nullptr : &*extras_->operation;
  }
  void KeepUpload(Upload upload) { extras().upload = std::make_unique<Upload>(std::move(upload)); }
  // Null: the request belongs to no upload, or has been freed.
  const Upload* upload() const { return extras_ == nullptr ? nullptr : extras_->upload.get(); }
  bool is_upload_part() const { return upload() != nullptr && !upload()->target.empty(); }
  // These outlast Release.
  AccountRequest& KeepAccountRequest();
  AccountRequest* account_request() const { return extras_ == nullptr ? nullptr : extras_->account.get(); }
  BatchFile* batch_file() const {
    AccountRequest* const account = account_request();
    return account == nullptr || !account->file.has_value() ? nullptr : &*account->file;
  }

  // Returns admission::EndUsersOf a body that has been scanned.
  std::vector<std::string> TakeUsers();
  // Keeps what is needed of the headers. `own_trace`: each attempt sends a trace context of its own.
  Rejected Accept(const http::Head& head, const heads::Match& match, bool own_trace);
  // Reads the model and `stream` of a request whose model selects the provider, also into `record`.
  Rejected Scan(model::UsageRecord& record);
  // The same for any other request. Through /p/ it also selects rules().
  admission::NamedModels FindModels(const model::Provider& provider, const operations::Match& operation,
                                    model::UsageRecord& record);
  // `name` is another name of the same model. It must not lie in the request.
  void RenameModel(std::string_view name);
  // The request must be scanned again afterwards. Until then model() stays. `edited`: the output of an EditJob that
  // has written the request with this body.
  void ReplaceBody(std::string_view body, memory::BodyBuffer* edited = nullptr);
  // Before Scan: continues as if the client had sent these headers and this body to `route`, without a query.
  // The headers must have anthropic-version.
  void MoveToRoute(const routes::RouteInfo& route, const std::string& headers, const std::string& body);
  bool moved() const { return moved_; }
  // Applies steps::Work::edits in place. What the scan has found stays valid. `edited`: the output of an EditJob
  // that has applied them.
  void EditBody(std::span<const steps::Edit> edits, memory::BodyBuffer* edited = nullptr);
  // Whether ReplaceBody may have changed the `instructions` of a Responses request.
  bool instructions_changed() const { return instructions_changed_; }

  // Whether this status may only mean that the request names an object of another account at the provider.
  bool MayBelongToOtherAccount(int status) const;

  // Frees the request. While `lent`, the driver is about to write it, so it is freed by the next ReleaseIfDue.
  void Release(bool lent);
  // For steps::Job::input: keeps all that the views of this object refer to.
  std::shared_ptr<const void> Share();
  void CancelRelease() { release_due_ = false; }
  void ReleaseIfDue(bool lent) {
    if (release_due_ && !lent) {
      Release(false);
    }
  }

  bool has_route() const { return route_ != nullptr; }
  const routes::RouteInfo& route() const { return *route_; }
  // The route whose rules apply. Through /p/ it is that of the provider's path, if the table knows it.
  const routes::RouteInfo& rules() const { return *rules_; }
  routes::Metering metering() const { return metering_; }
  bool reads_stored_object() const {
    if (metering_ != routes::Metering::kFree || rules_ == nullptr) {
      return false;
    }
    return rules_->handling == routes::Handling::kAccount ||
           (rules_->handling == routes::Handling::kPassthrough && method_ != http::Method::kPost);
  }
  bool by_model() const { return route_->handling == routes::Handling::kRelay; }
  bool any_model() const {
    return model().empty() || hides_model_ || method_ != http::Method::kPost ||
           rules_->handling == routes::Handling::kAccount;
  }
  http::Method method() const { return method_; }
  bool stream() const { return stream_; }
  // Also a stored response that is read as a stream.
  bool may_stream() const {
    return (stream_ && method_ == http::Method::kPost) ||
           (!by_model() && rules_->endpoint == model::Endpoint::kResponses &&
            target().find("stream=true") != std::string_view::npos);
  }
  // It may be a Chat request with parts of other protocols (dataplane/translate/translator/mixed_request.h).
  bool may_mix_protocols() const { return may_mix_protocols_; }
  // The body has Anthropic's `thread`, so the provider stores the conversation.
  bool has_thread() const { return has_thread_; }
  // Some providers do not get all of headers() (dataplane/http/headers/allow_list.h).
  bool has_uncommon_headers() const { return has_uncommon_headers_; }
  // Only for such a request: what providers get in the place of headers().
  void ReplaceForwardedHeaders(std::string lines) { extras().forwarded_headers = std::move(lines); }
  std::string_view forwarded_headers() const {
    return extras_ == nullptr || extras_->forwarded_headers.empty() ? headers() : extras_->forwarded_headers;
  }
  bool form() const { return multipart_; }
  // The client sent anthropic-version, so it speaks that protocol on every route.
  bool names_version() const { return names_version_; }
  model::Dialect dialect() const { return names_version_ ? model::Dialect::kAnthropic : route_->dialect; }
  // Of a stream through /p/, after FindModels.
  model::Dialect event_dialect() const { return event_dialect_; }
  bool takes_comments() const { return route_->keep_alive == routes::KeepAlive::kComments; }
  // Whether `stream_options` would make the provider report usage that the client has not asked for.
  bool lacks_stream_usage() const {
    return stream_ && usage_edit_ != llm::UsageEdit::kNone &&
           rules_->stream_options == routes::StreamOptions::kIncludeUsage;
  }

  // Of a request that is not routed by its model: its path without "/p/{provider}".
  std::string_view upstream_path() const;
  // What a search for names needs of the body (llm::RequestScan::abridged).
  std::string_view abridged() const {
    return extras_ == nullptr || extras_->abridged.empty() ? body() : std::string_view(extras_->abridged);
  }
  // Where the body has llm::RequestScan::middles, as far as that is known.
  std::span<const llm::ByteRange> middles() const {
    return extras_ == nullptr ? std::span<const llm::ByteRange>() : extras_->middles;
  }
  // llm::BulkOf a long body, as far as that is known.
  std::string_view bulk() const {
    const llm::ByteRange at = extras_ == nullptr ? llm::ByteRange() : extras_->bulk;
    return body().substr(at.begin, at.end - at.begin);
  }
  // The body, if it is a turn of a conversation.
  std::string_view conversation() const {
    return route_->affinity == routes::Affinity::kByConversation && !multipart_ ? body() : std::string_view();
  }
  // The body without its bulk, for members that are looked up by their path.
  llm::HollowObject Hollow() const {
    const std::string_view whole = body();
    return {{&whole, 1}, bulk()};
  }
  // The body, if it is a JSON object.
  admission::JsonBody json() const {
    admission::JsonBody json{json_ ? body() : std::string_view(),
                             model_at_.end > 0,
                             extras_ == nullptr ? nullptr : extras_->other_models.get(),
                             json_ ? abridged() : std::string_view(),
                             extras_ == nullptr ? std::string_view() : extras_->second_model,
                             hides_model_};
    if (const AccountRequest* const account = account_request(); account != nullptr) [[unlikely]] {
      json.checked = account->models;
      json.knows_batch_file = account->from_file;
    }
    return json;
  }
  // What a job has found in the present body.
  void SetScanned(std::unique_ptr<const admission::OtherModels> models, uint64_t prompt_bytes) {
    extras().other_models = std::move(models);
    extras_->media_bytes = body_size_ - prompt_bytes;
  }
  // The size of the text that would have as many tokens.
  uint64_t PromptBytes() const;
  uint32_t max_tokens() const { return max_tokens_; }  // 0: not known
  // The edits for a provider that knows the model by this name, sorted. Those that are not needed are empty.
  std::array<steps::Edit, 2> EditsFor(std::string_view upstream_model, bool asks_usage) const;
  // The files that the request names by URL.
  dialect::Files& files();
  // The embeddings that attempts have received so far, if the request takes several calls.
  std::shared_ptr<dialect::EmbeddingParts>& embedded() { return extras().embedded; }
  // Returns the size of the fetched files and of those embeddings.
  size_t file_bytes() const;
  // All memory of the request, with its files.
  size_t held_bytes() const {
    return buffer_.capacity() + (extras_ == nullptr ? 0 : extras_->abridged.size() + file_bytes());
  }

 private:
  // What few requests have.
  struct Extras {
    dialect::Files files;
    std::unique_ptr<const admission::OtherModels> other_models;
    std::string_view person_header;
    std::optional<std::string> user;  // absent: it is not wanted
    std::string abridged;
    std::vector<llm::ByteRange> middles;
    llm::ByteRange bulk;
    std::optional<uint64_t> media_bytes;  // The body is so much larger than PromptBytes.
    std::string second_model;
    std::string credential;
    std::string account_lines;
    std::string forwarded_headers;  // "": no filter has changed them
    std::optional<settlement::Operation> operation;
    std::unique_ptr<Upload> upload;
    std::shared_ptr<AccountRequest> account;
    std::shared_ptr<dialect::EmbeddingParts> embedded;
    [[gnu::noinline]] ~Extras() {}  // inlined, it would lengthen the end of every request
  };

  void SaveHeaders(const http::Head& head, const heads::Match& match, bool own_trace);
  Rejected ScanForm(model::UsageRecord& record);
  Rejected SaveModel(std::string_view in_body, model::UsageRecord& record);
  void ScanJson(llm::RequestScan& scan);
  void TakeScan(const llm::RequestScan& scan);
  void SaveUser(std::string_view user);
  Extras& extras();
  void ReleaseExtras();

  const routes::RouteInfo* route_ = nullptr;
  const routes::RouteInfo* rules_ = nullptr;
  std::shared_ptr<Extras> extras_;
  uint32_t max_tokens_ = 0;
  llm::ByteRange model_at_;  // positions in the body
  llm::ByteRange usage_at_;
  llm::UsageEdit usage_edit_ = llm::UsageEdit::kNone;
  http::Method method_ = http::Method::kPost;
  routes::Metering metering_ = routes::Metering::kFree;
  model::Dialect event_dialect_ = model::Dialect::kOpenAi;
  bool names_version_ = false;
  bool multipart_ = false;
  bool empty_object_ = false;
  bool stream_ = false;
  bool model_in_body_ = true;
  bool json_ = false;  // the body is a JSON object
  bool release_due_ = false;
  bool instructions_changed_ : 1 = false;
  bool hides_model_ : 1 = false;
  bool moved_ : 1 = false;
  bool may_mix_protocols_ : 1 = false;
  bool has_thread_ : 1 = false;
  bool has_uncommon_headers_ : 1 = false;
};

// Whether the path continues after a collection: "/v1/files/{id}", but not "/v1/files".
bool HasObjectId(const ClientRequest& request);
// Returns the id by which the body names a stored object that the request needs, such as the file of a batch, or "".
std::string_view ObjectIdInBody(const ClientRequest& request);
inline bool NamesObject(const ClientRequest& request) {
  return HasObjectId(request) || !ObjectIdInBody(request).empty();
}

}  // namespace aurora::exchange
