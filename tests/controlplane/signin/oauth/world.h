// World: OAuth servers on simulated nodes, and an identity provider that ends a grant whose refresh token is reused.
// A seed chooses all delays. Thread: one.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/signin/oauth/server.h"
#include "shared/base/rng.h"
#include "shared/http/form.h"
#include "tests/support/jwt_signer.h"

namespace aurora::signin::sim {

inline std::string Between(const std::string& text, const std::string& begin, const std::string& ends) {
  const size_t at = text.find(begin);
  const std::string rest = at == std::string::npos ? "" : text.substr(at + begin.size());
  return rest.substr(0, rest.find_first_of(ends));
}

struct Idp {
  HttpReply Serve(const HttpCall& call, int64_t now_s) {
    if (outage.has_value()) {
      return *outage;
    }
    if (call.url == "https://idp/keys") {
      return {keys_status, R"({"keys":[)" + signer.jwk.dump() + "]}"};
    }
    if (call.url != "https://idp/token") {
      return {documents.contains(call.url) ? 200 : 404, documents.contains(call.url) ? documents[call.url] : ""};
    }
    // A code is the nonce, and names the grant.
    const Form form = *Form::Parse(call.body);
    const std::string token = form["code"].empty() ? form["refresh_token"] : form["code"] + ".0";
    const std::string grant = token.substr(0, token.find('.'));
    if (token != grant + "." + std::to_string(rotations[grant])) {
      ++reuses;
      rotations[grant] = -1;
      return {400, R"({"error":"invalid_grant"})"};
    }
    AnyJson all = claims;
    all["exp"] = now_s + 60;
    all.emplace("nonce", grant);
    const std::string next = grant + "." + std::to_string(++rotations[grant]);
    return {200, R"({"access_token":"a","id_token":")" + Token(signer, all) + R"(","refresh_token":")" +
                     (offline ? next : "") + "\"}"};
  }

  Signer signer = MakeSigner("ES256", "first");
  AnyJson claims =
      openid::ParseObject(R"({"iss":"https://idp","aud":"aurora","sub":"1","email":"ann","groups":["eng"]})");
  std::map<std::string, std::string> documents = {
      {"https://idp/.well-known/openid-configuration", R"({"issuer":"https://idp","jwks_uri":"https://idp/keys",
          "userinfo_endpoint":"https://idp/me",
          "authorization_endpoint":"https://idp/authorize","token_endpoint":"https://idp/token"})"}};
  std::optional<HttpReply> outage;
  int64_t delay_ms = 0;
  int keys_status = 200;
  bool offline = true;
  std::map<std::string, int> rotations;
  int reuses = 0;
};

struct World {
  struct Node final : Driver {
    Node(World& world, std::string name) : w(world), id(std::move(name)) { Start(); }

    void Start() {
      Settings settings;
      settings.node_id = id;
      settings.public_url = "https://gw";
      settings.issuer = "https://idp";
      settings.client_id = "aurora";
      settings.user_claim = "email";
      settings.groups_claim = "groups";
      settings.groups = {"eng"};
      settings.token_lifetime_s = settings.personal_key_lifetime_s = 3600;
      settings.session_lifetime_s = int64_t{30} * 86'400;
      server = std::make_shared<Server>(settings, crypto::Secret(std::string(32, 'k')), *this);
    }
    // It runs when the node has thawed, and never if the node is killed first.
    void Post(std::function<void()> task, int64_t after_ms = 0) {
      const int64_t at_ms = std::max(w.now_ms + after_ms, frozen_until_ms) + static_cast<int64_t>(w.rng.Below(30));
      w.events.emplace(at_ms, [process = std::weak_ptr(server), task = std::move(task)] {
        if (!process.expired()) {
          task();
        }
      });
    }

