// RequestHead: what is known of a request from its first line and its headers: its route and kind, and the headers that
// a provider will get. Thread: one loop. Pure. Errors: a Rejection for a body that is too large or cannot be decoded.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/http/headers/endpoints.h"
#include "dataplane/proxy/exchange/request/received_request.h"
#include "shared/http/message.h"

namespace aurora::exchange {

// The route decides the kind. Each kind has its own stages, in a folder of dataplane/proxy/exchange/stages.
enum class RequestKind : uint8_t {
  kModelCall,         // Its model selects the provider.
  kAccountOperation,  // Its path or a stored object selects the provider: files, batches, uploads and /p/.
  kSelfService,       // This node responds itself.
};

// A request of a resumable upload has one of these (dataplane/proxy/exchange/uploads.h).
struct Upload {
  std::string origin;  // The client that begins it reaches this gateway here.
  std::string target;  // The provider takes this part here.
};

class RequestHead : public ReceivedRequest {
 public:
  // The client's headers that are meant for this gateway, so that no provider gets them.
  struct OwnHeaders {
    bool trace_context = false;  // Each attempt sends a trace context of its own.
    std::string_view person_header;
  };

  using ReceivedRequest::ReceivedRequest;

  // Is called first. `route` is null if the path is unknown.
  void Open(const http::Head& head, const routes::RouteInfo* route);
  // Keeps what is needed of the headers, once the request has passed the checks that need no body.
  Rejected Accept(const http::Head& head, const heads::Match& match, OwnHeaders own);

  bool has_route() const { return route_ != nullptr; }
  const routes::RouteInfo& route() const { return *route_; }
  RequestKind kind() const { return kind_; }
  bool by_model() const { return kind_ == RequestKind::kModelCall; }
  http::Method method() const { return method_; }
  bool form() const { return multipart_; }
  // The client sent anthropic-version, so it speaks that protocol on every route.
  bool names_version() const { return names_version_; }
  model::Dialect dialect() const { return names_version_ ? model::Dialect::kAnthropic : route_->dialect; }
  bool takes_comments() const { return route_->keep_alive == routes::KeepAlive::kComments; }
  // Returns the path of an operation on an account, without "/p/{provider}".
  std::string_view upstream_path() const;

  // The route whose rules apply, and how the request is counted. For an operation on an account they are final only
  // after ClientRequest::FindModels. Through /p/, the route is then that of the provider's path, if the table knows it.
  const routes::RouteInfo& rules() const { return *rules_; }
  routes::Metering metering() const { return metering_; }
  // Returns what metering() will be. `path` is the one that the provider gets.
  routes::Metering MeteringOf(std::string_view path) const;

  // A streamed body goes to the provider while it arrives, so it cannot be sent twice. body() is only its start.
  bool streams_body() const { return streams_body_; }
  void set_streams_body(bool streams) { streams_body_ = streams; }

  // Keeps the client's Authorization, and the header lines that select its project. They stay apart from headers(),
  // which any provider may get.
  void KeepCredential(std::string_view value, std::string account_lines);
  // These two return the header lines if this provider takes them.
  std::string_view CredentialFor(const model::Provider& provider) const {
    return provider.client_credential && rare_headers_ != nullptr ? rare_headers_->credential : std::string_view();
  }
  std::string_view AccountLinesFor(const model::Provider& provider) const {
    return provider.client_credential && rare_headers_ != nullptr ? rare_headers_->account_lines : std::string_view();
  }

  // Some providers do not get all of headers() (dataplane/http/headers/allow_list.h). Filters may change only those.
  bool has_uncommon_headers() const { return has_uncommon_headers_; }
  void ReplaceForwardedHeaders(std::string lines) { rare_headers().forwarded = std::move(lines); }
  std::string_view forwarded_headers() const {
    return rare_headers_ == nullptr || rare_headers_->forwarded.empty() ? headers() : rare_headers_->forwarded;
  }

  void KeepUpload(Upload upload) { rare_headers().upload = std::move(upload); }
  // Null: the request belongs to no upload, or has been freed.
  const Upload* upload() const {
    return rare_headers_ == nullptr || !rare_headers_->upload.has_value() ? nullptr : &*rare_headers_->upload;
  }
  bool is_upload_part() const { return upload() != nullptr && !upload()->target.empty(); }

 private:
  struct RareHeaders {
    std::string credential;
    std::string account_lines;
    std::string forwarded;  // "": no filter has changed them
    std::optional<Upload> upload;
    [[gnu::noinline]] ~RareHeaders() {}  // Inlined, it would lengthen the end of every request.
  };

  void SaveHeaders(const http::Head& head, const heads::Match& match, OwnHeaders own);
  RareHeaders& rare_headers();

  std::unique_ptr<RareHeaders> rare_headers_;

 protected:
  void ReleaseRareHeaders() { rare_headers_.reset(); }

  const routes::RouteInfo* route_ = nullptr;
  const routes::RouteInfo* rules_ = nullptr;
  RequestKind kind_ = RequestKind::kSelfService;
  http::Method method_ = http::Method::kPost;
  routes::Metering metering_ = routes::Metering::kFree;
  bool names_version_ : 1 = false;
  bool multipart_ : 1 = false;
  bool has_uncommon_headers_ : 1 = false;
  bool streams_body_ : 1 = false;
};

}  // namespace aurora::exchange
