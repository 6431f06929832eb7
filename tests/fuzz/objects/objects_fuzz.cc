// Paths and bodies that name stored objects: opening ids never lengthens a text, and a foreign id is always found.
#include <cstdint>
#include <string>

#include "dataplane/base/json/json.h"
#include "dataplane/objects/isolation/collections.h"
#include "dataplane/objects/isolation/prefilter.h"
#include "dataplane/objects/isolation/references.h"
#include "dataplane/objects/isolation/sealed_id.h"
#include "shared/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using aurora::objects::References;
  const std::string input(reinterpret_cast<const char*>(data), size);
  const aurora::objects::IdKey key{std::string(64, 'k'), 1};
  aurora::objects::RegistryBuilder builder;
  builder.SetKey("k", key);
  builder.Put({"p", "file-abc123", "/a"});
  const auto registry = builder.Build();
  const aurora::model::Provider provider;

  const std::string text = input + R"(/"id":")" + aurora::objects::SealId(key, "resp_1", "/b") + "\"";
  References any(*registry, {.key_path = "/b"});
  AURORA_CHECK(any.ReadTarget(text, aurora::objects::Locate(text).id).value_or("").size() <= text.size());
  AURORA_CHECK(any.ReadBody(text, false).value_or("").size() <= text.size());
  AURORA_CHECK(any.ReadBody(text, true).value_or("").size() <= text.size());
  (void)aurora::objects::IsAccountAdministration(text);

  References form(*registry, {.key_path = "/b"});
  form.ReadBody(input + "\n{\"file_id\":\"file-abc123\"}", true);
  AURORA_CHECK(!form.Forbidden(provider).empty());
  if (aurora::dialect::JsonTree().Parse(input)) {
    References plain(*registry, {.key_path = "/b"});
    const bool found = plain.ReadBody(input, false) || plain.runs_code() || !plain.Forbidden(provider).empty();
    AURORA_CHECK(!found || aurora::objects::MayNameObjects(*registry, input, {}, /*denies_unowned=*/false));

    References json(*registry, {.key_path = "/b"});
    json.ReadBody("[" + input + ",\"file-abc123\"]", false);
    AURORA_CHECK(!json.Forbidden(provider).empty());
  }
  return 0;
}
