#include "controlplane/admin/grpc/face.h"

#include <atomic>
#include <charconv>
#include <chrono>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/impl/codegen/service_type.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <grpcpp/server_posix.h>
#include <grpcpp/support/method_handler.h>

#include "absl/strings/str_join.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/grpc/own_socket.h"
#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/methods.h"
#include "controlplane/admin/handlers/policy/precondition.h"
#include "controlplane/key_pair/checked_pair.h"
#include "shared/log/log.h"
#include "shared/protojson/valid_text.h"
#include "shared/uv/loop.h"
#include "shared/uv/tcp.h"

namespace aurora::admin {
namespace {

constexpr int kMessageMax = 4 << 20;
constexpr int kMetadataMax = 16 << 10;
constexpr int kCallsPerConnection = 100;
constexpr int kIdleMs = 300'000;
constexpr int kHandshakeMs = 10'000;
constexpr size_t kMemoryMax = size_t{128} << 20;
// Each call holds a thread until its handler replies, even if its client has left. Further calls are rejected.
constexpr int kThreadsMax = 1024;
constexpr unsigned kCertificateSeconds = 1;

// Adds a google.rpc.Status with the code as details. So a client can tell this node's "unavailable" from its own, which
// means that it reached no node.
grpc::Status ToGrpc(const absl::Status& status) {
  return {static_cast<grpc::StatusCode>(status.code()), std::string(status.message()),
          std::string({'\x08', static_cast<char>(status.code())})};
}

// A service whose methods take and return bytes. The generated services instantiate gRPC's handler templates once per
// method, which made this file the slowest of the build.
// Its methods are synchronous. With the callback API, gRPC 1.51 runs up to 16 threads that wake twice a second each,
// and that delay the first call after a pause by up to 0.1 s.
class RawService : public grpc::Service {
 protected:
  using Serve = std::function<grpc::Status(grpc::ServerContext&, const grpc::ByteBuffer&, grpc::ByteBuffer&)>;

  void Add(const char* path, Serve serve) {
    auto call = [serve = std::move(serve)](RawService* /*service*/, grpc::ServerContext* context,
                                           const grpc::ByteBuffer* request,
                                           grpc::ByteBuffer* response) { return serve(*context, *request, *response); };
    using Handler = grpc::internal::RpcMethodHandler<RawService, grpc::ByteBuffer, grpc::ByteBuffer>;
    AddMethod(new grpc::internal::RpcServiceMethod(path, grpc::internal::RpcMethod::NORMAL_RPC,
                                                   new Handler(std::move(call), this)));
  }
};

// Check of grpc.health.v1.Health, because gRPC's own health service uses the callback API.
class Health final : public RawService {
 public:
  Health() {
    Add("/grpc.health.v1.Health/Check",
        [](grpc::ServerContext& /*context*/, const grpc::ByteBuffer& request, grpc::ByteBuffer& response) {
          // The request's only field names a service. It is empty for the server as a whole.
          if (request.Length() > 0) {
            return grpc::Status(grpc::StatusCode::NOT_FOUND, "service name unknown");
          }
          const grpc::Slice serving(std::string("\x08\x01"));
          response = grpc::ByteBuffer(&serving, 1);
          return grpc::Status::OK;
        });
  }
};

// The user behind each descriptor of the unix socket. The kernel reuses a descriptor only after its connection was
// closed, so the newest entry is the right one.
class Peers {
 public:
  void Set(int fd, uid_t uid) {
    const std::lock_guard lock(mutex_);
    uid_of_[fd] = uid;
  }
  // `peer`: gRPC's name for a connection that was made from a descriptor, such as "fd:12".
  std::optional<uid_t> Find(std::string_view peer) const {
    int fd = -1;
    if (!peer.starts_with(kPrefix) ||
        std::from_chars(peer.data() + kPrefix.size(), peer.data() + peer.size(), fd).ec !=
            std::errc()) {
      return std::nullopt;
    }
    const std::lock_guard lock(mutex_);
    const auto found = uid_of_.find(fd);
    return found == uid_of_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  static constexpr std::string_view kPrefix = "fd:";
  mutable std::mutex mutex_;
  std::map<int, uid_t> uid_of_;
};

class Service final : public RawService {
 public:
  // `token` null: calls come over the unix socket, and `peers` identifies the caller.
  Service(Handlers* handlers, const TokenCheck* token, logins::LoginWatch* logins, CallCounts* counts,
          const Peers* peers, config::Oidc oidc = {}, GrpcFace::Clients clients = {})
      : handlers_(handlers),
        token_(token),
        logins_(logins),
        counts_(counts),
        peers_(peers),
        oidc_(std::move(oidc)),
        clients_(std::move(clients)) {
#define AURORA_ADD(name) AddAdminMethod("/aurora.v1.AdminService/" #name, #name);
    AURORA_ADMIN_METHODS(AURORA_ADD)
#undef AURORA_ADD
  }

