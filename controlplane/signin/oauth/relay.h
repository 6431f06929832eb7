// Relay: Aurora as an OAuth client of one MCP server, in the name of a person. Source: the authorization of MCP; RFC
// 9728, RFC 8414 and RFC 7591. Thread: that of the Context; `done` may run inside a call. Lifetime: a value, which
// copies itself into its callbacks. Errors: those of ReadTokens. Always: a stored secret goes only to the stored
// token_url.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "controlplane/signin/oauth/grant.h"
#include "shared/openid/flow.h"

namespace aurora::signin {

class Relay {
 public:
  struct Setup {
    std::string issuer;  // "": unknown
    std::string authorization_url;
    std::string scope;
    RelayClient client;
  };

  Relay(const Context& context, RelayServer server) : context_(context), server_(std::move(server)) {}

  const RelayServer& server() const { return server_; }
  // Each server has its own, so that one cannot pass its response off as another's (RFC 9700, section 4.4).
  std::string RedirectUri() const { return context_.settings.public_url + "/oauth/callback/" + server_.name; }
  // Finds the endpoints, and registers a client unless the policy names one.
  void Discover(const Done<absl::StatusOr<Setup>>& done) const;
  std::string AuthorizeUrl(const Setup& setup, const openid::Attempt& attempt) const;
  void Redeem(const RelayClient& client, const openid::Attempt& attempt, const std::string& code,
              const Done<absl::StatusOr<UpstreamTokens>>& done) const;
  void Refresh(const RelayClient& client, const Done<absl::StatusOr<UpstreamTokens>>& done) const;

 private:
  std::string Who() const { return "The authorization server of MCP server '" + server_.name + "'"; }
  std::string Resource(const RelayClient& client) const;
  bool MayCall(const std::string& url) const;
  void Call(const std::string& url, const std::string& body, const std::string& authorization,
            const Done<HttpReply>& done) const;
  void GetFirst(std::vector<std::string> urls, const Done<HttpReply>& done) const;
  void ReadAuthMethod(const Setup& setup, const Done<absl::StatusOr<Setup>>& done) const;
  void OnResourceMetadata(const HttpReply& reply, const Done<absl::StatusOr<Setup>>& done) const;
  void OnServerMetadata(const HttpReply& reply, Setup setup, const Done<absl::StatusOr<Setup>>& done) const;
  void Register(const std::string& url, const Setup& setup, const Done<absl::StatusOr<Setup>>& done) const;
  void RequestTokens(const RelayClient& client, const std::string& form,
                     const Done<absl::StatusOr<UpstreamTokens>>& done) const;

  const Context& context_;
  RelayServer server_;
};

}  // namespace aurora::signin
