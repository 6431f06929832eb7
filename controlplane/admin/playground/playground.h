// Playground: sends the dashboard's trial requests to this node's own client port, and passes the answers on as they
// come. A trial is a request like any other: the API key that the user has typed decides, and is metered.
// Thread: the control loop's. Bounds: kRunningMax trials at a time; a browser that reads too slowly is cut off.
// Errors: JSON like every error of the admin API; a broken answer ends early.
// Always: the key goes to the data plane alone. It is neither stored nor logged.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "shared/config/hostport.h"
#include "shared/httpd/server.h"
#include "shared/tls/context.h"
#include "shared/uv/loop.h"

namespace aurora::playground {

inline constexpr size_t kRunningMax = 16;
inline constexpr std::string_view kKeyHeader = "x-aurora-playground-key";

struct ClientPort {
  config::HostPort listen;  // server.listen
  bool tls = false;         // it expects TLS
};

class Playground {
 public:
  Playground(uv::Loop& loop, ClientPort port);
  ~Playground();
  Playground(const Playground&) = delete;
  Playground& operator=(const Playground&) = delete;

  // The body is a chat completion in OpenAI's form, the header kKeyHeader holds the API key.
  void Run(const httpd::Request& request, const httpd::Responder& responder);
  size_t running() const { return trials_.size(); }

 private:
  class Trial;
  void End(uint64_t id);

  uv::Loop& loop_;
  const ClientPort port_;
  std::shared_ptr<tls::ClientContext> context_;
  absl::flat_hash_map<uint64_t, std::unique_ptr<Trial>> trials_;
  uint64_t next_id_ = 1;
};

}  // namespace aurora::playground
