// Which paths are understood, and where requests without a model go.
#include <string>

#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

std::string FirstLine(const std::string& text) {
  return text.substr(0, text.find("\r\n"));
}

std::string Form(std::string_view model, std::string_view file = "\x89PNG\r\n\r\n--not it") {
  return "--xyz\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.png\"\r\n\r\n" + std::string(file) +
         "\r\n--xyz\r\nContent-Disposition: form-data; name=\"model\"\r\n\r\n" + std::string(model) + "\r\n--xyz--\r\n";
}

std::string PostForm(std::string_view path, const std::string& body) {
  return "POST " + std::string(path) + " HTTP/1.1\r\nHost: gw\r\nAuthorization: Bearer sk_aur_1\r\n" +
         "Content-Type: multipart/form-data; boundary=xyz\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

TEST_CASE("a base URL with the version twice, not at all or a slash too many is understood") {
  for (const char* path : {"/v1/v1/chat/completions", "/chat/completions", "//v1//chat/completions/",
                           "/openai/v1/chat/completions", "/v1/chat/completions/"}) {
    INFO(path);
    Harness h;
    h.Send(Post(path, R"({"model":"gpt-4o"})"));
    h.Ready();
    CHECK(FirstLine(h.upstream) == "POST /v1/chat/completions HTTP/1.1");
  }
  Harness models;
  models.Send(Get("/v1/v1/models"));
  CHECK(models.client.substr(9, 3) == "200");
  Harness nothing;
  nothing.Send(Get("/v2/models"));
  CHECK(nothing.client.substr(9, 3) == "404");
  CHECK(Has(nothing.client, "the base URL is this server's address with /v1"));
}

TEST_CASE("Azure's newer API is meant by a base URL that ends in /openai/v1, and finds the model in the body") {
  const auto sent = [](std::string_view base, const std::string& request) {
    Harness h;
    h.AddProvider("azure", model::ProviderType::kAzure, model::Dialect::kOpenAi, std::string(base), {"gpt"}, "my-gpt");
    h.catalog->providers.back().api_version = "2024-10-21";
    h.Send(request);
    h.Ready();
    return h.upstream;
  };
  const std::string chat = Post("/v1/chat/completions", R"({"model":"gpt"})");
  const std::string newer = sent("/openai/v1", chat);
  CHECK(FirstLine(newer) == "POST /openai/v1/chat/completions HTTP/1.1");
  CHECK(BodyOf(newer) == R"({"model":"my-gpt"})");
  for (const char* base : {"", "/openai"}) {
    CHECK(FirstLine(sent(base, chat)) ==
          "POST /openai/deployments/my-gpt/chat/completions?api-version=2024-10-21 HTTP/1.1");
  }
  // Files belong to an account, and only the newer API has them.
  for (const char* base : {"", "/openai", "/openai/v1"}) {
    CHECK(FirstLine(sent(base, Get("/v1/files", "x-aurora-provider: azure\r\n"))) == "GET /openai/v1/files HTTP/1.1");
  }
}

TEST_CASE("Azure's clients name the model in the path, with or without one in the body") {
  for (const char* body : {R"({"messages":[]})", R"({"model":"gpt-4o","messages":[]})",
                           R"({"model":"x","messages":[]})", R"({"model":null,"messages":[]})"}) {
    INFO(body);
    Harness h;
    h.Send(Post("/openai/deployments/gpt-4o/chat/completions?api-version=2024-10-21", body));
    h.Ready();
    CHECK(FirstLine(h.upstream) == "POST /v1/chat/completions HTTP/1.1");
    CHECK(BodyOf(h.upstream) == R"({"model":"gpt-4o","messages":[]})");
  }
  Harness form;
  form.AddProvider("speech", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"whisper"}, "whisper-1");
  form.Send(PostForm("/openai/deployments/whisper/audio/transcriptions?api-version=2024-10-21",
                     "--xyz\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\nx\r\n--xyz--\r\n"));
  form.Ready();
  CHECK(BodyOf(form.upstream) ==
        "--xyz\r\nContent-Disposition: form-data; name=\"model\"\r\n\r\nwhisper-1\r\n"
        "--xyz\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\nx\r\n--xyz--\r\n");
}

