// Looks at a provider whose responses the test chooses.
#include "dataplane/objects/polling/look.h"

#include <map>
#include <string>
#include <vector>

#include "dataplane/objects/billing/usage.h"
#include "tests/support/test.h"

namespace aurora::objects {
namespace {

constexpr std::string_view kResultLine = R"({"response":{"modelVersion":"m","usageMetadata":{"promptTokenCount":7}}})"
                                         "\n";
constexpr std::string_view kFileStatus = R"({"done":true,"response":{"responsesFile":"files/batch-b1"}})";
constexpr std::string_view kFileTarget = "second /v1beta/files/batch-b1:download?alt=media";

struct Account final : Fetcher {
  struct Reply {
    int status = 200;
    std::string_view body = {};
    std::string location = {};
  };

  Account() {
    provider.dialect = model::Dialect::kGemini;
    provider.authority = "google.test";
    provider.credentials.resize(2);
    provider.credentials[0].id = "first";
    provider.credentials[1].id = "second";
    job.batch = true;
    job.collection = "/v1beta/batches";
    job.credential_id = "second";
  }

  Response Get(const model::Credential* credential, std::string_view target, Sink sink) override {
    const auto found = replies.find(sent.emplace_back(credential->id + " " + std::string(target)));
    if (found == replies.end()) {
      return {.status = 404};
    }
    const Reply& reply = found->second;
    const bool wanted = reply.status >= 300 || sink(reply.body);
    return {.status = wanted ? reply.status : 0, .location = reply.location};
  }

  LookReport Look() {
    const auto object = std::make_shared<const Object>(Object{"p", "b1", "", std::make_shared<const Job>(job)});
    return LookAt(object, provider, catalog, 0, *this);
  }
  LookReport LookAtStatus(Reply reply) {
    replies["second /v1beta/batches/b1"] = std::move(reply);
    return Look();
  }

  model::Catalog catalog;
  model::Provider provider;
  Job job;
  std::map<std::string, Reply> replies;  // by credential and target
  std::vector<std::string> sent;
};

TEST_CASE("the collection of a job follows from the target that has created it") {
  CHECK(JobCollectionOf("/v1/responses") == "/v1/responses");
  CHECK(JobCollectionOf("/v1/%62atches//?key=secret") == "/v1/batches");
  CHECK(JobCollectionOf("/openai/batches?a=b&api-version=1&c=d") == "/openai/batches?api-version=1");
  CHECK(JobCollectionOf("/x/v1beta/models/m%3AbatchGenerateContent?alt=json") == "/x/v1beta/batches");
  CHECK(JobCollectionOf("/models/v1/batches") == "/models/v1/batches");
  CHECK(JobCollectionOf("/v1/%20HTTP%0D%0A/batches") == "/v1/%20HTTP%0D%0A/batches");
  CHECK(JobCollectionOf("/" + std::string(2000, 'x') + "/batches").empty());
}

TEST_CASE("an id cannot add to the target of its status") {
  Job job;
  job.collection = "/openai/batches?api-version=1";
  const Object object{"p", "a?b#c", "", std::make_shared<const Job>(job)};
  CHECK(StatusTarget(object) == "/openai/batches/a%3Fb%23c?api-version=1");
  CHECK(OpenAiFileTarget(object, "f") == "/openai/files/f/content?api-version=1");
}

TEST_CASE("other accounts are tried only if the one that has created the job does not know it") {
  Account account;
  account.replies["first /v1beta/batches/b1"] = {.body = "{}"};
  CHECK(account.Look().finding == Finding::kRunning);
  CHECK(account.sent == std::vector<std::string>{"second /v1beta/batches/b1", "first /v1beta/batches/b1"});

  account.sent.clear();
  CHECK(account.LookAtStatus({.status = 429}).finding == Finding::kThrottled);
  CHECK(account.LookAtStatus({.status = 500}).finding == Finding::kFailed);
  CHECK(account.LookAtStatus({.body = "<html>"}).finding == Finding::kFailed);
  CHECK(account.sent.size() == 3);
}

TEST_CASE("the results of Google's batch are charged although the batch is deleted") {
  Account account;
  CHECK(account.Look().finding == Finding::kGone);
  account.replies[std::string(kFileTarget)] = {.body = kResultLine};
  const LookReport report = account.Look();
  CHECK((report.finding == Finding::kFinished && report.results_file == "batch-b1"));
  CHECK(report.bill.value_or(Bill()).usage.at(0).tokens.input == 7);
}

TEST_CASE("a redirect is followed only on the provider's own host") {
  Account account;
  account.replies["second /download"] = {.body = kResultLine};
  const std::string location = GENERATE("/download", "http://google.test/download", "http://other.test/download",
                                        "//other.test/download", "http://google.test.other.test/download");
  account.replies[std::string(kFileTarget)] = {.status = 302, .location = location};
  const bool own = location.find("other") == std::string::npos;
  CHECK(account.LookAtStatus({.body = kFileStatus}).finding == (own ? Finding::kFinished : Finding::kFailed));
  CHECK(account.sent.size() == (own ? 3U : 2U));
}

TEST_CASE("a download that breaks off is charged as far as it came, and the next one continues there") {
  Account account;
  const std::string results = std::string(kResultLine) + std::string(kResultLine);
  account.replies[std::string(kFileTarget)] = {.status = 0, .body = std::string_view(results).substr(0, 90)};
  const Bill part = account.LookAtStatus({.body = kFileStatus}).bill.value_or(Bill());
  CHECK((part.results == 1 && !part.last && part.usage.size() == 1));

  account.replies[std::string(kFileTarget)] = {.body = results};
  account.job.billed_results = GENERATE(1U, 2U);
  const Bill rest = account.Look().bill.value_or(Bill());
  CHECK((rest.results >= 2 && rest.last && rest.usage.size() == 2 - account.job.billed_results));
}

TEST_CASE("a finished job without usage is free only if it has served no request") {
  Account account;
  const auto is_free = [&account](std::string_view status) {
    const LookReport report = account.LookAtStatus({.body = status});
    const Bill bill = report.bill.value_or(Bill());
    CHECK((report.finding == Finding::kFinished && bill.last != bill.gives_up && bill.usage.empty() == bill.last));
    return bill.last;
  };
  CHECK(is_free(R"({"done":true,"metadata":{"state":"BATCH_STATE_EXPIRED"}})"));
  CHECK(is_free(R"({"status":"cancelled","request_counts":{"completed":0}})"));
  CHECK_FALSE(is_free(R"({"done":true,"error":{},"metadata":{"batchStats":{"successfulRequestCount":"3"}}})"));
  CHECK_FALSE(is_free(R"({"done":true,"metadata":{"state":"BATCH_STATE_SUCCEEDED"}})"));
  CHECK_FALSE(is_free(R"({"status":"failed","request_counts":{"completed":1}})"));
  CHECK_FALSE(is_free(std::string(kStatusBytesMax + 1, ' ')));
}

TEST_CASE("the counts of a pending charge keep all tokens and units") {
  std::vector<int64_t> counts = CountsOf({});
  for (size_t i = 0; i < counts.size(); ++i) {
    counts[i] = static_cast<int64_t>(i) + 1;
  }
  counts.back() = 1;  // us_only
  CHECK(CountsOf(TokensOfCounts(counts)) == counts);
  CHECK(TokensOfCounts({0, 0, 0, 0, 5, 6}).output == 6);
}

}  // namespace
}  // namespace aurora::objects
