// The way from routing to a provider: workflows and their switches, detours, queues and hedges.
#include <string>

#include "tests/dataplane/proxy/exchange/rig.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

steps::Verdict BlockAll(const steps::Request& /*request*/, steps::Work& work) {
  work.error = {400, "blocked", "No.", ""};
  return steps::Verdict::kBlock;
}

TEST_CASE("a fallback with another workflow gets the client's request through its own filters alone") {
  Rig rig;
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 10)};
  rig.workflows["east"].filter = Replacing("hello", "hello from east");
  rig.workflows["west"].filter = Replacing("hello", "hello from west");
  REQUIRE(rig.Try(Chat("chat")) == "east");
  CHECK(Has(rig.Sent(), "\"hello from east\""));
  REQUIRE(rig.Serve(500) == "west");
  CHECK((Has(rig.Sent(), "\"hello from west\"") && Has(rig.upstream, R"("model":"large")")));

  // A retry within one workflow repeats the filtered request.
  rig.Serve(500);
  REQUIRE(rig.Wait(Duration::Seconds(2)) == "west");
  CHECK(Has(rig.Sent(), "\"hello from west\""));
  CHECK(rig.Serve(200, kUsage) == "200");
  CHECK((rig.workflows["east"].runs == 1 && rig.workflows["west"].runs == 1));
  CHECK((rig.record().attempts == 3 && rig.Spent(rig.key.counted[0]) == 1));
}

TEST_CASE("the workflow of a fallback may reject the request, and the log then names that target") {
  Rig rig;
  rig.workflows["west"].filter = BlockAll;
  REQUIRE(rig.Try(Chat("chat")) == "east");
  CHECK(rig.Serve(500) == "400 blocked");
  CHECK(rig.record().provider.view() == "west");
}

TEST_CASE("a request that spills over or loses its first target to a budget obeys the workflow of the next one") {
  Rig rig;
  SECTION("a full quota") {
    rig.Pace("east/small");
    rig.primary().spill_after = Duration();
    REQUIRE(rig.Try(Chat("chat")) == "east");
    rig.Serve(200, kUsage);
  }
  SECTION("a model budget") {
    rig.AddModelBudget("small", 0);
  }
  rig.workflows["west"].filter = BlockAll;
  CHECK(rig.Try(Chat("chat")) == "400 blocked");
}

TEST_CASE("a workflow can switch off the fallback, the cache and the usage log") {
  Rig rig;
  rig.EnableCache();
  rig.workflows[""].features = {.usage = false, .fallback = false, .cache = false};
  REQUIRE(rig.Try(Chat("chat")) == "east");
  rig.Serve(200, kUsage);
  CHECK(!rig.record().metered);
  REQUIRE(rig.Try(Chat("chat")) == "east");
  rig.Serve(500);
  CHECK(rig.Wait(Duration::Millis(100)) == "east");
}

TEST_CASE("a cached response is shared only by requests with the same target, defaults, rule and guardrails") {
  Rig rig;
  rig.EnableCache();
  REQUIRE(rig.Try(Chat("chat")) == "east");
  rig.Serve(200, kUsage);
  REQUIRE(rig.Try(Chat("chat")) == "200");
  SECTION("target") {
    rig.primary().model = "east/large";
  }
  SECTION("defaults") {
    rig.primary().defaults.emplace().max_tokens = 5;
  }
  SECTION("rule") {
    rig.catalog->aliases["chat"].rules = {{.name = "chat",
                                           .targets = {{.model = "east/small"}},
                                           .condition = {.user_path = "/team", .tag = "", .text = "rule"}}};
  }
  SECTION("guardrails") {
    rig.workflows[""].is_guardrail = true;
  }
  CHECK(rig.Try(Chat("chat")) == "east");
}

