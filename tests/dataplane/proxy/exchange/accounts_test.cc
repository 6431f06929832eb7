// Operations on a provider's account: files, batches, videos, Google's uploads and /p/.
#include <string>

#include "dataplane/objects/isolation/sealed_id.h"
#include "dataplane/proxy/exchange/gate.h"
#include "tests/dataplane/proxy/exchange/rig.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr char kAtEast[] = "x-aurora-provider: east\r\n";

std::string Lines(const std::string& model, int count = 1, const std::string& members = "") {
  std::string lines;
  for (int i = 0; i < count; ++i) {
    lines.append(R"({"custom_id":"c","url":"/v1/chat/completions","body":{"model":")").append(model).append("\",");
    lines.append(members).append(R"("messages":[]}})").append("\n");
  }
  return lines;
}

std::string Upload(const std::string& lines, const std::string& headers = "") {
  return PostForm("/v1/files", FormPart("purpose", "batch") + FormPart("file", lines), headers);
}

std::string StartBatch(const std::string& file) {
  return Post("/v1/batches", R"({"input_file_id":")" + file + "\"}");
}

// A gateway that streams a batch file of more than 2000 bytes.
struct Streaming : Rig {
  Streaming() { context.options.body_bytes_max = 2000; }

  // Sends the first 1500 bytes of the request, and lets the provider's connection open.
  std::string Begin(const std::string& request) {
    rest = request.substr(1500);
    const std::string fate = Try(request.substr(0, 1500));
    Ready();
    return fate;
  }
  std::string Finish() {
    Send(rest, /*piece=*/700);
    return Fate();
  }
  bool provider_has_all() const { return upstream.ends_with("\r\n0\r\n\r\n"); }

  std::string rest;
};

TEST_CASE("the lines of a batch file select its provider, which gets its own names, and the row has their models") {
  Rig rig;
  REQUIRE(rig.Try(Upload(Lines("chat") + Lines("east/large"))) == "east");
  CHECK(Has(rig.Sent(), Lines("small") + Lines("large")));
  CHECK(rig.Serve(200, R"({"id":"file-abc123"})") == "200");

  const objects::ObjectPtr row = rig.Row("file-abc123");
  REQUIRE(row != nullptr);
  CHECK((row->owner == "/team" && row->provider == "east" && row->input.requests == 2));
  REQUIRE(row->models.size() == 2);
  CHECK((row->models[0].name == "small" && row->models[0].alias == "chat"));
  CHECK((row->models[1].name == "large" && row->models[1].alias.empty()));
}

TEST_CASE("all models of a batch file must be allowed and have a target at one provider") {
  Rig rig;
  CHECK(rig.Try(Upload(Lines("chat") + Lines("west/small"))) == "west");
  CHECK(rig.Try(Upload(Lines("east/small") + Lines("west/small"))) == "400 invalid_value");
  CHECK(rig.Try(Upload(Lines("chat"), "x-aurora-provider: west\r\n")) == "west");

  rig.key.denied_models = {"east/large", "unlisted"};
  CHECK(rig.Try(Upload(Lines("east/large"))) == "403 model_not_allowed");
  CHECK(rig.Try(Upload(Lines("east/small") + Lines("east/large"))) == "403 model_not_allowed");
  CHECK(rig.Try(Upload(Lines("east/small") + Lines("large"))) == "403 model_not_allowed");
  CHECK(rig.Try(Upload(Lines("east/small") + Lines("unlisted"))) == "403 model_not_allowed");
  CHECK(rig.Try(Upload(Lines("large"), kAtEast)) == "403 model_not_allowed");
  CHECK(rig.Try(Upload(Lines("east/small") + Lines("another"))) == "east");
}

