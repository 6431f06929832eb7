// Client: one gRPC connection to a control plane's AdminService.
// Source: proto/aurora/v1/admin.proto. Thread: one. Units: timeout in milliseconds per call; the wait
// timeout of a write is added to it.
// Errors: grpc::Status of the call; a deadline counts as unreachable.
// Always: a call is repeated only if no connection was made for it.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <grpcpp/grpcpp.h>

#include "aurora/v1/admin.pb.h"
#include "shared/crypto/secret.h"

namespace aurora::ctl {

struct ClientOptions {
  std::string address;  // HOST:PORT or unix://PATH
  crypto::Secret token;
  std::string ca_pem;  // non-empty: TLS
  std::string node;  // the member that shall answer; "" = the one that is called
  int64_t timeout_ms = 10000;
  std::string if_match = {};  // the condition of the first write
  int64_t reconnect_ms = 0;   // how long a call retries a refused connection
};

inline bool IsWrite(const google::protobuf::Message& request) {
  return request.GetDescriptor()->FindFieldByName("options") != nullptr;
}

class Client {
 public:
  explicit Client(ClientOptions options);

  // Calls the method of AdminService that has these two message types. The generated stub is not used, because it
  // instantiates gRPC's templates once per method, which is slow to compile.
  grpc::Status Call(const google::protobuf::Message& request, google::protobuf::Message* response);

  // The member that answers from now on; "" = the one that is called.
  void UseNode(const std::string& node_id) { options_.node = node_id; }
  const std::string& node() const { return options_.node; }
  void UseToken(std::string_view token) { options_.token = crypto::Secret(token); }
  // Makes the writes from now on fail if their entity exists.
  void OnlyCreate() { only_creates_ = true; }
  // For calls that take long.
  void AllowAtLeast(int64_t timeout_ms) { options_.timeout_ms = std::max(options_.timeout_ms, timeout_ms); }

  // What the node sent beside its responses: the "etag" of an entity, or where people sign in.
  const std::map<std::string, std::string>& told() const { return told_; }
  // Of the last write that has changed something; "": none has.
  const std::string& change_id() const { return change_id_; }

  const std::string& address() const { return options_.address; }

 private:
  void OpenChannel();
  grpc::Status CallOnce(const google::protobuf::Message& request, google::protobuf::Message* response,
                        const std::string& if_match);

  ClientOptions options_;
  std::map<std::string, std::string> told_;
  std::string change_id_;
  bool only_creates_ = false;
  std::shared_ptr<grpc::Channel> channel_;
};

}  // namespace aurora::ctl
