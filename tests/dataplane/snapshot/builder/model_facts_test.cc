// Which model's price is the estimate for one that the catalog lacks.
#include "dataplane/snapshot/builder/model_facts.h"

#include <sstream>

#include "aurora/v1/policy.pb.h"
#include "tests/support/test.h"

namespace aurora::snapshot {
namespace {

using provider::Type;

// Later models in a list cost more. One that ends in "-unpriced" has only a size.
void StoreList(ModelFacts& facts, std::string_view service, const std::string& names) {
  v1::CatalogSpec spec;
  std::istringstream list(names);
  for (std::string name; list >> name;) {
    v1::CatalogModel& model = *spec.add_models();
    model.set_id(name);
    model.set_context_window(1000);
    if (!name.ends_with("-unpriced")) {
      model.add_prices()->set_input_per_mtok(spec.models_size());
    }
  }
  facts.Apply(service, spec.SerializeAsString());
}

model::Facts FactsAt(Type type, std::string_view name) {
  ModelFacts facts(ModelFacts::Lists::kOnlyStored);
  StoreList(facts, "anthropic",
            "claude-haiku-5-5 claude-sonnet-4-5-20250929 claude-sonnet-5-5 claude-opus-5-5 claude-opus-5");
  StoreList(facts, "bedrock",
            "anthropic.claude-opus-5-5 us.anthropic.claude-opus-5-5 us-gov.anthropic.claude-opus-5-5 "
            "us.anthropic.claude-sonnet-5-v1:0 amazon.nova-2-lite-v1:0");
  StoreList(facts, "openai",
            "gpt-3.5-turbo gpt-4o gpt-5-mini gpt-5.4-mini gpt-5.6 gpt-6-luna gpt-6-sol gpt-6.2-sol o3 o4-mini "
            "gpt-image-2 text-embedding-3-large ft:gpt-6-mini gpt-7-unpriced");
  StoreList(facts, "gemini", "gemini-3.5-flash-lite gemini-3.8-flash gemini-3.1-pro-preview gemini-3.9-flash-tts");
  StoreList(facts, "xai", "grok-4.7 grok-4.20");

  model::Provider owner;
  owner.name = "p";
  owner.type = type;
  const std::shared_ptr<const model::Facts> found = facts.IndexFor({&owner, 1})->Find(owner, name);
  return found == nullptr ? model::Facts() : *found;
}

TEST_CASE("an estimate comes from the nearest version of the same family and variant, in any spelling") {
  struct Row {
    Type type;
    std::string_view model;
    std::string_view relative;
  };
  for (const Row& row : std::vector<Row>{
           {Type::kAnthropic, "claude-opus-5-6", "claude-opus-5-5"},
           {Type::kAnthropic, "claude-opus-5-1-20270101", "claude-opus-5"},
           {Type::kAnthropic, "claude-opus-5-10[1m]", "claude-opus-5-5"},
           {Type::kAnthropic, "claude-3-7-sonnet-latest", "claude-sonnet-4-5-20250929"},
           {Type::kAnthropic, "claude-haiku-latest", "claude-haiku-5-5"},
           {Type::kAnthropic, "claude-saga-6", "claude-opus-5-5"},
           {Type::kVertex, "claude-haiku-6@20270101", "claude-haiku-5-5"},
           {Type::kOpenRouter, "anthropic/Claude-Sonnet-5.6:nitro", "claude-sonnet-5-5"},
           {Type::kBedrock, "us.anthropic.claude-opus-6-20270101-v1:0", "us.anthropic.claude-opus-5-5"},
           {Type::kBedrock, "arn:aws:bedrock:r:1:x/global.anthropic.claude-opus-6", "anthropic.claude-opus-5-5"},
           {Type::kBedrock, "us.anthropic.claude-sonnet-5-5-v1:0", "claude-sonnet-5-5"},
           {Type::kBedrock, "us.openai.gpt-6.3-sol", "gpt-6.2-sol"},
           {Type::kBedrock, "us.amazon.nova-3-lite-v1:0", "amazon.nova-2-lite-v1:0"},
           {Type::kAzure, "gpt-35-turbo-16k", "gpt-3.5-turbo"},
           {Type::kAzure, "prod-gpt-6-mini", "gpt-5.4-mini"},
           {Type::kOpenAi, "gpt-6.1-sol-2027-01-01", "gpt-6-sol"},
           {Type::kOpenAi, "gpt-6.2-luna-healthcare", "gpt-6-luna"},
           {Type::kOpenAi, "gpt-7-vega", "gpt-5.6"},
           {Type::kOpenAi, "chatgpt-4o-latest", "gpt-4o"},
           {Type::kOpenAi, "ft:gpt-7-mini:acme:local:7b", "ft:gpt-6-mini"},
           {Type::kOpenAi, "o5", "o3"},
           {Type::kOpenAi, "gpt-image-3", "gpt-image-2"},
           {Type::kOpenAi, "text-embedding-4-large", "text-embedding-3-large"},
           {Type::kGemini, "models/gemini-4-flash-preview-01-27", "gemini-3.8-flash"},
           {Type::kGemini, "gemini-4-flash-lite", "gemini-3.5-flash-lite"},
           {Type::kVertex, "publishers/google/models/gemini-4-pro-001", "gemini-3.1-pro-preview"},
           {Type::kXai, "grok-5", "grok-4.7"},
       }) {
    INFO(row.model);
    const model::Facts facts = FactsAt(row.type, row.model);
    CHECK(facts.estimated_from == row.relative);
    CHECK(facts.prices.size() == 1);
    CHECK(facts.context_window == 0);
  }
}

TEST_CASE("open-weight, self-hosted and unrelated models get no estimate") {
  for (const std::string_view name : {"",
                                      "-",
                                      "gpt",
                                      "ft:",
                                      "gpt-oss-120b",
                                      "openai/gpt-oss:20b",
                                      "gpt-6-oss",
                                      "gpt-2",
                                      "gpt-j",
                                      "gpt4all",
                                      "grok-2",
                                      "gemma-5-it",
                                      "llama-5",
                                      "skywork-o1",
                                      "Qwen3-Claude-4.6-Opus",
                                      "claude-opus-6:8b",
                                      "someone/gpt-5-roleplay",
                                      "text-embedding-nomic-embed-text-v1.5",
                                      "gemini-embedding-9",
                                      "google/gemini-4-flash:free"}) {
    INFO(name);
    CHECK(FactsAt(Type::kOpenAi, name).prices.empty());
  }
  CHECK(FactsAt(Type::kVllm, "claude-opus-5-6").prices.empty());
}

TEST_CASE("an entry keeps its own price, and one without a price keeps its sizes beside the estimate") {
  CHECK(FactsAt(Type::kOpenAi, "gpt-6-sol-2027-01-01").estimated_from.empty());
  const model::Facts facts = FactsAt(Type::kOpenAi, "gpt-7-unpriced");
  CHECK(facts.estimated_from == "gpt-5.6");
  CHECK(facts.context_window == 1000);
}

}  // namespace
}  // namespace aurora::snapshot
