// Which restrictions a team's administrator may lift.
#include <future>
#include <string>

#include "controlplane/admin/handlers/access/serve.h"
#include "shared/protojson/protojson.h"
#include "tests/controlplane/admin/handlers/face_fixture.h"

namespace aurora::admin {
namespace {

const Caller kAdministrator{"token"};
const Caller kOuterTeam{.actor = "eng", .role = "team", .user_path = "/eng"};
const Caller kInnerTeam{.actor = "search", .role = "team", .user_path = "/eng/search"};

// Each write returns "ok", or the field that its error names.
class TeamWrites : testing::Backend {
 public:
  TeamWrites() {
    v1::CreateAuthKeyRequest request;
    REQUIRE(
        protojson::FromJsonText(R"({"id":"k","name":"k","user_path":"/eng/search"})", request.mutable_auth_key()).ok());
    REQUIRE(Write<v1::CreateAuthKeyResponse>(kInnerTeam, request) == "ok");
  }
  ~TeamWrites() { End(); }

  std::string EditKey(const Caller& caller, const std::string& field, const std::string& value) {
    v1::UpdateAuthKeyRequest request;
    REQUIRE(protojson::FromJsonText(R"({"id":"k",")" + field + "\":" + value + "}", request.mutable_auth_key()).ok());
    request.add_update_fields(field);
    return Write<v1::UpdateAuthKeyResponse>(caller, request);
  }

  std::string Put(const Caller& caller, const std::string& kind, const std::string& entity) {
    v1::PutEntityRequest request;
    request.set_kind(kind);
    request.set_entity(entity);
    return Write<v1::PutEntityResponse>(caller, request);
  }

  bool Deletes(const Caller& caller, const std::string& kind, const std::string& name) {
    v1::DeleteEntityRequest request;
    request.set_kind(kind);
    request.set_name(name);
    request.set_disable_keys(kind == "Team");
    return Write<v1::DeleteEntityResponse>(caller, request) == "ok";
  }

