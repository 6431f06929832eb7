#include "dataplane/translate/ir/other_content.h"

#include <algorithm>

namespace aurora::dialect {

void AppendTranscription(Json segment, bool continues, std::string& out) {
  const auto append = [&](std::string_view text) {
    if (!text.empty()) {
      out.append(continues && !text.starts_with(' ') ? " " : "").append(text);
      continues = !text.ends_with(' ');
    }
  };

  const std::string_view text = segment["text"].text();
  append(text);
  for (const Json word : text.empty() ? segment["words"] : Json()) {
    append(word["word"].text());
  }
}

std::string_view OtherContentOf(Json part) {
  constexpr std::string_view kNoContent[] = {"text", "thought", "thoughtSignature", "partMetadata", "speechMetadata"};
  for (const Json member : part) {
    if (member && !std::ranges::contains(kNoContent, member.name())) {
      return member.name();
    }
  }
  return {};
}

std::string UnknownContentMessage(std::string_view kind) {
  constexpr size_t kKindBytesMax = 64;
  std::string name(kind.substr(0, kKindBytesMax));
  std::erase_if(name, [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; });
  return "The provider's response has only content of the kind '" + name + "', which cannot be translated.";
}

}  // namespace aurora::dialect
