// Context: what all parts of the OAuth server share: its settings, its keys, and the Driver that does its I/O.
// Thread: one; the driver runs each `done` on it, at most once, and never inside the call. Units: seconds.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "shared/base/time.h"
#include "shared/openid/client_auth.h"
#include "shared/signin/messages.h"
#include "shared/signin/tokens.h"

namespace aurora::signin {

template <class Result>
using Done = openid::Done<Result>;
using Respond = Done<Response>;
using HttpReply = openid::HttpReply;
using UpstreamTokens = openid::Tokens;

// The members are those of config::SignIn and config::Jwt.
struct Settings {
  std::string node_id;
  std::string public_url;
  std::string issuer;
  std::string ca_file;
  std::string client_id;
  crypto::Secret client_secret;
  std::vector<std::string> scopes;
  std::vector<std::string> parameters;
  std::string user_claim;
  std::string groups_claim;
  std::vector<std::string> groups;  // that select a key; the first one counts
  std::vector<std::string> keys;    // of these groups
  std::string default_key;
  bool require_verified_email = true;
  int64_t token_lifetime_s = 0;
  int64_t session_lifetime_s = 0;
  int64_t personal_key_lifetime_s = 0;
  bool device_flow = true;
  bool fetches_documents = true;      // of clients
  bool public_documents_only = true;  // also applies to the hosts that an MCP server names
  bool public_servers_only = false;
};

// Each lane has threads of its own, so that strangers cannot make the identity provider look unreachable to refreshes.
enum class Lane : uint8_t { kRefresh, kSignIn, kMcpServer, kClientDocument };

struct HttpCall {
  Lane lane = Lane::kSignIn;
  std::string url;
  std::string body = {};  // a form or a JSON object; "": a GET
  std::string authorization = {};
  std::string ca_file = {};
  bool public_only = false;
  std::string queue = {};  // within the lane, so that one stalled server delays no other; there must be few names
};

// An MCP server with `as_person: relay`.
struct RelayServer {
  std::string name;
  std::string url;
  std::string authorization_url;
  std::string token_url;
  std::string client_id;
  crypto::Secret client_secret;
  std::string scope;
  std::string ca_file;
};

// What a person's list shows of a key.
struct PersonalKey {
  Session session;
  std::string name;
  std::string hint;  // its last characters
  int64_t created_s = 0;
  int64_t expires_s = 0;
};

inline constexpr std::string_view kPersonBlocked = "An administrator has blocked your access to this gateway.";

// What the policy says about one person and one resource.
struct Policy {
  SignOut sign_out;
  std::optional<RelayServer> relay;  // the server that the resource names
  bool exchanges = false;            // a server of the resource needs the identity provider's token
  bool blocked = false;
  std::vector<PersonalKey> personal_keys;  // those that still work
};

enum class Event : uint8_t {
  kSignedIn,
  kSignInFailed,
  kNoRefreshToken,
  kRefreshed,
  kUnconfirmed,
  kRefreshRejected,
  kReuse,
  kClientUnreachable
};

class Driver {
 public:
  virtual ~Driver() = default;

  virtual int64_t UnixMs() = 0;
  virtual std::string RandomBytes(size_t count) = 0;
  virtual void Fetch(HttpCall call, Done<HttpReply> done) = 0;
  // The ids of the other nodes that are up.
  virtual void LiveNodes(Done<std::vector<std::string>> done) = 0;
  // Calls Server::OnPeerMessage on that node. The result is "" if it does not respond.
  virtual void Ask(const std::string& node, std::string message, Duration within, Done<std::string> done) = 0;
  // An error says why no token may be issued at present.
  virtual void ReadPolicy(const std::string& person, const std::string& resource,
                          Done<absl::StatusOr<Policy>> done) = 0;
  // True if it is certain that no usable API key has this name or id.
  virtual void IsKeyMissing(const std::string& name, Done<bool> done) = 0;
  // Stores it durably, and replicates it. The session id 0 stands for all sessions of the person.
  virtual void EndSession(const Access& access, int64_t keep_until_s, const std::string& address,
                          Done<absl::Status> done) = 0;
  // InvalidArgument means that the person may not have this key.
  virtual void RecordPersonalKey(const std::string& person, const PersonalKey& key, const std::string& address,
                                 Done<absl::Status> done) = 0;
  // Returns this month's usage over all keys as JSON, or "" if it cannot be read now.
  virtual void ReadUsage(const std::string& person, Done<std::string> done) = 0;
  virtual void Report(Event event, const std::string& person, const std::string& detail) = 0;
};

struct Context {
  Settings settings;
  Sealer sealer;
  Driver& driver;

  int64_t now_s() const { return driver.UnixMs() / 1000; }
  openid::Io IoWith(decltype(openid::Io::fetch) fetch) const {
    return {std::move(fetch), [this] { return now_s(); }, [this](size_t count) { return driver.RandomBytes(count); }};
  }
};

}  // namespace aurora::signin
