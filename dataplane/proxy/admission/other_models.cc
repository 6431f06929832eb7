#include "dataplane/proxy/admission/other_models.h"

#include <algorithm>
#include <array>

#include "dataplane/translate/ir/json.h"
#include "dataplane/translate/ir/json_writer.h"
#include "shared/base/find_bytes.h"

namespace aurora::admission {
namespace {

using dialect::Json;

// Names are compared after their escapes are decoded, as the provider does.
std::string Decoded(std::string_view text) {
  std::string plain;
  dialect::AppendUnescaped(plain, text);
  return plain;
}

void AddName(Json value, OtherModels& out) {
  if (value.is_string()) {
    out.names.insert(Decoded(value.text()));
  }
}

// `value` is a request, a tool, a fallback, or a list of them. Only members that can hold further ones are entered,
// because a `model` in a message or in a schema is the user's data.
void Collect(Json value, bool top, OtherModels& out) {
  for (const Json member : value) {
    const std::string name = Decoded(member.name());
    if (name == "model") {
      AddName(top ? Json() : member, out);
    } else if (name == "input_file_id") {
      out.readable = false;
    } else if (name == "models" || name == "fallbacks") {
      AddName(member, out);
      for (const Json element : member) {
        AddName(element, out);
      }
      Collect(member, false, out);
    } else if (value.is_array() || name == "tools" || name == "requests" || name == "params" || name == "body" ||
               name == "generateContentRequest") {
      Collect(member, false, out);
    }
  }
}

}  // namespace

bool MayNameOtherModels(std::string_view body, bool has_model) {
  constexpr std::string_view kModel = "\"model";
  if (body.empty()) {
    return false;
  }
  size_t count = 0;
  for (size_t at = FindBytes(body, kModel); at != std::string_view::npos; at = FindBytes(body, kModel, at + 1)) {
    count += at == 0 || body[at - 1] != '\\' ? 1U : 0U;
  }
  // The last three are the escapes of the letters in these names.
  constexpr std::array<std::string_view, 5> kSigns = {"\"fallbacks\"", "\"input_file_id\"", "\\u005", "\\u006",
                                                      "\\u007"};
  return count > (has_model ? 1U : 0U) || std::any_of(kSigns.begin(), kSigns.end(), [body](std::string_view sign) {
           return FindBytes(body, sign) != std::string_view::npos;
         });
}

OtherModels FindOtherModels(std::string_view body) {
  OtherModels out;
  dialect::JsonTree tree;
  out.readable = tree.Parse(body);
  Collect(tree.root(), true, out);
  return out;
}

}  // namespace aurora::admission
