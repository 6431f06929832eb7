// Shared by the tests of the importer.
#pragma once

#include <string>
#include <string_view>

#include "shared/litellm/import.h"
#include "tests/support/test.h"

namespace aurora::litellm {

using Json = nlohmann::ordered_json;

inline Imported Read(const std::string& yaml, const Environment& environment = {}) {
  const auto values = policyfile::ParseValues(yaml);
  REQUIRE(values.ok());
  return FromLiteLlm(values->at(0), environment);
}

inline std::string Spec(const Imported& imported, const std::string& kind, const std::string& name) {
  for (const policyfile::Document& document : imported.documents) {
    if (document.kind == kind && document.name == name) {
      return document.spec.dump();
    }
  }
  return "none";
}

inline std::string Said(const Imported& imported, const std::string& field) {
  for (const Note& note : imported.notes) {
    if (note.field == field) {
      return note.text;
    }
  }
  return "nothing";
}

inline bool Has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

}  // namespace aurora::litellm
