// The responses have the forms of Amazon S3's documentation, whose pages shared/s3/responses.h names.
#include "shared/s3/client.h"

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "shared/base/status.h"
#include "tests/support/test.h"

namespace aurora::s3 {
namespace {

using Headers = std::vector<std::pair<std::string, std::string>>;

httpclient::Answer Respond(int status, std::string body = "", Headers headers = {{"ETag", "\"v1\""}}) {
  httpclient::Answer response;
  response.status = status;
  response.body = std::move(body);
  response.headers = std::move(headers);
  return response;
}

httpclient::Answer Error(int status, const std::string& code, Headers headers = {}) {
  return Respond(status, "<?xml version=\"1.0\"?>\n<Error><Code>" + code + "</Code><Token-0>SECRET</Token-0></Error>",
                 std::move(headers));
}

httpclient::Answer Page(const std::string& content) {
  return Respond(200, "<ListBucketResult xmlns=\"x\">" + content + "</ListBucketResult>");
}

struct ScriptedStore {
  Client MakeClient(const std::string& bucket = "state") {
    Machine machine;
    machine.variable = [this](const char* name) { return variables[name]; };
    machine.read = [](const std::string&) -> absl::StatusOr<std::string> { return NotFound("no file"); };
    machine.unix_s = [this] { return unix_s; };
    machine.back_off = [this](Duration most) { waits.push_back(most.millis()); };
    machine.send = [this](const HttpRequest& request) {
      sent.push_back(request.method + " " + request.server.authority + request.target + "\n" + request.lines);
      REQUIRE(!responses.empty());
      absl::StatusOr<httpclient::Answer> response = responses.front();
      responses.pop_front();
      return response;
    };
    return {{bucket, "p/"}, std::move(machine), traffic};
  }

  bool LastHas(const std::string& text) const { return sent.back().find(text) != std::string::npos; }