TEST_CASE("a request may not run another model that has guardrails of its own, at any of its targets") {
  constexpr char kRejected[] = "403 workflow_not_enforceable";
  Rig rig;
  rig.workflows["west/small"].is_guardrail = true;
  rig.registry.Put({.provider = "west", .id = "file-one", .owner = "/team", .models = {{"large", ""}}});
  CHECK(rig.Try(Chat("chat")) == "east");
  CHECK(rig.Try(Chat("east/large", R"("models":["small"],)")) == "east");
  CHECK(rig.Try(Chat("chat", R"("models":["Small"],)")) == kRejected);
  CHECK(rig.Try(Post("/v1/batches", R"({"input_file_id":"file-one"})")) == kRejected);
  CHECK(rig.Try(Post("/p/west/v1/chat/completions", R"({"model":"large","model":"small"})")) == kRejected);
  CHECK(rig.Try(Post("/p/west/deployments/large/chat/completions", R"({"model":"small"})")) == kRejected);

  rig.workflows[""].filter = Replacing("{", R"({"models":["small"],)");
  CHECK(rig.Try(Chat("west/large")) == kRejected);
}

TEST_CASE("what a filter makes of a request passes the model rules again, also if a job copies it") {
  const size_t size = GENERATE(0U, 2'200'000U);
  const std::string request = Chat("chat", R"("a":")" + std::string(size, 'a') + "\",");
  Rig rig;
  rig.context.options.offloads = true;
  rig.key.denied_models = {"west/small"};
  std::shared_ptr<std::string> text;  // as a filter keeps what it has returned
  const auto replace = [&rig, &text](const std::string& from, const std::string& to) {
    rig.workflows[""].filter = [&text, from, to](const steps::Request& seen, steps::Work& work) {
      text = std::make_shared<std::string>(Replaced(std::string(seen.body), from, to));
      work.text = *text;
      work.shared = {*text, text};
      return steps::Verdict::kReplace;
    };
  };
  replace("chat", "west/small");
  CHECK(rig.Try(request) == "403 model_not_allowed");
  replace("{", R"({"models":["small"],)");
  CHECK(rig.Try(request) == "403 model_not_allowed");
  replace("chat", "west/large");
  CHECK(rig.Try(request) == "west");
}

TEST_CASE("a model in a member that may hold one is rejected only if it is denied") {
  Rig rig;
  rig.key.allowed_models = {{"chat", "large"}};
  CHECK(rig.Try(Chat("chat", R"("judge_model":"other",)")) == "east");
  CHECK(rig.Try(Chat("chat", R"("models":["other"],)")) == "403 model_not_allowed");
  rig.key.denied_models = {"west/other"};
  for (const char* const member : {R"("judge_model":"other",)", R"("agent":{"model":{"id":"other"}},)"}) {
    CHECK(rig.Try(Chat("chat", member)) == "403 model_not_allowed");
  }
}

TEST_CASE("the rules of a team and the overrides apply to each model of a body, as the key's own do") {
  Rig rig;
  SECTION("a team") {
    rig.catalog->team_rules["/team"].denied_models = {"east/large"};
    rig.catalog->team_rules["/team"].reasons.model_denied = "its team denies it";
  }
  SECTION("an override of the model") {
    rig.catalog->overrides["large"] = {.selector = "large", .enabled = false, .user_paths = {}};
  }
  SECTION("an override of the provider, with an exception") {
    rig.catalog->overrides["east/"] = {.selector = "east/", .enabled = false, .user_paths = {}};
    rig.catalog->overrides["east/small"] = {.selector = "east/small", .enabled = true, .user_paths = {}};
  }
  CHECK(rig.Try(Chat("east/small")) == "east");
  CHECK(rig.Try(Chat("east/small", R"("models":["large"],)")) == "403 model_not_allowed");
  CHECK(rig.Try(Post("/p/east/v1/chat/completions", R"({"model":"large"})")) == "403 model_not_allowed");
  CHECK(rig.Try(Post("/p/east/deployments/small/x", R"({"model":"large"})")) == "403 model_not_allowed");
  CHECK(rig.Try(Post("/p/east/deployments/small/x", R"({"model":"small","model":"large"})")) ==
        "403 model_not_readable");
}

