// Every translation of media writes JSON or rejects its input, and renaming the models of a batch changes nothing else.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/http/payload/unit_count.h"
#include "dataplane/proxy/admission/model_places.h"
#include "dataplane/translate/media/media.h"
#include "shared/base/check.h"

namespace aurora {
namespace {

void CheckTranslation(const media::Row& row, std::string_view input) {
  dialect::Losses losses;
  dialect::JsonTree tree;
  const provider::Type type = row.types == "bedrock" ? provider::Type::kBedrock : provider::Type::kVertex;
  const media::Call call = media::WriteCall(row, type, row.models, input, losses);
  const bool is_form = call.content_type.starts_with("multipart/");
  AURORA_CHECK(losses.refused() || ((is_form || tree.Parse(call.body)) && call.path.starts_with('/')));

  const media::Result result = media::ReadResult(row, call.plan, input);
  AURORA_CHECK(result.failure.status != 0 || result.content_type != "application/json" || tree.Parse(result.body));
}

void CheckRenaming(admission::ModelPlaces (*find)(std::string_view), std::string_view input) {
  const admission::ModelPlaces places = find(input);
  std::vector<admission::AccountModel> models;
  models.reserve(places.names.size());
  for (const std::string& name : places.names) {
    models.push_back({name, name, "renamed"});
  }

  const admission::ModelPlaces after = find(admission::WithNamesThere(input, places, models));
  AURORA_CHECK(after.places.size() >= places.places.size());
  AURORA_CHECK(places.names.empty() || after.names.front() == "renamed");
}

void CheckPages(std::string_view input) {
  llm::UnitCounter whole(llm::UnitCounter::Of::kPages);
  llm::UnitCounter divided(llm::UnitCounter::Of::kPages);
  whole.Read(input);
  divided.Read(input.substr(0, input.size() / 2));
  divided.Read(input.substr(input.size() / 2));

  model::UnitCounts once;
  model::UnitCounts twice;
  whole.AddTo(once);
  divided.AddTo(twice);
  AURORA_CHECK(twice.images >= once.images);  // Only a number that overflows has a larger beginning.
  AURORA_CHECK(llm::ReadVideo(input).model.size() <= input.size());
}

}  // namespace
}  // namespace aurora

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  for (const aurora::media::Row& row : aurora::media::Rows()) {
    aurora::CheckTranslation(row, input);
  }
  aurora::CheckRenaming(aurora::admission::FindModelsInLines, input);
  aurora::CheckRenaming(aurora::admission::FindModelsInJson, input);
  aurora::CheckPages(input);
  aurora::admission::FindModelsInForm(input);
  return 0;
}
