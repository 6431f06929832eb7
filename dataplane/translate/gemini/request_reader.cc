#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include "dataplane/translate/gemini/gemini.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/request_base.h"
#include "dataplane/translate/ir/screen.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

// The calls of one model content that have no response yet.
class PendingCalls {
 public:
  size_t size() const { return pending_; }

  void Add(std::string_view name, std::string_view id) {
    by_name_.emplace(name, ids_.size());
    by_id_.emplace(id, ids_.size());
    ids_.push_back(id);
    ++pending_;
  }

  // Removes the first call with this id, or without an id the first with this name. Returns its id, else `id`.
  std::string_view Take(std::string_view name, std::string_view id) {
    Index& index = id.empty() ? by_name_ : by_id_;
    const std::string_view key = id.empty() ? name : id;
    for (auto at = index.lower_bound(key); at != index.end() && at->first == key;) {
      const std::string_view found = std::exchange(ids_[at->second], {});
      at = index.erase(at);
      if (!found.empty()) {
        --pending_;
        return found;
      }
    }
    return id;
  }

 private:
  using Index = std::multimap<std::string_view, size_t>;  // positions in `ids_`; equal keys keep their order

  std::vector<std::string_view> ids_;  // "" = the call has its response
  Index by_name_;
  Index by_id_;
  size_t pending_ = 0;
};

// Google takes an object for a list of one.
std::vector<Json> ElementsOf(Json value) {
  if (value.is_object()) {
    return {value};
  }
  std::vector<Json> elements;
  for (const Json element : value) {
    elements.push_back(element);
  }
  return elements;
}

// The words of Google's enums, by their numbers. VALIDATED is 4 in the Gemini API and 5 on Vertex AI.
constexpr std::string_view kCallingModes[] = {"", "AUTO", "ANY", "NONE", "VALIDATED", "VALIDATED"};
constexpr std::string_view kBlockThresholds[] = {"HARM_BLOCK_THRESHOLD_UNSPECIFIED",
                                                 "BLOCK_LOW_AND_ABOVE",
                                                 "BLOCK_MEDIUM_AND_ABOVE",
                                                 "BLOCK_ONLY_HIGH",
                                                 "BLOCK_NONE",
                                                 "OFF"};
constexpr std::string_view kOutputModalities[] = {"MODALITY_UNSPECIFIED", "TEXT", "IMAGE", "AUDIO"};

// Google's older SDKs write the value of an enum as its number. A number without a word stays as it is.
std::string_view EnumWord(Json value, std::span<const std::string_view> words) {
  const std::optional<int64_t> number = value.Int();
  if (!number.has_value()) {
    return value.text();
  }
  return *number >= 0 && *number < std::ssize(words) ? words[static_cast<size_t>(*number)] : value.raw();
}

class GeminiRequestReader : RequestReaderBase {
 public:
  using RequestReaderBase::RequestReaderBase;

  void System(Json instruction) {
    if (instruction) {
      request_.Add(Role::kSystem, 0);
      Parts(instruction);
    }
  }

  void Contents(Json contents) {
    for (const Json content : ElementsOf(contents)) {
      const bool model = content["role"].text() == "model";
      if (request_.full()) {
        return;
      }
      request_.Add(model ? Role::kAssistant : Role::kUser, index_);
      if (model) {
        calls_ = PendingCalls();
      }
      Parts(content);
      ++index_;
    }
  }

  void Tools(Json tools) {
    for (const Json group : ElementsOf(tools)) {
      Functions(GeminiMember(group, "functionDeclarations"));
      if (const Json search = GeminiMember(group, "googleSearch")) {
        request_.search = ReadGoogleSearch("googleSearch", search);
      }
    }
  }

  void Choose(Json config) {
    const Json calling = GeminiMember(config, "functionCallingConfig");
    const std::string_view mode = EnumWord(calling["mode"], kCallingModes);
    request_.choice.choice = mode == "ANY"                           ? Choice::kAny
                             : mode == "NONE"                        ? Choice::kNone
                             : mode == "AUTO" || mode == "VALIDATED" ? Choice::kAuto
                                                                     : Choice::kUnset;
    if (mode == "VALIDATED" || (!mode.empty() && request_.choice.choice == Choice::kUnset)) {
      losses_.Drop("toolConfig", "mode");
    }
    for (const Json name : GeminiMember(calling, "allowedFunctionNames")) {
      request_.choice.only.push_back(Plain(name.text(), arena_));
    }
  }

