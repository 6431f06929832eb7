// Caller: who calls the admin API, and what the faces have found out about them. Thread: a value.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

namespace aurora::store {
class Journal;
}

namespace aurora::admin {

struct Caller {
  // Only the holder of the master key, and a caller on the node's own socket, have no role.
  bool unlimited() const { return role.empty(); }

  std::string actor;           // the name in the audit log: "token", "socket uid 0", or that of an admin token
  std::string address = {};    // the IP address from which the call came; "" = the node's own socket
  std::string role = {};       // viewer | deployer | operator | admin | team; "" = no limits
  std::string user_path = {};  // of the role team: the paths that it administers, one on each line
  std::string token_id = {};   // the admin token's row; "" = another way to sign in
  std::string node_id = {};    // the node that shall answer; "" = the one that was called
  int64_t expires_ms = 0;      // Unix time at which the right to call ends; 0 = never
  // Of an admin token: the hash of the secret that was shown. A session ends when that secret does.
  std::string secret_sha256 = {};
  // The headers of a conditional write; "" = absent.
  std::string if_match = {};
  std::string if_none_match = {};
  std::shared_ptr<store::Journal> journal =
      nullptr;  // records the writes of the call as one change; null: nothing does
  // False for nodes and gRPC clients of 0.6.0, for which a 0 in JSON means that a number is not set.
  bool explicit_zero = true;
};

}  // namespace aurora::admin
