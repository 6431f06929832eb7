// Who sends a request: people, sessions, clients of clouds, own credentials, self-service, and later policies.
#include <string>

#include "dataplane/base/types/key_usage.h"
#include "tests/dataplane/proxy/exchange/rig.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr char kMessages[] = R"({"anthropic_version":"bedrock-2023-05-31","max_tokens":5,"messages":[]})";

TEST_CASE("the key's header names the person, before the body does, and reaches no provider") {
  Rig rig;
  rig.key.person_header = "x-user";
  rig.provider("east").forward_headers = {"x-*"};
  REQUIRE(rig.Try(Chat("chat", R"("user":"bob",)")) == "east");
  CHECK(rig.record().user_path.view() == "/team");

  rig.key.person_from_body = true;
  REQUIRE(rig.Try(Chat("chat", R"("user":"bob",)", "X-User: Ann\r\n")) == "east");
  CHECK((rig.record().user_path.view() == "/team/ann" && rig.record().names_person));
  CHECK(!Has(rig.Sent(), "Ann"));
  CHECK(rig.Try(Chat("chat", "", "x-user: ann\r\nx-user: bob\r\n")) == "400 invalid_person");
  CHECK(rig.Try(Chat("chat", R"("user":")" + std::string(16385, 'a') + "\",")) == "400 invalid_person");
}

TEST_CASE("each place at which a body names its end user makes a person, whom a block rejects") {
  for (const std::string& request :
       {Chat("chat", R"("user":"ann",)"), Chat("chat", R"("safety_identifier":"ann",)"),
        Chat("chat", "", "anthropic-user-profile-id: ann\r\n"),
        Post("/v1/messages", R"({"model":"claude","metadata":{"user_id":"ann"}})"),
        Post("/p/east/v1/chat/completions", R"({"model":"small","user":"ann"})"),
        Post("/v1/videos", R"({"model":"chat","user":"ann"})"),
        PostForm("/v1/images/edits", FormPart("model", "chat") + FormPart("user", "ann")),
        PostForm("/v1/images/edits", FormPart("model", "chat") + FormPart("safety_identifier", "ann"))}) {
    CAPTURE(request);
    Rig rig;
    rig.key.person_from_body = true;
    rig.Try(request);
    CHECK((rig.record().user_path.view() == "/team/ann" && !rig.exchange->finished()));
    rig.Block("ann");
    CHECK(rig.Try(request) == "403 person_blocked");
  }
}

TEST_CASE("the first end user of a body is the person, a block of any rejects it, and a session is nobody") {
  Rig rig;
  rig.key.person_from_body = true;
  const std::string request = Chat("chat", R"("user":"ann","safety_identifier":"bob",)");
  CHECK(rig.Try(request) == "east");
  CHECK(rig.record().user_path.view() == "/team/ann");
  rig.Block("bob");
  CHECK(rig.Try(request) == "403 person_blocked");

  rig.Try(Post("/v1/messages", R"({"model":"claude","metadata":{"user_id":"user_1_session_2"}})"));
  CHECK(rig.record().user_path.view() == "/team");
  CHECK(rig.Try(Chat("chat", R"("metadata":{"user_id":"bob"},)")) == "east");
}

TEST_CASE("a block applies to the owner of a key, to a body that is arriving, and to a running stream") {
  Rig rig;
  SECTION("an owner") {
    rig.key.owner = "ann";
    rig.Block("ann");
    rig.key.owner_hash = rig.sign_outs.blocks.begin()->first;
    CHECK(rig.Try(Chat("chat")) == "403 person_blocked");
  }
  SECTION("a body") {
    const std::string members = GENERATE(R"("user":"ann",)", R"("user":"bob","safety_identifier":"ann",)");
    rig.key.person_from_body = true;
    const std::string request = Chat("chat", members);
    rig.Try(request.substr(0, request.size() - 5));
    rig.Block("ann");
    rig.ChangePolicy();
    CHECK(rig.SendMore(request.substr(request.size() - 5)) == "403 person_blocked");
  }
  SECTION("a stream, although neither its key nor the catalog has changed") {
    rig.key.person_header = "x-user";
    rig.Try(Chat("chat", kStreams, "x-user: ann\r\n"));
    rig.BeginStream();
    rig.Block("ann");
    auto latest = std::make_shared<model::Snapshot>(*rig.context.snapshot);
    latest->sign_outs = std::make_shared<const signin::SignOuts>(rig.sign_outs);
    rig.exchange->PolicyChanged(latest, rig.out);
    rig.Drain();
    CHECK(rig.Fate() == "200 person_blocked");
  }
}

