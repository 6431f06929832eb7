// Whole exchanges with stored objects, against a ledger that the test controls.
#include <string>
#include <vector>

#include "dataplane/objects/billing/usage.h"
#include "dataplane/objects/isolation/upload_ticket.h"
#include "dataplane/objects/registry/ledger.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::objects {
namespace {

using exchange::BodyOf;
using exchange::Chunk;
using exchange::Get;
using exchange::Has;
using exchange::Post;
using exchange::Reply;

constexpr int64_t kSince = 1'735'689'600;  // 2025-01-01

struct Gateway : exchange::Harness, Ledger {
  Gateway() {
    context.ledger = this;
    rows.CountApiKey("/team", 1);
    rows.SetKey("k", IdKey{std::string(64, 'k'), kSince});
    model::Price price;
    price.rates.input = price.rates.output = 2'000'000;
    price.others = {{model::ServiceTier::kBatch, 0, {.input = 1'000'000, .output = 1'000'000}},
                    {model::ServiceTier::kBatch, 1000, {.input = 9'000'000, .output = 9'000'000}}};
    catalog->prices["gpt-4o"] = {price};
    on_drain = [this](const exchange::Outbox& box) { question = box.ask != nullptr ? box.ask : question; };
  }
  ~Gateway() override { exchange.reset(); }

  void Record(std::vector<Object> objects, Done done) override {
    for (size_t i = 0; result == kDone && i < objects.size(); ++i) {
      rows.Put(objects[i]);
    }
    Publish();
    done(result);
  }
  void Forget(const Object& object) override { rows.Erase(object.provider, object.id); }
  void Charge(Bill bill) override { bills.push_back(std::move(bill)); }

  void Look(ObjectPtr job, Done done) override {
    looks.push_back(job->id);
    done(result);
  }

  void Publish() {
    const auto snapshot = MakeSnapshot();
    snapshot->objects = rows.Build();
    context.snapshot = snapshot;
  }
  void Replied(int status, std::string_view body) {
    question = nullptr;
    exchange->Replied(status, body, out);
    Drain();
  }
  void RunLedger() {
    while (question != nullptr && question->start) {
      int status = 0;
      question->start([&status](int reply) { status = reply; });
      Replied(status, "");
    }
  }
  void Call(const std::string& request, const std::string& response) {
    Publish();
    Start();
    request_decoder.Reset();
    client.clear();
    Send(request);
    RunLedger();
    Ready();
    Respond(response);
    RunLedger();
  }
  void AddBatch(uint64_t billed_results) {
    rows.Put({"openai", "batch_1", "/team",
              std::make_shared<const Job>(Job{"key-1", "/team", "", true, true, true, 0, 0, billed_results})});
    rows.Put({"openai", "file-out", "/team", nullptr, "batch_1"});
  }
  std::string OwnerOf(std::string_view id) {
    const ObjectPtr object = rows.Build()->Find("openai", id);
    return object == nullptr ? "nobody" : object->owner;
  }

  RegistryBuilder rows;
  int result = kDone;
  std::vector<Bill> bills;
  std::vector<std::string> looks;
  std::shared_ptr<const steps::Question> question;
};

TEST_CASE("an upload ticket opens only with its cluster's key, before it expires, and for an upload") {
  Gateway h;
  h.Publish();
  UploadTicket ticket{
      .caller = {}, .provider = "gemini", .target = "/upload/v1beta/files?upload_id=1", .expires_ms = 9};
  const std::string token = SealTicket(*h.context.snapshot, ticket);
  CHECK(OpenTicket(*h.context.snapshot, token, 8).value_or(UploadTicket()).target == ticket.target);
  CHECK_FALSE(OpenTicket(*h.context.snapshot, token, 9).has_value());

  ticket.target = "/v1beta/models/m:generateContent?/upload";
  CHECK_FALSE(OpenTicket(*h.context.snapshot, SealTicket(*h.context.snapshot, ticket), 8).has_value());
  h.rows.SetKey("k", IdKey{std::string(64, 'o'), kSince});
  h.Publish();
  CHECK_FALSE(OpenTicket(*h.context.snapshot, token, 8).has_value());
}

TEST_CASE("the public URL replaces the host of an upload") {
  Gateway h;
  h.context.options.public_url = "https://ai.test/";
  h.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "/proxy/v1beta", {"m"});
  h.Call(Post("/upload/v1/files", "{}"), Reply(200, "", "x-goog-upload-url: https://g.test/upload?upload_id=1\r\n"));
  CHECK(h.upstream.starts_with("POST /proxy/upload/v1beta/files "));
  CHECK(Has(h.client, "x-goog-upload-url: https://ai.test/upload/v1beta/files?upload_id="));
}

