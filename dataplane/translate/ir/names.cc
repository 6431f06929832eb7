#include "dataplane/translate/ir/names.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "dataplane/base/json/json_writer.h"

namespace aurora::dialect {
namespace {

// A table, because no processor predicts branches on the characters of a random id.
bool NameCharacter(char c) {
  static constexpr std::array<bool, 256> kAllowed = [] {
    std::array<bool, 256> table{};
    for (size_t i = 0; i < table.size(); ++i) {
      table[i] = (i >= '0' && i <= '9') || (i >= 'a' && i <= 'z') || (i >= 'A' && i <= 'Z') || i == '_' || i == '-';
    }
    return table;
  }();
  return kAllowed[static_cast<unsigned char>(c)];
}

// FNV-1a, in 16 hexadecimal digits.
std::array<char, 16> HashDigits(std::string_view text) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  }
  std::array<char, 16> digits;
  for (char& digit : digits) {
    digit = "0123456789abcdef"[hash & 15];
    hash >>= 4;
  }
  return digits;
}

bool Fits(std::string_view text, size_t size_max) {
  bool fits = !text.empty() && text.size() <= size_max;
#pragma GCC unroll 4
  for (const char c : text.substr(0, size_max)) {
    fits &= NameCharacter(c);
  }
  return fits;
}

}  // namespace

std::string_view SentName(std::string_view space, std::string_view name, memory::Arena& arena) {
  const std::string_view whole = space.empty() ? name : Join(space, "__", arena, name);
  if (Fits(whole, kToolNameMax)) {
    return whole;
  }
  const std::array<char, 16> digits = HashDigits(whole);
  std::string readable;
  for (const char c : whole.substr(0, kToolNameMax - digits.size() - 1)) {
    readable += NameCharacter(c) ? c : '_';
  }
  return Join(readable, "_", arena, {digits.data(), digits.size()});
}

std::string_view SentId(std::string_view id, size_t size_max, const Target& target, memory::Arena& arena) {
  constexpr size_t kShortIdBytes = 9;
  const bool is_short = target.capabilities.tool_ids == Capabilities::ToolIds::kNineAlphanumeric;
  if (Fits(id, size_max) &&
      (!is_short || (id.size() == kShortIdBytes && id.find_first_of("_-") == std::string_view::npos))) {
    return id;
  }
  const std::array<char, 16> digits = HashDigits(id);
  return is_short ? arena.Copy({digits.data(), kShortIdBytes}) : Join("call_", {digits.data(), digits.size()}, arena);
}

std::string_view RepeatedId(std::string_view id, size_t repetition, memory::Arena& arena) {
  if (repetition == 0) {
    return id;
  }
  const std::array<char, 16> digits = HashDigits(Join(id, "#", arena, std::to_string(repetition)));
  return Join("call_", {digits.data(), digits.size()}, arena);
}

std::string_view SentUser(std::string_view user, memory::Arena& arena) {
  constexpr size_t kUserMax = 64;
  constexpr size_t kPhoneDigitsMin = 7;
  const bool phone = user.size() >= kPhoneDigitsMin && user.find_first_not_of("0123456789-") == std::string_view::npos;
  if (Fits(user, kUserMax) && !phone) {
    return user;
  }
  const std::array<char, 16> digits = HashDigits(user);
  return Join("user_", {digits.data(), digits.size()}, arena);
}

std::string_view NameTool(const Tool& tool, std::vector<ToolName>& names, memory::Arena& arena) {
  const std::string_view sent = SentName(tool.space, tool.name, arena);
  if (sent != tool.name || tool.free_text || tool.is_format || tool.built_in != 0) {
    names.push_back({.sent = std::string(sent),
                     .name = std::string(tool.name),
                     .space = std::string(tool.space),
                     .free_text = tool.free_text,
                     .is_format = tool.is_format,
                     .built_in = tool.built_in});
  }
  return sent;
}

bool MayCall(const ToolChoice& choice, const Tool& tool) {
  return choice.only.empty() || std::binary_search(choice.only.begin(), choice.only.end(), tool.name);
}

const Tool* ChosenTool(const Request& request) {
  const ToolChoice& choice = request.choice;
  if (choice.choice != Choice::kAny || choice.only.size() != 1) {
    return nullptr;
  }
  return &*std::find_if(request.tools.begin(), request.tools.end(),
                        [&choice](const Tool& tool) { return tool.name == choice.only[0]; });
}

void WriteParameters(const Tool& tool, SchemaForm form, const Target& target, JsonWriter& writer, Losses& losses) {
  if (tool.free_text) {
    writer.Raw(kFreeTextSchema);
  } else {
    WriteParameters(tool.schema, form, target.capabilities.root_unions, writer, losses);
  }
}

std::string_view Description(const Tool& tool, memory::Arena& arena, Losses& losses) {
  if (tool.grammar.empty()) {
    return tool.description;
  }
  losses.Drop("tools.format");
  return Join(tool.description, R"(\n\nThe field `input` must follow this grammar:\n)", arena, tool.grammar);
}

std::string_view CallArguments(const Block& call, memory::Arena& arena) {
  if (!call.free_text) {
    return call.json.empty() ? "{}" : call.json;
  }
  return Join(R"({"input":")", call.text, arena, "\"}");
}

}  // namespace aurora::dialect