 private:
  using Message = google::protobuf::Message;
  using Codec = grpc::SerializationTraits<Message>;

  // gRPC owns what it points to, until the call is finished.
  struct Call {
    const char* method;
    grpc::ServerContext* context;
    const grpc::ByteBuffer* request;
    grpc::ByteBuffer* response;
  };

  void AddAdminMethod(const char* path, const char* method) {
    Add(path, [this, method](grpc::ServerContext& context, const grpc::ByteBuffer& request,
                             grpc::ByteBuffer& response) { return Respond({method, &context, &request, &response}); });
  }

  static std::vector<std::string_view> ForwardedFor(const grpc::ServerContext& context) {
    std::vector<std::string_view> forwarded_for;
    for (auto [line, end] = context.client_metadata().equal_range("x-forwarded-for"); line != end; ++line) {
      forwarded_for.emplace_back(line->second.data(), line->second.size());
    }
    return forwarded_for;
  }

  absl::Status Admit(const grpc::ServerContext& context, Caller* caller) const {
    if (token_ == nullptr) {
      const std::optional<uid_t> uid = peers_->Find(context.peer());
      if (!uid.has_value()) {
        return PermissionDenied("the caller is unknown");
      }
      caller->actor = "socket uid " + std::to_string(*uid);
      return absl::OkStatus();
    }
    const auto& metadata = context.client_metadata();
    const auto found = metadata.find("authorization");
    const std::string_view authorization = found == metadata.end()
                                               ? std::string_view()
                                               : std::string_view(found->second.data(), found->second.size());
    const IpAddress peer = config::ParseAddress(logins::AddressOf(context.peer()));
    const std::vector<std::string_view> forwarded_for = ForwardedFor(context);
    const std::string client = config::AddressText(clients_.trusted_proxies.ClientOf(peer, forwarded_for));
    const absl::Status status = logins_ == nullptr
                                    ? token_->Check(authorization, caller)
                                    : logins_->Check(uv::Loop::Now(), *token_, authorization, client, caller);
    caller->address = clients_.record_addresses ? client : "";
    if (status.ok() && caller->unlimited() && !config::IsFromLoopback(peer, forwarded_for)) {
      return token_->CheckFromNetwork();
    }
    return status;
  }

  grpc::Status Refuse(const Call& call, absl::Status why) {
    // The response to a wrong token is delayed to slow down guessing.
    if (absl::IsUnauthenticated(why)) {
      TellIssuer(call.context);
      if (delayed_.fetch_add(1) < kLoginsDelayed) {
        std::this_thread::sleep_for(std::chrono::microseconds(kLoginDelay.micros()));
      } else {
        why = ResourceExhausted(kTooManyLogins);
      }
      delayed_.fetch_sub(1);
    }

    counts_->Count(call.method, why.code());
    if (const int64_t seconds = logins::RetryAfter(why); seconds > 0) {
      call.context->AddTrailingMetadata("retry-after", std::to_string(seconds));
    }
    return ToGrpc(why);
  }

  // Where `aurora-ctl login` can sign in.
  void TellIssuer(grpc::ServerContext* context) const {
    if (oidc_.enabled()) {
      context->AddTrailingMetadata("aurora-issuer", oidc_.issuer);
      context->AddTrailingMetadata("aurora-client-id",
                                   oidc_.cli_client_id.empty() ? oidc_.client_id : oidc_.cli_client_id);
      context->AddTrailingMetadata("aurora-scopes", absl::StrJoin(oidc_.scopes, " "));
    }
  }