    int64_t UnixMs() override { return w.now_ms; }
    std::string RandomBytes(size_t count) override {
      std::string bytes(count, '\0');
      std::ranges::generate(bytes, [this] { return static_cast<char>(w.rng.Next()); });
      return bytes;
    }
    void Fetch(HttpCall call, Done<HttpReply> done) override {
      w.last_call = call;
      Post([done, reply = w.idp.Serve(call, w.now_ms / 1000)] { done(reply); },
           w.idp.delay_ms + (w.rng.OneIn(5) ? 3000 : 0));
    }
    // Others may still take a dead node for alive.
    void LiveNodes(Done<std::vector<std::string>> done) override {
      std::vector<std::string> live;
      for (const Node& node : w.nodes) {
        if (&node != this && (node.up() || w.rng.OneIn(2))) {
          live.push_back(node.id);
        }
      }
      Post([=] { done(live); });
    }
    void Ask(const std::string& node, std::string message, Duration within, Done<std::string> done) override {
      const auto once = [pending = std::make_shared<Done<std::string>>(done)](const std::string& reply) {
        if (*pending) {
          std::exchange(*pending, nullptr)(reply);
        }
      };
      Post([once] { once(""); }, within.millis());
      const auto back = [this, once, process = std::weak_ptr(server)](const std::string& reply) {
        if (!process.expired()) {
          Post([=] { once(reply); });
        }
      };
      Node* const peer = &w.nodes[std::stoul(node)];
      peer->Post([=] { peer->server->OnPeerMessage(message, back); });
    }
    void ReadPolicy(const std::string& /*person*/, const std::string& /*resource*/,
                    Done<absl::StatusOr<Policy>> done) override {
      Post([this, done] { done(w.policy); });
    }
    void IsKeyMissing(const std::string& /*name*/, Done<bool> done) override {
      Post([done] { done(false); });
    }
    void EndSession(const Access& access, int64_t /*keep_until_s*/, const std::string& /*address*/,
                    Done<absl::Status> done) override {
      std::vector<uint64_t>& ended = w.policy.sign_out.ended;
      ended.insert(std::ranges::lower_bound(ended, access.session.id), access.session.id);
      Post([done] { done(absl::OkStatus()); });
    }
    void RecordPersonalKey(const std::string& /*person*/, const PersonalKey& key, const std::string& /*address*/,
                           Done<absl::Status> done) override {
      w.policy.personal_keys.push_back(key);
      Post([done] { done(absl::OkStatus()); });
    }
    void ReadUsage(const std::string& /*person*/, Done<std::string> done) override {
      Post([done] { done("{}"); });
    }
    void Report(Event /*event*/, const std::string& /*person*/, const std::string& /*detail*/) override {}
    bool up() const { return server != nullptr && frozen_until_ms <= w.now_ms; }

    World& w;
    std::string id;
    std::shared_ptr<Server> server;  // null: it is dead
    int64_t frozen_until_ms = 0;
  };

  explicit World(uint64_t seed, size_t size = 3) : rng(seed) {
    while (nodes.size() < size) {
      nodes.emplace_back(*this, std::to_string(nodes.size()));
    }
  }

  void Step() {
    const auto event = events.extract(events.begin());
    now_ms = std::max(now_ms, event.key());
    event.mapped()();
  }
  void Pass(int64_t seconds) {
    const int64_t until_ms = now_ms + seconds * 1000;
    while (!events.empty() && events.begin()->first <= until_ms) {
      Step();
    }
    now_ms = until_ms;
  }
  Node& AnyNode() {
    Node& node = nodes[rng.Below(nodes.size())];
    return node.up() ? node : AnyNode();
  }
  // Sends copies of a request to any nodes at about the same time.
  std::vector<Response> SendAll(const std::string& target, const std::string& body, size_t copies) {
    const Request request{body.empty() ? "GET" : "POST", target, body, address, "", cookies};
    std::vector<Response> responses;
    for (size_t i = 0; i < copies; ++i) {
      Node* const node = &AnyNode();
      node->Post([&, node] {
        node->server->Serve(request, [&](const Response& response) { responses.push_back(response); });
      });
    }
    while (responses.size() < copies && !events.empty()) {
      Step();
    }
    REQUIRE(responses.size() == copies);
    return responses;
  }
  Response Send(const std::string& target, const std::string& body = "") {
    Response response = SendAll(target, body, 1).front();
    cookies += Between(response.headers, "Set-Cookie: ", ";") + ";";
    return response;
  }

  Rng rng;
  int64_t now_ms = 1'800'000'000'000;
  std::multimap<int64_t, std::function<void()>> events;
  std::deque<Node> nodes;
  Idp idp;
  Policy policy;
  HttpCall last_call;
  std::string address = "192.0.2.1";
  std::string cookies;
};

}  // namespace aurora::signin::sim