  std::map<std::string, std::string> variables = {{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "secret"}};
  int64_t unix_s = 1440938160;  // 2015-08-30 12:36:00
  std::deque<absl::StatusOr<httpclient::Answer>> responses;
  std::vector<std::string> sent;
  std::vector<int64_t> waits;
  Traffic traffic;
};

TEST_CASE_METHOD(ScriptedStore, "the bucket is in the host, unless its name has a dot or the store is not Amazon's") {
  responses.assign(3, Respond(200));
  variables["AWS_REGION"] = "eu-west-1";
  REQUIRE(MakeClient().Get("head").ok());
  CHECK(LastHas("GET state.s3.eu-west-1.amazonaws.com/p/head\n"));
  REQUIRE(MakeClient("my.state").Get("head").ok());
  CHECK(LastHas("GET s3.eu-west-1.amazonaws.com/my.state/p/head\n"));
  variables["AWS_ENDPOINT_URL_S3"] = " http://store:9000/\r\n";
  REQUIRE(MakeClient().Get("head").ok());
  CHECK(LastHas("GET store:9000/state/p/head\n"));
}

TEST_CASE_METHOD(ScriptedStore, "each way in which a conditional write loses is Aborted, and is not repeated") {
  Client client = MakeClient();
  responses = {Respond(200)};
  CHECK(client.Put("head", "x", "").value_or("") == "\"v1\"");
  CHECK(LastHas("If-None-Match: *\r\n"));

  responses = {Error(412, "PreconditionFailed"), Error(409, "ConditionalRequestConflict"), Error(404, "NoSuchKey")};
  while (!responses.empty()) {
    CHECK(absl::IsAborted(client.Put("head", "x", "\"v1\"").status()));
    CHECK(LastHas("If-Match: \"v1\"\r\n"));
  }
  CHECK(sent.size() == 4);
}

TEST_CASE_METHOD(ScriptedStore, "only NoSuchKey means that an object is missing, and no error quotes a token") {
  Client client = MakeClient();
  responses = {Error(404, "NoSuchKey"), Error(404, "NoSuchBucket"), Respond(404, "<html>"), Error(403, "AccessDenied")};
  CHECK(absl::IsNotFound(client.Get("head").status()));
  CHECK(client.Get("head").status().message() ==
        "the store returned 404 NoSuchBucket: create the bucket, or correct storage.bucket_url");
  CHECK(client.Get("head").status() == Unavailable("the store returned 404: check AWS_ENDPOINT_URL_S3"));
  CHECK(absl::IsPermissionDenied(client.Get("head").status()));
}

TEST_CASE_METHOD(ScriptedStore, "an error has the store's message in one line, and names a denial by KMS") {
  Client client = MakeClient();
  const auto error = [](const std::string& code, const std::string& message) {
    return "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
  };
  responses = {Respond(400, error("InvalidRequest", "Bucket is\nlocked")),
               Respond(403, error("AccessDenied", "not authorized to perform: kms:Decrypt")),
               Respond(400, error("KMS.DisabledException", "the key is disabled"))};
  CHECK(client.Get("head").status() == Unavailable("the store returned 400 InvalidRequest (Bucket is locked)"));
  while (!responses.empty()) {
    CHECK(std::string(client.Get("head").status().message()).ends_with("allow kms:GenerateDataKey and kms:Decrypt"));
  }
}

TEST_CASE_METHOD(ScriptedStore, "an object is sent with its checksum") {
  responses = {Respond(200)};
  CHECK(MakeClient().Put("part", "abc", std::nullopt).ok());
  CHECK(LastHas("Content-MD5: kAFQmDzST7DWlj99KOF/cg==\r\n"));  // RFC 1321, A.5
}

TEST_CASE_METHOD(ScriptedStore, "a list follows its tokens, also past an empty page") {
  const auto more = [](const std::string& token) {
    return "<IsTruncated>true</IsTruncated><NextContinuationToken>" + token + "</NextContinuationToken>";
  };
  const auto entry = [](const std::string& key) {
    return "<Contents><Key>" + key + "</Key><ETag>&quot;e&#34;</ETag><Size>7</Size></Contents>";
  };
  Client client = MakeClient();
  responses = {Page(entry("p/parts/a") + more("1")), Page(more("a+b/=")), Page(entry("p/parts/b"))};
  const std::vector<Listed> listed = client.List("parts/").value_or(std::vector<Listed>());
  REQUIRE(listed.size() == 2);
  CHECK(listed[1].name == "parts/b");
  CHECK(listed[1].etag == "\"e\"");
  CHECK(LastHas("/?list-type=2&prefix=p%2Fparts%2F&continuation-token=a%2Bb%2F%3D\n"));

  // None of these may pass for a complete list.
  responses = {Respond(200, "<ListBucketResult>" + entry("p/parts/a")), Page("<IsTruncated>true</IsTruncated>"),
               Page(more("1")), Page(more("1"))};
  while (!responses.empty()) {
    CHECK(absl::IsUnavailable(client.List("parts/").status()));
  }
}

TEST_CASE_METHOD(ScriptedStore, "throttling is met with growing waits, and a closed connection with one new attempt") {
  Client client = MakeClient();
  responses = {Error(503, "SlowDown"), Error(500, "InternalError"), Error(400, "RequestTimeout"), Respond(200)};
  CHECK(client.Get("head").ok());
  CHECK(waits == std::vector<int64_t>{200, 400, 800});
  responses.assign(4, Error(503, "SlowDown"));
  CHECK(client.Get("head").status() == Unavailable("the store returned 503 SlowDown"));

  responses = {Unavailable("closed"), Respond(200), Unavailable("closed"), Unavailable("refused")};
  CHECK(client.Get("head").ok());
  CHECK(client.Get("head").status() == Unavailable("state.s3.us-east-1.amazonaws.com cannot be reached: refused"));
  CHECK(traffic.requests[0] == sent.size());
}

TEST_CASE_METHOD(ScriptedStore, "the bucket's region is learned from a redirect or from a rejected signature") {
  Client client = MakeClient();
  responses = {Error(301, "PermanentRedirect", {{"x-amz-bucket-region", "eu-west-1"}}), Respond(200), Respond(200)};
  CHECK(client.Get("head").ok());
  CHECK(client.Get("head").ok());
  CHECK(LastHas("state.s3.eu-west-1.amazonaws.com"));
  CHECK(LastHas("/eu-west-1/s3/aws4_request"));

  responses = {Respond(400, "<Code>AuthorizationHeaderMalformed</Code><Region>cn-north-1</Region>"), Respond(200)};
  CHECK(client.Get("head").ok());
  CHECK(LastHas("state.s3.cn-north-1.amazonaws.com.cn"));
  responses = {Error(301, "PermanentRedirect", {{"x-amz-bucket-region", "other.example/"}})};
  CHECK(!client.Get("head").ok());
}

TEST_CASE_METHOD(ScriptedStore, "a temporary redirect is followed only to Amazon, and only once") {
  const auto redirect_to = [](const std::string& url) {
    httpclient::Answer response = Error(307, "TemporaryRedirect");
    response.location = url;
    return response;
  };
  Client client = MakeClient();
  responses = {redirect_to("https://state.s3.us-west-2.amazonaws.com/p/head?x=1"), Respond(200), Respond(200)};
  CHECK(client.Put("head", "x", std::nullopt).ok());
  CHECK(LastHas("PUT state.s3.us-west-2.amazonaws.com/p/head\n"));
  CHECK(client.Get("head").ok());
  CHECK(LastHas("us-east-1.amazonaws.com"));

  responses = {redirect_to("https://other.example/p/head"), redirect_to("http://s3.us-west-2.amazonaws.com/p/head")};
  CHECK(!client.Get("head").ok());
  CHECK(!client.Get("head").ok());
  CHECK(sent.size() == 5);
}

TEST_CASE_METHOD(ScriptedStore, "a node with a wrong clock signs with the store's time") {
  Client client = MakeClient();
  responses = {Error(403, "RequestTimeTooSkewed", {{"Date", "Sun, 30 Aug 2015 14:00:00 GMT"}}), Respond(200),
               Respond(200)};
  CHECK(client.Get("head").ok());
  unix_s += 5;
  CHECK(client.Get("head").ok());
  CHECK(LastHas("20150830T140005Z"));
}

TEST_CASE_METHOD(ScriptedStore, "a role's keys are renewed early, and used to their end while their source fails") {
  const auto keys = [](const std::string& id) {
    return Respond(200, R"({"AccessKeyId":")" + id +
                            R"(","SecretAccessKey":"s","Token":"t","Expiration":"2015-08-30T13:36:00Z"})");
  };
  variables = {{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/task"}};
  Client client = MakeClient();
  responses = {keys("first"), Error(400, "ExpiredToken"), keys("second"), Respond(200)};
  CHECK(client.Get("head").ok());
  CHECK(LastHas("Credential=second/"));

  unix_s += 1800;
  responses = {Respond(500), Respond(200)};
  CHECK(client.Get("head").ok());
  CHECK(responses.empty());
  unix_s += 1800;
  responses = {Respond(500)};
  CHECK(absl::IsPermissionDenied(client.Get("head").status()));
}

}  // namespace
}  // namespace aurora::s3