TEST_CASE("a deployment's name may contain slashes, which AzureOpenAI does not encode") {
  for (const char* path : {"/openai/deployments/team/large/v2/chat/completions?api-version=2024-10-21",
                           "/openai/deployments/team%2Flarge%2Fv2/chat/completions?api-version=2024-10-21"}) {
    INFO(path);
    Harness h;
    h.AddProvider("own", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"team/large/v2"}, "large");
    h.Send(Post(path, R"({"messages":[]})"));
    h.Ready();
    CHECK(FirstLine(h.upstream) == "POST /v1/chat/completions HTTP/1.1");
    CHECK(Has(BodyOf(h.upstream), R"("model":"large")"));
  }
  Harness unknown;
  unknown.Send(Post("/openai/deployments/gpt-4o/no/such/thing", "{}"));
  CHECK(unknown.client.substr(9, 3) == "404");
}

TEST_CASE("the AI SDK's path for a Google model whose name contains a slash lacks models/") {
  for (const char* path : {"/v1beta/team/flash:generateContent", "/v1beta/models/team/flash:generateContent",
                           "/v1/team/flash:generateContent", "/team/flash:generateContent"}) {
    INFO(path);
    Harness h;
    h.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"team/flash"}, "flash");
    h.Send(Post(path, "{}"));
    h.Ready();
    CHECK(FirstLine(h.upstream) == "POST /v1beta/models/flash:generateContent HTTP/1.1");
  }
  Harness nameless;
  nameless.Send(Post("/v1beta/:generateContent", "{}"));
  CHECK(nameless.client.substr(9, 3) == "404");
}