  // Fills in `caller`, or returns why the call is rejected.
  absl::Status Identify(const Call& call, Caller* caller) {
    const auto& metadata = call.context->client_metadata();
    if (absl::Status admitted = Admit(*call.context, caller); !admitted.ok()) {
      if (metadata.count("authorization") > 0) {
        handlers_->NoteSignIn(caller->address, false);
      }
      return admitted;
    }
    if (const auto node = metadata.find("x-aurora-node"); node != metadata.end()) {
      caller->node_id.assign(node->second.data(), node->second.size());
    }
    if (const auto tag = metadata.find("if-match"); tag != metadata.end()) {
      caller->if_match.assign(tag->second.data(), tag->second.size());
    }
    if (const auto tag = metadata.find("if-none-match"); tag != metadata.end()) {
      caller->if_none_match.assign(tag->second.data(), tag->second.size());
    }
    caller->explicit_zero = metadata.contains("x-aurora-explicit-zero");
    return absl::OkStatus();
  }

  grpc::Status Finish(const Call& call, const absl::StatusOr<AnyResponse>& response) {
    counts_->Count(call.method, response.status().code());
    if (!response.ok()) {
      return ToGrpc(response.status());
    }
    if (const std::string tag = EntityTagOf(**response); !tag.empty()) {
      call.context->AddTrailingMetadata("etag", tag);
    }
    protojson::MakeTextValid(**response);
    bool own_buffer = false;
    return Codec::Serialize(**response, call.response, &own_buffer);
  }

  // It blocks its thread until the handler has replied. gRPC starts further threads for other calls.
  grpc::Status Respond(const Call& call) {
    const std::unique_ptr<Message> request(FindMethod(call.method)->request->New());
    if (grpc::ByteBuffer bytes = *call.request; !Codec::Deserialize(&bytes, request.get()).ok()) {
      return {grpc::StatusCode::UNIMPLEMENTED, ""};  // as the generated callback service responds
    }
    Caller caller;
    if (absl::Status identified = Identify(call, &caller); !identified.ok()) {
      return Refuse(call, std::move(identified));
    }
    if (!(caller.if_match + caller.if_none_match).empty() && !TakesPrecondition(*request)) {
      return Refuse(call, InvalidArgument("If-Match: applies only to writes of one policy entity"));
    }

    const auto finished = std::make_shared<std::promise<grpc::Status>>();
    std::future<grpc::Status> status = finished->get_future();
    ServeAny(*handlers_, caller, *request, [this, call, finished](const absl::StatusOr<AnyResponse>& response) {
      finished->set_value(Finish(call, response));
    });
    return status.get();
  }

  Handlers* const handlers_;
  const TokenCheck* const token_;
  logins::LoginWatch* const logins_;
  CallCounts* const counts_;
  const Peers* const peers_;
  const config::Oidc oidc_;
  const GrpcFace::Clients clients_;
  std::atomic<size_t> delayed_{0};  // refusals whose delayed answer is still due
};

namespace tls_api = grpc::experimental;

// A renewed pair serves later connections. Without a pair, connections are plain.
std::shared_ptr<grpc::ServerCredentials> Credentials(const key_pair::CheckedPair* pair) {
  if (pair == nullptr) {
    return grpc::InsecureServerCredentials();
  }
  tls_api::TlsServerCredentialsOptions options(
      std::make_shared<tls_api::FileWatcherCertificateProvider>(pair->path(), pair->path(), kCertificateSeconds));
  options.watch_identity_key_cert_pairs();
  options.set_cert_request_type(GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE);
  return tls_api::TlsServerCredentials(options);
}

void Common(grpc::ServerBuilder& builder, Service* service, Health* health) {
  builder.RegisterService(service);
  builder.RegisterService(health);
  builder.SetSyncServerOption(grpc::ServerBuilder::CQ_TIMEOUT_MSEC, kIdleMs);
  // Two pollers of one server would keep all sockets of the process to themselves, and pass on each frame of a peer.
  builder.SetSyncServerOption(grpc::ServerBuilder::MAX_POLLERS, 1);
  builder.SetMaxReceiveMessageSize(kMessageMax);
  builder.SetMaxSendMessageSize(kMessageMax);
  builder.AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, kMetadataMax);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kCallsPerConnection);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONNECTION_IDLE_MS, kIdleMs);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
  // Keepalive frees what a peer holds that has disappeared without closing its connection.
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kIdleMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kHandshakeMs);
  builder.SetResourceQuota(grpc::ResourceQuota("admin").Resize(kMemoryMax).SetMaxThreads(kThreadsMax));
  // Without this, two control planes on one port would silently share its calls.
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
}

}  // namespace

