// What a team's token may read and write: only what lies at or below its user path.
#include <algorithm>
#include <future>

#include <nlohmann/json.hpp>

#include "controlplane/admin/handlers/access/key_lookup.h"
#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/policy/kinds/loosening.h"
#include "controlplane/policy/kinds/resolve.h"
#include "shared/schema/kinds.h"
#include "shared/schema/traffic_db.h"
#include "tests/controlplane/admin/handlers/face_fixture.h"

namespace aurora::admin {
namespace {

struct OwnBackend : testing::Backend {
  using Backend::Backend;
  ~OwnBackend() { End(); }
};

const Caller kTeamA{.actor = "a", .role = "team", .user_path = "/a"};
const Caller kMaster{"token"};

template <class Response, class Request>
absl::StatusOr<Response> CallAs(OwnBackend& backend, const Caller& caller, const Request& request) {
  std::promise<absl::StatusOr<Response>> answer;
  Serve(backend.handlers(), caller, request,
        Reply<Response>([&](absl::StatusOr<Response> r) { answer.set_value(std::move(r)); }));
  return answer.get_future().get();
}

absl::Status MakeKey(OwnBackend& backend, const Caller& caller, const std::string& id, const std::string& path,
                     const std::string& name = "") {
  v1::CreateAuthKeyRequest request;
  request.mutable_auth_key()->set_id(id);
  request.mutable_auth_key()->set_name(name.empty() ? id : name);
  request.mutable_auth_key()->set_user_path(path);
  return CallAs<v1::CreateAuthKeyResponse>(backend, caller, request).status();
}

absl::Status PutLimit(OwnBackend& backend, const Caller& caller, const std::string& kind, const std::string& entity) {
  v1::PutEntityRequest request;
  request.set_kind(kind);
  request.set_entity(entity);
  return CallAs<v1::PutEntityResponse>(backend, caller, request).status();
}

std::vector<std::string> KeysOf(OwnBackend& backend, const Caller& caller) {
  const auto answer = CallAs<v1::ListAuthKeysResponse>(backend, caller, v1::ListAuthKeysRequest());
  REQUIRE(answer.ok());
  std::vector<std::string> out;
  for (const v1::AuthKey& key : answer->auth_keys()) {
    out.push_back(key.id());
  }
  return out;
}

TEST_CASE("a team sees and changes the keys at or below its path, and no others") {
  OwnBackend backend;
  REQUIRE(MakeKey(backend, kMaster, "a1", "/a/x").ok());
  REQUIRE(MakeKey(backend, kMaster, "b1", "/b").ok());
  REQUIRE(MakeKey(backend, kMaster, "free", "").ok());
  CHECK(MakeKey(backend, kTeamA, "a2", "").ok());
  CHECK(absl::IsPermissionDenied(MakeKey(backend, kTeamA, "a3", "/ab")));
  CHECK(KeysOf(backend, kTeamA) == std::vector<std::string>{"a1", "a2"});
  CHECK(KeysOf(backend, kMaster).size() == 4);

  v1::GetAuthKeyRequest get;
  get.set_id("b1");
  CHECK(absl::IsNotFound(CallAs<v1::GetAuthKeyResponse>(backend, kTeamA, get).status()));
  v1::RotateAuthKeyRequest rotate;
  rotate.set_id("b1");
  CHECK(absl::IsNotFound(CallAs<v1::RotateAuthKeyResponse>(backend, kTeamA, rotate).status()));
  v1::DeleteAuthKeyRequest remove;
  remove.set_id("free");
  CHECK(absl::IsNotFound(CallAs<v1::DeleteAuthKeyResponse>(backend, kTeamA, remove).status()));
  v1::DeactivateAuthKeyRequest end;
  end.set_id("b1");
  CHECK(absl::IsNotFound(CallAs<v1::DeactivateAuthKeyResponse>(backend, kTeamA, end).status()));

  v1::UpdateAuthKeyRequest move;
  move.mutable_auth_key()->set_id("a1");
  move.mutable_auth_key()->set_user_path("/b");
  move.add_update_fields("user_path");
  CHECK(absl::IsPermissionDenied(CallAs<v1::UpdateAuthKeyResponse>(backend, kTeamA, move).status()));
  move.mutable_auth_key()->set_user_path("/a/y");
  CHECK(CallAs<v1::UpdateAuthKeyResponse>(backend, kTeamA, move).ok());
  rotate.set_id("a1");
  CHECK(CallAs<v1::RotateAuthKeyResponse>(backend, kTeamA, rotate).ok());
}

TEST_CASE("a team sets limits below its path and for its keys, and can only tighten those of the path itself") {
  OwnBackend backend;
  REQUIRE(MakeKey(backend, kMaster, "a1", "/a").ok());
  REQUIRE(MakeKey(backend, kMaster, "b1", "/b").ok());
  const auto budget = [&](const Caller& caller, const std::string& scope, int usd, const std::string& more = "") {
    return PutLimit(backend, caller, "Budget",
                    R"({"scope":")" + scope + R"(","period":"month","limit_usd":)" + std::to_string(usd) + more + "}");
  };
  CHECK(budget(kTeamA, "path:/a/x", 5).ok());
  CHECK(budget(kTeamA, "path:/a/x", 500).ok());
  CHECK(budget(kTeamA, "key:a1", 5).ok());
  CHECK(absl::IsPermissionDenied(budget(kTeamA, "key:b1", 5)));
  CHECK(absl::IsPermissionDenied(budget(kTeamA, "path:/b", 5)));
  CHECK(absl::IsPermissionDenied(budget(kTeamA, "path:/", 5)));
  REQUIRE(budget(kMaster, "path:/a", 100).ok());
  REQUIRE(budget(kMaster, "path:/b", 100).ok());
  CHECK(budget(kTeamA, "path:/a", 50).ok());
  CHECK(absl::IsPermissionDenied(budget(kTeamA, "path:/a", 60)));
  CHECK(absl::IsPermissionDenied(budget(kTeamA, "path:/a", 50, R"(,"enabled":false)")));
  v1::DeleteEntityRequest remove;
  remove.set_kind("Budget");
  remove.set_name("path:/a@month");
  CHECK(absl::IsPermissionDenied(CallAs<v1::DeleteEntityResponse>(backend, kTeamA, remove).status()));
  remove.set_name("path:/a/x@month");
  CHECK(CallAs<v1::DeleteEntityResponse>(backend, kTeamA, remove).ok());

  v1::ListEntitiesRequest list;
  list.set_kind("Budget");
  const auto seen = CallAs<v1::ListEntitiesResponse>(backend, kTeamA, list);
  REQUIRE(seen.ok());
  CHECK(seen->entities_size() == 2);  // key:a1 and path:/a

  REQUIRE(PutLimit(backend, kMaster, "RateLimit", R"({"scope":"path:/a","requests_per_minute":10})").ok());
  CHECK(PutLimit(backend, kTeamA, "RateLimit", R"({"scope":"path:/a","requests_per_minute":5})").ok());
  CHECK(
      absl::IsPermissionDenied(PutLimit(backend, kTeamA, "RateLimit", R"({"scope":"path:/a","tokens_per_minute":5})")));
}

TEST_CASE("the same bounds hold for files, of which a team applies only keys and limits") {
  OwnBackend backend;
  REQUIRE(MakeKey(backend, kMaster, "b1", "/b").ok());
  const auto apply = [&](const std::string& kind, const std::string& name, const std::string& spec,
                         const std::string& owner = "") {
    v1::ApplyRequest request;
    v1::ApplyDocument* const document = request.add_documents();
    document->set_kind(kind);
    document->set_name(name);
    document->set_spec(spec);
    request.set_owner(owner);
    return CallAs<v1::ApplyResponse>(backend, kTeamA, request).status();
  };
  CHECK(apply("AuthKey", "a1", R"({"user_path":"/a"})").ok());
  CHECK(absl::IsPermissionDenied(apply("AuthKey", "a2", R"({"user_path":"/b"})")));
  CHECK(absl::IsNotFound(apply("AuthKey", "b1", R"({"user_path":"/a"})")));
  CHECK(absl::IsPermissionDenied(apply("Alias", "fast", R"({"targets":[{"model":"m"}]})")));
  CHECK(apply("Lamp", "desk", "{}").message() ==
        R"(the role team has no access to "Lamp", only to keys, budgets, rate limits, model budgets, credits, )"
        "session caps and teams; ask an administrator");
  CHECK(absl::IsPermissionDenied(apply("AuthKey", "a1", R"({"user_path":"/a"})", "team-a")));
  CHECK(apply("RateLimit", "path:/a/x", R"({"requests_per_minute":5})").ok());
}

TEST_CASE("a team asks only about its own usage") {
  OwnBackend backend;
  v1::GetUsageSummaryRequest summary;
  CHECK_FALSE(absl::IsPermissionDenied(CallAs<v1::GetUsageSummaryResponse>(backend, kTeamA, summary).status()));
  summary.mutable_filter()->set_user_path("/b");
  CHECK(absl::IsPermissionDenied(CallAs<v1::GetUsageSummaryResponse>(backend, kTeamA, summary).status()));
  v1::ListUsageRequest log;
  log.mutable_filter()->set_user_path("/");
  CHECK(absl::IsPermissionDenied(CallAs<v1::ListUsageResponse>(backend, kTeamA, log).status()));
  v1::UsageFilter filter;
  CHECK(team::BoundFilter(kTeamA, &filter).ok());
  CHECK(filter.user_path() == "/a");
}

TEST_CASE("an ambiguous key is an error that lists the candidates which the caller may see") {
  OwnBackend backend;
  REQUIRE(MakeKey(backend, kMaster, "a1", "/a", "prod").ok());
  REQUIRE(MakeKey(backend, kMaster, "prod", "/b", "of b").ok());
  constexpr std::string_view kError = R"-(auth_key: 2 keys have the name or id "prod"; write id:a1 (name "prod", )-"
                                      R"-(user path /a) or id:prod (name "of b", user path /b))-";
  v1::ExplainRequest explain;
  explain.set_auth_key("prod");
  CHECK(Std(CallAs<v1::ExplainResponse>(backend, kMaster, explain).status().message()) == kError);
  v1::ListLimitsRequest limits;
  limits.set_auth_key("prod");
  CHECK(Std(CallAs<v1::ListLimitsResponse>(backend, kMaster, limits).status().message()) == kError);
  const auto found = [&](const Caller& caller, const std::string& text) {
    std::promise<std::string> id;
    FindKeyId(backend.store(), caller, text,
              [&](const absl::StatusOr<std::string>& key) { id.set_value(key.value_or("error")); });
    return id.get_future().get();
  };
  CHECK(found(kMaster, "id:prod") == "prod");
  CHECK(found(kMaster, "of b") == "prod");
  CHECK(found(kMaster, "id:of b") == "error");
  CHECK(found(kTeamA, "prod") == "a1");
  CHECK(found(kTeamA, "id:prod") == "error");
}

TEST_CASE("a team cannot give a key a name or id that the settings of JSON web tokens refer to") {
  config::Jwt jwt;
  jwt.audiences = {"aurora"};
  jwt.keys = {"search=search", "a=ours"};
  jwt.default_key = "everybody";
  OwnBackend backend(kinds::All(), jwt);
  REQUIRE(MakeKey(backend, kMaster, "b1", "/b", "search").ok());
  REQUIRE(MakeKey(backend, kMaster, "a1", "/a", "ours").ok());
  CHECK(absl::IsPermissionDenied(MakeKey(backend, kTeamA, "a2", "/a", "search")));
  CHECK(absl::IsPermissionDenied(MakeKey(backend, kTeamA, "search", "/a", "harmless")));
  CHECK(absl::IsPermissionDenied(MakeKey(backend, kTeamA, "a2", "/a", "everybody")));  // which no key has yet

  v1::UpdateAuthKeyRequest update;
  update.mutable_auth_key()->set_id("a1");
  update.mutable_auth_key()->set_description("a key that has such a name can be edited");
  update.add_update_fields("description");
  CHECK(CallAs<v1::UpdateAuthKeyResponse>(backend, kTeamA, update).ok());
  update.mutable_auth_key()->set_name("search");
  update.add_update_fields("name");
  CHECK(absl::IsPermissionDenied(CallAs<v1::UpdateAuthKeyResponse>(backend, kTeamA, update).status()));

  v1::ApplyRequest apply;
  v1::ApplyDocument* const document = apply.add_documents();
  document->set_kind("AuthKey");
  document->set_name("a3");
  document->set_spec(R"({"name":"search","user_path":"/a"})");
  CHECK(absl::IsPermissionDenied(CallAs<v1::ApplyResponse>(backend, kTeamA, apply).status()));

  REQUIRE(CallAs<v1::UpdateAuthKeyResponse>(backend, kMaster, update).ok());
  const auto status = CallAs<v1::GetNodeStatusResponse>(backend, kMaster, v1::GetNodeStatusRequest());
  REQUIRE(status.ok());
  CHECK(std::any_of(status->warnings().begin(), status->warnings().end(), [](const std::string& warning) {
    return warning.starts_with("server.jwt.keys: search=search: 2 keys have this name or id, such as a1 and b1");
  }));
}

TEST_CASE("logged texts belong to their own usage row, whoever else sends the same request id") {
  OwnBackend backend;
  auto db = schema::OpenTrafficForWrite(backend.dir().Path("traffic.db"));
  REQUIRE(db.ok());
  int rows = 0;
  const auto log = [&](const std::string& id, const std::string& path, int start, const std::string& prompt) {
    const std::string both = "'" + id + "', " + std::to_string(start);
    REQUIRE(db->Execute("INSERT INTO usage_row (id, request_id, started_at_us, auth_key_id, user_path) VALUES (" +
                        std::to_string(1000 + ++rows) + ", " + both + ", '" + path + "', '" + path + "')")
                .ok());
    if (!prompt.empty()) {
      REQUIRE(db->Execute("INSERT INTO request_text (request_id, at_us, auth_key_id, bytes, request, answer) VALUES (" +
                          both + ", '" + path + "', 1, '" + prompt + "', '')")
                  .ok());
    }
  };
  const auto seen = [&](const Caller& caller, const std::string& id) -> std::string {
    v1::ExplainRequest request;
    request.set_request_id(id);
    request.set_auth_key("path:/b");  // only nodes may say this
    const auto answer = CallAs<v1::ExplainResponse>(backend, caller, request);
    return answer.ok() ? answer->user_path() + " " + answer->request_text() : "none";
  };
  log("job-1", "/b", 10, "of b");
  CHECK(seen(kTeamA, "job-1") == "none");
  log("job-1", "/a", 20, "");
  CHECK(seen(kTeamA, "job-1") == "/a ");
  CHECK(seen(kMaster, "job-1") == "/a ");

  log("job-2", "/a/x", 30, "of a");
  log("job-2", "/b", 40, "of b");
  CHECK(seen(kTeamA, "job-2") == "/a/x of a");
  CHECK(seen(kMaster, "job-2") == "/b of b");

  log("job-3", "/b", 50, "of b");  // in the same microsecond
  log("job-3", "/a", 50, "");
  CHECK(seen(kTeamA, "job-3") == "/a ");
  REQUIRE(db->Execute("DELETE FROM usage_row WHERE request_id = 'job-3' AND user_path = '/b'").ok());
  CHECK(seen(kTeamA, "job-3") == "/a ");
  log("job-4", "/b", 60, "of b");
  log("job-4", "/a", 60, "of a");
  CHECK(seen(kTeamA, "job-4") == "/a of a");

  REQUIRE(db->Execute("UPDATE request_text SET auth_key_id = NULL").ok());  // as an older version writes them
  CHECK(seen(kTeamA, "job-3") == "/a ");
  CHECK(seen(kMaster, "job-4") == "/a ");
  CHECK(seen(kMaster, "job-2") == "/b of b");
  REQUIRE(db->Execute("ALTER TABLE request_text DROP COLUMN auth_key_id").ok());
  REQUIRE(schema::OpenTrafficForWrite(backend.dir().Path("traffic.db")).ok());  // adds the column again
  CHECK(seen(kMaster, "job-2") == "/b of b");
}

TEST_CASE("every field that a team may write has a decision, and a field without one cannot change") {
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (info.team != schema::TeamAccess::kDenied) {
      const auto* const spec = info.names.kind == schema::kAuthKey
                                   ? v1::AuthKeySpec::descriptor()
                                   : kinds::Find(kinds::All(), info.names.kind)->prototype()->GetDescriptor();
      CHECK_THAT(kinds::UndecidedFields(*spec), Catch::Equals(std::vector<std::string>()));
    }
  }
  v1::McpPin pin;
  pin.set_tool("t");
  CHECK(kinds::UndecidedFields(*v1::McpPin::descriptor()).size() == 2);
  CHECK(kinds::LoosenedField(pin, pin).empty());
  CHECK(kinds::LoosenedField(pin, v1::McpPin()) == "tool");
}

TEST_CASE("a team can move each field of its own limit, or of the default that it replaces, in one direction only") {
  struct Change {
    std::string kind;
    std::string field;
    nlohmann::json tight;
    nlohmann::json loose;  // null: absent
  };
  std::vector<Change> changes = {{"Budget", "limit_usd", 1, 2},        {"Budget", "reject_unpriced", true, nullptr},
                                 {"Budget", "alert_percent", 90, 0},   {"Budget", "alert_percent", 79, nullptr},
                                 {"Budget", "enabled", true, false},   {"Budget", "alert_percent", nullptr, 81},
                                 {"RateLimit", "enabled", true, false}};
  for (const char* field :
       {"requests_per_minute", "requests_per_day", "tokens_per_minute", "tokens_per_day", "concurrent_requests"}) {
    changes.push_back({"RateLimit", field, 1, 2});
    changes.push_back({"RateLimit", field, 1, nullptr});
  }
  OwnBackend backend;
  const std::string granted = GENERATE("/a", "/*");
  std::string parent = "/p";
  for (const Change& change : changes) {
    CAPTURE(change.kind, change.field, granted);
    parent += 'p';
    const Caller team{.actor = "a", .role = "team", .user_path = parent + "/a"};
    const auto put = [&](const Caller& caller, const std::string& path, const nlohmann::json& value) {
      auto entity = nlohmann::json::parse(change.kind == "Budget" ? R"({"period":"day","limit_usd":5})"
                                                                  : R"({"requests_per_day":5,"tokens_per_day":5})");
      entity.merge_patch({{"scope", "path:" + path}, {change.field, value}});
      return PutLimit(backend, caller, change.kind, entity.dump());
    };
    REQUIRE(put(kMaster, parent + granted, change.tight).ok());
    CHECK_THAT(std::string(put(team, team.user_path, change.loose).message()),
               Catch::StartsWith(change.field + ": a team can tighten"));
    REQUIRE(put(kMaster, parent + granted, change.loose).ok());
    CHECK(put(team, team.user_path, change.tight).ok());
  }
}

TEST_CASE("the administrator of two teams manages both, loosens neither, and sees no third") {
  OwnBackend backend;
  const Caller both{.actor = "oidc d", .role = "team", .user_path = "/a\n/b"};
  REQUIRE(MakeKey(backend, kMaster, "c1", "/c").ok());
  CHECK(MakeKey(backend, both, "a1", "").ok());
  CHECK(MakeKey(backend, both, "b1", "/b/x").ok());
  CHECK_THAT(std::string(MakeKey(backend, both, "c2", "/c").message()), Catch::Contains("is outside /a, /b,"));
  CHECK(KeysOf(backend, both) == std::vector<std::string>{"a1", "b1"});
  CHECK(KeysOf(backend, kTeamA) == std::vector<std::string>{"a1"});
  CHECK(PutLimit(backend, both, "RateLimit", R"({"scope":"path:/b","requests_per_day":5})").ok());
  CHECK(absl::IsPermissionDenied(PutLimit(backend, both, "RateLimit", R"({"scope":"path:/b","requests_per_day":6})")));
  const auto bounded = [&both](const std::string& path) {
    v1::UsageFilter filter;
    filter.set_user_path(path);
    return team::BoundFilter(both, &filter).ok() ? filter.user_path() : "denied";
  };
  CHECK(bounded("") == "/a\n/b");
  CHECK(bounded("/b") == "/b");
  CHECK(bounded("/") == "denied");
  CHECK(bounded("/a/x\n/c") == "denied");
}

}  // namespace
}  // namespace aurora::admin