TEST_CASE("an object is created at one regular target, without a fallback, and self-hosted targets come last") {
  Rig rig;
  REQUIRE(rig.Try(Upload(Lines("chat"))) == "east");
  rig.Serve(500);
  CHECK(rig.Wait(Duration::Millis(100)) == "east");

  rig.provider("east").hosting = model::Hosting::kOwn;
  CHECK(rig.Try(Upload(Lines("chat"))) == "west");
  rig.catalog->aliases["chat"].targets[1].role = model::TargetRole::kContextWindow;
  CHECK(rig.Try(Upload(Lines("chat"))) == "east");
}

TEST_CASE("a request without a model or an id needs one provider that it can mean") {
  Rig rig;
  const std::string parts = FormPart("purpose", "assistants") + FormPart("file", Lines("chat"));
  CHECK(rig.Try(PostForm("/v1/files", parts)) == "400 provider_needed");
  CHECK(rig.Try(PostForm("/v1/files", parts, "x-aurora-provider: nowhere\r\n")) == "400 provider_not_found");
  CHECK(rig.Try(PostForm("/v1/files", parts, kAtEast)) == "east");
  CHECK(Has(rig.Sent(), Lines("chat")));

  rig.catalog->overrides["east/"] = {.selector = "east/", .enabled = false, .user_paths = {}};
  CHECK(rig.Try(PostForm("/v1/files", parts)) == "west");
  CHECK(rig.Try(PostForm("/v1/files", parts, kAtEast)) == "403 model_not_allowed");
  rig.catalog->overrides.clear();
  rig.key.allowed_providers = {{"west"}};
  CHECK(rig.Try(PostForm("/v1/files", parts)) == "west");
  CHECK(rig.Try(PostForm("/v1/files", parts, kAtEast)) == "403 provider_not_allowed");
}

TEST_CASE("a file for OCR goes to Mistral if the key may use it, and its document is read where it is stored") {
  Rig rig;
  for (const char* const name : {"first", "second"}) {
    rig.AddProvider(name, model::ProviderType::kMistral, model::Dialect::kOpenAi, "/v1", {"reader"});
  }
  rig.registry.Put({.provider = "second", .id = "file-abc123", .owner = "/team"});
  CHECK(rig.Try(Post("/v1/ocr", R"({"model":"reader","document":{"file_id":"file-abc123"}})")) == "second");

  const std::string upload = PostForm("/v1/files", FormPart("purpose", "ocr") + FormPart("file", "x"));
  CHECK(rig.Try(upload) == "first");
  rig.key.allowed_providers = {{"east", "second"}};
  CHECK(rig.Try(upload) == "second");
}

TEST_CASE("a large batch file is rewritten while it streams, on a new connection that is not used again") {
  Streaming rig;
  REQUIRE(rig.Begin(Upload(Lines("chat", 30) + Lines("east/large"))) == "east");
  CHECK(rig.log == "dial east fresh;");
  CHECK((Has(rig.upstream, Lines("small", 5)) && !rig.provider_has_all() && !rig.client_is_paused));

  rig.Finish();
  CHECK(rig.provider_has_all());
  CHECK(Has(BodyOf(rig.upstream), Lines("small", 30) + Lines("large") + "\r\n--b--\r\n"));
  CHECK(rig.Serve(200, R"({"id":"file-abc123"})") == "200");
  CHECK(Has(rig.log, "close;"));
  const objects::ObjectPtr row = rig.Row("file-abc123");
  REQUIRE(row != nullptr);
  CHECK((row->models.size() == 2 && row->input.requests == 31));
}

