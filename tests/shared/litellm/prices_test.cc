// The public price list, and what an import of it changes.
#include "shared/litellm/prices/plausibility.h"
#include "shared/litellm/prices/update.h"
#include "tests/shared/litellm/support.h"

namespace aurora::litellm {
namespace {

Models Listed(const std::string& members) {
  absl::StatusOr<PriceList> list =
      ReadPriceList(R"({"xai/m":{"litellm_provider":"xai","max_input_tokens":8,)" + members + "}}");
  REQUIRE(list.ok());
  return list->catalog["xai"];
}

TEST_CASE("members of unexpected types count as missing") {
  const std::string value = GENERATE("null", "true", "-1", "[[]]", R"({"range":[{}]})", R"([{"range":7}])");
  const std::string name = GENERATE("mode", "input_cost_per_token", "tiered_pricing", "provider_specific_entry",
                                    "supported_modalities", "search_context_cost_per_query", "max_output_tokens");
  CHECK(Listed("\"" + name + "\":" + value)["m"].dump() == R"({"id":"m","context_window":8})");
}

TEST_CASE("a model that is billed only in an unknown unit has no price instead of 0") {
  const std::string tokens = R"("mode":"chat","input_cost_per_token":0,"output_cost_per_token":0)";
  CHECK(Listed(tokens)["m"].contains("prices"));
  CHECK_FALSE(Listed(tokens + R"(,"output_cost_per_image":0.08)")["m"].contains("prices"));
}

TEST_CASE("cached input is not free in a batch of a model without a cache rate") {
  Models models = Listed(
      R"("input_cost_per_token":2e-6,"input_cost_per_token_batches":1e-6,"cache_read_input_token_cost_batches":0)");
  CHECK(models["m"]["prices"][0]["tiers"].dump() == R"([{"service_tier":"batch","input_per_mtok":1}])");
}

TEST_CASE("a list that is nested too deeply is rejected") {
  const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
  CHECK(absl::IsInvalidArgument(ReadPriceList(R"({"m":{"a":)" + deep + R"(,"litellm_provider":"groq"}})").status()));
}

TEST_CASE("a changed price is added with its time, and a missing one stays") {
  Models models = Listed(R"("input_cost_per_token":5.9e-7)");
  CHECK(Update(models, Listed(R"("mode":"chat")"), "2026").empty());
  CHECK(Update(models, Listed(R"("input_cost_per_token":1e-6)"), "2026").size() == 1);
  CHECK(Update(models, Listed(R"("input_cost_per_token":2e-6)"), "2026").size() == 1);
  CHECK(models["m"]["prices"].dump() == R"([{"input_per_mtok":0.59},{"effective_from":"2026","input_per_mtok":2}])");
}

std::string Scheduled(const std::string& day, const std::string& rate) {
  return R"("input_cost_per_token":1e-6,"output_cost_per_token":4e-6,"scheduled_pricing":[{"effective_at":")" + day +
         R"(T08:00:00Z","input_cost_per_token":)" + rate + "}]";
}

TEST_CASE("a scheduled price applies from its own time, even if it is imported later") {
  const std::string now = GENERATE("2026-12-01T00:00:00Z", "2027-01-09T00:00:00Z");
  Models models = Listed(R"("input_cost_per_token":1e-6,"output_cost_per_token":4e-6)");
  CHECK(Update(models, Listed(Scheduled("2027-01-01", "2e-6")), now).size() == 1);
  const std::string expected = R"([{"input_per_mtok":1,"output_per_mtok":4},)"
                               R"({"effective_from":"2027-01-01T08:00:00Z","input_per_mtok":2,"output_per_mtok":4}])";
  CHECK(models["m"]["prices"].dump() == expected);
  CHECK(Update(models, Listed(Scheduled("2027-01-01", "2e-6")), now).empty());

  // Later lists have the new price as the regular one.
  CHECK(Update(models, Listed(R"("input_cost_per_token":2e-6,"output_cost_per_token":4e-6)"), "2027-02").empty());
  CHECK(models["m"]["prices"].dump() == expected);
}