 private:
  template <class Response, class Request>
  std::string Write(const Caller& caller, const Request& request) {
    std::promise<absl::Status> done;
    Serve(handlers(), caller, request,
          Reply<Response>([&done](const absl::StatusOr<Response>& response) { done.set_value(response.status()); }));
    const absl::Status status = done.get_future().get();
    CAPTURE(status.ToString());
    REQUIRE((status.ok() || absl::IsPermissionDenied(status)));

    const std::string message(status.message());
    const size_t colon = message.find(": a team");
    const size_t start = message.rfind(' ', colon) + 1;
    return status.ok() ? "ok" : message.substr(start, colon - start);
  }
};

struct Restriction {
  std::string field;
  std::string none;
  std::string loose;
  std::string tight;
  std::string tighter;
};

const std::vector<Restriction> kRestrictions = {
    {"allowed_providers", "null", R"(["a","b","c"])", R"(["a","b"])", R"(["a"])"},
    {"allowed_models", "null", R"(["gpt-*"])", R"(["gpt-4*"])", R"(["openai/gpt-4o"])"},
    {"denied_models", "[]", R"(["o1-pro"])", R"(["o1*"])", R"(["o*","gpt-4o"])"},
    {"expires_at", "null", R"("2093-01-01T00:00:00Z")", R"("2092-01-01T00:00:00Z")", R"("2091-01-01T00:00:00Z")"},
    {"rate_limits", "null", R"({"requests_per_minute":9})", R"({"requests_per_minute":5})",
     R"({"requests_per_minute":5,"tokens_per_day":5})"},
};

TEST_CASE("a team can tighten what an administrator has set on its key, and return to it, but not go beyond it") {
  const auto [field, none, loose, tight, tighter] = GENERATE(from_range(kRestrictions));
  const Caller& above = GENERATE(kAdministrator, kOuterTeam);
  TeamWrites writes;
  REQUIRE(writes.EditKey(above, field, tight) == "ok");

  CHECK(writes.EditKey(kInnerTeam, field, none) == field);
  CHECK(writes.EditKey(kInnerTeam, field, loose) == field);
  CHECK(writes.EditKey(kInnerTeam, field, tighter) == "ok");
  CHECK(writes.EditKey(kInnerTeam, field, none) == field);
  CHECK(writes.EditKey(kInnerTeam, field, tight) == "ok");
  CHECK(writes.EditKey(kInnerTeam, field, loose) == field);
  CHECK(writes.EditKey(above, field, none) == "ok");
}

TEST_CASE("a team lifts what it has set itself, until another administrator changes that field") {
  const auto [field, none, loose, tight, tighter] = GENERATE(from_range(kRestrictions));
  TeamWrites writes;
  REQUIRE(writes.EditKey(kInnerTeam, field, tight) == "ok");
  REQUIRE(writes.EditKey(kAdministrator, "description", R"("reviewed")") == "ok");
  REQUIRE(writes.EditKey(kOuterTeam, "description", R"("seen")") == "ok");
  CHECK(writes.EditKey(kInnerTeam, field, none) == "ok");

  REQUIRE(writes.EditKey(kInnerTeam, field, tight) == "ok");
  CHECK(writes.EditKey(kOuterTeam, field, none) == "ok");

  REQUIRE(writes.EditKey(kInnerTeam, field, tight) == "ok");
  REQUIRE(writes.EditKey(kAdministrator, field, loose) == "ok");
  CHECK(writes.EditKey(kInnerTeam, field, none) == field);
}

TEST_CASE("a team enables only a key that no other administrator has disabled") {
  TeamWrites writes;
  REQUIRE(writes.EditKey(kInnerTeam, "enabled", "false") == "ok");
  REQUIRE(writes.EditKey(kInnerTeam, "description", R"("paused")") == "ok");
  CHECK(writes.EditKey(kInnerTeam, "enabled", "true") == "ok");

  const std::vector<Caller> order =
      GENERATE(std::vector{kAdministrator}, std::vector{kOuterTeam}, std::vector{kAdministrator, kInnerTeam},
               std::vector{kInnerTeam, kAdministrator});
  for (const Caller& caller : order) {
    REQUIRE(writes.EditKey(caller, "enabled", "false") == "ok");
  }
  CHECK(writes.EditKey(kInnerTeam, "enabled", "true") == "enabled");
  CHECK(writes.EditKey(kAdministrator, "enabled", "true") == "ok");
}

TEST_CASE("a team neither raises nor deletes the budget that an administrator has given its key") {
  TeamWrites writes;
  const auto budget = [](int usd) {
    return R"({"scope":"key:k","period":"month","limit_usd":)" + std::to_string(usd) + "}";
  };
  const std::string credit = R"({"scope":"key:k","name":"more","amount_usd":9,"reason":"launch"})";
  REQUIRE(writes.Put(kInnerTeam, "Budget", budget(5)) == "ok");
  CHECK(writes.Put(kInnerTeam, "Budget", budget(50)) == "ok");
  CHECK(writes.Put(kInnerTeam, "Credit", credit) == "ok");
  CHECK(writes.Deletes(kInnerTeam, "Credit", "key:k@more"));
  CHECK(writes.Deletes(kInnerTeam, "Budget", "key:k@month"));

  REQUIRE(writes.Put(kAdministrator, "Budget", budget(10)) == "ok");
  CHECK(writes.Put(kInnerTeam, "Budget", budget(11)) == "limit_usd");
  CHECK(writes.Put(kInnerTeam, "Budget", budget(5)) == "ok");
  CHECK(writes.Put(kInnerTeam, "Budget", budget(10)) == "ok");
  CHECK(writes.Put(kInnerTeam, "Credit", credit) == "amount_usd");
  CHECK_FALSE(writes.Deletes(kInnerTeam, "Budget", "key:k@month"));
}

TEST_CASE("a team only narrows its own model rules, and lifts only those of a subteam that it has set") {
  TeamWrites writes;
  const auto team = [](const std::string& path, const std::string& models) {
    return R"({"path":")" + path + R"(","allowed_models":)" + models + "}";
  };
  REQUIRE(writes.Put(kAdministrator, "Team", team("/eng", R"(["a","b"])")) == "ok");
  CHECK(writes.Put(kOuterTeam, "Team", team("/eng", "null")) == "allowed_models");
  CHECK(writes.Put(kOuterTeam, "Team", team("/eng", R"(["a"])")) == "ok");
  CHECK(writes.Put(kOuterTeam, "Team", team("/eng", R"(["a","b"])")) == "allowed_models");

  REQUIRE(writes.Put(kOuterTeam, "Team", team("/eng/search", R"(["a"])")) == "ok");
  CHECK(writes.Put(kInnerTeam, "Team", team("/eng/search", "null")) == "allowed_models");
  CHECK(writes.Deletes(kOuterTeam, "Team", "/eng/search"));

  REQUIRE(writes.Put(kAdministrator, "Team", team("/eng/search", R"(["a"])")) == "ok");
  CHECK(writes.Put(kOuterTeam, "Team", team("/eng/search", "null")) == "allowed_models");
  CHECK_FALSE(writes.Deletes(kOuterTeam, "Team", "/eng/search"));
}

}  // namespace
}  // namespace aurora::admin
