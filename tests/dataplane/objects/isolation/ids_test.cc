// The registry, sealed ids, collections, and the search for references.
#include <string>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/roles/table.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/objects/isolation/collections.h"
#include "dataplane/objects/isolation/item_references.h"
#include "dataplane/objects/isolation/prefilter.h"
#include "dataplane/objects/isolation/references.h"
#include "dataplane/objects/isolation/sealed_id.h"
#include "dataplane/routing/auth/access.h"
#include "shared/base/rng.h"
#include "shared/crypto/encoding.h"
#include "tests/support/test.h"

namespace aurora::objects {
namespace {

IdKey KeyOf(char fill) {
  return {std::string(64, fill), 100};
}

std::shared_ptr<const Registry> OneFileOfA() {
  RegistryBuilder builder;
  builder.SetKey("k", KeyOf('k'));
  builder.Put({"openai", "file-abc123", "/a"});
  return builder.Build();
}

model::Provider Named(std::string name, bool denies_unowned = false) {
  model::Provider provider;
  provider.name = std::move(name);
  provider.deny_unowned_objects = denies_unowned;
  return provider;
}

std::string ForbiddenIn(std::string_view body, const model::Provider& provider, bool form = false) {
  const auto registry = OneFileOfA();
  References references(*registry, {.key_path = "/b"});
  references.ReadBody(body, form);
  return std::string(references.Forbidden(provider));
}

TEST_CASE("a path covers itself and those below it, and the root covers all") {
  CHECK(policy::PathCovers("/a", "/a"));
  CHECK(policy::PathCovers("/a", "/a/b"));
  CHECK(policy::PathCovers("", "/a"));
  CHECK(policy::PathCovers("/", ""));
  CHECK_FALSE(policy::PathCovers("/a", "/ab"));
  CHECK_FALSE(policy::PathCovers("/a/b", "/a"));
  CHECK_FALSE(policy::PathCovers("/a", ""));
}

TEST_CASE("a built registry does not change, and equal ids at two providers keep their owners") {
  RegistryBuilder builder;
  builder.Put({"east", "file-1", "/a"});
  const auto before = builder.Build();
  CHECK(builder.Build() == before);
  builder.Put({"west", "file-1", "/b"});
  const auto both = builder.Build();
  builder.Erase("east", "file-1");
  CHECK(before->Find("west", "FILE-1")->owner == "/a");
  CHECK(both->Find("east", "file-1")->owner == "/a");
  CHECK(both->Find("west", "file-1")->owner == "/b");
  CHECK(builder.Build()->Find("file-1").size() == 1);
}

TEST_CASE("a sealed id keeps its prefix, hides the rest, and opens only unchanged and with its key") {
  const std::string id = GENERATE("resp_0123456789", "chatcmpl-0123456789", "0123456789-a_b");
  const std::string sealed = SealId(KeyOf('k'), id, "/a/b");
  CHECK(sealed == SealId(KeyOf('k'), id, "/a/b"));
  CHECK(sealed.starts_with(id.substr(0, id.find('0'))));
  CHECK(sealed.find("0123456789") == std::string::npos);
  const std::vector<IdKey> keys = {KeyOf('x'), KeyOf('k')};
  CHECK(OpenId(keys, sealed).value().id == id);
  CHECK(OpenId(keys, sealed).value().owner == "/a/b");
  CHECK_FALSE(OpenId(std::span(keys).first(1), sealed));
  for (size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    CHECK_FALSE(OpenId(keys, changed));
  }
}

TEST_CASE("every route of stored objects is a known collection") {
  for (const routes::RouteInfo& route : routes::kFixedRoutes) {
    if (route.objects == routes::Objects::kInPathOrBody) {
      INFO(route.path);
      CHECK(Locate(route.path).collection != nullptr);
      CHECK(Locate(std::string(route.path) + "/id-1/more").id == "id-1");
    }
  }
}

TEST_CASE("a path names its collection and object however it is written") {
  for (const char* path : {"/v1/files/f1/content", "/openai//Files/f1;x/content/", "/v1beta/%66iles/f1:content"}) {
    const Location at = Locate(path);
    CHECK((at.in("files") && at.id == "f1" && at.below == "content"));
  }
  CHECK(Locate("/v1/fine_tuning/jobs").in("jobs"));
  CHECK(Locate("/v1/threads/runs").id.empty());
  CHECK(Locate("/v1beta/models/m:batchGenerateContent").in("batches"));
  CHECK(Locate("/v1/fim/completions").collection == nullptr);
  CHECK(IsAccountAdministration("/api/v1/keys"));
  CHECK_FALSE(IsAccountAdministration("/v1/projects/p/locations/l/publishers/google/models/m"));
}

TEST_CASE("another team's id is found in any member, escaped, in a URL and in a form") {
  const model::Provider provider = Named("openai");
  for (const char* body : {R"({"new":{"ids":["x","file-abc123"]}})", R"({"a":"\"","b":"\u0066ile-abc123"})",
                           R"({"fileUri":"https://host/v1/files/file-abc123?alt=media"})"}) {
    CHECK(ForbiddenIn(body, provider) == "file-abc123");
  }
  CHECK(ForbiddenIn("--x\r\n\r\n\"\xff\n{\"file_id\":\"file-abc123\"}\n", provider, true) == "file-abc123");
  CHECK(ForbiddenIn("--x\r\nname=\"id\"\r\n\r\nfile-abc123\r\n--x--", provider, true) == "file-abc123");
  CHECK(ForbiddenIn(R"({"content":"What is file-abc123?"})", provider).empty());
}

TEST_CASE("an unowned id is forbidden only where the provider says so, and only where an id is expected") {
  for (const char* body :
       {R"({"file_ids":["old"]})", R"({"conversation":{"id":"old"}})",
        R"({"input":[{"type":"item_reference","id":"old"}]})", R"({"input":[{"id":"old","type":"item_reference"}]})"}) {
    INFO(body);
    CHECK(ForbiddenIn(body, Named("openai")).empty());
    CHECK(ForbiddenIn(body, Named("openai", true)) == "old");
  }
  CHECK(ForbiddenIn(R"({"tool_calls":[{"id":"call_1","type":"function"}],"container":"auto"})", Named("openai", true))
            .empty());
}

TEST_CASE("an item with an id, but without a role or another type, is a reference") {
  for (const char* body : {R"({"input":[{"id":"old"}]})", R"({"input":[{"role":"user"} , { "\u0069d" : "old" }]})",
                           R"({"items":[{"id":"auto","id":"old"}]})",
                           R"({"input":[{"type":"item_reference","x":{"type":"a"},"id":"old"}]})",
                           R"({"input":[{"id":"old"},{"id":""},{"id":"a/"}]})",
                           R"({"input":[{"type":null,"id":"old"}]})", R"({"input":[{"id":"old","type":null}]})"}) {
    INFO(body);
    CHECK_FALSE(FindItemReferences(body).empty());
    const std::string batch = std::string("--x\r\n\r\nbatch\r\n{\"input\":[\"cut\n{}\r{\"body\":") + body + "}\n";
    CHECK(ForbiddenIn(batch, Named("openai", true), true) == "old");
    CHECK(ForbiddenIn(body, Named("openai")).empty());
    CHECK(ForbiddenIn(body, Named("openai", true)) == "old");
  }
  for (const char* body :
       {R"({"id":"old"})", R"({"input":[],"plugins":[{"id":"web"}]})", R"({"input":[{"id":"old","type":"reasoning"}]})",
        R"({"voice":{"id":"old"}})", R"({"input":[{"id":"old","role":"user"}]})",
        R"({"input":[{"id":null},{"role":"user","id":"old"}]})", R"({"input":[{"id":"old","ty)",
        R"({"examples":{"items":[{"id":"old"}]},"id":"old"})"}) {
    INFO(body);
    CHECK(FindItemReferences(body).empty());
    CHECK(ForbiddenIn(body, Named("openai", true)).empty());
  }
}