TEST_CASE("an interaction is metered with its images, audio and searches") {
  Gateway h;
  h.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"m"});
  h.Call(Post("/v1beta/interactions", R"({"model":"m","input":"hi"})"),
         Reply(200, R"({"usage":{"total_input_tokens":9,"total_output_tokens":8,)"
                    R"("input_tokens_by_modality":[{"modality":"text","tokens":4},{"modality":"audio","tokens":5}],)"
                    R"("output_tokens_by_modality":[{"tokens":7,"modality":"image"}],)"
                    R"("grounding_tool_count":[{"type":"google_search","count":2}]}})"));
  const model::TokenCounts& tokens = h.exchange->record().tokens;
  CHECK((tokens.audio_input == 5 && tokens.image_output == 7 && tokens.units.web_searches == 2));
}

TEST_CASE("the client learns the id of a new object only once its owner is recorded") {
  Gateway h;
  h.Publish();
  h.Send(Post("/v1/vector_stores", "{}"));
  h.RunLedger();
  h.Ready();
  h.Respond(Reply(200, R"({"id":"vs_123456"})"));
  CHECK(h.client.empty());
  h.result = GENERATE(Ledger::kDone, Ledger::kFailed);
  h.RunLedger();
  CHECK(Has(h.client, "vs_123456") == (h.result == Ledger::kDone));
  CHECK(Has(h.client, "object_registry_unavailable") == (h.result == Ledger::kFailed));
}

