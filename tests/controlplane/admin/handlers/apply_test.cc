// Apply over a real store: all documents or none, what a dry run says, and what is pruned.
#include <future>

#include "shared/base/status.h"
#include "shared/schema/kinds.h"
#include "tests/controlplane/admin/handlers/face_fixture.h"
#include "tests/support/test.h"

namespace aurora::admin {
namespace {

using testing::Backend;

struct Doc {
  std::string kind;
  std::string name;
  std::string spec;
};

class Files {
 public:
  ~Files() { backend.End(); }

  template <class Response, class Request>
  absl::StatusOr<Response> Call(const Request& request) {
    std::promise<absl::StatusOr<Response>> answer;
    backend.handlers().Handle(Caller{"test", "", "", ""}, request,
                              Reply<Response>([&](absl::StatusOr<Response> r) { answer.set_value(std::move(r)); }));
    return answer.get_future().get();
  }

  absl::StatusOr<v1::ApplyResponse> Apply(const std::vector<Doc>& documents, const std::string& owner = "",
                                          bool prune = false, bool dry_run = false) {
    backend.now_ms += 1000;
    v1::ApplyRequest request;
    for (const Doc& doc : documents) {
      v1::ApplyDocument* const out = request.add_documents();
      out->set_kind(doc.kind);
      out->set_name(doc.name);
      out->set_spec(doc.spec);
    }
    request.set_owner(owner);
    request.set_prune(prune);
    request.set_dry_run(dry_run);
    return Call<v1::ApplyResponse>(request);
  }

  // "created unchanged" and so on.
  std::string Results(const std::vector<Doc>& documents, const std::string& owner = "", bool prune = false,
                      bool dry_run = false) {
    const auto answer = Apply(documents, owner, prune, dry_run);
    REQUIRE(answer.ok());
    std::string out;
    for (const v1::AppliedDocument& document : answer->documents()) {
      out += (out.empty() ? "" : " ") + document.result();
    }
    return out;
  }

  bool Has(std::string_view kind, const std::string& id) {
    bool found = false;
    std::promise<void> done;
    backend.store().Read(
        [&](store::Reader& reader) {
          const auto entry = reader.Get(kind, id);
          found = entry.ok() && entry->resolved.has_value();
          return absl::OkStatus();
        },
        [&](const absl::Status&) { done.set_value(); });
    done.get_future().get();
    return found;
  }