TEST_CASE("the names in tool arguments, metadata and plain files are not taken for references") {
  const model::Provider strict = Named("openai", true);
  CHECK(ForbiddenIn(R"({"input":{"a":{"b":"}"},"container":"nginx"},"metadata" : {"thread_id":"t"}})", strict).empty());
  CHECK(ForbiddenIn(R"({"metadata":{},"file_id":"old"})", strict) == "old");
  CHECK(ForbiddenIn(R"({"metadata":{"x":"file-abc123"}})", strict) == "file-abc123");
  CHECK(ForbiddenIn(R"({"conversation":"hello"})", strict, true).empty());
  CHECK(ForbiddenIn("\r\n\r\nbatch\r\n{\"file_id\":\"old\"}", strict, true) == "old");
}

TEST_CASE("sealed ids are opened in references, and left alone in the client's own data") {
  const auto registry = OneFileOfA();
  const std::string sealed = SealId(KeyOf('k'), "resp_1", "/a");
  References references(*registry, {.key_path = "/a"});
  CHECK(references.ReadBody(R"({"previous_response_id":")" + sealed + R"(","note":")" + sealed + R"("})", false) ==
        R"({"previous_response_id":"resp_1","note":")" + sealed + R"("})");
  CHECK(references.ReadTarget("/v1/responses/" + sealed + "/input_items?after=" + sealed, sealed) ==
        "/v1/responses/resp_1/input_items?after=resp_1");
  CHECK(references.Forbidden(Named("openai", true)).empty());
}

bool PassesPrefilter(const Registry& registry, std::string_view json, bool denies_unowned) {
  std::vector<std::string_view> parts;
  scan::Skipped skipped{.middles = &parts};
  REQUIRE(scan::SkipJsonValue(json, 0, skipped) == json.size());
  std::vector<llm::ByteRange> middles;
  for (const std::string_view part : parts) {
    const auto begin = static_cast<uint32_t>(part.data() - json.data());
    middles.push_back({begin, begin + static_cast<uint32_t>(part.size())});
  }
  return MayNameObjects(registry, json, middles, denies_unowned);
}

