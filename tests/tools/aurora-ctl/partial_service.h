// An AdminService with only the methods that a subclass defines. The generated class takes minutes to compile.
#pragma once

#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/method_handler.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/impl/codegen/service_type.h>

#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/handlers/methods.h"

namespace aurora::ctl::testing {

template <class Subclass>
class PartialService : public grpc::Service {  // NOLINT(bugprone-crtp-constructor-accessibility): Only tests derive.
 protected:
  void AddMethods() {
#define AURORA_ADD(name)                                                                           \
  if constexpr (requires { &Subclass::name; }) {                                                   \
    Add<v1::name##Request, v1::name##Response>("/aurora.v1.AdminService/" #name, &Subclass::name); \
  }
    AURORA_ADMIN_METHODS(AURORA_ADD)
#undef AURORA_ADD
  }

 private:
  template <class Request, class Response>
  void Add(const char* path, grpc::Status (Subclass::*method)(grpc::ServerContext*, const Request*, Response*)) {
    using Message = google::protobuf::MessageLite;
    using Handler = grpc::internal::RpcMethodHandler<Subclass, Request, Response, Message, Message>;
    AddMethod(new grpc::internal::RpcServiceMethod(path, grpc::internal::RpcMethod::NORMAL_RPC,
                                                   new Handler(method, static_cast<Subclass*>(this))));
  }
};

}  // namespace aurora::ctl::testing