TEST_CASE("a request for a provider that only a peer reaches leaves before its filters and its limits") {
  Rig rig;
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 10)};
  rig.workflows[""].filter = Replacing("hello", "filtered");
  rig.AddPeerFor("east", /*lost=*/true);
  CHECK(rig.Try(Chat("chat")) == "to a peer");
  CHECK((rig.workflows[""].runs == 0 && rig.Spent(rig.key.counted[0]) == 0 && rig.client.empty()));
  CHECK(!rig.left_for_service);

  CHECK(rig.Try(Post("/v1/videos", R"({"model":"chat"})")) == "to a peer");
  CHECK(rig.exchange->held_body() == R"({"model":"chat"})");
  CHECK(rig.Try(Chat("west/small")) == "west");
  rig.key.denied_models = {"large"};
  CHECK(rig.Try(Chat("east/small", R"("models":["large"],)")) == "403 model_not_allowed");
}

TEST_CASE("a request that cannot connect goes to a peer as the client has sent it, before any fallback") {
  const std::string to = GENERATE("chat", "east/large");
  Rig rig;
  rig.workflows[""].filter = Replacing(R"("chat",)", "\"" + to + R"(","added":1,)");
  rig.AddPeerFor("east", /*lost=*/false);
  REQUIRE(rig.Try(Chat("chat")) == "east");
  SECTION("its connection fails") {
    rig.UpstreamFails(UpstreamFailure::kConnect);
  }
  SECTION("a probe fails while it connects") {
    rig.AddPeerFor("east", /*lost=*/true);
    CHECK(Has(rig.log, "close;"));
  }
  CHECK(rig.Fate() == "to a peer");
  CHECK(rig.exchange->held_body() == BodyOf(Chat("chat")));
}

TEST_CASE("a request stays on its node once a provider may have run it, or the client has a part of the response") {
  Rig rig;
  rig.AddPeerFor("east", /*lost=*/false);
  rig.AddPeerFor("west", /*lost=*/false);
  SECTION("it was sent") {
    rig.Try(Chat("chat"));
    rig.Ready();
    rig.AddPeerFor("east", /*lost=*/true);
    CHECK(rig.Fate() == "east");
  }
  SECTION("a provider has responded") {
    rig.Try(Chat("chat"));
    REQUIRE(rig.Serve(500) == "west");
  }
  SECTION("an attempt was abandoned") {
    rig.primary().timeout = Duration::Seconds(1);
    rig.Try(Chat("chat"));
    rig.Ready();
    REQUIRE(rig.Wait(Duration::Seconds(1)) == "west");
  }
  SECTION("the client has a keep-alive") {
    rig.context.options.keepalive_comment = Duration::Seconds(1);
    rig.Try(Chat("chat", kStreams));
    rig.Wait(Duration::Seconds(2));
  }
  rig.UpstreamFails(UpstreamFailure::kConnect);
  CHECK(rig.Fate() != "to a peer");
}

TEST_CASE("a request leaves for its fallback if its first target was never reached") {
  Rig rig;
  rig.AddPeerFor("west", /*lost=*/true);
  REQUIRE(rig.Try(Chat("chat")) == "east");
  rig.UpstreamFails(UpstreamFailure::kConnect);
  CHECK(rig.Fate() == "to a peer");
}

TEST_CASE("a request leaves if only a peer reaches the server of its guardrail") {
  Rig rig;
  rig.workflows[""] = {.filter = AskServer, .server = "hook"};
  rig.AddPeerFor("hook", /*lost=*/false);
  REQUIRE(rig.Try(Chat("chat")) == "waits");
  CHECK(rig.ReplyToFilter(0) == "503 guardrail_unavailable");

  REQUIRE(rig.Try(Chat("chat")) == "waits");
  rig.AddPeerFor("hook", /*lost=*/true);
  CHECK((rig.Fate() == "to a peer" && rig.left_for_service));
  CHECK(rig.Try(Chat("chat")) == "to a peer");
  CHECK((rig.left_for_service && rig.workflows[""].runs == 2));
}