// Writes JSON from parts of ids, in all the spellings that a provider may accept.
class RandomRequests {
 public:
  std::string Object(int depth = 0) {
    std::string json = "{";
    for (size_t left = 1 + Below(2); left > 0; --left) {
      json += Quoted(Below(4) == 0 ? Any(places_) : Any(names_)) + (Below(4) == 0 ? " : " : ":");
      const size_t kind = depth < 2 ? Below(6) : 2;
      json += kind == 0 ? Object(depth + 1) : "";
      json += kind == 1 ? "[" + Object(depth + 1) + "]" : "";
      json += kind > 1 ? Quoted(Sometimes(before_) + Any(words_) + Sometimes(after_)) : "";
      json += left > 1 ? "," : "}";
    }
    return json;
  }

 private:
  using Words = std::vector<std::string>;

  size_t Below(size_t count) { return rng_.Next() % count; }
  std::string Any(const auto& words) { return std::string(words[Below(words.size())]); }
  std::string Sometimes(const Words& words) { return Below(3) == 0 ? Any(words) : ""; }

  std::string Quoted(const std::string& text) {
    const size_t escaped = Below(4 * text.size());
    std::string json = "\"";
    for (size_t i = 0; i < text.size(); ++i) {
      if (i == escaped && Below(2) == 0) {
        json += "\\u00" + crypto::HexLower(text.substr(i, 1));
      } else {
        json += i == escaped || text[i] == '"' || text[i] == '\\' ? "\\" : "";
        json += text[i];
      }
    }
    return json + '"';
  }

  Rng rng_{1};
  const std::string long_ = std::string(300, 'x');
  const std::vector<std::string_view> places_ =
      roles::NamesWith(roles::kReference | roles::kContainer | roles::kFileUri | roles::kSealable);
  const Words names_ = {"id", "id", "type", "input", "text", "conversation", "FILE_ID", "x"};
  const Words words_ = {"file-abc123",
                        "FILE-ABC123",
                        "batch-file-abc123",
                        "file-other",
                        "doc",
                        "%64oc",
                        "shell",
                        "code_execution_1",
                        "item_reference",
                        "word",
                        SealId(KeyOf('k'), "resp_1", "/a")};
  const Words before_ = {"files/", "a/", "\"\\/", long_ + "/", "HTTPS://h/" + long_ + "/v1beta/files/", "?"};
  const Words after_ = {"?", "#" + long_, "?\"" + long_ + "\\", ":download", "/" + long_, "\\"};
};

TEST_CASE("the prefilter passes every body in which the search finds something") {
  RegistryBuilder builder;
  builder.SetKey("k", KeyOf('k'));
  builder.Put({"google", "file-abc123", "/a"});
  if (GENERATE(false, true)) {
    builder.Put({.provider = "google", .id = "doc", .owner = "/a", .named_by_path = true});
  }
  const auto registry = builder.Build();
  model::Provider provider = Named("google", GENERATE(false, true));
  provider.dialect = GENERATE(model::Dialect::kGemini, model::Dialect::kOpenAi);

  RandomRequests requests;
  int found = 0;
  for (int i = 0; i < 10'000; ++i) {
    const std::string json = requests.Object();
    References named(*registry, {.key_path = "/b"});
    const bool unsealed = named.ReadBody(json, /*form=*/false).has_value();
    if (unsealed || named.runs_code() || !named.containers().empty() || !named.Forbidden(provider).empty()) {
      INFO(json);
      REQUIRE(PassesPrefilter(*registry, json, provider.deny_unowned_objects));
      ++found;
    }
  }
  CHECK(found > 1000);
}

TEST_CASE("the prefilter spares an agent's turn the search, unless an id has a character that is escaped") {
  const std::string turn = R"({"tools":[{"name":"shell","input_schema":{"properties":{"uri":{"type":"string"}}}}],)"
                           R"("messages":[{"id":"toolu_01","content":"# \"file_id\": \\u005c \u003c file-abc123?)" +
                           std::string(3000, 'x') + R"(","url":"https://example.com/a%20b"}]})";
  CHECK_FALSE(PassesPrefilter(*OneFileOfA(), turn, /*denies_unowned=*/true));

  RegistryBuilder builder;
  builder.Put({"openai", "größe-1", "/a"});
  CHECK(PassesPrefilter(*builder.Build(), R"(["gr\u00f6\u00dfe-1"])", /*denies_unowned=*/false));
  builder.Erase("openai", "größe-1");
  CHECK_FALSE(PassesPrefilter(*builder.Build(), turn, /*denies_unowned=*/false));
}

TEST_CASE("an escaped letter may hide a name, but an escape in source code does not") {
  for (const char* json : {R"("st\u006Fre")", R"("file\u005fid")", R"("\\\u0041")", R"("\\u0041 \u007a")"}) {
    CHECK(llm::HasEscapedLetter(json));
  }
  for (const char* json : {R"("\u005c")", R"("\\u0041")", R"("\u0060\u007b\u0040")", R"("\u006)"}) {
    CHECK_FALSE(llm::HasEscapedLetter(json));
  }
}

}  // namespace
}  // namespace aurora::objects