TEST_CASE("a later line that breaks a rule ends a batch file that streams, before the provider has it") {
  Streaming rig;
  rig.key.denied_models = {"east/large", "unlisted"};
  rig.registry.Put({.provider = "east", .id = "file-theirs", .owner = "/other"});
  std::string many;
  for (int i = 0; i < 64; ++i) {
    many += Lines("model" + std::to_string(i));
  }

  const std::vector<std::array<std::string, 3>> cases = {
      {Lines("east/large"), "large", "403 model_not_allowed"},
      {Lines("large"), "large", "403 model_not_allowed"},
      {Lines("unlisted"), "unlisted", "403 model_not_allowed"},
      {Lines("west/small"), "west", "400 invalid_value"},
      {many, "model63", "400 invalid_value"},
      {Lines("chat", 1, R"("file_id":"file-theirs",)"), "theirs", "404 object_not_found"}};
  for (const auto& [lines, withheld, fate] : cases) {
    CAPTURE(withheld);
    REQUIRE(rig.Begin(Upload(Lines("chat", 30) + lines)) == "east");
    CHECK(rig.Finish() == fate);
    CHECK((!Has(rig.upstream, withheld) && !rig.provider_has_all() && Has(rig.log, "close;")));
  }
}

TEST_CASE("the provider gets its own id for an encrypted one, in a path, in a body and in a file that streams") {
  Streaming rig;
  const objects::IdKey key{std::string(32, 'k')};
  const std::string own = objects::SealId(key, "resp_123", "/team");
  REQUIRE(rig.Try(Get("/v1/responses/" + own)) == "east");
  CHECK(rig.Sent().starts_with("GET /v1/responses/resp_123 "));
  CHECK(rig.Try(Get("/v1/responses/" + objects::SealId(key, "resp_123", "/other"))) == "404 object_not_found");

  const std::string member = R"("previous_response_id":")" + own + "\",";
  rig.AddPeerFor("west", /*lost=*/false);
  REQUIRE(rig.Try(Post("/v1/responses", "{" + member + R"("model":"chat","input":"a"})")) == "east");
  CHECK(Has(rig.exchange->held_body(), own));
  CHECK(Has(rig.Sent(), R"({"previous_response_id":"resp_123","model":"small",)"));

  REQUIRE(rig.Begin(Upload(Lines("chat", 30) + Lines("chat", 1, member))) == "east");
  rig.Finish();
  CHECK(Has(rig.upstream, "\"resp_123\""));
}

TEST_CASE("a file whose lines may run other models than those that they name gets no models in its row") {
  const int count = GENERATE(1, 30);
  Streaming rig;
  const std::string upload = Upload(Lines("chat", count) + Lines("chat", 1, R"("models":["large"],)"));
  if (count == 1) {
    rig.Try(upload);
  } else {
    rig.Begin(upload);
    rig.Finish();
  }
  REQUIRE(rig.Serve(200, R"({"id":"file-abc123"})") == "200");
  CHECK(rig.Row("file-abc123")->models.empty());

  CHECK(rig.Try(StartBatch("file-abc123")) == "east");
  rig.key.denied_models = {"large"};
  CHECK(rig.Try(StartBatch("file-abc123")) == "403 model_not_readable");
}

TEST_CASE("a batch file that streams is neither retried nor handed to another node") {
  const std::string upload = Upload(Lines("chat", 30));
  Streaming rig;
  SECTION("after an error") {
    rig.Begin(upload);
    rig.Finish();
    CHECK(rig.Serve(500) == "500");
  }
  SECTION("after a reset") {
    rig.Begin(upload);
    rig.UpstreamFails(UpstreamFailure::kReset);
    CHECK(rig.Fate().starts_with("502"));
  }
  SECTION("if only a peer reaches its provider") {
    rig.AddPeerFor("east", /*lost=*/true);
    CHECK(rig.Begin(upload) == "east");
  }
  SECTION("if the lease has ended") {
    struct Closed final : Gate {
      GateLook Look() const override { return {}; }
    } const gate;
    rig.context.gate = &gate;
    rig.Begin(upload);
    CHECK(rig.Fate() == "503 no_active_node");
  }
}