  void Config(Json config) {
    for (const Json member : config) {
      const std::string_view name = member.name();
      if (SameName(name, "temperature")) {
        request_.temperature = member;
      } else if (SameName(name, "topP")) {
        request_.top_p = member;
      } else if (SameName(name, "topK")) {
        request_.top_k = member;
      } else if (SameName(name, "maxOutputTokens")) {
        request_.output_max = member.Int().value_or(0);
      } else if (SameName(name, "stopSequences")) {
        for (const Json stop : member) {
          request_.stop.push_back(stop.text());
        }
      } else if (SameName(name, "responseMimeType")) {
        if (member.text() == "application/json" && request_.format.format == Format::kText) {
          request_.format.format = Format::kJson;
        } else if (member && member.text() != "application/json" && member.text() != "text/plain") {
          losses_.Drop(name);
        }
      } else if (SameName(name, "responseSchema") || SameName(name, "responseJsonSchema")) {
        request_.format.format = Format::kSchema;
        request_.format.schema = {member, SameName(name, "responseSchema")};
      } else if (SameName(name, "responseModalities")) {
        Modalities(member);
      } else if (SameName(name, "thinkingConfig")) {
        Think(member);
      } else {
        ReadPlain(member, request_);
      }
    }
  }

  void Safety(Json settings) {
    if (IsAllowed("safetySettings", losses_)) {
      losses_.Drop("safetySettings");
      return;
    }
    for (const Json setting : settings) {
      const std::string_view threshold = EnumWord(setting["threshold"], kBlockThresholds);
      if (threshold != "BLOCK_NONE" && threshold != "OFF" && threshold != "HARM_BLOCK_THRESHOLD_UNSPECIFIED") {
        losses_.Refuse("safetySettings", "The model's provider does not support these safety settings.");
      }
    }
  }

 private:
  void Functions(Json functions) {
    for (const Json function : ElementsOf(functions)) {
      if (request_.tools.size() > kToolsMax) {
        return;
      }
      Tool& out = request_.tools.emplace_back();
      const Json schema = GeminiMember(function, "parametersJsonSchema");
      out.name = Plain(function["name"].text(), arena_);
      out.description = function["description"].text();
      out.schema = schema ? Schema{schema, false} : Schema{function["parameters"], true};
    }
  }

  void Modalities(Json modalities) {
    for (const Json modality : modalities) {
      if (EnumWord(modality, kOutputModalities) != "TEXT") {
        losses_.Refuse("responseModalities", "This model supports only text output.");
      }
    }
  }

