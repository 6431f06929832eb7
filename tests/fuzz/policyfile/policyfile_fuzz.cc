// Files of policy, as people and other programs write them: any bytes are refused or read, and what is read is written
// again as the same documents.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "shared/base/check.h"
#include "shared/config/encoding/text_file.h"
#include "shared/litellm/import.h"
#include "shared/policyfile/documents.h"
#include "shared/policyfile/form.h"
#include "shared/policyfile/yaml.h"

namespace aurora {
namespace {

using Json = nlohmann::ordered_json;

void ReadAgain(const std::vector<policyfile::Document>& documents) {
  Json list = Json::array();
  for (const policyfile::Document& document : documents) {
    list.push_back(policyfile::ToJson(document));
  }
  const auto again = policyfile::ParseDocuments(policyfile::FileOf(list), "");
  AURORA_CHECK(again.ok() && again->size() == documents.size());
  for (size_t i = 0; i < documents.size(); ++i) {
    AURORA_CHECK((*again)[i].kind == documents[i].kind && (*again)[i].name == documents[i].name);
    AURORA_CHECK((*again)[i].spec == documents[i].spec);
  }
}

}  // namespace
}  // namespace aurora

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace aurora;
  const auto text = config::ToUtf8({reinterpret_cast<const char*>(data), size});
  if (!text.ok()) {
    return 0;
  }
  if (const auto values = policyfile::ParseValues(*text); values.ok() && !values->empty()) {
    const policyfile::Lines lines(*text);
    for (const litellm::Note& note : litellm::FromLiteLlm(values->front(), {}).notes) {
      AURORA_CHECK(lines.Of(0, note.field) >= 0);
    }
  }
  if (const auto documents = policyfile::ParseDocuments(*text, ""); documents.ok()) {
    ReadAgain(*documents);
  }
  return 0;
}