TEST_CASE("a response cannot claim an object through the client's or the model's own JSON") {
  Gateway h;
  h.Call(
      Post("/v1/responses", R"({"model":"gpt-4o","tools":[{"type":"code_interpreter","container":"cntr_old"}]})"),
      Reply(200, R"({"id":"resp_1","metadata":{"container_id":"cntr_meta","id":"mine"},"output":[)"
                 R"({"container_id":"cntr_old"},{"container_id":"cntr_new"},{"results":[{"file_id":"file-old"}]}]})"));
  CHECK(h.OwnerOf("cntr_new") == "/team");
  for (const char* id : {"cntr_meta", "cntr_old", "file-old", "resp_1"}) {
    CHECK(h.OwnerOf(id) == "nobody");
  }
  CHECK(Has(h.client, R"({"id":"resp_aur1)"));
  CHECK(Has(h.client, R"("id":"mine")"));
}

TEST_CASE("ids stay as they are if nothing is stored or no key has a user path") {
  Gateway h;
  const bool teams = GENERATE(true, false);
  h.key.user_path = "";
  h.rows.CountApiKey("/team", teams ? 0 : -1);
  h.Call(Post("/v1/responses", teams ? R"({"model":"gpt-4o","store":false})" : R"({"model":"gpt-4o"})"),
         Reply(200, R"({"id":"resp_1"})"));
  CHECK(BodyOf(h.client) == R"({"id":"resp_1"})");
}

TEST_CASE("a list is filled from further pages, and names no id of another team") {
  Gateway h;
  h.rows.Put({"openai", "file-theirs", "/other"});
  h.rows.Put({"openai", "file-mine", "/team/app"});
  h.rows.Put({"openai", "file-old", "/team"});
  h.rows.Put({"openai", "file-older", "/team"});
  h.Call(Get("/v1/files?limit=2&order=asc"),
         Reply(200, R"({"data":[{"id":"file-theirs"},{"id":"file-new","created_at":"2025-01-01T00:00:01Z"}],)"
                    R"("last_id":"file-new","has_more":true})"));
  CHECK(h.question->request.starts_with("GET /v1/files?order=asc&limit=100&after=file-new HTTP/1.1\r\n"));
  CHECK(Has(h.question->request, "Bearer up-openai"));
  if (GENERATE(true, false)) {
    h.Replied(200, R"({"data":[{"id":"file-mine"},{"id":"file-old","created_at":"2025-01-01T00:00:00Z"},)"
                   R"({"id":"file-older","created_at":5}],"last_id":"file-older","has_more":false})");
    CHECK(BodyOf(h.client) == R"({"data":[{"id":"file-mine"},{"id":"file-old","created_at":"2025-01-01T00:00:00Z"}],)"
                              R"("last_id":"file-old","has_more":true})");
  } else {
    h.Replied(0, "");
    CHECK(h.client.starts_with("HTTP/1.1 502"));
  }
}

TEST_CASE("only deleting the object itself forgets its owner") {
  Gateway h;
  h.rows.Put({"openai", "file-123456", "/team"});
  const auto erase = [&h](const std::string& path, std::string_view body) {
    h.Call("DELETE" + Get(path).substr(3), Reply(200, body));
    return h.OwnerOf("file-123456");
  };
  CHECK(erase("/v1/vector_stores/vs_1/files/file-123456", R"({"id":"file-123456","deleted":true})") == "/team");
  CHECK(erase("/v1/files/file-123456", R"({"deleted":false})") == "/team");
  CHECK(erase("/v1/files/file-123456", R"({"deleted":true})") == "nobody");
}

TEST_CASE("a delete waits for a look at its job, and continues whatever that finds") {
  Gateway h;
  h.Call(Post("/v1/batches", "{}"), Reply(200, R"({"id":"batch_1"})"));
  CHECK(h.rows.Build()->Find("openai", "batch_1")->job->collection == "/v1/batches");
  h.rows.Put({"openai", "file-out", "/team", nullptr, "batch_1"});
  h.rows.Put({"openai", "file-in", "/team"});

  h.result = GENERATE(Ledger::kDone, Ledger::kFailed);
  for (const char* path : {"/v1/files/file-in", "/v1/files/file-out", "/v1/batches/batch_1"}) {
    h.Call("DELETE" + Get(path).substr(3), Reply(200, "{}"));
    CHECK(h.client.starts_with("HTTP/1.1 200"));
  }
  CHECK(h.looks == std::vector<std::string>{"batch_1", "batch_1"});
}

TEST_CASE("the sum of a batch is priced by the size of its requests") {
  Gateway h;
  h.AddBatch(0);
  h.Call(Get("/v1/batches/batch_1"),
         Reply(200, R"({"id":"batch_1","status":"completed","model":"gpt-4o-2024-08-06",)"
                    R"("request_counts":{"completed":10},"usage":{"input_tokens":5000,"output_tokens":100}})"));
  REQUIRE(h.bills.size() == 1);
  CHECK(h.bills[0].usage.at(0).nano_usd == 5'100'000);
  CHECK(h.exchange->record().tokens.input == 0);
}

TEST_CASE("a batch at Google is charged from the results in its status") {
  Gateway h;
  h.AddBatch(0);
  const std::string result = R"({"response":{"modelVersion":"gpt-4o","usageMetadata":{"promptTokenCount":7}}})";
  h.Call(Get("/p/openai/v1beta/batches/batch_1"),
         Reply(200, R"({"name":"batches/batch_1","done":true,"response":{"inlinedResponses":{"inlinedResponses":[)" +
                        result + "," + result + "]}}}"));
  REQUIRE(h.bills.size() == 1);
  CHECK(SumByModel(h.bills[0].usage, 0).at(0).nano_usd == 14'000);
}

TEST_CASE("a background response whose stream is left before its usage is charged what was read, and the rest later") {
  Gateway h;
  Job job{"key-1", "/team", "gpt-4o"};
  h.rows.Put({"openai", "resp_1", "/team", std::make_shared<const Job>(job)});
  h.Call(Get("/v1/responses/resp_1?stream=true"),
         std::string(exchange::kSseHead) + Chunk(R"(data: {"delta":")" + std::string(400, 'x') + "\"}\n\n"));
  h.ClientLeaves();
  REQUIRE(h.bills.size() == 1);
  CHECK((h.bills[0].results == 100 && !h.bills[0].last && h.bills[0].usage.at(0).tokens.output == 100));
  job.billed_results = 100;
  h.rows.Put({"openai", "resp_1", "/team", std::make_shared<const Job>(job)});
  h.Call(Get("/v1/responses/resp_1"),
         Reply(200, R"({"id":"resp_1","status":"completed","usage":{"input_tokens":5,"output_tokens":130}})"));
  REQUIRE(h.bills.size() == 2);
  CHECK((h.bills[1].last && h.bills[1].usage.at(0).tokens.output == 30));
}

TEST_CASE("a team lists only the vendor's own among the objects without an owner") {
  Gateway h;
  h.Call(Get("/p/openai/v1/skills"),
         Reply(200, R"({"data":[{"id":"skill_1","source":"custom"},{"id":"pdf","source":"anthropic"}]})"));
  CHECK(BodyOf(h.client) == R"({"data":[{"id":"pdf","source":"anthropic"}]})");
}

TEST_CASE("a team uses an object without an owner, but neither changes nor deletes it") {
  Gateway h;
  const auto is_served = [&h](const std::string& method, const std::string& path) {
    h.Publish();
    h.Start();
    h.request_decoder.Reset();
    h.client.clear();
    h.Send(method + Post("/p/openai/v1/" + path, "{}").substr(4));
    return !h.client.starts_with("HTTP/1.1 404");
  };
  for (const char* path : {"vector_stores/vs_1/search", "threads/thread_1/runs", "conversations/conv_1/items",
                           "videos/video_1/remix", "x/m1/run"}) {
    CHECK(is_served("POST", path));
  }
  for (const char* path : {"vector_stores/vs_1", "vector_stores/vs_1/files", "batches/batch_1/cancel",
                           "assistants/asst_1", "conversations/conv_1", "prefix/vector_stores/vs_1/files"}) {
    CHECK_FALSE(is_served("POST", path));
  }
  for (const char* path : {"files/file-1", "responses/resp_1", "vector_stores/vs_1/files/f", "widgets/w_1"}) {
    CHECK_FALSE(is_served("DELETE", path));
  }
}

TEST_CASE("the models of a tuning job belong to its team, also if a person has started it") {
  Gateway h;
  h.key.owner = "ann";
  h.key.owner_hash = 1;
  h.Call(Post("/v1/fine_tuning/jobs", "{}"), Reply(200, R"({"id":"ftjob-1","fine_tuned_model":null})"));
  CHECK(h.OwnerOf("ftjob-1") == "/team/ann/");
  h.Call(Get("/v1/fine_tuning/jobs"), Reply(200, R"({"data":[{"id":"ftjob-1","fine_tuned_model":"ft:m:a::1"}]})"));
  h.Call(Get("/v1/fine_tuning/jobs/ftjob-1/checkpoints"),
         Reply(200, R"({"data":[{"id":"c","fine_tuned_model_checkpoint":"ft:m:a::2:ckpt-step-1"}]})"));
  h.Call(Post("/p/openai/v1/tuningJobs", "{}"), Reply(200, R"({"name":"tuningJobs/7"})"));
  h.Call(Get("/p/openai/v1/tuningJobs/7"),
         Reply(200, R"({"name":"tuningJobs/7","tunedModel":{"endpoint":"projects/p/endpoints/123456789"}})"));
  for (const char* id : {"ft:m:a::1", "ft:m:a::2:ckpt-step-1", "123456789"}) {
    CHECK(h.OwnerOf(id) == "/team");
  }
}

TEST_CASE("the account's keeper lists only those objects with sealed ids that are from well before isolation began") {
  Gateway h;
  h.key.user_path = "";
  h.key.provider_admin = true;
  h.Call(Get("/p/openai/v1/chat/completions"),
         Reply(200, R"({"data":[{"id":"a","created":)" + std::to_string(kSince - 2) + R"(},{"id":"b","created":5}]})"));
  CHECK(BodyOf(h.client) == R"({"data":[{"id":"b","created":5}]})");
}

TEST_CASE("a video is not taken for UTF-16") {
  Gateway h;
  h.Call(Post("/p/openai/v1/anything", std::string_view("\0\0\0 ftypisom", 12)), Reply(200, "{}"));
  CHECK(h.client.starts_with("HTTP/1.1 200"));
}

TEST_CASE("results are charged as far as they were read, and a later download continues there") {
  const std::string line = R"({"response":{"body":{"model":"gpt-4o","usage":{"prompt_tokens":7}}}})";
  const std::string head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  Gateway h;
  h.AddBatch(0);
  h.Call(Get("/v1/files/file-out/content"), head + Chunk(line + "\n" + line.substr(0, 20)));
  h.ClientLeaves();
  REQUIRE(h.bills.size() == 1);
  CHECK((h.bills[0].results == 1 && !h.bills[0].last && h.bills[0].usage.at(0).tokens.input == 7));
  h.AddBatch(1);
  h.Call(Get("/v1/files/file-out/content"), head + Chunk(line + "\n" + line + "\n" + line) + "0\r\n\r\n");
  REQUIRE(h.bills.size() == 2);
  CHECK((h.bills[1].results == 3 && h.bills[1].last));
  CHECK(SumByModel(h.bills[1].usage, 1).at(0).tokens.input == 14);
  CHECK(SumByModel(h.bills[1].usage, 2).at(0).tokens.input == 7);
}

}  // namespace
}  // namespace aurora::objects