TEST_CASE("only a batch file without a guardrail may exceed the limit on bodies, and no line of it") {
  Streaming rig;
  const std::string file = FormPart("file", Lines("chat", 30));
  CHECK(rig.Try(PostForm("/v1/files", FormPart("purpose", "assistants") + file)) == "413 request_too_large");
  CHECK(rig.Try(PostForm("/v1/files/a", FormPart("purpose", "batch") + file)) == "413 request_too_large");
  for (const std::string& purpose : {FormPart("purpose", "assistants"), std::string()}) {
    REQUIRE(rig.Begin(PostForm("/v1/files", file + purpose)) == "east");
    CHECK(rig.Finish() == "413 request_too_large");
    CHECK(!rig.provider_has_all());
  }
  REQUIRE(rig.Begin(PostForm("/v1/files", file + FormPart("purpose", "batch"))) == "east");
  rig.Finish();
  CHECK(rig.provider_has_all());

  REQUIRE(rig.Begin(Upload(Lines("chat", 20) + std::string(3000, 'x'))) == "east");
  CHECK(rig.SendMore(rig.rest.substr(0, rig.rest.size() - 100)) == "413 request_too_large");

  rig.workflows["west"] = {.filter = AskServer, .is_guardrail = true};
  CHECK(rig.Try(Upload(Lines("chat", 30))) == "413 request_too_large");
}

TEST_CASE("a batch file streams no faster than its provider takes it, and a timeout blames the side that stalls") {
  Streaming rig;
  const std::string upload = Upload(Lines("chat", 40));
  REQUIRE(rig.Try(upload.substr(0, 1500)) == "east");
  CHECK(rig.client_is_paused);
  const size_t sent = rig.Sent().size();

  SECTION("the client stalls") {
    CHECK(rig.Wait(rig.context.options.body_timeout) == "408 request_timeout");
  }
  SECTION("the provider stalls") {
    rig.exchange->UpstreamBlocked(rig.out);
    rig.SendMore(upload.substr(1500, 500));
    CHECK((rig.client_is_paused && rig.upstream.size() == sent));
    SECTION("for ever") {
      CHECK(rig.Wait(rig.context.options.body_timeout).starts_with("504"));
      CHECK(!rig.client_is_paused);
    }
    SECTION("for a while") {
      rig.exchange->UpstreamDrained(rig.out);
      rig.Drain();
      CHECK((!rig.client_is_paused && rig.upstream.size() > sent));
    }
  }
}

TEST_CASE("a batch starts where its file is, if the key may now use all models of that file") {
  Rig rig;
  rig.registry.Put({.provider = "west", .id = "file-two", .owner = "/team", .models = {{"small", ""}, {"large", ""}}});
  rig.registry.Put({.provider = "west", .id = "file-one", .owner = "/team", .models = {{"large", "chat"}}});
  rig.key.denied_models = {"east/large"};
  CHECK(rig.Try(StartBatch("file-two")) == "west");
  rig.key.denied_models = {"west/large"};
  CHECK(rig.Try(StartBatch("file-two")) == "403 model_not_allowed");
  CHECK(rig.Try(StartBatch("file-one")) == "403 model_not_allowed");

  rig.key.denied_models = {};
  rig.key.allowed_models = {{"chat"}};
  CHECK(rig.Try(StartBatch("file-one")) == "west");
  CHECK((rig.record().model.view() == "large" && rig.record().alias() == "chat"));
  CHECK(rig.Try(StartBatch("file-two")) == "403 model_not_allowed");
}

TEST_CASE("an alias allows the model of a file only while it leads to it, however the file has named it") {
  const std::string alias = GENERATE("chat", "");
  Rig rig;
  rig.registry.Put({.provider = "east", .id = "file-one", .owner = "/team", .models = {{"small", alias}}});
  rig.key.allowed_models = {{"chat"}};
  CHECK(rig.Try(StartBatch("file-one")) == "east");
  for (const char* const target : {"east/large", "west/small"}) {
    rig.primary().model = target;
    CHECK(rig.Try(StartBatch("file-one")) == "403 model_not_allowed");
  }
  rig.key.allowed_models = {{"chat", "east/small"}};
  CHECK(rig.Try(StartBatch("file-one")) == "east");
}

