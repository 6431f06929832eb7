// Named admin tokens over REST: what each role may do, their sessions, and their end.
#include <set>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"
#include "tests/controlplane/admin/rest/fixture.h"

namespace aurora::admin {
namespace {

using testing::Http;
using testing::HttpAnswer;
using testing::kNowMs;
using testing::Rest;
using AnyJson = nlohmann::json;

// "POST auth-keys/:id/rotate" for each route there is. Plans have the permissions of the route that they name.
std::vector<std::pair<std::string, const rest::Route*>> EveryRoute() {
  static const rest::EntityRoutes kEntities(kinds::All());
  constexpr std::string_view kNames[] = {"GET", "HEAD", "POST", "PUT", "DELETE", "PATCH"};
  std::vector<std::pair<std::string, const rest::Route*>> out;
  for (const std::span<const rest::Route> table : rest::Tables(kEntities)) {
    for (const rest::Route& route : table) {
      if (route.shape.method == "PlanChange") {
        continue;
      }
      out.emplace_back(std::string(kNames[static_cast<size_t>(route.method)]) + " " + std::string(route.pattern),
                       &route);
    }
  }
  return out;
}

// A path that fits the pattern. Models have ids with a slash.
std::string PathOf(std::string_view pattern) {
  std::string out;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == ':' || pattern[i] == '*') {
      out += pattern.starts_with("models/") ? "a/b" : pattern.substr(i) == ":seq" ? "1" : "a";
      i = std::min(pattern.find('/', i), pattern.size()) - 1;
    } else {
      out += pattern[i];
    }
  }
  return out;
}

// The routes that refuse this token for want of a right.
std::set<std::string> RefusedRoutes(const Rest& rest, const std::string& token) {
  std::set<std::string> out;
  for (const auto& [name, route] : EveryRoute()) {
    const bool reads = route->method == http::Method::kGet;
    std::string body = reads ? "" : "{}";
    if (route->pattern == "apply") {
      body = R"({"documents":[]})";
    } else if (route->pattern == "edits") {
      body = R"({"edits":[]})";
    }
    const HttpAnswer answer = rest.CallAs(token, name.substr(0, name.find(' ')), PathOf(route->pattern), body);
    INFO(name << ": " << answer.body);
    CHECK(answer.status != 401);
    CHECK(answer.status != 0);
    if (answer.status == 403) {
      out.insert(name);
    }
  }
  return out;
}

TEST_CASE("a viewer reads by every route, and changes nothing by any") {
  Rest rest;
  std::set<std::string> changes = {"GET backups/:name/download"};  // A backup holds the encrypted secrets.
  for (const auto& [name, route] : EveryRoute()) {
    if (route->method != http::Method::kGet && name != "POST explain" && name != "POST import/litellm" &&
        name != "POST auth-keys/find" && name != "POST usage/secrets/find") {
      changes.insert(name);
    }
  }
  CHECK(RefusedRoutes(rest, rest.backend().NewToken("eyes", "viewer")) == changes);
}

TEST_CASE("a team has its own routes and no others") {
  Rest rest;
  const std::set<std::string> refused = RefusedRoutes(rest, rest.backend().NewToken("a", "team", "/a"));
  std::set<std::string> open;
  for (const auto& [name, route] : EveryRoute()) {
    if (!refused.contains(name) && !name.ends_with("/*name")) {
      open.insert(name);
    }
  }
  CHECK(open == std::set<std::string>{"DELETE auth-keys/:id",
                                      "GET aliases",
                                      "GET attention",  // it reads with the permissions of the caller
                                      "GET auth-keys",
                                      "GET auth-keys/:id",
                                      "GET budgets",
                                      "GET changes",
                                      "GET changes/:id",
                                      "GET credits",
                                      "GET model-budgets",
                                      "GET session-caps",
                                      "GET catalog-models",
                                      "GET dependents",  // it reads with the permissions of the caller
                                      "GET limits",
                                      "GET models",
                                      "GET models/*id",
                                      "GET rate-limits",
                                      "GET served-models",
                                      "GET settings-file",  // it lists only the team's own entities
                                      "GET usage/keys",
                                      "GET usage/findings",
                                      "GET usage/why",
                                      "GET usage/cache-misses",
                                      "GET usage/teams",
                                      "GET usage/daily",
                                      "GET usage/log",
                                      "GET usage/models",
                                      "GET usage/summary",
                                      "GET usage/user-paths",
                                      "PATCH auth-keys/:id",
                                      "POST apply",
                                      "POST auth-keys",
                                      "POST auth-keys/:id/deactivate",
                                      "POST auth-keys/find",
                                      "POST auth-keys/:id/rotate",
                                      "POST budgets",
                                      "POST changes/:id/undo",
                                      "POST credits",
                                      "POST model-budgets",
                                      "POST session-caps",
                                      "POST explain",
                                      "POST import/litellm",
                                      "POST rate-limits",
                                      "GET teams",
                                      "POST teams",
                                      "POST edits",
                                      "GET access",
                                      "GET access/review",
                                      "GET usage/secrets",
                                      "POST usage/secrets/find",
                                      "GET people",
                                      "PUT people/*name/block",
                                      "DELETE people/*name/block",
                                      "PUT auth-keys/:id"});
}

