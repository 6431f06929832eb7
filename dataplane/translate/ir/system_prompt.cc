#include "dataplane/translate/ir/system_prompt.h"

#include <utility>

#include "dataplane/base/json/json_writer.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kBetween = "\n\n";

std::string_view BackOf(Json value) {
  return value.raw().substr(value.raw().size() - 1, 0);
}

bool IsSystem(Json message) {
  const std::string_view role = message["role"].text();
  return role == "system" || role == "developer";
}

}  // namespace

std::string JoinPrompts(std::string_view a, std::string_view b) {
  return std::string(a) + std::string(a.empty() || b.empty() ? "" : kBetween) + std::string(b);
}

std::string QuotedText(std::string_view text) {
  std::string out = "\"";
  AppendEscaped(out, text);
  return out + "\"";
}

std::string_view FrontOf(Json value) {
  return value.raw().substr(1, 0);
}

void SetMember(Json body, std::string_view name, std::string value, JsonEdits& edits) {
  for (const Json member : body) {
    if (member.name() == name) {
      edits.Replace(member.raw(), std::move(value));
      return;
    }
  }
  edits.Replace(FrontOf(body), "\"" + std::string(name) + "\":" + value + (body.empty() ? "" : ","));
}

bool ExtendText(Json value, const SystemPrompt& wanted, std::string_view part, JsonEdits& edits) {
  if (value.is_string()) {
    const bool blank = value.text().empty();
    const auto add = [&](std::string_view where, const std::string& text) {
      std::string escaped;
      AppendEscaped(escaped, text);
      edits.Replace(where, std::move(escaped));
    };
    if (!wanted.front.empty()) {
      add(FrontOf(value), wanted.front + std::string(blank ? "" : kBetween));
    }
    if (!wanted.back.empty()) {
      add(BackOf(value), std::string(blank && wanted.front.empty() ? "" : kBetween) + wanted.back);
    }
    return true;
  }
  if (!value.is_array()) {
    return false;
  }
  const auto as_part = [&](std::string_view text) { return std::string(part) + QuotedText(text) + "}"; };
  if (!wanted.front.empty()) {
    edits.Replace(FrontOf(value), as_part(wanted.front) + (value.empty() && wanted.back.empty() ? "" : ","));
  }
  if (!wanted.back.empty()) {
    edits.Replace(BackOf(value), (value.empty() ? "" : ",") + as_part(wanted.back));
  }
  return true;
}

MessageList::MessageList(Json list) {
  for (const Json message : list) {
    if (IsSystem(message)) {
      first_own = own == 0 ? all.size() : first_own;
      last_own = all.size();
      ++own;
    }
    all.push_back(message);
  }
}

void MessageList::RemoveOwn(JsonEdits& edits) const {
  for (size_t i = 0; i < all.size();) {
    size_t end = i;
    while (end < all.size() && IsSystem(all[end])) {
      ++end;
    }
    if (end > i) {
      const std::string_view last = all[end - 1].raw();
      const char* from = i > 0 ? all[i - 1].raw().data() + all[i - 1].raw().size() : all[i].raw().data();
      const char* to = i == 0 && end < all.size() ? all[end].raw().data() : last.data() + last.size();
      edits.Replace({from, static_cast<size_t>(to - from)}, "");
    }
    i = end + 1;
  }
}

}  // namespace aurora::dialect