TEST_CASE("another team's object does not exist for a key, and no error reveals its models") {
  Rig rig;
  rig.registry.Put({.provider = "west", .id = "file-theirs", .owner = "/other", .models = {{"large", ""}}});
  for (const std::string& request : {Get("/v1/files/file-theirs"), Get("/p/west/v1/files/file-theirs/content"),
                                     StartBatch("file-theirs"), Chat("chat", R"("file_id":"file-theirs",)")}) {
    CAPTURE(request);
    CHECK(rig.Try(request) == "404 object_not_found");
    CHECK(rig.record().outcome == model::Outcome::kRejected);
  }
  rig.key.denied_models = {"large"};
  CHECK(rig.Try(StartBatch("file-theirs")) == "403 model_not_readable");
  CHECK(!Has(rig.client, "large"));

  // Where objects are shared, their models count as those of the key's own do.
  rig.provider("west").share_objects = true;
  CHECK(rig.Try(StartBatch("file-theirs")) == "403 model_not_allowed");
}

TEST_CASE("a request goes only to the targets at which the key may use its objects, and first to their holder") {
  Rig rig;
  rig.registry.Put({.provider = "west", .id = "file-theirs", .owner = "/other"});
  rig.registry.Put({.provider = "west", .id = "file-ours", .owner = "/team"});
  CHECK(rig.Try(Get("/v1/files/file-ours/content")) == "west");
  CHECK(rig.Try(Get("/v1/files/file-unknown")) == "east");
  CHECK(rig.Serve(404) == "west");

  rig.provider("west").share_objects = true;
  CHECK(rig.Try(Chat("chat", R"("file_id":"file-theirs",)")) == "west");
}

TEST_CASE("an object that is recorded while a body arrives is protected from that request, also by a job") {
  const size_t size = GENERATE(0U, 600'000U);
  Rig rig;
  rig.context.options.offloads = true;
  const std::string request = Chat("chat", R"("file_id":"file-theirs","a":")" + std::string(size, 'x') + "\",");
  REQUIRE(rig.Try(request.substr(0, request.size() - 5)) == "waits");
  rig.registry.Put({.provider = "east", .id = "file-theirs", .owner = "/other"});
  rig.ChangePolicy();
  CHECK(rig.SendMore(request.substr(request.size() - 5)) == "404 object_not_found");
  CHECK(rig.jobs == (size == 0 ? 0 : 1));
}

TEST_CASE("no object is created while its owner cannot be recorded") {
  Rig rig;
  rig.registry_works = false;
  CHECK(rig.Try(Upload(Lines("chat"))) == "503 object_registry_unavailable");
  CHECK(rig.Try(Chat("chat")) == "east");
}

TEST_CASE("the model of a video selects its provider, and a video that is made from another runs that one's model") {
  Rig rig;
  REQUIRE(rig.Try(Post("/v1/videos", R"({"model":"west/large"})")) == "west");
  CHECK(rig.Sent().ends_with(R"({"model":"large"})"));
  REQUIRE(rig.Serve(200, R"({"id":"video_abc123"})") == "200");
  CHECK(rig.Try(PostForm("/v1/videos", FormPart("model", "chat"))) == "east");
  CHECK(Has(rig.Sent(), FormPart("model", "small")));

  const std::string edit = Post("/v1/videos/edits", R"({"model":"small","video":{"id":"video_abc123"}})");
  const std::string remix = Post("/v1/videos/video_abc123/remix", "{}");
  for (const std::string& request : {edit, remix}) {
    rig.key.denied_models = {"unlisted"};
    CHECK(rig.Try(request) == "west");
    CHECK(rig.record().model.view() == "large");
    rig.key.denied_models = {"large"};
    CHECK(rig.Try(request) == "403 model_not_allowed");
  }
}

