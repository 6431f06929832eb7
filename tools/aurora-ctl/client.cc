#include "tools/aurora-ctl/client.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include <grpcpp/impl/codegen/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "shared/fields/propagation.h"

namespace aurora::ctl {
namespace {

const google::protobuf::MethodDescriptor* FindMethod(const google::protobuf::Message& request,
                                                     const google::protobuf::Message& response) {
  const google::protobuf::ServiceDescriptor* const service =
      v1::WhoAmIRequest::descriptor()->file()->FindServiceByName("AdminService");
  for (int i = 0; i < service->method_count(); ++i) {
    const google::protobuf::MethodDescriptor* const method = service->method(i);
    if (method->input_type() == request.GetDescriptor() && method->output_type() == response.GetDescriptor()) {
      return method;
    }
  }
  return nullptr;
}

// Empty if the request is no write.
v1::WriteOptions WriteOptionsOf(const google::protobuf::Message& request) {
  const google::protobuf::FieldDescriptor* const field = request.GetDescriptor()->FindFieldByName("options");
  v1::WriteOptions options;
  if (field != nullptr && field->message_type() == v1::WriteOptions::descriptor()) {
    options.CopyFrom(request.GetReflection()->GetMessage(request, field));
  }
  return options;
}

// gRPC has no status code for a call that was never sent. A wrong certificate is not worth another attempt.
// A node that is stopping closes connections during the handshake. Without TLS, that usually means it requires TLS.
bool FoundNoListener(const grpc::Status& status, bool tls) {
  const std::string message = status.error_message();
  const auto has = [&message](const char* text) { return message.find(text) != std::string::npos; };
  return status.error_code() == grpc::StatusCode::UNAVAILABLE &&
         message.starts_with("failed to connect to all addresses") &&
         (has("Connection refused") || has("No route to host") ||
          (tls && (has("Socket closed") || has("Connection reset") || has("Broken pipe"))));
}

// These calls probe providers or wait for all nodes, however fast the called node is.
int64_t ExtraMillisOf(std::string_view method) {
  if (method == "PlanChange") {
    return 15'000;
  }
  const bool is_erasure = method == "ErasePerson" || method == "EraseRequestText";
  return is_erasure || method == "RehearseOutage" ? 40'000 : 0;
}

}  // namespace

Client::Client(ClientOptions options) : options_(std::move(options)) {
  OpenChannel();
}

void Client::OpenChannel() {
  grpc::ChannelArguments arguments;
  // A shared subchannel would pass its backoff on to the next channel.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  // An HTTP proxy in the operator's environment is for the Internet, not for connections to nodes.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  if (options_.address.starts_with("unix:")) {
    arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, "localhost");
  }
  std::shared_ptr<grpc::ChannelCredentials> credentials = grpc::InsecureChannelCredentials();
  if (!options_.ca_pem.empty()) {
    grpc::SslCredentialsOptions tls;
    tls.pem_root_certs = options_.ca_pem;
    credentials = grpc::SslCredentials(tls);
  }
  channel_ = grpc::CreateCustomChannel(options_.address, credentials, arguments);
}

grpc::Status Client::Call(const google::protobuf::Message& request, google::protobuf::Message* response) {
  constexpr std::chrono::milliseconds kPause(200);
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::milliseconds(options_.reconnect_ms);
  const std::string if_match = IsWrite(request) ? std::exchange(options_.if_match, {}) : "";
  while (true) {
    grpc::Status status = CallOnce(request, response, if_match);
    if (!FoundNoListener(status, !options_.ca_pem.empty()) || std::chrono::steady_clock::now() + kPause >= give_up) {
      return status;
    }
    std::this_thread::sleep_for(kPause);
    OpenChannel();
  }
}

grpc::Status Client::CallOnce(const google::protobuf::Message& request, google::protobuf::Message* response,
                              const std::string& if_match) {
  const google::protobuf::MethodDescriptor* const method = FindMethod(request, *response);
  if (method == nullptr) {
    return {grpc::StatusCode::INTERNAL, "no method maps " + request.GetTypeName() + " to " + response->GetTypeName()};
  }
  grpc::ClientContext context;
  const std::chrono::milliseconds timeout(options_.timeout_ms + ExtraMillisOf(method->name()) +
                                          WriteOptionsOf(request).timeout_ms());
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  if (!options_.token.empty()) {
    context.AddMetadata("authorization", "Bearer " + std::string(options_.token.Reveal()));
  }
  if (!options_.node.empty()) {
    context.AddMetadata("x-aurora-node", options_.node);
  }
  if (!if_match.empty()) {
    context.AddMetadata("if-match", if_match);
  }
  if (only_creates_ && IsWrite(request)) {
    context.AddMetadata("if-none-match", "*");
  }
  context.AddMetadata("x-aurora-explicit-zero", "true");
  const std::string path = "/" + method->service()->full_name() + "/" + method->name();
  grpc::Status status = grpc::internal::BlockingUnaryCall<google::protobuf::MessageLite, google::protobuf::MessageLite>(
      channel_.get(), {path.c_str(), grpc::internal::RpcMethod::NORMAL_RPC}, &context, request, response);
  if (std::string id = fields::TakeChangeId(*response); !id.empty()) {
    change_id_ = std::move(id);
  }
  if (status.ok() || status.error_code() == grpc::StatusCode::UNAUTHENTICATED) {
    for (const auto& [name, value] : context.GetServerTrailingMetadata()) {
      told_[std::string(name.data(), name.size())] = std::string(value.data(), value.size());
    }
  }
  return status;
}

}  // namespace aurora::ctl