TEST_CASE("Google's clients reach a provider of type gemini on their own paths") {
  Harness h;
  h.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"flash"}, "gemini-2.5:flash");
  h.Send(
      "POST /v1beta/models/flash:streamGenerateContent?key=sk_aur_1&alt=sse HTTP/1.1\r\nHost: gw\r\n"
      "Content-Length: 2\r\n\r\n{}");
  CHECK(h.TakeLog() == "dial google;");
  h.Ready();
  CHECK(FirstLine(h.upstream) == "POST /v1beta/models/gemini-2.5%3Aflash:streamGenerateContent?alt=sse HTTP/1.1");
  CHECK(BodyOf(h.upstream) == "{}");
  CHECK_FALSE(Has(h.upstream, "sk_aur"));
  Harness other;
  other.Send(Post("/v1beta/models/gpt-4o:predict", "{}"));
  CHECK(other.client.substr(9, 3) == "400");
  CHECK(Has(other.client, R"({"error":{"code":400,"message":")"));
  CHECK(Has(other.client, R"("status":"INVALID_ARGUMENT"}})"));
  Harness models;
  models.Send(Get("/v1beta/models"));
  CHECK(Has(models.client, R"({"models":[{"name":"models/)"));
}

TEST_CASE("files, batches and stored answers go to the one provider that can be meant") {
  Harness h;
  h.Send(Get("/v1/files?limit=2"));
  h.Ready();
  CHECK(FirstLine(h.upstream) == "GET /v1/files?limit=2 HTTP/1.1");
  CHECK(h.TakeLog() == "dial openai;");
  Harness anthropic;
  anthropic.Send(Get("/v1/messages/batches/b1"));
  anthropic.Ready();
  CHECK(FirstLine(anthropic.upstream) == "GET /v1/messages/batches/b1 HTTP/1.1");
  CHECK(anthropic.TakeLog() == "dial anthropic;");
  Harness azure;
  azure.AddProvider("azure", model::ProviderType::kAzure, model::Dialect::kOpenAi, "", {"gpt-4o"});
  azure.Send(Get("/v1/files"));
  CHECK(azure.client.substr(9, 3) == "400");
  CHECK(Has(azure.client, "x-aurora-provider: openai, azure."));
  azure.exchange->Reset();
  azure.request_decoder.Reset();
  azure.TakeLog();
  azure.Send(Get("/v1/responses/r1", "x-aurora-provider: azure\r\n"));
  azure.Ready();
  CHECK(FirstLine(azure.upstream) == "GET /openai/v1/responses/r1 HTTP/1.1");
}

TEST_CASE("a key whose rules need the model cannot reach past them through a batch or a missing model") {
  for (const std::string& request :
       {Post("/v1/batches", R"({"input_file_id":"f1"})"), Post("/v1/moderations", R"({"input":"x"})")}) {
    Harness h;
    h.key.denied_models = {"gpt-4o"};
    h.Send(request);
    CHECK(h.client.substr(9, 3) == "403");
  }
  Harness other;
  other.key.allowed_providers = std::vector<std::string>{"anthropic"};
  other.Send(Get("/v1/files", "x-aurora-provider: openai\r\n"));
  CHECK(other.client.substr(9, 3) == "403");
}

TEST_CASE("an override refuses a request without a model only if it can refuse the key") {
  struct Case {
    const char* selector;
    bool enabled;
    const char* path;  // nullptr: for all
    bool refused;
  };
  for (const Case& c :
       {Case{"gpt-4o", false, nullptr, true}, Case{"gpt-4o", true, nullptr, false},
        Case{"gpt-4o", true, "/other", true}, Case{"gpt-4o", true, "/", false}, Case{"openai/", false, nullptr, true},
        Case{"openai/", true, "/other", true}, Case{"anthropic/", false, nullptr, false}}) {
    for (const std::string& request : {Get("/v1/files", "x-aurora-provider: openai\r\n"), Get("/v1/files/f1"),
                                       Post("/v1/moderations", R"({"input":"x"})")}) {
      Harness h;
      std::optional<std::vector<std::string>> paths;
      if (c.path != nullptr) {
        paths = {c.path};
      }
      h.catalog->overrides[c.selector] = {c.selector, c.enabled, paths};
      h.Send(request);
      h.Ready();
      INFO(c.selector << " " << c.enabled << " " << request << h.client);
      const bool runs_model = request.starts_with("POST");
      const bool refused = c.refused && (runs_model || std::string_view(c.selector).ends_with('/'));
      CHECK(Has(h.client, "HTTP/1.1 4") == refused);
      CHECK(h.upstream.empty() == refused);
    }
  }
}

TEST_CASE("the model may be missing where the API has a default") {
  Harness h;
  h.Send(Post("/v1/moderations", R"({"input":"x"})"));
  h.Ready();
  CHECK(FirstLine(h.upstream) == "POST /v1/moderations HTTP/1.1");
  CHECK(Has(h.upstream, R"({"input":"x"})"));
  Harness chat;
  chat.Send(Post("/v1/chat/completions", R"({"messages":[]})"));
  CHECK(chat.client.substr(9, 3) == "400");
}

TEST_CASE("the model of a form is found wherever it stands, and becomes the provider's name of it") {
  Harness h;
  h.AddProvider("speech", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"whisper"}, "whisper-1");
  h.Send(PostForm("/v1/audio/transcriptions", Form("whisper")));
  CHECK(h.TakeLog() == "dial speech;");
  h.Ready();
  CHECK(BodyOf(h.upstream) == Form("whisper-1"));
  for (const std::string& bad : {std::string("{}"), Form("whisper").substr(0, 60), Form("")}) {
    Harness no;
    no.Send(PostForm("/v1/audio/transcriptions", bad));
    CHECK(no.client.substr(9, 3) == "400");
  }
}

TEST_CASE("what this version cannot serve is the caller's to change, so no client repeats it") {
  Harness h;
  h.Send(Get("/v1/realtime"));
  CHECK(h.client.substr(9, 3) == "400");
  Harness dialect;
  dialect.Send(Post("/v1/rerank", R"({"model":"claude"})"));
  CHECK(dialect.client.substr(9, 3) == "400");
  CHECK(Has(dialect.client, "unsupported_operation"));
}

}  // namespace
}  // namespace aurora::exchange
