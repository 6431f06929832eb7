// ClientRequest: the client's request. It is built in layers, by what is known when:
//   ReceivedRequest  its bytes
//   RequestHead      its route, kind and headers
//   RequestBody      what a scan has found in its body
//   ClientRequest    what it means at the provider to which it is routed
// Thread: one loop. Pure. Lifetime: Release frees the first three layers' texts. What routing has found outlasts it.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "dataplane/http/operations/match.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/request/account_request.h"
#include "dataplane/proxy/exchange/request/request_body.h"
#include "dataplane/proxy/settlement/settlement.h"

namespace aurora::exchange {

class ClientRequest : public RequestBody {
 public:
  using RequestBody::RequestBody;

  // Scans an operation on an account, whose provider is known. It also settles rules() and metering().
  admission::NamedModels FindModels(const model::Provider& provider, const operations::Match& operation,
                                    model::UsageRecord& record);
  // Of a stream through /p/, after FindModels.
  model::Dialect event_dialect() const { return event_dialect_; }

  // Only requests whose route does not say how they are billed have an operation.
  void KeepOperation(const operations::Match& operation);
  const settlement::Operation* operation() const {
    return routed_ == nullptr || !routed_->operation.has_value() ? nullptr : &*routed_->operation;
  }
  AccountRequest& KeepAccountRequest();
  AccountRequest* account_request() const {
    return routed_ == nullptr || !routed_->account.has_value() ? nullptr : &*routed_->account;
  }

  // The body, if it is a JSON object, with the models in it that have been checked already.
  admission::JsonBody json() const {
    admission::JsonBody json = JsonOfBody();
    if (const AccountRequest* const account = account_request(); account != nullptr) [[unlikely]] {
      json.checked = account->models;
      json.knows_batch_file = account->from_file;
    }
    return json;
  }
  bool reads_stored_object() const {
    if (metering_ != routes::Metering::kFree || rules_ == nullptr) {
      return false;
    }
    return rules_->handling == routes::Handling::kAccount ||
           (rules_->handling == routes::Handling::kPassthrough && method_ != http::Method::kPost);
  }
  bool any_model() const {
    return model().empty() || hides_model_ || method_ != http::Method::kPost ||
           rules_->handling == routes::Handling::kAccount;
  }
  // Also a stored response that is read as a stream.
  bool may_stream() const {
    return (stream_ && method_ == http::Method::kPost) ||
           (!by_model() && rules_->endpoint == model::Endpoint::kResponses && target().contains("stream=true"));
  }
  // Whether this status may only mean that the request names an object of another account at the provider.
  bool MayBelongToOtherAccount(int status) const;

  // Frees the request. While `lent`, the driver is about to write it, so it is freed by the next ReleaseIfDue.
  void Release(bool lent);
  void CancelRelease() { release_due_ = false; }
  void ReleaseIfDue(bool lent) {
    if (release_due_ && !lent) {
      Release(/*lent=*/false);
    }
  }

 private:
  struct Routed {
    std::optional<settlement::Operation> operation;
    std::optional<AccountRequest> account;
    [[gnu::noinline]] ~Routed() {}  // Inlined, it would lengthen the end of every request.
  };

  Routed& routed();

  model::Dialect event_dialect_ = model::Dialect::kOpenAi;
  bool release_due_ = false;
  std::unique_ptr<Routed> routed_;
};

// Whether the path continues after a collection: "/v1/files/{id}", but not "/v1/files".
bool HasObjectId(const ClientRequest& request);
// Returns the id by which the body names a stored object that the request needs, such as the file of a batch, or "".
std::string_view ObjectIdInBody(const ClientRequest& request);
// Returns the recorded object that the path or the body names, or null.
objects::ObjectPtr NamedObject(const model::Snapshot& snapshot, const ClientRequest& request);
inline bool NamesObject(const ClientRequest& request) {
  return HasObjectId(request) || !ObjectIdInBody(request).empty();
}

}  // namespace aurora::exchange