TEST_CASE("a postponed price no longer applies at its first date") {
  Models models = Listed(Scheduled("2027-03-01", "2e-6"));
  CHECK_FALSE(Update(models, Listed(Scheduled("2027-06-01", "2e-6")), "2027-02").empty());
  REQUIRE(models["m"]["prices"].size() == 2);
  CHECK(models["m"]["prices"][1]["effective_from"] == "2027-06-01T08:00:00Z");
}

TEST_CASE("surcharges and off-peak hours become parts of the price") {
  const Json price = Listed(R"("input_cost_per_token":2e-6,"provider_specific_entry":{"us":1.1},"off_peak_pricing":{
      "input_cost_per_token":1e-6,"windows":[{"hours_utc":["04:00-06:00","10:00-00:00"],"weekdays":[1,2,3,4,5]}]})")
      ["m"]["prices"][0];
  CHECK(price["surcharges"].dump() == R"([{"region":"us","multiplier":1.1}])");
  CHECK(price["off_peak"].dump() == R"([{"days":"weekdays","from_hour":4,"until_hour":6,"multiplier":0.5},)"
                                    R"({"days":"weekdays","from_hour":10,"multiplier":0.5}])");
}

TEST_CASE("a price that cannot be applied is reported wherever it stands") {
  const std::string member =
      GENERATE(R"("setup_fee":1)", R"("scheduled_pricing":[{"effective_at":"soon"}])",
               R"("scheduled_pricing":[{"effective_at":"2027-01-01T00:00:00Z","cost_per_smell":1}])",
               R"("off_peak_pricing":{"hours_utc":"00:30-08:30","input_cost_per_token":5e-7})");
  const auto list = ReadPriceList(R"({"m":{"litellm_provider":"xai","input_cost_per_token":1e-6,)" + member + "}}");
  REQUIRE(list.ok());
  CHECK(list->unknown_fields.size() == 1);
}

TEST_CASE("an implausible price is left out, and its correction also applies to the past") {
  const std::string embedding = R"("mode":"embedding","input_cost_per_token":)";
  CHECK_FALSE(Listed(embedding + "1e-4")["m"].contains("prices"));

  Models models = Listed(embedding + "1e-7");
  models["m"]["prices"][0]["input_per_mtok"] = 100;
  const std::vector<ModelChange> changes = Update(models, Listed(embedding + "1e-7"), "2027");
  REQUIRE(changes.size() == 1);
  CHECK(IsImplausible(changes[0]));
  CHECK(models["m"]["prices"].dump() == R"([{"input_per_mtok":0.1}])");
  CHECK_FALSE(IsImplausible({"m", "input_per_mtok", 1, 2}));
  CHECK(IsImplausible({"m", "output_per_mtok", 1, nullptr}));
}

TEST_CASE("a discount becomes a multiplier of each provider of the service and of the operator's prices there") {
  const Imported got = Read(R"(
model_list:
- {model_name: a, litellm_params: {model: openai/gpt-4o, api_key: os.environ/A}}
- {model_name: b, litellm_params: {model: openai/own, api_key: os.environ/B, input_cost_per_token: 1e-6}}
- {model_name: c, litellm_params: {model: anthropic/claude-sonnet-4-5}}
litellm_settings: {cost_discount_config: {openai: 0.2, anthropic: 20, gemini: 0.1}}
)");
  CHECK(Spec(got, "Pricing", "openai/") == R"({"multiplier":0.8})");
  CHECK(Spec(got, "Pricing", "openai-2/") == R"({"multiplier":0.8})");
  CHECK(Spec(got, "Pricing", "openai-2/own") == R"({"input_per_mtok":1.0,"output_per_mtok":0.0,"multiplier":0.8})");
  CHECK(Spec(got, "Pricing", "anthropic/") == "none");
  CHECK(Has(Said(got, "litellm_settings.cost_discount_config.anthropic"), "0 to 0.99"));
  CHECK(Has(Said(got, "litellm_settings.cost_discount_config.gemini"), "no deployment"));
}

}  // namespace
}  // namespace aurora::litellm
