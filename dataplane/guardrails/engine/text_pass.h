// Goes through the texts of a request or an answer. Each is given whole, also if it is spread over the events of a
// stream. Thread: one at a time.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/engine/body_check.h"

namespace aurora::guard {

// The texts, each once, without empty ones. Bounds: it ends after `bytes_max` and says so in `all`.
std::vector<std::string> TextsOf(bool output, Form form, std::string_view content, size_t bytes_max, Workspace& work,
                                 bool& all);

// The content with these texts in place of those that they are named by. Empty: it stays as it is.
std::optional<std::string> ReplaceTexts(bool output, Form form, std::string_view content,
                                        const std::map<std::string, std::string, std::less<>>& changes,
                                        Workspace& work);

// The request with the placeholders in place of every occurrence of its originals. Empty: it stays as it is.
std::optional<std::string> TakeOutOriginals(std::string_view request, Workspace& work, Report& report);

}  // namespace aurora::guard
