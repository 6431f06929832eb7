#include "dataplane/proxy/admission/model_places.h"

#include <algorithm>

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/form_parts.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/token_estimate.h"
#include "shared/http/message.h"

namespace aurora::admission {
namespace {

// `written` lies in `text`. Returns false if it is no name, or one too many.
bool AddModelPlace(std::string_view text, std::string_view written, ModelPlaces& out) {
  constexpr size_t kNameBytesMax = 256;
  std::string name(out.in_json ? "" : written);
  dialect::AppendUnescaped(name, out.in_json ? written : "");
  const auto index = static_cast<size_t>(std::ranges::find(out.names, name) - out.names.begin());
  if (name.empty() || name.size() > kNameBytesMax || index == ModelPlaces::kNamesMax) {
    return false;
  }

  if (index == out.names.size()) {
    out.names.push_back(std::move(name));
  }
  out.places.push_back({static_cast<uint32_t>(written.data() - text.data()), static_cast<uint32_t>(written.size()),
                        static_cast<uint32_t>(index)});
  return true;
}

// Tools and fallbacks name models too, and a provider may read the second of two members.
bool NamesNoOtherModel(std::string_view line, const std::string& name) {
  OtherModels others = FindOtherModels({.text = line, .has_model = true});
  others.names.erase(name);
  return others.readable && others.names.empty() && others.possible_names.empty();
}

// Calls `take` with each member of this name, however it is escaped.
template <class Take>
void ForEachMemberNamed(dialect::Json object, std::string_view name, Take take) {
  for (const dialect::Json member : object) {
    std::string decoded;
    dialect::AppendUnescaped(decoded, member.name_escaped() ? member.name() : "");
    if (member.name() == name || decoded == name) {
      take(member);
    }
  }
}

// Returns each place at which a request of a batch writes its model. A second model is left to NamesNoOtherModel.
std::vector<std::string_view> ModelOfLine(std::string_view line, dialect::JsonTree& tree) {
  if (!tree.Parse(line)) {  // Providers may accept NaN, or deeper nesting.
    const std::string_view quoted = llm::FindMember(line, "body.model");
    if (quoted.size() < 2 || !quoted.starts_with('"') || llm::FindMember(line, "custom_id").empty()) {
      return {};
    }
    return {quoted.substr(1, quoted.size() - 2)};
  }

  bool is_request = false;
  ForEachMemberNamed(tree.root(), "custom_id", [&is_request](dialect::Json /*id*/) { is_request = true; });
  std::vector<std::string_view> places;
  ForEachMemberNamed(is_request ? tree.root() : dialect::Json(), "body", [&places](dialect::Json body) {
    ForEachMemberNamed(body, "model", [&places](dialect::Json model) {
      if (places.empty() || model.text() == places.front()) {
        places.push_back(model.text());
      }
    });
  });
  return places;
}

// `text`: one request of a batch. `body`: what it sends, or null if it cannot be parsed.
model::JobInput InputOfRequest(std::string_view text, dialect::Json body, bool generates) {
  int64_t limit = generates ? model::JobInput::kNoOutputLimit : 0;
  for (const std::string_view name : {"max_tokens", "max_completion_tokens", "max_output_tokens"}) {
    limit = std::min(limit, std::max<int64_t>(body[name].Int().value_or(limit), 0));
  }
  return {static_cast<int64_t>(llm::PromptQuarters(text) / llm::kQuartersPerToken), 1, limit};
}

bool IsBatchPurpose(std::string_view purpose) {
  return purpose == "batch" || purpose == "batch-api";
}

}  // namespace

void FormPurpose::Read(std::string_view lines) {
  while (!lines.empty() && state_ != State::kOther) {
    std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);

    if (state_ == State::kAtValue) {
      state_ = IsBatchPurpose(line) ? State::kBatch : State::kOther;
    } else if (state_ == State::kInHeaders) {
      state_ = line.empty() ? State::kAtValue : state_;
    } else if (http::StartsWithIgnoreCase(line, "content-disposition:") &&
               line.find("filename") == std::string_view::npos &&
               (line.find("name=\"purpose\"") != std::string_view::npos || line.ends_with("name=purpose"))) {
      state_ = State::kInHeaders;
    }
  }
}

// The structure of the form is ignored, so no part of it can hide a request from the rules.
ModelPlaces FindModelsInLines(std::string_view lines) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  ModelPlaces out;
  out.is_batch_file = true;
  dialect::JsonTree tree;
  for (std::string_view rest = lines; !rest.empty();) {
    std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    line.remove_prefix(line.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    if (line.find('{') == std::string_view::npos || http::StartsWithIgnoreCase(line, "content-disposition:")) {
      continue;
    }

    bool has_model = false;
    for (const std::string_view written : ModelOfLine(line, tree)) {
      has_model = AddModelPlace(lines, written, out);
    }
    out.input.Add(InputOfRequest(line, tree.root()["body"], !tree.root()["url"].text().ends_with("embeddings")));
    out.is_exhaustive = out.is_exhaustive && has_model && NamesNoOtherModel(line, out.names[out.places.back().name]);
  }
  return out;
}

ModelPlaces FindModelsInForm(std::string_view form) {
  ModelPlaces out;
  out.in_json = false;
  std::string_view purpose;
  const llm::FormEnd end = llm::ForEachFormPart(form, [&](const llm::FormPart& part) {
    if (part.name == "purpose") {
      purpose = part.content;
    } else if (part.name == "model" && !part.file) {
      AddModelPlace(form, part.content, out);
    }
  });
  if (end == llm::FormEnd::kMalformed) {
    return {};
  }
  out.is_ocr_file = purpose == "ocr";
  return IsBatchPurpose(purpose) ? FindModelsInLines(form) : out;
}

ModelPlaces FindModelsInJson(std::string_view json) {
  ModelPlaces out;
  dialect::JsonTree tree;
  tree.Parse(json);
  for (const dialect::Json member : tree.root()) {
    if (member.name() == "model") {
      AddModelPlace(json, (member.is_object() ? member["id"] : member).text(), out);  // An agent's has settings.
    } else if (member.name() == "data_source") {
      AddModelPlace(json, member["model"].text(), out);
    } else if (member.name() == "requests") {
      for (const dialect::Json request : member) {
        AddModelPlace(json, request["params"]["model"].text(), out);
        out.input.Add(InputOfRequest(request.raw(), request["params"], /*generates=*/true));
      }
    }
  }
  return out;
}

std::string WithNamesThere(std::string_view text, const ModelPlaces& places, std::span<const AccountModel> models) {
  std::vector<std::string> names;
  for (const std::string& name : places.names) {
    const std::string& there = std::ranges::find(models, name, &AccountModel::asked)->there;
    dialect::AppendEscaped(names.emplace_back(places.in_json ? "" : there), places.in_json ? there : "");
  }

  std::string out;
  out.reserve(text.size() + text.size() / 8);
  size_t from = 0;
  for (const ModelPlaces::Place& place : places.places) {
    out.append(text.substr(from, place.begin - from)).append(names[place.name]);
    from = size_t{place.begin} + place.size;
  }
  out += text.substr(from);
  return out;
}

}  // namespace aurora::admission