TEST_CASE("each request of a batch in a body is checked and gets the provider's name of its model") {
  Rig rig;
  rig.catalog->aliases["writer"] = {.name = "writer", .targets = {{.model = "anthropic/claude"}}};
  rig.key.allowed_models = {{"writer"}};
  const auto batch = [](const std::string& second) {
    return Post("/v1/messages/batches",
                R"({"requests":[{"params":{"model":"writer"}},{"params":{"model":")" + second + "\"}}]}",
                "anthropic-version: 2023-06-01\r\n");
  };
  REQUIRE(rig.Try(batch("writer")) == "anthropic");
  CHECK(rig.Sent().ends_with(R"([{"params":{"model":"claude"}},{"params":{"model":"claude"}}]})"));
  CHECK(rig.Try(batch("other")) == "403 model_not_allowed");
}

TEST_CASE("a filter cannot give an operation on the account a model that the key may not use") {
  Rig rig;
  rig.key.denied_models = {"large"};
  rig.workflows[""].filter = Replacing("small", "large");
  CHECK(rig.Try(Post("/v1/videos", R"({"model":"chat"})")) == "403 model_not_allowed");
  CHECK(rig.Try(Post("/p/east/v1/chat/completions", R"({"model":"small"})")) == "403 model_not_allowed");
}

TEST_CASE("a path that a provider may read as another one is rejected") {
  Rig rig;
  for (const char* const path : {"/p/east/v1/../admin", "/p/east/v1/a;b", "/v1/files/a;b", "/v1/files/a/%2e%2e/b"}) {
    CAPTURE(path);
    CHECK(rig.Try(Get(path)) == "400 invalid_path");
  }
  CHECK(rig.Try(Get("/p/nowhere/v1/models")) == "404 provider_not_found");
}

TEST_CASE("the response to a job is free, because the job is charged when it has finished") {
  Rig rig;
  REQUIRE(rig.Try(Post("/v1/responses", R"({"model":"chat","background":true,"input":"a"})")) == "east");
  rig.Serve(200, R"({"id":"resp_abc123","object":"response","status":"queued","background":true})");
  CHECK(rig.record().cost_nano_usd == 0);
  const objects::ObjectPtr row = rig.Row("resp_abc123");
  REQUIRE((row != nullptr && row->job != nullptr));
  CHECK((row->job->model == "small" && row->job->collection.ends_with("/responses") && row->job->budgets));
}

TEST_CASE(
    "a stream that has opened a job is relayed at once, recorded and never started again, and any other is held") {
  const bool is_job = GENERATE(true, false);
  const std::string model = GENERATE("chat", "east/small");
  const std::string ending = GENERATE("reset", "end", "error");
  CAPTURE(is_job, model, ending);
  const std::string background = is_job ? R"("background":true,)" : "";
  Rig rig;
  REQUIRE(rig.Try(Post("/v1/responses", "{" + background + kStreams + R"("input":"a","model":")" + model + "\"}")) ==
          "east");
  rig.Ready();
  rig.Respond(std::string(kSseHead) + Chunk(R"(data: {"type":"response.created","response":{)" + background +
                                            R"("id":"resp_abc123","object":"response","status":"queued"}})" + "\n\n"));
  rig.Fate();
  CHECK(Has(rig.client, "response.created") == is_job);

  if (ending == "reset") {
    rig.UpstreamFails(UpstreamFailure::kReset);
  } else {
    const std::string error = R"(data: {"type":"error","code":"server_error","message":"Failed."})";
    rig.Respond((ending == "error" ? Chunk(error + "\n\n") : "") + "0\r\n\r\n");
  }
  if (is_job) {
    rig.Wait(Duration::Seconds(2));
    CHECK((rig.exchange->finished() && rig.record().attempts == 1));
    CHECK(rig.Row("resp_abc123") != nullptr);
  } else if (model == "chat") {
    CHECK(rig.Fate() == "west");
  }
}

