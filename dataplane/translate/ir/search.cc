#include "dataplane/translate/ir/search.h"

#include <algorithm>

#include "dataplane/translate/ir/screen.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/ir/thinking.h"

namespace aurora::dialect {
namespace {

bool HasRestrictions(const WebSearch& search) {
  return search.restricted || !search.allowed_domains.empty() || !search.blocked_domains.empty();
}

// Only OpenAI takes both lists at once, and only its own clients can send both.
bool KeepsRestrictions(const WebSearch& search, const SearchSupport& support) {
  const bool allows = !search.allowed_domains.empty();
  const bool blocks = !search.blocked_domains.empty();
  return !search.restricted && !(allows && blocks) && (!allows || support.allowed_domains) &&
         (!blocks || support.blocked_domains);
}

bool ChoiceAllowsSearch(const ToolChoice& choice) {
  return choice.choice != Choice::kNone && (choice.only.empty() || std::ranges::any_of(choice.only, IsSearchName));
}

// Agents offer a search unasked beside their functions, and work without it.
bool NeedsSearch(const Request& request, Protocol to, Losses& losses) {
  const bool dispensable = request.search.google || IsAllowed(request.search.name, losses);
  return request.tools.empty() && (to == Protocol::kGemini || !dispensable);
}

void DropSearchOptions(WebSearch& search, const SearchSupport& support, Losses& losses) {
  const std::string_view holder = search.name == "web_search_options" ? search.name : "tools";
  if (!support.location && std::exchange(search.location, {})) {
    losses.Drop(holder, "user_location");
  }
  if (!support.context_size && std::exchange(search.context_size, {})) {
    losses.Drop(holder, "search_context_size");
  }
  if (!support.max_uses && search.max_uses) {
    losses.Drop(std::exchange(search.max_uses, {}).name() == "max_uses" ? "tools.max_uses" : "max_tool_calls");
  }
}

}  // namespace

SearchOutcome AdaptSearch(Request& request, Protocol to, const SearchSupport& support, bool enabled, Losses& losses) {
  WebSearch& search = request.search;
  const bool wanted = search && ChoiceAllowsSearch(request.choice) && (enabled || NeedsSearch(request, to, losses));
  const bool keeps = KeepsRestrictions(search, support) || (search.google && to == Protocol::kGemini);
  const auto collides = [](const Tool& tool) { return tool.space.empty() && tool.name == "web_search"; };
  if (wanted && support.runs && keeps && (request.tools.empty() || support.beside_functions) &&
      std::ranges::none_of(request.tools, collides)) {
    DropSearchOptions(search, support, losses);
    return SearchOutcome::kRuns;
  }
  DropSearchOptions(search, {}, losses);
  if (search) {
    losses.Drop(search.name);
  }
  if (!search.google && !search.cached) {
    RejectLostTool(search.name, request, losses,
                   support.runs ? "Its search cannot keep the restrictions of this tool, and the request has no other. "
                                  "An alias can name a search_model."
                                : "The model does not run this tool, and the request has no other. An alias can name a "
                                  "search_model.");
  }
  search = {.restricted = HasRestrictions(search)};  // A model that searches unasked must be told not to.
  return wanted ? SearchOutcome::kUnsupported : SearchOutcome::kUnwanted;
}

bool HasForeignFilter(Json object) {
  for (const Json member : object) {
    const std::string_view name = member.name();
    if ((name.ends_with("_domains") || name == "search_domain_filter") && !member.empty()) {
      return true;
    }
  }
  return false;
}

WebSearch ReadGoogleSearch(std::string_view name, Json options) {
  WebSearch search{.name = name};
  for (const Json option : options) {
    if (SameName(option.name(), "excludeDomains")) {
      search.blocked_domains = option;
    } else if (option) {
      search.restricted = true;
    }
  }
  return search;
}

void WriteSearchLocation(const WebSearch& search, JsonWriter& writer) {
  const Json place = search.location;
  if (place["city"] || place["region"] || place["country"] || place["timezone"]) {
    writer.Object("user_location").Text("type", "approximate");
    writer.Members(place, {"city", "region", "country", "timezone"}).EndObject();
  }
}

SearchCall* AddSearchCall(Answer& answer, std::string_view query) {
  if (!answer.searches || answer.search_calls.size() >= SearchCall::kMax) {
    return nullptr;
  }
  answer.search_calls.push_back({.query = std::string(query)});
  return &answer.search_calls.back();
}

void AddSearchResults(Json pages, SearchCall& call) {
  for (const Json page : pages) {
    if (!page["url"].text().empty() && call.results.size() < SearchCall::kMax) {
      call.results.push_back({std::string(page["url"].text()), std::string(page["title"].text())});
    }
  }
}

void CompleteSearchCalls(Answer& answer) {
  if (answer.search_calls.empty() && (answer.citations.empty() || AddSearchCall(answer, "") == nullptr)) {
    return;
  }
  std::vector<SearchCall::Page>& results = answer.search_calls.back().results;
  const bool listed = !results.empty();
  for (const Citation& citation : answer.citations) {
    const auto page = std::ranges::find(results, citation.url, &SearchCall::Page::url);
    if (page == results.end() && !listed && !citation.url.empty()) {
      results.push_back({citation.url, citation.title});
    } else if (page != results.end() && page->title.empty()) {
      page->title = citation.title;
    }
  }
}

std::string SearchCallId(std::string_view prefix, std::string_view response_id, size_t position) {
  return std::string(prefix).append(kEnvelopeStart).append(response_id).append("_").append(std::to_string(position));
}

}  // namespace aurora::dialect
