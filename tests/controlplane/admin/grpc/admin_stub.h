// The part of the generated AdminService::Stub that the tests call. The whole stub takes minutes to compile. The
// end-to-end tests use the generated Python stub.
#pragma once

#include <memory>
#include <utility>

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "aurora/v1/admin.pb.h"

namespace aurora::admin {

class AdminStub {
 public:
  explicit AdminStub(std::shared_ptr<grpc::Channel> channel) : channel_(std::move(channel)) {}

#define AURORA_CALL(name)                                                                                           \
  grpc::Status name(grpc::ClientContext* context, const v1::name##Request& request, v1::name##Response* response) { \
    return Call("/aurora.v1.AdminService/" #name, context, request, response);                                      \
  }
  AURORA_CALL(CreateAuthKey)
  AURORA_CALL(GetAuthKey)
  AURORA_CALL(GetNodeStatus)
#undef AURORA_CALL

  auto AsyncGetNodeStatus(grpc::ClientContext* context, const v1::GetNodeStatusRequest& request,
                          grpc::CompletionQueue* queue) {
    grpc::TemplatedGenericStub<v1::GetNodeStatusRequest, v1::GetNodeStatusResponse> stub(channel_);
    auto call = stub.PrepareUnaryCall(context, "/aurora.v1.AdminService/GetNodeStatus", request, queue);
    call->StartCall();
    return call;
  }

 private:
  using Message = google::protobuf::MessageLite;

  grpc::Status Call(const char* path, grpc::ClientContext* context, const Message& request, Message* response) {
    const grpc::internal::RpcMethod method(path, grpc::internal::RpcMethod::NORMAL_RPC);
    return grpc::internal::BlockingUnaryCall(channel_.get(), method, context, request, response);
  }

  std::shared_ptr<grpc::Channel> channel_;
};

}  // namespace aurora::admin