  Backend backend;
};

const Doc kProvider{"Provider", "local", R"({"type":"vllm","base_url":"http://127.0.0.1:1/v1","models":["m"]})"};
const Doc kAlias{"Alias", "fast", R"({"targets":[{"model":"local/m"}]})"};
const Doc kKey{"AuthKey", "ci", R"({"allowed_models":["fast"]})"};

TEST_CASE("one wrong document changes nothing, and the error names it with its field") {
  Files files;
  const uint64_t head = files.backend.store().head().seq;
  const Doc wrong{"Alias", "slow", R"({"targets":[{"model":"local/m","weight":-1}]})"};
  const auto early = files.Apply({kProvider, kAlias, wrong});
  REQUIRE(absl::IsInvalidArgument(early.status()));
  CHECK(Std(early.status().message()).starts_with("documents[2].spec.targets[0].weight: "));
  // Only the store can know this mistake: a credential that was never stored has no key.
  const Doc late{"Provider", "other", R"({"type":"openai","credentials":[{"id":"a"}]})"};
  const auto refused = files.Apply({kProvider, kAlias, late});
  REQUIRE(absl::IsInvalidArgument(refused.status()));
  CHECK(Std(refused.status().message()).starts_with("documents[2].spec.credentials[0].api_key: is required"));
  CHECK(files.backend.store().head().seq == head);
  CHECK_FALSE(files.Has(schema::kProvider, "local"));
}

TEST_CASE("a file is applied in any order, once, and a dry run says the same and writes nothing") {
  Files files;
  const std::vector<Doc> all{kKey,
                             kAlias,
                             kProvider,
                             {"Workflow", "local/", R"({"guardrails":[]})"},
                             {"Pricing", "local/m", R"({"input_per_mtok":1,"output_per_mtok":2})"}};
  CHECK(files.Results(all, "", false, true) == "created created created created created");
  CHECK_FALSE(files.Has(schema::kAlias, "fast"));
  const auto answer = files.Apply(all);
  REQUIRE(answer.ok());
  CHECK(answer->documents(0).warnings(0).find("has no secret yet") == 0);
  CHECK(answer->documents(1).warnings().empty());  // the provider stands behind it in the file
  CHECK(files.Results(all) == "unchanged unchanged unchanged unchanged unchanged");
  const Doc other{"Alias", "fast", R"({"targets":[{"model":"locl/m"}]})"};
  const auto dry = files.Apply({other}, "", false, true);
  REQUIRE(dry.ok());
  CHECK(dry->documents(0).result() == "changed");
  CHECK(dry->documents(0).before().find("local/m") != std::string::npos);
  CHECK(dry->documents(0).after().find("locl/m") != std::string::npos);
  CHECK(dry->documents(0).warnings(0) == "targets[0].model: no provider \"locl\" is here; did you mean local?");
  CHECK(files.Results({kAlias}) == "unchanged");
}

TEST_CASE("prune deletes what the owner's file no longer has, and nothing that it never had or that others describe") {
  Files files;
  const Doc foreign{"Alias", "foreign", R"({"targets":[{"model":"local/m"}]})"};
  const Doc shared{"Alias", "shared", R"({"targets":[{"model":"local/m"}]})"};
  const Doc adopted{"Alias", "adopted", R"({"targets":[{"model":"local/m"}]})"};
  CHECK(files.Results({foreign, adopted}) == "created created");
  CHECK(files.Results({kProvider, kAlias, adopted, shared, kKey}, "team") ==
        "created created unchanged created created");
  CHECK(files.Results({shared}, "other") == "unchanged");
  CHECK(files.Results({kProvider}, "team") == "unchanged");  // without prune all stay
  CHECK(files.Results({kProvider}, "team", true, true) == "unchanged deleted deleted disabled");
  CHECK(files.Has(schema::kAlias, "fast"));
  CHECK(files.Results({kProvider}, "team", true) == "unchanged deleted deleted disabled");
  CHECK_FALSE(files.Has(schema::kAlias, "fast"));
  CHECK_FALSE(files.Has(schema::kAlias, "adopted"));
  CHECK(files.Has(schema::kAlias, "foreign"));
  CHECK(files.Has(schema::kAlias, "shared"));
  CHECK(files.Has(schema::kAuthKey, "ci"));
  CHECK(files.Results({kProvider}, "team", true) == "unchanged");
  CHECK_FALSE(files.Apply({kProvider}, "", true).ok());
}

TEST_CASE("a row that others deleted and made again is theirs") {
  Files files;
  CHECK(files.Results({kAlias}, "team") == "created");
  v1::DeleteAliasRequest gone;
  gone.set_name("fast");
  REQUIRE(files.Call<v1::DeleteAliasResponse>(gone).ok());
  CHECK(files.Results({kAlias}) == "created");
  CHECK(files.Results({kProvider}, "team", true) == "created");
  CHECK(files.Has(schema::kAlias, "fast"));
}

TEST_CASE("a key that was ended by hand stays ended, and the other documents are applied") {
  Files files;
  CHECK(files.Results({kKey}) == "created");
  v1::DeactivateAuthKeyRequest end;
  end.set_id("ci");
  REQUIRE(files.Call<v1::DeactivateAuthKeyResponse>(end).ok());
  const auto answer = files.Apply({kKey, kProvider});
  REQUIRE(answer.ok());
  CHECK(answer->documents(0).result() == "unchanged");
  CHECK(answer->documents(0).warnings(0).find("was deactivated") == 0);
  CHECK(answer->documents(1).result() == "created");
}

TEST_CASE("-1 means no limit in every document that has limits") {
  Files files;
  const std::vector<Doc> documents{
      {"AuthKey", "free", R"({"rate_limits":{"requests_per_minute":-1,"tokens_per_day":7}})"},
      {"RateLimit", "path:/free", R"({"requests_per_minute":-1,"tokens_per_day":7})"},
      {"Guardrail", "free", R"({"type":"length_limit","config":{"max_characters":7,"max_messages":-1}})"}};
  const auto answer = files.Apply(documents, "", false, true);
  REQUIRE(answer.ok());
  CHECK(answer->documents(0).after().find(R"("requests_per_minute":null)") != std::string::npos);
  CHECK(answer->documents(1).after().find(R"("requests_per_minute":null)") != std::string::npos);
  CHECK(answer->documents(2).after().find(R"("max_messages":null)") != std::string::npos);
  CHECK_FALSE(files.Apply({{"RateLimit", "path:/free", R"({"requests_per_minute":-2})"}}).ok());
}

TEST_CASE("the status lists what leads nowhere until it is mended") {
  Files files;
  const auto warnings = [&] {
    const auto status = files.Call<v1::GetNodeStatusResponse>(v1::GetNodeStatusRequest());
    REQUIRE(status.ok());
    return std::vector<std::string>(status->warnings().begin(), status->warnings().end());
  };
  CHECK(warnings().empty());
  CHECK(files.Results({{"Alias", "a", R"({"targets":[{"model":"opeani/gpt-4o"}]})"}}) == "created");
  CHECK(warnings() ==
        std::vector<std::string>{"Alias a: targets[0].model: no provider \"opeani\" is here; did you mean openai?"});
  CHECK(files.Results({{"Alias", "a", R"({"targets":[{"model":"openai/gpt-4o"}]})"}}) == "changed");
  CHECK(warnings().empty());
}

TEST_CASE("a path that differs from a known one only in case is warned of below the top level, until it is corrected") {
  Files files;
  const auto create = [&](const std::string& id, const std::string& path) {
    v1::CreateAuthKeyRequest request;
    request.mutable_auth_key()->set_id(id);
    request.mutable_auth_key()->set_name(id);
    request.mutable_auth_key()->set_user_path(path);
    const auto made = files.Call<v1::CreateAuthKeyResponse>(request);
    REQUIRE(made.ok());
    return made->warnings().empty() ? "" : made->warnings(0);
  };
  const auto status = [&] { return files.Call<v1::GetNodeStatusResponse>(v1::GetNodeStatusRequest())->warnings(); };
  CHECK(create("right", "/eng/search/a") == "");
  for (const Doc& rule : {Doc{"Budget", "path:/eng/SEARCH@month", R"({"limit_usd":5})"},
                          Doc{"RateLimit", "path:/eng/search/A", R"({"requests_per_minute":5})"}}) {
    const auto dry = files.Apply({rule}, "", false, true);
    REQUIRE(dry.ok());
    REQUIRE_FALSE(dry->documents(0).warnings().empty());
    CHECK(dry->documents(0).warnings(0).find(" differs from /eng/search") != std::string::npos);
  }
  CHECK(files.Results({{"Budget", "path:/eng/search@month", R"({"limit_usd":5})"}}) == "created");
  CHECK(status().empty());
  CHECK(create("stray", "/eng/Search/b").starts_with("user_path: /eng/Search differs from /eng/search only in case"));
  CHECK(create("next", "/eng/search/b") == "");
  const auto warnings = status();
  REQUIRE(warnings.size() == 2);
  CHECK(warnings[0].starts_with("AuthKey stray: user_path: /eng/Search differs"));
  CHECK(warnings[1].starts_with("Budget path:/eng/search@month: scope: /eng/search differs from /eng/Search"));
  CHECK(files.Results({{"AuthKey", "stray", R"({"user_path":"/eng/search/b"})"}}) == "changed");
  CHECK(status().empty());
  CHECK(absl::IsInvalidArgument(files.Apply({{"Budget", "path:/ENG@month", R"({"limit_usd":5})"}}).status()));
}

TEST_CASE("a workflow shows the features that it does not mention as on") {
  Files files;
  const auto answer = files.Apply({{"Workflow", "/", R"({"features":{"audit":true,"usage":false}})"}}, "", false, true);
  REQUIRE(answer.ok());
  CHECK(answer->documents(0).after().find(
            R"({"cache":true,"audit":true,"usage":false,"budget":true,"guardrails":true,"fallback":true})") !=
        std::string::npos);
  CHECK(answer->documents(0).warnings().empty());
}

}  // namespace
}  // namespace aurora::admin
