// Which providers and targets of aliases the nodes of a region use.
#include <string>

#include "aurora/v1/policy.pb.h"
#include "dataplane/snapshot/builder/builder.h"
#include "shared/schema/kinds.h"
#include "tests/dataplane/snapshot/builder/policy.h"
#include "tests/support/test.h"

namespace aurora::snapshot {
namespace {

TEST_CASE("a provider that only nodes of other regions use is left out, and its models are known to be there") {
  v1::ProviderSpec provider = ProviderOf("azure-eu", v1::PROVIDER_TYPE_OLLAMA, "http://127.0.0.1:1/v1");
  provider.add_models("listed");
  provider.add_only_in_regions("eu-west");
  provider.add_only_in_regions("eu-north");
  const auto build = [&](std::string region) {
    Builder builder({}, crypto::Secret(), false, nullptr, std::move(region));
    builder.Apply(schema::kProvider, "azure-eu", provider.SerializeAsString());
    builder.Apply(schema::kModel, "azure-eu/registered", ModelBytes("azure-eu", "registered", "r"));
    return builder.Build(1, "1")->catalog;
  };
  const auto here = build("EU-West");
  CHECK(here->provider_by_name.contains("azure-eu"));
  CHECK(here->models_by_name.contains("registered"));
  CHECK(here->elsewhere.empty());
  for (const char* region : {"us-east", ""}) {
    const auto catalog = build(region);
    CHECK(catalog->providers.empty());
    CHECK(catalog->models.empty());
    for (const char* name : {"azure-eu/", "listed", "registered"}) {
      CHECK(catalog->elsewhere.at(name) == "eu-west, eu-north");
    }
  }
}

TEST_CASE("an alias leads to the targets of this node's region, and never to a model of its own name") {
  v1::AliasSpec alias;
  alias.set_name("chat");
  v1::AliasTarget* target = alias.add_targets();
  target->set_model("azure-eu/gpt");
  target->add_only_in_regions("eu-west");
  target = alias.add_targets();
  target->set_model("azure-us/gpt");
  target->add_only_in_regions("us-east");
  const auto targets = [&](std::string region) {
    Builder builder({}, crypto::Secret(), false, nullptr, std::move(region));
    builder.Apply(schema::kAlias, "chat", alias.SerializeAsString());
    const auto catalog = builder.Build(1, "1")->catalog;
    std::string names;
    for (const model::AliasTarget& each : catalog->aliases.at("chat").targets) {
      names += each.model + ' ';
    }
    return names + "| " + catalog->elsewhere.at("chat");
  };
  CHECK(targets("eu-west") == "azure-eu/gpt | us-east");
  CHECK(targets("us-east") == "azure-us/gpt | eu-west");
  CHECK(targets("asia") == "| eu-west, us-east");
}

}  // namespace
}  // namespace aurora::snapshot
