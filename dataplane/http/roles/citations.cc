#include "dataplane/http/roles/citations.h"

#include <algorithm>
#include <functional>
#include <initializer_list>

namespace aurora::roles {
namespace {

bool IsNamed(dialect::Json member, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, member.name()) > 0;
}

// `owner` has the citation somewhere below it.
dialect::Json CitedText(dialect::Json owner, dialect::Json citation) {
  const dialect::Json content = owner["content"];
  for (const dialect::Json text : {owner["text"], owner["value"], content}) {
    if (text.is_string()) {
      return text;
    }
  }

  int64_t skipped = (citation["partIndex"] ? citation["partIndex"] : citation["content_index"]).Int().value_or(0);
  for (const dialect::Json part : content["parts"] ? content["parts"] : content) {
    if (skipped-- <= 0 && part["text"].is_string() && !part["thought"].is_true()) {
      return part["text"];
    }
  }
  return {};
}

// NOLINTNEXTLINE(misc-no-recursion): the parser bounds the depth
void AddCitedOffsets(dialect::Json value, dialect::Json owner, int64_t choice, std::vector<CitedOffset>& out) {
  for (const dialect::Json member : value) {
    const bool is_start = IsNamed(member, {"start_index", "startIndex", "start"});
    // A file citation of Responses has a single position.
    const bool is_end =
        IsNamed(member, {"end_index", "endIndex", "end"}) || (member.name() == "index" && value["file_id"]);
    if (owner && (is_start || is_end) && member.Int().has_value()) {
      out.push_back({member, CitedText(owner, value), choice, member.name().ends_with("Index"), is_start});
    }

    // These hold a client's own JSON, or positions in a source.
    if (IsNamed(member, {"input", "args", "arguments", "metadata", "tools", "sources", "location"})) {
      continue;
    }
    const bool cites =
        IsNamed(member, {"annotation", "annotations", "citations", "citationMetadata", "groundingMetadata"});
    const bool is_choice = IsNamed(value, {"choices", "candidates"});
    AddCitedOffsets(member, cites && !owner ? value : owner, is_choice ? member["index"].Int().value_or(0) : choice,
                    out);
  }
}

}  // namespace

std::vector<CitedOffset> FindCitedOffsets(dialect::Json response) {
  std::vector<CitedOffset> offsets;
  AddCitedOffsets(response, {}, 0, offsets);
  return offsets;
}

int64_t ChoiceOf(dialect::Json response, std::string_view part) {
  for (const dialect::Json choice : response["choices"] ? response["choices"] : response["candidates"]) {
    if (std::less<>()(part.data(), choice.raw().data() + choice.raw().size())) {
      return choice["index"].Int().value_or(0);
    }
  }
  return 0;
}

}  // namespace aurora::roles
