// The model catalog that comes with the programs: that it can be read, and what it says of well-known models.
#include "shared/catalog/catalog.h"

#include <algorithm>

#include "controlplane/policy/kinds/validate.h"
#include "tests/support/test.h"

namespace aurora::catalog {
namespace {

v1::CatalogModel ModelOf(std::string_view service, std::string_view id) {
  const auto spec = BuiltIn(service);
  REQUIRE(spec.ok());
  const auto found = std::find_if(spec->models().begin(), spec->models().end(),
                                  [id](const v1::CatalogModel& model) { return model.id() == id; });
  REQUIRE(found != spec->models().end());
  return *found;
}

std::string Places(std::string_view provider, std::string_view type, std::string_view model) {
  std::string text;
  for (const Place& place : PlacesOf(provider, type, model)) {
    text += place.service + ":" + place.model + " ";
  }
  return text;
}

}  // namespace

TEST_CASE("every list of the catalog could be stored as it is") {
  int models = 0;
  for (const std::string_view service : Services()) {
    const auto spec = BuiltIn(service);
    INFO(service);
    REQUIRE(spec.ok());
    CHECK(kinds::Validate(*spec).ok());
    CHECK(spec->source().find("MIT license") != std::string::npos);
    CHECK(spec->ByteSizeLong() < 480 * 1024);  // the largest row that is replicated
    models += spec->models_size();
  }
  CHECK(models > 2000);
  CHECK(BuiltIn("nobody").status().code() == absl::StatusCode::kNotFound);
}

TEST_CASE("the catalog has the sizes and the published prices of well-known models") {
  const v1::CatalogModel gpt = ModelOf("openai", "gpt-4o");
  CHECK(gpt.context_window() == 128'000);
  CHECK(gpt.max_output_tokens() == 16'384);
  REQUIRE(gpt.prices_size() >= 1);
  CHECK(gpt.prices(0).input_per_mtok() == 2.5);
  CHECK(gpt.prices(0).cached_input_per_mtok() == 1.25);
  CHECK(gpt.prices(0).output_per_mtok() == 10);
  const v1::CatalogModel claude = ModelOf("anthropic", "claude-sonnet-4-5");
  CHECK(claude.max_output_tokens() == 64'000);
  CHECK(claude.prices(0).cache_write_per_mtok() == 3.75);
  CHECK(claude.prices(0).cache_write_1h_per_mtok() == 6);
}

TEST_CASE("a single model is read as its list has it") {
  const v1::CatalogSpec spec = BuiltIn("openai").value();
  for (const v1::CatalogModel& model : spec.models()) {
    CHECK(BuiltInModel("openai", model.id()).value_or(v1::CatalogModel()).SerializeAsString() ==
          model.SerializeAsString());
  }
  CHECK_FALSE(BuiltInModel("openai", "gpt").has_value());
  CHECK(DateOfSource(SourceOfBuiltIn()) > 0);
}

TEST_CASE("Gemini's Flash models cost twice as much since 2027") {
  const v1::CatalogModel model =
      ModelOf(GENERATE("gemini", "vertex"), GENERATE("gemini-3.7-flash", "gemini-3.8-flash"));
  constexpr int64_t kChange = 1'798'790'400;  // 2027-01-01T08:00:00Z
  CHECK(PriceAt(model, kChange - 1)->input_per_mtok() == 0.75);
  CHECK(PriceAt(model, kChange)->input_per_mtok() == 1.5);
}

TEST_CASE("a model is looked for at its provider first, and at its maker last") {
  CHECK(Places("corp", "azure", "gpt-4o").starts_with("corp:gpt-4o azure:gpt-4o openai:gpt-4o anthropic:gpt-4o "));
  CHECK(Places("openai", "openai", "gpt-4o").starts_with("openai:gpt-4o anthropic:gpt-4o "));
  CHECK(Places("router", "openrouter", "google/gemini-2.5-pro")
            .starts_with("router:google/gemini-2.5-pro openrouter:google/gemini-2.5-pro gemini:gemini-2.5-pro "));
  CHECK(Places("mine", "vllm", "gpt-4o") == "mine:gpt-4o vllm:gpt-4o ");
}

}  // namespace aurora::catalog