  void Think(Json config) {
    std::string level(EnumWord(GeminiMember(config, "thinkingLevel"), {}));
    std::transform(level.begin(), level.end(), level.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
    Thinking& out = request_.thinking;
    out.effort = EffortOf(level);
    if (!level.empty() && out.effort == Effort::kUnset) {
      losses_.Drop(request_.fields->thinking);
    }
    out.show = GeminiMember(config, "includeThoughts").is_true();
    const int64_t budget = GeminiMember(config, "thinkingBudget").Int().value_or(-2);
    if (budget == -1) {
      out.adaptive = true;
    } else if (budget >= 0) {
      out.budget = budget;
    }
  }

  void Parts(Json content) {
    if (content.is_string()) {
      request_.Add(BlockKind::kText).text = content.text();
    }
    position_ = 0;
    for (const Json part : ElementsOf(content["parts"])) {
      Part(part);
      ++position_;
    }
    if (!thinking_.empty()) {
      AddThinking({});
    }
  }

  // Streams deliver thinking in many parts, and its signature with the part that follows.
  void AddThinking(std::string_view signature) {
    const std::string_view text = arena_.Copy(thinking_);
    thinking_.clear();
    ReadThinking(signature, text, {}, arena_, request_);
  }

  void Part(Json part) {
    if (request_.full()) {
      return;
    }
    const Json signature = GeminiMember(part, "thoughtSignature");
    const Json text = part["text"];
    if (part["thought"].is_true()) {
      thinking_ += text.text();
    }
    if (signature) {
      AddThinking(Plain(signature.text(), arena_));
    }
    if (part["thought"].is_true()) {
      return;
    }
    if (!thinking_.empty()) {
      AddThinking({});
    }
    if (text) {
      request_.Add(BlockKind::kText).text = text.text();
    } else if (const Json inline_data = GeminiMember(part, "inlineData")) {
      Media(Plain(GeminiMember(inline_data, "mimeType").text(), arena_)).data =
          CommonBase64(Plain(inline_data["data"].text(), arena_), arena_);
    } else if (const Json file = GeminiMember(part, "fileData")) {
      File(file);
    } else if (const Json call = GeminiMember(part, "functionCall")) {
      Call(call);
    } else if (const Json response = GeminiMember(part, "functionResponse")) {
      Response(response);
    }
  }

  Block& Media(std::string_view type) {
    Block& out = request_.Add(type.starts_with("image/")   ? BlockKind::kImage
                              : type.starts_with("audio/") ? BlockKind::kAudio
                                                           : BlockKind::kDocument);
    out.media_type = type;
    if (type.starts_with("video/")) {
      losses_.RefuseItem("contents", index_, "This model does not support video input.");
    }
    return out;
  }

  void File(Json file) {
    const std::string_view uri = Plain(GeminiMember(file, "fileUri").text(), arena_);
    if (!uri.starts_with("https://") || uri.starts_with("https://generativelanguage.googleapis.com/")) {
      losses_.RefuseItem("contents", index_,
                         "A file that is stored at Google cannot be sent to this model's "
                         "provider.");
      return;
    }
    Media(Plain(GeminiMember(file, "mimeType").text(), arena_)).url = uri;
  }

  // Older models give calls no id. It is made from the call's place, so it is the same on every turn.
  void Call(Json call) {
    Block& out = request_.Add(BlockKind::kToolCall);
    out.name = Plain(call["name"].text(), arena_);
    out.json = call["args"].is_object() ? call["args"].raw() : "{}";
    out.id = Plain(call["id"].text(), arena_);
    if (out.id.empty()) {
      out.id = arena_.Copy("call_" + std::to_string(index_) + "_" + std::to_string(position_));
    }
    if (calls_.size() > kToolsMax) {
      losses_.RefuseItem("contents", index_, "A turn may have at most " + std::to_string(kToolsMax) + " tool calls.",
                         "too_many_tool_calls");
    } else {
      calls_.Add(out.name, out.id);
    }
  }

  void Response(Json response) {
    const std::string_view name = Plain(response["name"].text(), arena_);
    const size_t at = request_.blocks.size();
    Block& out = request_.Add(BlockKind::kToolResult);
    out.name = name;
    out.id = calls_.Take(name, Plain(response["id"].text(), arena_));
    const Json body = response["response"];
    out.failed = static_cast<bool>(body["error"]);
    Json value = out.failed ? body["error"] : body["output"] ? body["output"] : body["result"];
    for (const Json member : body) {
      value = member.name() == value.name() ? value : Json();  // beside other members it is only a part of the result
    }
    request_.Add(BlockKind::kText).text = value.is_string() ? value.text()
                                          : value           ? Escape(value.raw(), arena_)
                                                            : Escape(body.raw(), arena_);
    for (const Json part : ElementsOf(response["parts"])) {
      Part(part);
    }
    request_.blocks[at].inside = static_cast<uint32_t>(request_.blocks.size() - at - 1);
  }

  size_t position_ = 0;
  std::string thinking_;
  PendingCalls calls_;
};

}  // namespace

Json GeminiMember(Json object, std::string_view name) {
  if (object.is_object()) {
    for (const Json member : object) {
      if (SameName(member.name(), name)) {
        return member;
      }
    }
  }
  return {};
}

void ReadGeminiRequest(Json body, Request& request, memory::Arena& arena, Losses& losses) {
  GeminiRequestReader reader(request, arena, losses);
  reader.System(GeminiMember(body, "systemInstruction"));
  for (const Json member : body) {
    const std::string_view name = member.name();
    if (name == "contents") {
      reader.Contents(member);
    } else if (name == "tools") {
      reader.Tools(member);
    } else if (SameName(name, "toolConfig")) {
      reader.Choose(member);
    } else if (SameName(name, "generationConfig")) {
      reader.Config(member);
    } else if (SameName(name, "safetySettings")) {
      reader.Safety(member);
    }
  }
  CheckChoice(request, losses);
}

}  // namespace aurora::dialect
