// The JSON Schema of policy files, from the table of kinds and their messages. Thread: pure.
#pragma once

#include <nlohmann/json.hpp>

namespace aurora::policyfile {

// Of a JSON file or one YAML document: a document, or a list of them.
nlohmann::ordered_json FileSchema();

}  // namespace aurora::policyfile
