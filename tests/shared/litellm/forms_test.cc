// The forms in which a configuration arrives: manifests, Helm values, and the responses of a running proxy.
#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "shared/litellm/proxy_state.h"
#include "tests/shared/litellm/support.h"

namespace aurora::litellm {
namespace {

const std::string kPlainConfig = R"(model_list:
  - model_name: chat
    litellm_params:
      model: groq/llama
      of_next_year: 1
)";

std::string Indented(const std::string& text, size_t spaces) {
  const std::string margin(spaces, ' ');
  return margin + absl::StrReplaceAll(text.substr(0, text.size() - 1), {{"\n", "\n" + margin}}) + "\n";
}

const std::string kConfigMap = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: litellm}\ndata:\n  config.yaml: |\n";

int LineOfText(const std::string& text, const std::string& part) {
  return 1 + static_cast<int>(std::ranges::count(text.substr(0, text.find(part)), '\n'));
}

Imported ImportText(const std::string& text, bool by_node = false) {
  const absl::StatusOr<Imported> got = Import({{"f.yaml", text, by_node}}, {}, nullptr);
  INFO(got.status());
  REQUIRE(got.ok());
  return *got;
}

TEST_CASE("a ConfigMap, a manifest and Helm values give the documents of the configuration in them") {
  const std::string map = kConfigMap + Indented(kPlainConfig, 4);
  const std::string text = GENERATE_COPY(
      as<std::string>{}, map,
      "kind: Service\napiVersion: v1\n---\n" + map + "---\napiVersion: apps/v1\nkind: Deployment\n",
      "apiVersion: v1\nkind: List\nitems:\n-\n" + Indented(map, 2),
      "replicaCount: 2\nimage: {tag: main}\nproxy_config:\n" + Indented(kPlainConfig, 2),
      "kind: HelmRelease\nspec:\n  values:\n    litellm-helm:\n      proxy_config:\n" + Indented(kPlainConfig, 8),
      "kind: Application\nspec:\n  source:\n    helm:\n      values: |-\n        proxy_config:\n" +
          Indented(kPlainConfig, 10),
      "kind: Secret\nstringData:\n  \"config.yaml\": |\n" + Indented(kPlainConfig, 4));
  CAPTURE(text);
  const Imported got = ImportText(text, /*by_node=*/GENERATE(false, true));
  CHECK(got.documents.size() == 2);
  CHECK(Spec(got, "Alias", "chat") == R"({"targets":[{"model":"groq/llama"}]})");

  // Nothing of Kubernetes is reported as a lost protection, and a note names its line in the whole file.
  REQUIRE(got.notes.size() == 2);
  CHECK(got.notes[0].field == "model_list[0].litellm_params.of_next_year");
  CHECK(got.notes[0].line == LineOfText(text, "of_next_year"));
  CHECK(got.notes[1].severity == Severity::kInfo);
}

TEST_CASE("what kubectl prints is read, without the older copy in its annotation") {
  const Json older = Json::object({{"data", Json::object({{"config.yaml", "model_list: []"}})}});
  Json object = Json::object({{"apiVersion", "v1"}, {"kind", "ConfigMap"}});
  object["metadata"]["annotations"]["kubectl.kubernetes.io/last-applied-configuration"] = older.dump();
  object["data"]["config.yaml"] = kPlainConfig;
  if (GENERATE(false, true)) {
    object["kind"] = "Secret";
    object["data"]["config.yaml"] = absl::Base64Escape(kPlainConfig);
  }
  const Imported got = ImportText(object.dump(2));
  CHECK(Spec(got, "Alias", "chat") == R"({"targets":[{"model":"groq/llama"}]})");
}

TEST_CASE("a manifest supplies included files and the variables of addresses, but no secret reaches a document") {
  const Imported got = ImportText(kConfigMap + R"(    include: [/etc/litellm/models.yaml]
    router_settings: {num_retries: 4}
  models.yaml: |
    model_list:
    - {model_name: a, litellm_params: {model: hosted_vllm/a, api_base: os.environ/URL, api_key: os.environ/KEY}}
---
apiVersion: apps/v1
kind: Deployment
spec: {template: {spec: {containers: [{env: [{name: URL, value: "http://vllm/v1"}, {name: KEY, value: sk-4711}]}]}}}
)");
  const std::string provider = Spec(got, "Provider", "vllm");
  CHECK((Has(provider, "http://vllm/v1") && Has(provider, "env:KEY") && Has(provider, R"("max_retries":4)")));
  CHECK(!Has(provider, "sk-4711"));
}

TEST_CASE("a variable of a Secret, or one that two containers set differently, is not written into the policy") {
  const std::string config = kConfigMap +
                             "    model_list: [{model_name: a, litellm_params: {model: hosted_vllm/a, "
                             "api_base: os.environ/URL}}]\n---\n";
  const std::string container = "kind: Pod\nspec: {containers: [{env: [{name: URL, value: 'http://vllm/";
  const auto is_written = [&config](const std::string& rest) {
    return Has(Spec(ImportText(config + rest), "Provider", "vllm"), "http://vllm/one");
  };
  CHECK(is_written(container + "one'}]}]}\n"));
  CHECK(!is_written(container + "one'}]}]}\n---\n" + container + "two'}]}]}\n"));
  CHECK(!is_written(container + "one'}]}, {env: [{name: URL, valueFrom: {secretKeyRef: {name: s, key: u}}}]}]}\n"));
  CHECK(!is_written("kind: Secret\nstringData: {URL: 'http://vllm/one'}\n"));
}