// A resumable upload at Google that has begun.
struct Resumable : Rig {
  std::string Begin(const std::string& headers = "") {
    REQUIRE(Try(Post("/upload/v1beta/files", "{}", "x-goog-upload-protocol: resumable\r\n" + headers)) == "google");
    Serve(200, "{}", kUrlOfGoogle);
    const size_t begin = client.find("/upload/v1beta/files?");
    REQUIRE(begin != std::string::npos);
    return client.substr(begin, client.find('\r', begin) - begin);
  }
  static std::string Part(const std::string& url, const std::string& secret = "") {
    return Replaced(Post(url, "some text", "x-goog-upload-offset: 0\r\n"), "Authorization: Bearer sk_aur_1\r\n",
                    secret.empty() ? "" : "x-goog-api-key: " + secret + "\r\n");
  }

  static constexpr char kUrlOfGoogle[] =
      "x-goog-upload-url: https://google/upload/v1beta/files?upload_id=theirs\r\nx-guploader-uploadid: theirs\r\n";
};

TEST_CASE("the parts of an upload to Google pass this gateway, and the client never learns Google's URL") {
  Resumable rig;
  rig.context.options.public_url = "https://aurora.example/";
  const std::string url = rig.Begin();
  CHECK((Has(rig.client, "https://aurora.example/upload/") && !Has(rig.client, "theirs")));

  rig.AddProvider("another", model::ProviderType::kGemini, model::Dialect::kGemini, "/v1beta", {});
  REQUIRE(rig.Try(Resumable::Part(url)) == "google");
  CHECK(rig.Sent().starts_with("POST /upload/v1beta/files?upload_id=theirs "));
  CHECK(rig.Serve(200, "{}", Resumable::kUrlOfGoogle) == "200");
  CHECK((!Has(rig.client, "upload_id") && !Has(rig.client, "theirs")));
  CHECK(rig.record().auth_key_id.view() == "key-1");
}

TEST_CASE("the URL of an upload works for a day, for its own key, and while that key and its person may upload") {
  Resumable rig;
  rig.key.person_header = "x-user";
  const std::string url = rig.Begin("x-user: ann\r\n");
  CHECK(rig.Try(Resumable::Part(url, "sk_aur_1")) == "google");
  CHECK(rig.record().user_path.view() == "/team/ann");
  CHECK(rig.Try(Resumable::Part(url, "sk_aur_2")) == "404 object_not_found");
  CHECK(rig.Try(Resumable::Part(url, "sk_aur_3")) == "401 invalid_api_key");
  CHECK(rig.Try(Resumable::Part(Replaced(url, "upload_id=", "upload_id=A"), "sk_aur_1")) == "401 invalid_api_key");
  CHECK(rig.Try(Get(url)) == "401 invalid_api_key");

  std::string fate = "401";
  SECTION("the day is over") {
    rig.context.unix_us += int64_t{86'399} * 1'000'000;
    CHECK(rig.Try(Resumable::Part(url)) == "google");
    rig.context.unix_us += 1'000'000;
  }
  SECTION("the key is disabled") {
    rig.key.enabled = false;
  }
  SECTION("the person is blocked") {
    rig.Block("ann");
    fate = "403 person_blocked";
  }
  SECTION("the key has lost the provider") {
    rig.key.allowed_providers = {{"east"}};
    fate = "403 provider_not_allowed";
  }
  SECTION("the node is not current") {
    rig.context.admission = Admission::kStale;
    fate = "503 stale_policy";
  }
  CHECK(rig.Try(Resumable::Part(url)).starts_with(fate));
}

TEST_CASE("a part of an upload that a guardrail changes keeps its size, or is rejected") {
  Resumable rig;
  const std::string url = rig.Begin();
  rig.workflows[""].filter = Replacing("text", "*");
  REQUIRE(rig.Try(Resumable::Part(url)) == "google");
  CHECK(rig.Sent().ends_with("\r\n\r\nsome *   "));
  rig.workflows[""].filter = Replacing("text", "texts");
  CHECK(rig.Try(Resumable::Part(url)) == "400 guardrail_violation");
}

}  // namespace
}  // namespace aurora::exchange