TEST_CASE("a node that lags lets a current peer decide what its policy would reject, and an outdated one offloads") {
  Rig rig;
  rig.key.denied_models = {"large"};
  rig.AddPeerFor("/policy", /*lost=*/true);
  CHECK(rig.Try(Chat("large")) == "to a peer");
  CHECK(rig.Try(Chat("unknown")) == "to a peer");
  CHECK(rig.Try(Post("/v1/chat/completions", "{")) == "400 invalid_json");
  CHECK(rig.Try(Chat("chat")) == "east");

  rig.AddPeerFor("/policy/west", /*lost=*/true);
  CHECK(rig.Try(Chat("west/small")) == "to a peer");
  CHECK(rig.Try(Chat("chat")) == "east");
}

TEST_CASE("a request that may be running behind the gateway of its fallback is not sent again") {
  Rig rig;
  REQUIRE(rig.Try(Chat("chat")) == "east");
  REQUIRE(rig.Serve(500) == "west");
  rig.Serve(504, "{}", "x-should-retry: false\r\n");
  CHECK(rig.Wait(Duration::Seconds(1)) == "504");
}

TEST_CASE("a request chooses its fallback by the policy under which it began") {
  Rig rig;
  REQUIRE(rig.Try(Chat("chat")) == "east");
  rig.key.denied_models = {"large"};
  REQUIRE(rig.ChangePolicy() == "east");
  REQUIRE(rig.Serve(500) == "west");
  CHECK(rig.Serve(200, kUsage) == "200");
}

// The only request of this minute at east/small has been sent.
struct Full : Rig {
  Full() {
    Pace("east/small");
    provider("east").queue = Duration::Seconds(100);
    REQUIRE(Try(Chat("east/small")) == "east");
    Serve(200, kUsage);
  }
};

TEST_CASE("a request that has only waited for a quota gives its reservation back") {
  Full rig;
  rig.key.counted = {rig.MakeLimit(model::LimitUnit::kRequests, 10)};
  REQUIRE(rig.Try(Chat("east/small")) == "waits");
  CHECK(rig.Spent(rig.key.counted[0]) == 1);
  rig.Wait(Duration::Seconds(1));
  rig.ClientLeaves();
  CHECK(rig.Spent(rig.key.counted[0]) == 0);

  REQUIRE(rig.Try(Chat("east/small")) == "waits");
  REQUIRE(rig.Wait(Duration::Seconds(99)) == "east");
  rig.Serve(200, kUsage);
  CHECK(rig.Spent(rig.key.counted[0]) == 1);

  rig.provider("east").queue = Duration::Seconds(1);
  CHECK(rig.Try(Chat("east/small")) == "429 provider_capacity");
  CHECK(rig.Spent(rig.key.counted[0]) == 1);
}

TEST_CASE("a waiting request is not sent after its model was denied, even if running streams go on") {
  Full rig;
  rig.context.options.revoke_running_streams = false;
  REQUIRE(rig.Try(Chat("east/small")) == "waits");
  rig.key.denied_models = {"small"};
  rig.ChangePolicy();
  CHECK(rig.Wait(Duration::Seconds(99)) == "403 model_not_allowed");
}

TEST_CASE("what is free and what concerns the account do not wait for the quota of a model") {
  Full rig;
  CHECK(rig.Try(Post("/v1/responses/input_tokens", R"({"model":"east/small"})")) == "east");
  rig.catalog->capacities[0].models = {"east/*"};
  for (int i = 0; i < 2; ++i) {
    CHECK(rig.Try(Post("/v1/videos", R"({"model":"east/small"})")) == "east");
    rig.Serve(200);
  }
}