struct GrpcFace::State {
  std::unique_ptr<key_pair::CheckedPair> pair;  // first, because it must outlive `tcp`
  std::unique_ptr<Service> tcp_service;
  std::unique_ptr<Service> socket_service;
  Health tcp_health;
  Health socket_health;
  std::unique_ptr<grpc::Server> tcp;
  std::unique_ptr<grpc::Server> socket;
  Peers peers;
  std::unique_ptr<OwnSocket> listener;  // passes accepted connections to `socket`
  int port = 0;

  absl::Status OpenTcp(const Options& options);
  absl::Status OpenSocket(const Options& options);
};

absl::Status GrpcFace::State::OpenTcp(const Options& options) {
  const config::HostPort& listen = options.admin.grpc_listen;
  if (!options.token->enabled()) {
    log::Warn("no AURORA_MASTER_KEY: the admin API is served on the unix socket only",
              {{"socket", options.admin.socket}, {"not_served", listen.ToString()}});
    return absl::OkStatus();
  }
  if (!options.admin.tls.enabled() && !config::IsLoopbackHost(listen.host) &&
      !options.admin.allow_insecure) {
    return InvalidArgument("admin.grpc_listen = " + listen.ToString() +
                           " is not loopback: set admin.tls, or admin.allow_insecure = true");
  }
  // gRPC only says that binding failed; this probe finds out why.
  AURORA_RETURN_IF_ERROR(WithContext("admin.grpc_listen " + listen.ToString(),
                                     uv::TcpListener::Probe(listen.host, listen.port)));
  if (options.admin.tls.enabled()) {
    auto watched = key_pair::CheckedPair::Watch(options.admin.tls.cert, options.admin.tls.key);
    AURORA_RETURN_IF_ERROR(WithContext("admin.tls", watched.status()));
    pair = *std::move(watched);
  }
  tcp_service = std::make_unique<Service>(options.handlers, options.token, options.logins, options.counts, nullptr,
                                          options.admin.oidc, options.clients);
  grpc::ServerBuilder builder;
  Common(builder, tcp_service.get(), &tcp_health);
  builder.AddListeningPort(listen.ToString(), Credentials(pair.get()), &port);
  tcp = builder.BuildAndStart();
  if (tcp == nullptr || port == 0) {
    return AlreadyExists("admin.grpc_listen " + listen.ToString() +
                         ": cannot listen (is the port in use?)");
  }
  return absl::OkStatus();
}

absl::Status GrpcFace::State::OpenSocket(const Options& options) {
  socket_service = std::make_unique<Service>(options.handlers, nullptr, nullptr, options.counts, &peers);
  grpc::ServerBuilder builder;
  Common(builder, socket_service.get(), &socket_health);
  socket = builder.BuildAndStart();
  if (socket == nullptr) {
    return InvalidArgument("admin.socket: gRPC cannot serve it");
  }
  AURORA_ASSIGN_OR_RETURN(
      listener, OwnSocket::Open(options.admin.socket, options.socket_owner, [this](int fd, uid_t uid) {
        peers.Set(fd, uid);
        grpc::AddInsecureChannelFromFd(socket.get(), fd);
      }));
  return absl::OkStatus();
}

GrpcFace::GrpcFace(std::unique_ptr<State> state) : state_(std::move(state)) {}

absl::StatusOr<std::unique_ptr<GrpcFace>> GrpcFace::Open(const Options& options) {
  // It must be called before the first server is built. Repeating it does no harm.
  grpc::reflection::InitProtoReflectionServerBuilderPlugin();
  std::unique_ptr<GrpcFace> face(new GrpcFace(std::make_unique<State>()));
  AURORA_RETURN_IF_ERROR(face->state_->OpenTcp(options));
  AURORA_RETURN_IF_ERROR(face->state_->OpenSocket(options));
  return face;
}

GrpcFace::~GrpcFace() {
  Shutdown(Duration::Millis(0));
}

uint16_t GrpcFace::port() const {
  return static_cast<uint16_t>(state_->port);
}

void GrpcFace::Shutdown(Duration grace) {
  state_->listener.reset();  // before the server that receives its connections
  const auto until = std::chrono::system_clock::now() + std::chrono::microseconds(grace.micros());
  for (std::unique_ptr<grpc::Server>* server : {&state_->tcp, &state_->socket}) {
    if (*server != nullptr) {
      (*server)->Shutdown(until);
      (*server)->Wait();
      server->reset();
    }
  }
}

}  // namespace aurora::admin