TEST_CASE("a token is made, shown once, rotated with an overlap and revoked") {
  Rest rest;
  const HttpAnswer made = rest.Call("POST", "admin-tokens", R"({"name":"ci","role":"operator"})");
  REQUIRE(made.status == 201);
  const AnyJson token = AnyJson::parse(made.body);
  const std::string secret = token["value"];
  CHECK(secret.starts_with("sk_adm_"));
  CHECK(secret.size() == 7 + 43);
  CHECK(rest.CallAs(secret, "GET", "cluster/status").status == 200);
  const std::string listed = rest.Call("GET", "admin-tokens").body;
  CHECK(listed.find(secret) == std::string::npos);
  CHECK(AnyJson::parse(listed)["admin_tokens"][0]["redacted_value"] == "sk_adm_…" + secret.substr(secret.size() - 4));
  CHECK(rest.Call("POST", "admin-tokens", R"({"name":"ci","role":"viewer"})").status == 409);

  const HttpAnswer rotated = rest.Call("POST", "admin-tokens/ci/rotate", R"({"overlap_seconds":60})");
  REQUIRE(rotated.status == 200);
  const std::string next = AnyJson::parse(rotated.body)["value"];
  CHECK(rest.CallAs(secret, "GET", "cluster/status").status == 200);
  CHECK(rest.CallAs(next, "GET", "cluster/status").status == 200);
  rest.backend().now_ms += 60'000;
  CHECK(rest.CallAs(secret, "GET", "cluster/status").status == 401);

  CHECK(rest.Call("DELETE", "admin-tokens/" + token["id"].get<std::string>()).status == 200);
  CHECK(rest.CallAs(next, "GET", "cluster/status").status == 401);
  CHECK(rest.Call("GET", "admin-tokens/ci").status == 404);
  CHECK(rest.Call("POST", "admin-tokens", R"({"name":"ci","role":"viewer"})").status == 201);
  const AnyJson log = AnyJson::parse(rest.Call("GET", "audit/log").body);
  CHECK(log["entries"][1]["action"] == "revoke");
}

TEST_CASE("what a token may not be is refused by name") {
  const Rest rest;
  const auto param = [&](const std::string& body) {
    const HttpAnswer answer = rest.Call("POST", "admin-tokens", body);
    CHECK(answer.status == 400);
    return AnyJson::parse(answer.body)["error"]["param"].get<std::string>();
  };
  CHECK(param(R"({"role":"admin"})") == "name");
  CHECK(param(R"({"name":"token","role":"admin"})") == "name");
  CHECK(param(R"({"name":"x","role":"king"})") == "role");
  CHECK(param(R"({"name":"x","role":"team"})") == "user_path");
  CHECK(param(R"({"name":"x","role":"viewer","user_path":"/a"})") == "user_path");
  CHECK(param(R"({"name":"x","role":"viewer","expires_at":"2001-01-01T00:00:00Z"})") == "expires_at");
}

// Returns the header line with the cookie, or "" if the sign-in fails.
std::string SessionOf(const Rest& rest, const std::string& token, const std::string& headers = "") {
  const HttpAnswer answer = Http(rest.port(), "POST", "/admin/api/v1/session",
                                 headers + "Content-Type: application/json\r\n", R"({"token":")" + token + R"("})");
  const size_t at = answer.head.find("aurora_session=");
  return answer.status == 200 ? "Cookie: " + answer.head.substr(at, answer.head.find(';', at) - at) + "\r\n" : "";
}

TEST_CASE("a session ends when the secret with which it began does") {
  Rest rest;
  const auto rotate = [&rest](int overlap_s) -> std::string {
    const std::string body = AnyJson{{"overlap_seconds", overlap_s}}.dump();
    return AnyJson::parse(rest.Call("POST", "admin-tokens/ci/rotate", body).body).at("value");
  };

  const std::string first = SessionOf(rest, rest.backend().NewToken("ci", "admin"));
  REQUIRE(rest.Anonymous(first).status == 200);
  const std::string second_secret = rotate(0);
  CHECK(rest.Anonymous(first).status == 401);

  const std::string third = SessionOf(rest, rotate(60));
  const std::string begun_in_overlap = SessionOf(rest, second_secret);
  CHECK(rest.Anonymous(begun_in_overlap).status == 200);
  rest.backend().now_ms += 60'000;
  CHECK(rest.Anonymous(begun_in_overlap).status == 401);
  CHECK(rest.Anonymous(third).status == 200);
}