TEST_CASE("what the owner of a key stores is theirs, and what an application stores for a person is the team's") {
  const bool has_owner = GENERATE(true, false);
  Rig rig;
  rig.key.person_header = "x-user";
  rig.key.owner = has_owner ? "ann" : "";
  rig.key.owner_hash = has_owner ? 1 : 0;
  rig.registry.Put({.provider = "east", .id = "file-of-ann", .owner = "/team/ann/", .models = {{"small", ""}}});
  const std::string named = has_owner ? "x-user: bob\r\n" : "x-user: ann\r\n";

  REQUIRE(rig.Try(Post("/v1/videos", R"({"model":"chat"})", named)) == "east");
  rig.Serve(200, R"({"id":"video_abc123"})");
  CHECK(rig.record().user_path.view() == "/team/ann");
  CHECK(rig.Row("video_abc123")->owner == (has_owner ? "/team/ann/" : "/team"));
  CHECK(rig.Try(Get("/v1/files/file-of-ann", named)) == (has_owner ? "east" : "404 object_not_found"));

  rig.key.denied_models = {"large"};
  const std::string batch = Post("/v1/batches", R"({"input_file_id":"file-of-ann"})", named);
  CHECK((rig.Try(batch) == "east") == has_owner);
}

TEST_CASE("the limits of a person apply to the requests for that person alone, also those for prices") {
  Rig rig;
  rig.key.person_from_body = true;
  model::CountedLimit budget = rig.MakeLimit(model::LimitUnit::kMicroUsd, 10'000);
  budget.reject_unpriced = rig.shared.reject_unpriced = true;
  rig.shared.by_path["/team/ann"] = {budget};
  for (const std::string user : {"ann", "bob"}) {
    rig.Try(Chat("chat", R"("user":")" + user + "\","));
    rig.Serve(200, kUsage);
  }
  CHECK(rig.Spent(budget) == 40);
  CHECK(rig.Try(Chat("east/new", R"("user":"ann",)")) == "403 model_not_priced");
  CHECK(rig.Try(Chat("east/new", R"("user":"bob",)")) == "east");
}

TEST_CASE("the rules of an alias see the person, the tags and the size of a request") {
  Rig rig;
  rig.key.person_from_body = true;
  rig.catalog->has_size_rules = true;
  for (const model::AliasCondition& condition :
       {model::AliasCondition{.user_path = "/team/ann", .tag = "", .text = "person"},
        model::AliasCondition{.user_path = "", .tag = "night", .text = "tag"},
        model::AliasCondition{.user_path = "", .tag = "", .above_input_tokens = 100, .text = "size"}}) {
    rig.catalog->aliases["chat"].rules.push_back(
        {.name = "chat", .targets = {{.model = "west/small"}}, .condition = condition});
  }
  CHECK(rig.Try(Chat("chat", R"("user":"bob",)", "x-aurora-tags: day\r\n")) == "east");
  CHECK(rig.Try(Chat("chat", R"("user":"ann",)")) == "west");
  CHECK(rig.Try(Chat("chat", "", "x-aurora-tags: night\r\n")) == "west");
  CHECK(rig.Try(Chat("chat", "", "x-litellm-tags: night\r\n")) == "west");
  CHECK(rig.Try(Chat("chat", R"("a":")" + std::string(1000, 'a') + "\",")) == "west");
}

