// An agent's settings file, in each format: an error changes nothing, a value that was set is found, the file stays
// readable, and an earlier value comes back byte for byte. In plain JSON, a library sees that one change and no other.
#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

#include "shared/base/check.h"
#include "tools/client/settings/edit.h"

namespace {

using aurora::client::ExchangeSetting;
using Json = nlohmann::json;

void Check(const std::string& input, std::string_view file, std::string_view path, const char* pointer) {
  std::string text = input;
  const auto before = ExchangeSetting(file, text, path, "\"new\"");
  if (!before.ok()) {
    AURORA_CHECK(text == input);
    return;
  }
  const bool plain_json = file == ".json" && Json::accept(input);
  if (plain_json) {
    Json expected = Json::parse(input, nullptr, false);
    expected[Json::json_pointer(pointer)] = "new";
    AURORA_CHECK(Json::parse(text, nullptr, false) == expected);
  }
  const auto found = ExchangeSetting(file, text, path, *before);
  AURORA_CHECK(found.ok() && *found == "\"new\"");
  AURORA_CHECK(!before->has_value() || text == input);
  for (int removal = 0; removal < 2; ++removal) {
    AURORA_CHECK(ExchangeSetting(file, text, path, std::nullopt).ok());
    AURORA_CHECK(!plain_json || Json::accept(text));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string input(reinterpret_cast<const char*>(data), size);
  for (const std::string_view file : {".json", ".toml", ".env"}) {
    Check(input, file, "k", "/k");
    Check(input, file, "a.b.c", "/a/b/c");
  }
  return 0;
}