TEST_CASE("a guessable master key and its sessions work only from loopback, and admin tokens from anywhere") {
  const std::string master_key(GENERATE(std::string_view("sk-1234"), testing::kMasterKey));
  const std::string remote =
      GENERATE(as<std::string>{}, "X-Forwarded-For: 192.0.2.1\r\n", "X-Forwarded-For: 192.0.2.1, 127.0.0.1\r\n",
               "X-Forwarded-For: 2001:db8::1\r\nX-Aurora-From-Loopback: 1\r\n");
  Rest rest(master_key);
  const int from_network = master_key == "sk-1234" ? 403 : 200;

  for (const std::string& proof : {"Authorization: Bearer " + master_key + "\r\n", SessionOf(rest, master_key)}) {
    CHECK(rest.Anonymous(proof).status == 200);
    CHECK(rest.Anonymous(proof + "X-Forwarded-For: ::1\r\n").status == 200);
    CHECK(rest.Anonymous(proof + remote).status == from_network);
  }
  CHECK(SessionOf(rest, master_key, remote).empty() == (from_network == 403));

  const std::string token = rest.backend().NewToken("ci", "admin");
  CHECK(rest.Anonymous("Authorization: Bearer " + token + "\r\n" + remote).status == 200);
  CHECK(rest.Anonymous(SessionOf(rest, token, remote) + remote).status == 200);
}

TEST_CASE("a session belongs to the token that signed in, and ends when that is revoked or expires") {
  Rest rest;
  const std::string session = "/admin/api/v1/session";
  const std::string json = "Content-Type: application/json\r\n";
  const auto sign_in = [&](const std::string& token) {
    const HttpAnswer answer = Http(rest.port(), "POST", session, json, R"({"token":")" + token + R"("})");
    REQUIRE(answer.status == 200);
    const size_t at = answer.head.find("Set-Cookie: ") + 12;
    const AnyJson body = AnyJson::parse(answer.body);
    return std::pair("Cookie: " + answer.head.substr(at, answer.head.find(';', at) - at) + "\r\n", body);
  };
  const auto [eyes, seen] = sign_in(rest.backend().NewToken("eyes", "viewer"));
  CHECK(seen["name"] == "eyes");
  CHECK(seen["role"] == "viewer");
  CHECK(seen["rights"] == AnyJson({"read"}));
  const std::string keys = "/admin/api/v1/auth-keys";
  CHECK(Http(rest.port(), "GET", keys, eyes).status == 200);
  const std::string csrf = "X-Aurora-Csrf: " + seen["csrf_token"].get<std::string>() + "\r\n";
  const HttpAnswer refused = Http(rest.port(), "POST", keys, eyes + csrf + json, R"({"name":"k"})");
  CHECK(refused.status == 403);
  CHECK(refused.body.find("needs the permission \\\"write\\\"") != std::string::npos);
  CHECK(rest.Call("DELETE", "admin-tokens/eyes").status == 200);
  CHECK(Http(rest.port(), "GET", keys, eyes).status == 401);
  CHECK(AnyJson::parse(Http(rest.port(), "GET", session, eyes).body)["signed_in"] == false);

  const auto [brief, told] = sign_in(rest.backend().NewToken("brief", "viewer", "", kNowMs / 1000 + 100));
  CHECK(told["expires_at"] == "2023-11-14T22:15:00Z");
  rest.backend().now_ms += 100'000;
  CHECK(Http(rest.port(), "GET", keys, brief).status == 401);
}

TEST_CASE("a caller with a token is told whose it is") {
  Rest rest;
  const AnyJson team = AnyJson::parse(rest.CallAs(rest.backend().NewToken("a", "team", "/a"), "GET", "session").body);
  CHECK(team["signed_in"] == false);
  CHECK(team["name"] == "a");
  CHECK(team["user_path"] == "/a");
  const AnyJson master = AnyJson::parse(rest.Call("GET", "session").body);
  CHECK(master["role"] == "admin");
  CHECK(master["rights"] == AnyJson({"read", "operate", "write", "access"}));
  CHECK(rest.CallAs("sk_adm_guess", "GET", "session").status == 401);
}

}  // namespace
}  // namespace aurora::admin