TEST_CASE("a session is named by the header of its outermost cap, and a cap may require one before any filter runs") {
  Rig rig;
  for (const std::string name : {"x-claude-code-session-id", "session-id", "session_id", "X-Session-ID"}) {
    rig.Try(Chat("chat", "", name + ": one\r\n"));
    CHECK(rig.record().session.view() == "one");
  }

  model::SessionCap cap;
  cap.header = "x-inner";
  cap.required = true;
  cap.requests.max = cap.cost.max = 1000;
  rig.shared.session_caps["key-1"] = cap;
  cap.header = "x-outer";
  rig.shared.session_caps["/team"] = cap;
  CHECK(rig.Try(Chat("chat", "", "x-inner: one\r\nx-outer: two\r\n")) == "east");
  CHECK(rig.record().session.view() == "two");
  CHECK(rig.Try(Chat("chat")) == "400 session_required");
  rig.workflows[""].filter = AskServer;
  CHECK(rig.Try(Chat("chat")) == "400 session_required");
}

TEST_CASE("a client in its mode for a cloud sends plain Messages to any provider, under the same rules") {
  const std::string path =
      GENERATE("/model/claude/invoke", "/v1/projects/p/locations/l/publishers/anthropic/models/claude:rawPredict");
  Rig rig;
  rig.AddPeerFor("west", /*lost=*/false);
  REQUIRE(rig.Try(Post(path, kMessages)) == "anthropic");
  CHECK(rig.exchange->held_body() == kMessages);
  const std::string sent = rig.Sent();
  CHECK(sent.starts_with("POST /v1/messages "));
  CHECK((Has(sent, R"({"model":"claude",)") && Has(sent, "anthropic-version: 2023-06-01\r\n")));
  CHECK(!Has(sent, "anthropic_version"));

  CHECK(rig.Try(Post(path, "[")).starts_with("400"));
  rig.key.denied_models = {"claude"};
  CHECK(rig.Try(Post(path, kMessages)) == "403 model_not_allowed");
}

TEST_CASE("the betas in the body of a client for Bedrock take the place of those in its headers") {
  Rig rig;
  const std::string body = Replaced(kMessages, "{", R"({"anthropic_beta":["new-beta"],)");
  REQUIRE(rig.Try(Post("/model/claude/invoke", body, "anthropic-beta: old-beta\r\n")) == "anthropic");
  CHECK((Has(rig.Sent(), "anthropic-beta: new-beta\r\n") && !Has(rig.upstream, "old-beta")));
}

TEST_CASE("Bedrock's name of a model means this gateway's, but only Messages gives up its area") {
  Rig rig;
  rig.AddProvider("vendor", model::ProviderType::kAnthropic, model::Dialect::kAnthropic, "", {"claude-opus-4-6"});
  const std::string messages = Post("/v1/messages", R"({"model":"us.anthropic.claude-opus-4-6-v1"})");
  CHECK(rig.Try(Post("/model/us.anthropic.claude-opus-4-6-v1/invoke", kMessages)) == "vendor");
  CHECK(rig.Try(Chat("anthropic.claude-opus-4-6-v1")) == "vendor");
  CHECK(rig.Try(Chat("us.anthropic.claude-opus-4-6-v1")) == "404 model_not_found");

  rig.workflows[""].filter = Replacing("{", R"({"max_tokens":5,)");
  REQUIRE(rig.Try(messages) == "vendor");
  CHECK(Has(rig.Sent(), R"("model":"claude-opus-4-6")"));
  rig.key.denied_models = {"claude-opus-4-6"};
  CHECK(rig.Try(messages) != "vendor");
}

// "east" takes the credential of the client.
struct OwnAccount : Rig {
  OwnAccount() {
    provider("east").client_credential = catalog->has_client_credentials = true;
    provider("east").credentials.clear();
  }
  static std::string WithCredential(const std::string& request) {
    return Replaced(request, "Authorization: Bearer sk_aur_1", "x-aurora-key: sk_aur_1\r\nAuthorization: Bearer mine");
  }
};

