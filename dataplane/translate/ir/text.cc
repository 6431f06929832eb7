#include "dataplane/translate/ir/text.h"

#include <algorithm>
#include <optional>
#include <string>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/names.h"
#include "shared/base/utf8.h"
#include "shared/crypto/encoding.h"
#include "shared/http/url.h"

namespace aurora::dialect {
namespace {

// The first characters of data, or the last ones of an address.
struct MediaMark {
  std::string_view text;
  std::string_view type;
};
constexpr MediaMark kMediaStarts[] = {
    {"/9j/", "image/jpeg"}, {"iVBORw0KGgo", "image/png"}, {"R0lGOD", "image/gif"}, {"JVBERi", "application/pdf"}};

constexpr MediaMark kMediaEndings[] = {{".png", "image/png"},   {".jpg", "image/jpeg"}, {".jpeg", "image/jpeg"},
                                       {".webp", "image/webp"}, {".gif", "image/gif"},  {".pdf", "application/pdf"},
                                       {".mp3", "audio/mp3"},   {".wav", "audio/wav"}};

constexpr bool SpaceEscape(char c) {
  return c == 'n' || c == 't' || c == 'r';
}

}  // namespace

bool Blank(std::string_view content) {
  for (size_t i = 0; i < content.size(); ++i) {
    if (content[i] == '\\' && i + 1 < content.size() && SpaceEscape(content[i + 1])) {
      ++i;
    } else if (content[i] != ' ') {
      return false;
    }
  }
  return true;
}

std::string_view TrimEnd(std::string_view content) {
  while (!content.empty()) {
    if (content.back() == ' ') {
      content.remove_suffix(1);
      continue;
    }
    size_t slashes = 0;
    while (slashes + 1 < content.size() && content[content.size() - 2 - slashes] == '\\') {
      ++slashes;
    }
    if (slashes % 2 == 0 || !SpaceEscape(content.back())) {
      break;
    }
    content.remove_suffix(2);
  }
  return content;
}

std::string_view MediaTypeOf(std::string_view base64, std::string_view claimed) {
  for (const MediaMark& start : kMediaStarts) {
    if (base64.starts_with(start.text)) {
      return start.type;
    }
  }
  if (base64.starts_with("UklGR") && base64.substr(0, 16).ends_with("RUJQ")) {
    return "image/webp";
  }
  return claimed;
}

std::string_view TextIn(std::string_view base64, memory::Arena& arena) {
  const std::optional<std::string> text = crypto::Base64Decode(Unescape(base64, arena));
  if (!text || !IsUtf8(*text)) {
    return "";
  }
  std::string escaped;
  AppendEscaped(escaped, *text);
  return arena.Copy(escaped);
}

std::string_view Base64Of(std::string_view content, memory::Arena& arena) {
  return arena.Copy(crypto::Base64Encode(Unescape(content, arena)));
}

std::string_view CommonBase64(std::string_view base64, memory::Arena& arena) {
  if (base64.find_first_of("-_") == std::string_view::npos) {
    return base64;
  }
  std::string common(base64);
  std::replace(common.begin(), common.end(), '-', '+');
  std::replace(common.begin(), common.end(), '_', '/');
  return arena.Copy(common);
}

std::string_view MediaTypeOfAddress(std::string_view url, std::string_view otherwise) {
  const std::string_view path = url.substr(0, url.find_first_of("?#"));
  for (const MediaMark& ending : kMediaEndings) {
    if (path.ends_with(ending.text)) {
      return ending.type;
    }
  }
  return otherwise;
}

void ReadAddress(std::string_view address, Block& block) {
  constexpr std::string_view kMark = ";base64,";
  const size_t comma = address.find(',');
  if (!address.starts_with("data:") || comma == std::string_view::npos) {
    block.url = address;
    return;
  }
  const std::string_view head = address.substr(5, comma - 5);
  if (address.substr(0, comma + 1).ends_with(kMark)) {
    block.data = address.substr(comma + 1);
    block.media_type = MediaTypeOf(block.data, head.substr(0, head.find(';')));
  } else {
    block.url = address;
  }
}

size_t LeadingSystem(const Request& request) {
  size_t count = 0;
  while (count + 1 < request.messages.size() && request.messages[count].role == Role::kSystem) {
    ++count;
  }
  return count;
}

void CheckChoice(Request& request, Losses& losses) {
  ToolChoice& choice = request.choice;
  if (request.tools.size() > kToolsMax || choice.only.size() > kToolsMax) {
    losses.Refuse("tools", "A translated request may have at most " + std::to_string(kToolsMax) + " tools.",
                  "too_many_tools");
    return;
  }
  if (std::any_of(request.tools.begin(), request.tools.end(),
                  [](const Tool& tool) { return tool.space.size() + tool.name.size() > kToolNameBytesMax; })) {
    losses.Refuse("tools", "A tool's name has more than " + std::to_string(kToolNameBytesMax) + " bytes.",
                  "tool_name_too_long");
    return;
  }
  std::sort(choice.only.begin(), choice.only.end());
  if (choice.choice != Choice::kAny) {
    return;
  }
  const bool found = std::any_of(request.tools.begin(), request.tools.end(),
                                 [&choice](const Tool& tool) { return MayCall(choice, tool); });
  if (!found && request.search && (choice.only.empty() || std::ranges::any_of(choice.only, IsSearchName))) {
    request.search.forced = true;
    request.tools.clear();
    choice = {};
  } else if (!found) {
    losses.Refuse(request.fields->choice, "The model's provider does not support the forced tool.");
  }
}

bool SameName(std::string_view written, std::string_view name) {
  size_t at = 0;
  for (size_t i = 0; i < written.size(); ++i, ++at) {
    char c = written[i];
    if (c == '_' && i + 1 < written.size() && i > 0 && written[i + 1] >= 'a' && written[i + 1] <= 'z') {
      c = static_cast<char>(written[++i] & ~0x20);
    }
    if (at >= name.size() || name[at] != c) {
      return false;
    }
  }
  return at == name.size();
}

void AppendPathSegment(std::string_view text, std::string& out) {
  http::PercentEncode(text, [&out](std::string_view part) { out += part; });
}

}  // namespace aurora::dialect