TEST_CASE("a file with two configurations, a broken one or a template is rejected with the place") {
  const auto error_of = [](const std::string& text) {
    return std::string(Import({{"f.yaml", text}}, {}, nullptr).status().message());
  };
  const std::string map = kConfigMap + Indented(kPlainConfig, 4);
  CHECK(error_of(map + "---\n" + map).empty());
  CHECK(Has(error_of(map + "---\n" + kConfigMap + "    model_list: []\n"),
            "at data.config.yaml on line 5 and at data.config.yaml on line 16"));
  CHECK(error_of(kConfigMap + "    model_list: [\n").starts_with("f.yaml: data.config.yaml: "));
  CHECK(Has(error_of("data:\n{{- toYaml .Values.proxy_config | nindent 4 }}\n  a: [\n"), "helm template"));
}

std::string WithKey(const std::string& key) {
  return "model_list: [{model_name: a, litellm_params: {model: openai/a, api_base: 'http://h/v1', api_key: '" + key +
         "'}}]";
}

TEST_CASE("a text that says that there is no key is no secret") {
  for (const std::string key : {"not-used", "NOT_USED", "not needed", "sk-no-key-required", "unused", "EMPTY", "n/a",
                                "fake-api-key", "sk-dummy", "ollama", "lm-studio", "<placeholder>", "os.environ/K"}) {
    CAPTURE(key);
    const Imported got = Read(WithKey(key), {{"K", "not-used"}});
    CHECK((got.secrets.empty() && !Has(Spec(got, "Provider", "openai"), "credentials")));
  }
  for (const std::string key : {"sk-1234", "token-abc123", "sk-local", "not-used-4f9a", "sk-none7", "key"}) {
    CAPTURE(key);
    CHECK(Read(WithKey(key)).secrets.size() == 1);
  }
}

TEST_CASE("additional_drop_params become the target's drop_fields") {
  const Imported got = Read(R"(model_list:
- model_name: a
  litellm_params:
    model: groq/a
    additional_drop_params: [user, user, "tools[*].function.strict", "tools[0].x", model])");
  CHECK(Spec(got, "Alias", "a") ==
        R"({"targets":[{"model":"groq/a","drop_fields":["user","tools[*].function.strict"]}]})");
  CHECK(got.notes.size() == 2);
  CHECK(Has(Said(got, "model_list[0].litellm_params.additional_drop_params[3]"), "is not imported"));
}

TEST_CASE("the router decides which models get a note, and no model is dropped for its publisher") {
  const std::string config = R"(model_list:
- {model_name: a, litellm_params: {model: vertex_ai/meta/llama-4-scout-maas, temperature: 0}}
- {model_name: b, litellm_params: {model: vertex_ai/veo-3.0-fast-generate-001}}
- {model_name: c, litellm_params: {model: vertex_ai/own}, model_info: {mode: rerank}})";
  std::vector<std::string> asked;
  const auto serves = [&asked](provider::Type /*type*/, std::string_view path, std::string_view /*model*/) {
    asked.emplace_back(path);
    return path != "/v1/videos";
  };
  const absl::StatusOr<Imported> got = Import({{"c", config}}, {}, nullptr, nullptr, serves);
  REQUIRE(got.ok());
  CHECK(asked == std::vector<std::string>{"/v1/chat/completions", "/v1/videos", "/v1/rerank"});
  CHECK(Has(Spec(*got, "Alias", "a"), R"("extra_body":{"temperature":0})"));
  CHECK(Has(Said(*got, "model_list[1]"), "cannot be called at /v1/videos"));
  CHECK((Said(*got, "model_list[0]") == "nothing" && Said(*got, "model_list[2]") == "nothing"));
}

nlohmann::json RowOf(const std::string& id, const std::string& name, const std::string& model) {
  nlohmann::json row;
  row["model_name"] = name;
  row["litellm_params"]["model"] = model;
  row["model_info"]["id"] = id;
  return row;
}

TEST_CASE("the rows into which a proxy expands a wildcard become that wildcard again") {
  ProxyState proxy;
  proxy.url = "http://proxy";
  for (const std::string name : {"openai/a", "openai/b", "anthropic/claude-a", "groq/own"}) {
    proxy.deployments.push_back(RowOf(name.substr(0, 1), name, name));
    proxy.models.emplace_back()["id"] = name;
  }
  proxy.written["a"] = RowOf("a", "claude-*", "anthropic/claude-*");
  proxy.written["g"] = RowOf("g", "groq/own", "groq/own");
  const bool is_inferred = GENERATE(false, true);
  if (!is_inferred) {
    proxy.written["o"] = RowOf("o", "openai/*", "openai/*");
  }

  const absl::StatusOr<Imported> got = Import({}, {}, nullptr, &proxy);
  REQUIRE(got.ok());
  CHECK(got->documents.size() == 4);
  CHECK(Spec(*got, "Provider", "openai").ends_with(R"("listed_models":["openai/*"]})"));
  CHECK(Spec(*got, "Alias", "claude-*") == R"({"targets":[{"model":"anthropic/claude-*"}]})");
  CHECK(Has(Spec(*got, "Provider", "groq"), R"("models":["own"])"));
  CHECK(Has(Said(*got, "/model/info"), "imported as openai/*") == is_inferred);
}

}  // namespace
}  // namespace aurora::litellm