TEST_CASE("a provider for the client's own credential serves only requests that have one, and no other gets it") {
  OwnAccount rig;
  CHECK(rig.Try(Chat("chat")) == "west");
  CHECK(rig.Try(Chat("east/small")) == "400 client_credential_required");
  CHECK(rig.Try(Get("/p/east/v1/models")) == "400 client_credential_required");
  CHECK(rig.Try(Get("/v1/files")) == "west");

  REQUIRE(rig.Try(OwnAccount::WithCredential(Chat("chat"))) == "east");
  CHECK(Has(rig.Sent(), "Bearer mine"));
  REQUIRE(rig.Serve(500) == "west");
  CHECK(!Has(rig.Sent(), "mine"));

  const std::string in_messages = Post("/v1/messages", R"({"model":"east/small","max_tokens":5,"messages":[]})");
  CHECK(rig.Try(OwnAccount::WithCredential(in_messages)) == "400 client_credential_required");
}

TEST_CASE("a client names the provider of its credential if two speak its protocol") {
  OwnAccount rig;
  rig.provider("west").client_credential = true;
  CHECK(rig.Try(OwnAccount::WithCredential(Chat("chat"))) == "400 provider_needed");
  CHECK(rig.Try(OwnAccount::WithCredential(Chat("chat", "", "x-aurora-provider: west\r\n"))) == "west");
}

TEST_CASE("what the client's own account pays for needs no budget and is not cached, but its fallback needs one") {
  OwnAccount rig;
  rig.EnableCache();
  rig.AddBudget(0);
  for (int i = 0; i < 2; ++i) {
    REQUIRE(rig.Try(OwnAccount::WithCredential(Chat("east/small"))) == "east");
    rig.Serve(200, kUsage);
  }
  const std::string large = R"("a":")" + std::string(70'000, 'a') + "\",";
  rig.context.cache = nullptr;
  CHECK(rig.Try(OwnAccount::WithCredential(Chat("east/small", large))) == "east");
  REQUIRE(rig.Try(OwnAccount::WithCredential(Chat("chat"))) == "east");
  CHECK(rig.Serve(500) != "west");
}

TEST_CASE("a key reads its limits even when they are used up, and that costs nothing") {
  Rig rig;
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 1), rig.MakeLimit(model::LimitUnit::kRunning, 1)};
  rig.AddBudget(10'000);
  REQUIRE(rig.Try(Get("/v1/key")) == "200");
  CHECK((Has(rig.client, R"("remaining":1)") && Has(rig.client, R"("limit_usd":0.01)")));
  CHECK((Has(rig.client, "Cache-Control: no-store") && !rig.record().metered));
  CHECK((rig.Spent(rig.key.counted[0]) == 0 && rig.Spent(rig.key.counted[1]) == 0));

  REQUIRE(rig.Try(Chat("chat")) == "east");
  rig.Serve(200, kUsage);
  REQUIRE(rig.Try(Get("/v1/key")) == "200");
  CHECK(Has(rig.client, R"("remaining":0)"));
  CHECK(rig.Try(Get("/v1/key/info")) == "200");
  CHECK(rig.Try(Get("/v1/model/info")) == "200");
}

TEST_CASE("only the page of a key needs no key, and the endpoints of agents need their setting") {
  Rig rig;
  const auto without_key = [](const char* path) { return Replaced(Get(path), "sk_aur_1", "unknown"); };
  CHECK(rig.Try(without_key("/key")) == "200");
  for (const char* const path : {"/v1/key", "/v1/key/usage", "/v1/models", "/v1/key/info", "/api/oauth/usage"}) {
    CHECK(rig.Try(without_key(path)) == "401 invalid_api_key");
  }

  for (const std::string& request : {Get("/api/oauth/usage"), Post("/v1/metrics", "{}")}) {
    rig.context.options.agent_endpoints = false;
    CHECK(rig.Try(request) == "404 not_found");
    rig.context.options.agent_endpoints = true;
    CHECK(rig.Try(request) == "200");
    CHECK(!rig.record().metered);
  }
}