// The alias "chat" hedges after a second, and the loop may afford one hedge.
struct Hedged : Rig {
  Hedged() {
    primary().hedge_after = Duration::Seconds(1);
    context.hedge_credit = 20;
  }
  // Returns true if the silent first attempt of the request gets a second one.
  bool Races(const std::string& request) {
    REQUIRE(Try(request) == "east");
    Ready();
    return Wait(Duration::Seconds(1)) == "west" && parking == Outbox::kPark;
  }
};

TEST_CASE("a request is not hedged if the second attempt would differ, be forbidden, or have no room") {
  Hedged rig;
  std::string request = Chat("chat");
  SECTION("another workflow") {
    rig.workflows["west"] = {};
  }
  SECTION("a workflow without fallback") {
    rig.workflows[""].features.fallback = false;
  }
  SECTION("a denied target") {
    rig.key.denied_models = {"large"};
  }
  SECTION("a full quota") {
    rig.Pace("west/large");
    rig.Try(Chat("west/large"));
    rig.Serve(200, kUsage);
  }
  SECTION("a body that is not kept") {
    rig.context.options.kept_bytes_max = 0;
  }
  SECTION("a stored file") {
    request = Chat("chat", R"("file_id":"file-1",)");
  }
  SECTION("no generation") {
    request = Post("/v1/embeddings", R"({"model":"chat","input":"a"})");
  }
  CHECK(!rig.Races(request));
  CHECK(rig.parking == 0);
}

TEST_CASE("a response that has begun is not hedged") {
  Hedged rig;
  rig.Try(Chat("chat", kStreams));
  rig.BeginStream();
  CHECK(rig.Wait(Duration::Seconds(2)) == "east");
  CHECK(rig.parking == 0);
}

TEST_CASE("a race ends when a later policy takes away the model of either attempt") {
  const std::string denied = GENERATE("small", "large");
  Hedged rig;
  REQUIRE(rig.Races(Chat("chat")));
  rig.Ready();
  REQUIRE(rig.ChangePolicy() == "west");
  rig.key.denied_models = {denied};
  CHECK(rig.ChangePolicy() == "403 model_not_allowed");
  CHECK(rig.parking == (Outbox::kPark | Outbox::kCloseParked));
}

TEST_CASE("the first attempt goes on if its hedge fails, and no third one starts or leaves for a peer") {
  Hedged rig;
  rig.AddPeerFor("west", /*lost=*/false);
  REQUIRE(rig.Races(Chat("chat")));
  SECTION("with a status") {
    rig.Serve(500);
  }
  SECTION("without a connection") {
    rig.UpstreamFails(UpstreamFailure::kConnect);
  }
  CHECK((rig.parking == (Outbox::kPark | Outbox::kResume) && rig.log == "dial east;dial west;"));
  rig.response_decoder.Reset();
  rig.Respond(Reply(200, kUsage));
  CHECK(rig.Fate() == "200");
  CHECK((rig.record().provider.view() == "east" && rig.record().model.view() == "small"));
}

TEST_CASE("the hedge goes on if the first attempt fails, and the loser of a race is charged to the budget") {
  Hedged rig;
  const model::CountedLimit budget = rig.AddBudget(10'000);
  REQUIRE(rig.Races(Chat("chat")));
  rig.Ready();
  const bool fails = GENERATE(true, false);
  if (fails) {
    http::Head head;
    head.status = 500;
    rig.exchange->ParkedHead(head, rig.out);
    rig.Drain();
  }
  CHECK(rig.Serve(200, kUsage) == "200");
  CHECK((rig.parking == (Outbox::kPark | Outbox::kCloseParked) && rig.record().provider.view() == "west"));

  REQUIRE(rig.earlier_rows.size() == (fails ? 0 : 1));
  CHECK(rig.Spent(budget) == 40 + (fails ? 0 : rig.earlier_rows[0].tokens.input));
  CHECK((fails || rig.earlier_rows[0].outcome == model::Outcome::kCancelled));
}

}  // namespace
}  // namespace aurora::exchange
