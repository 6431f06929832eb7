#include "dataplane/cache/request.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>

#include "dataplane/base/json/json.h"
#include "shared/http/message.h"

namespace aurora::cache {
namespace {

using dialect::Json;

// Members that tie a request to something that its provider stores or runs.
constexpr std::string_view kTies[] = {"background",         "cachedContent",        "cached_content",
                                      "container",          "conversation",         "mcp_servers",
                                      "web_search_options", "previous_response_id", "store"};
// The same anywhere in the body: files that were uploaded before.
constexpr std::string_view kFiles[] = {"\"file_id\"", "\"fileUri\"", "\"file_uri\"", "\"s3Location\""};
// Tools that the client runs. Any other type is one that the provider runs.
constexpr std::string_view kClientTools[] = {"function", "custom", "bash_", "text_editor_", "computer_", "memory_"};
// Google and Amazon name a tool's kind by its member.
constexpr std::string_view kClientMembers[] = {"functionDeclarations", "function_declarations", "toolSpec",
                                               "cachePoint"};
// Headers that change what a model answers begin with these. Others say who calls, or trace the call.
constexpr std::string_view kMeaningful[] = {"anthropic-", "openai-", "x-goog-", "x-amzn-"};
constexpr std::string_view kCacheControl = "cache-control:";

template <class Names>
bool HasPrefixIn(const Names& prefixes, std::string_view text) {
  return std::any_of(std::begin(prefixes), std::end(prefixes),
                     [text](std::string_view prefix) { return http::StartsWithIgnoreCase(text, prefix); });
}

bool RunsAtClient(Json tool) {
  if (const std::string_view type = tool["type"].text(); !type.empty()) {
    return HasPrefixIn(kClientTools, type);
  }
  if (tool["name"]) {
    return true;
  }
  for (const Json member : tool) {
    if (std::find(std::begin(kClientMembers), std::end(kClientMembers), member.name()) == std::end(kClientMembers)) {
      return false;
    }
  }
  return true;
}

bool AllRunAtClient(Json tools) {
  for (const Json tool : tools) {
    if (!RunsAtClient(tool)) {
      return false;
    }
  }
  return true;
}

// Calls `use` with each header line, without its CRLF.
template <class Use>
void ForEachLine(std::string_view lines, Use use) {
  while (!lines.empty()) {
    const size_t end = std::min(lines.find("\r\n"), lines.size());
    use(lines.substr(0, end));
    lines.remove_prefix(std::min(end + 2, lines.size()));
  }
}

// The seconds of "max-age=60" in a list of directives; -1: there is none.
int64_t MaxAge(std::string_view list) {
  constexpr std::string_view kName = "max-age=";
  while (!list.empty()) {
    std::string_view directive = list.substr(0, list.find(','));
    list.remove_prefix(std::min(directive.size() + 1, list.size()));
    directive.remove_prefix(std::min(directive.find_first_not_of(" \t"), directive.size()));
    if (http::StartsWithIgnoreCase(directive, kName)) {
      int64_t seconds = 0;
      const auto parsed =
          std::from_chars(directive.data() + kName.size(), directive.data() + directive.size(), seconds);
      return parsed.ec == std::errc() ? std::clamp<int64_t>(seconds, 0, int64_t{1} << 32) : 0;
    }
  }
  return -1;
}

}  // namespace

Control ControlOf(std::string_view lines) {
  Control control;
  ForEachLine(lines, [&control](std::string_view line) {
    if (!http::StartsWithIgnoreCase(line, kCacheControl)) {
      return;
    }
    const std::string_view list = line.substr(kCacheControl.size());
    control.find = control.find && !http::HasToken(list, "no-cache");
    control.keep = control.keep && !http::HasToken(list, "no-store");
    control.only_cached = control.only_cached || http::HasToken(list, "only-if-cached");
    if (const int64_t seconds = MaxAge(list); seconds >= 0) {
      control.age_max = std::min(control.age_max, Duration::Seconds(seconds));
    }
  });
  return control;
}

bool IsRepeatable(const routes::RouteInfo& route, std::string_view body) {
  if (route.caching == routes::Caching::kNever) {
    return false;
  }
  dialect::JsonTree tree;
  if (!tree.Parse(body)) {
    return false;
  }
  const Json root = tree.root();
  for (const std::string_view tie : kTies) {
    if (root[tie] && !root[tie].is_false()) {
      return false;
    }
  }
  // OpenAI stores a response unless it is told not to, and a stored prompt may change.
  if (route.caching == routes::Caching::kIfNotStored && (!root["store"].is_false() || root["prompt"])) {
    return false;
  }
  return AllRunAtClient(root["tools"]) && AllRunAtClient(root["toolConfig"]["tools"]) &&
         std::none_of(std::begin(kFiles), std::end(kFiles),
                      [body](std::string_view file) { return body.find(file) != std::string_view::npos; });
}

Key KeyOf(const Question& question, Readers readers, crypto::Sha256& sha256) {
  const auto add = [&sha256](std::string_view part) {
    const uint64_t size = part.size();  // so that no two lists of parts are the same bytes
    sha256.Update({reinterpret_cast<const char*>(&size), sizeof size}).Update(part);
  };
  const auto add_number = [&add](uint64_t number) { add({reinterpret_cast<const char*>(&number), sizeof number}); };
  add_number(static_cast<uint64_t>(readers));
  add(readers == Readers::kKey ? question.key->id : readers == Readers::kUserPath ? question.key->user_path : "");
  add_number(question.guards_number);
  add_number(reinterpret_cast<uintptr_t>(question.rules));
  add(question.of_filters);
  add(question.provider->name);
  add(question.provider->authority);
  add(question.provider->base_path);
  add(question.model_there);
  add(question.path);
  add(question.target);
  ForEachLine(question.lines, [&add](std::string_view line) {
    if (HasPrefixIn(kMeaningful, line)) {
      add(line);
    }
  });
  add(question.body);
  return sha256.Finish();
}

}  // namespace aurora::cache