TEST_CASE("a key reads the usage of the person whom it names, and learns why it cannot") {
  struct Source final : model::KeyUsageSource {
    void ReadKeyUsage(const model::KeyUsageQuery& query, UsageDone done) override {
      done(status, query.auth_key_id + " " + query.user_path);
    }
    int status = 200;
  } source;
  Rig rig;
  CHECK(rig.Try(Get("/v1/key/usage")) == "503 usage_unavailable");

  rig.context.key_usage = &source;
  rig.key.person_from_body = true;
  REQUIRE(rig.Try(Get("/v1/key/usage?user=ann")) == "200");
  CHECK((BodyOf(rig.client) == "key-1 /team/ann" && Has(rig.client, "no-store")));
  CHECK(rig.Try(Get("/v1/key/usage?days=0")) == "400 invalid_value");
  source.status = 429;
  CHECK(rig.Try(Get("/v1/key/usage")) == "429 rate_limit_exceeded");
  rig.Block("ann");
  CHECK(rig.Try(Get("/v1/key?user=ann")) == "403 person_blocked");
}

// Each takes east/small away from the key, in another way.
void Forbid(Rig& rig, int way) {
  if (way == 0) {
    rig.key.denied_models = {"small"};
  } else if (way == 1) {
    rig.key.allowed_models = {{"large"}};
  } else if (way == 2) {
    rig.key.allowed_providers = {{"west"}};
  } else if (way == 3) {
    rig.catalog->team_rules["/team"].denied_models = {"east/small"};
  } else {
    const std::string selector = way == 4 ? "east/small" : "east/";
    rig.catalog->overrides[selector] = {.selector = selector, .enabled = false, .user_paths = {}};
  }
}

TEST_CASE("each rule that takes its model away ends a request, whether it connects, waits or streams") {
  for (const std::string& request : {Chat("east/small", kStreams), Chat("chat", kStreams),
                                     Post("/p/east/v1/chat/completions", R"({"model":"small","stream":true})")}) {
    for (int way = 0; way < 6; ++way) {
      for (int progress = 0; progress < 3; ++progress) {
        CAPTURE(request, way, progress);
        Rig rig;
        REQUIRE(rig.Try(request) == "east");
        if (progress == 1) {
          rig.Ready();
        } else if (progress == 2) {
          rig.BeginStream();
        }
        REQUIRE(rig.ChangePolicy() == "east");
        Forbid(rig, way);
        CHECK(rig.ChangePolicy().ends_with(" model_not_allowed"));
        CHECK((rig.record().outcome == model::Outcome::kCancelled && Has(rig.log, "close;")));
      }
    }
  }
}

TEST_CASE("a running stream goes on if its key has the model through an alias, or if the settings let it") {
  Rig rig;
  rig.key.allowed_models = {{"chat"}};
  rig.Try(Chat("chat", kStreams));
  rig.BeginStream();
  rig.key.denied_models = {"west/large"};
  CHECK(rig.ChangePolicy() == "east");

  SECTION("until its model is denied") {
    rig.key.denied_models = {"small"};
    CHECK(rig.ChangePolicy() == "200 model_not_allowed");
  }
  SECTION("until an override disables its model") {
    Forbid(rig, 4);
    CHECK(rig.ChangePolicy() == "200 model_not_allowed");
  }
  SECTION("also without its key") {
    rig.context.options.revoke_running_streams = false;
    rig.key.enabled = false;
    CHECK(rig.ChangePolicy() == "east");
  }
}

TEST_CASE("a revocation ends a request that has no target yet, and a lost provider one that has no model") {
  Rig rig;
  SECTION("its body is arriving") {
    rig.Try(Chat("chat").substr(0, 160));
    rig.key.enabled = false;
    CHECK(rig.ChangePolicy().starts_with("401"));
  }
  SECTION("it waits for a filter") {
    rig.workflows[""].filter = AskServer;
    rig.Try(Chat("chat"));
    rig.key.expires_at_ms = 1;
    CHECK(rig.ChangePolicy().starts_with("401"));
  }
  SECTION("it reads a file") {
    rig.key.allowed_models = {{"small"}};
    REQUIRE(rig.Try(Get("/v1/files/file-1")) == "east");
    CHECK(rig.ChangePolicy() == "east");
    Forbid(rig, 2);
    CHECK(rig.ChangePolicy() == "403 model_not_allowed");
  }
}

}  // namespace
}  // namespace aurora::exchange
