#include "shared/provider/types.h"

#include <set>
#include <string>

#include "aurora/v1/policy.pb.h"
#include "tests/support/test.h"

namespace aurora::provider {
namespace {

TEST_CASE("every provider type of the API has a row, of the same name") {
  const auto* numbers = v1::ProviderType_descriptor();
  REQUIRE(numbers->value_count() == static_cast<int>(std::size(kTypes)) + 1);
  for (int i = 1; i < numbers->value_count(); ++i) {
    REQUIRE(Known(numbers->value(i)->number()));
    const TypeInfo& info = InfoOf(static_cast<Type>(numbers->value(i)->number()));
    std::string name(info.name);
    for (char& c : name) {
      c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    }
    CHECK(numbers->value(i)->name() == "PROVIDER_TYPE_" + name);
    CHECK(TypeFromName(info.name) == info.type);
  }
  CHECK_FALSE(Known(0));
  CHECK_FALSE(Known(static_cast<int>(std::size(kTypes)) + 1));
  CHECK(TypeFromName("") == std::nullopt);
  CHECK(kTypeNames.substr(0, 24) == "openai|anthropic|gemini|");
}

TEST_CASE("the API's version is added to a base URL that lacks it, and only there") {
  const TypeInfo& openai = InfoOf(Type::kOpenAi);
  CHECK(VersionPath(openai, "") == "/v1");
  CHECK(VersionPath(openai, "/v1").empty());
  CHECK(VersionPath(openai, "/openai/v1").empty());
  CHECK(VersionPath(openai, "/own").empty());  // a path that the operator chose is the whole path
  const TypeInfo& anthropic = InfoOf(Type::kAnthropic);
  CHECK(VersionPath(anthropic, "") == "/v1");
  CHECK(VersionPath(anthropic, "/proxy") == "/v1");
  CHECK(VersionPath(anthropic, "/proxy/v1").empty());
  CHECK(VersionPath(InfoOf(Type::kGemini), "") == "/v1beta");
  CHECK(VersionPath(InfoOf(Type::kGroq), "") == "/openai/v1");  // the address that its SDK takes
  const TypeInfo& azure = InfoOf(Type::kAzure);
  CHECK(VersionPath(azure, "") == "/openai/v1");
  CHECK(VersionPath(azure, "/openai") == "/v1");
  CHECK(VersionPath(azure, "/openai/v1").empty());
}

TEST_CASE("a row says all that its type needs") {
  for (const TypeInfo& info : kTypes) {
    INFO(info.name);
    CHECK(info.models != nullptr);
    CHECK(info.key_header.substr(info.key_header.size() - 1) == " ");
    CHECK((info.base_url.empty() || info.base_url.substr(0, 4) == "http"));
    CHECK(info.base_url.empty() == !info.example_url.empty());
    CHECK(info.api_version.empty() != info.deployments);
    CHECK((info.version_header.empty() || info.version_header.substr(info.version_header.size() - 2) == "\r\n"));
  }
}

}  // namespace
}  // namespace aurora::provider
