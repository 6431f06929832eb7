#include "dataplane/translate/ir/betas.h"

#include <algorithm>

namespace aurora::dialect {
namespace {

// These need no field that translation drops.
constexpr std::string_view kBedrockBetas[] = {
    "context-1m-2025-08-07",           "effort-2025-11-24",      "fine-grained-tool-streaming-2025-05-14",
    "interleaved-thinking-2025-05-14", "output-128k-2025-02-19", "token-efficient-tools-2025-02-19"};

// Vertex AI knows the first one under the name of the second.
constexpr std::string_view kAdvancedToolsBeta = "advanced-tool-use-2025-11-20";
constexpr std::string_view kToolSearchBeta = "tool-search-tool-2025-10-19";

// The beginnings of betas for services that only Anthropic's own API has.
constexpr std::string_view kNotOnVertex[] = {"advisor-tool-2026-03",
                                             "cache-diagnosis-2026-04",
                                             "code-execution-2025",
                                             "extended-cache-ttl-2025",
                                             "fast-mode-2026-02",
                                             "files-api-2025",
                                             "mcp-client-2025",
                                             "message-batches-2024",
                                             "oauth-",
                                             "prompt-caching-2024",
                                             "prompt-caching-scope-2026-01",
                                             "redact-thinking-2026-02",
                                             "skills-2025"};

bool BedrockTakes(std::string_view beta) {
  return std::ranges::find(kBedrockBetas, beta) != std::end(kBedrockBetas);
}

bool VertexMayTake(std::string_view beta) {
  return std::ranges::none_of(kNotOnVertex, [beta](std::string_view start) { return beta.starts_with(start); });
}

std::vector<std::string_view> PassedBetas(std::string_view header, bool (*passes)(std::string_view), Losses& losses) {
  std::vector<std::string_view> betas;
  while (!header.empty()) {
    const std::string_view beta = header.substr(0, header.find_first_of(", \t"));
    header.remove_prefix(std::min(beta.size() + 1, header.size()));
    if (!beta.empty() && passes(beta)) {
      betas.push_back(beta);
    } else if (!beta.empty()) {
      losses.Drop("anthropic-beta", beta);
    }
  }
  return betas;
}

}  // namespace

std::vector<std::string_view> BedrockBetas(std::string_view header, Losses& losses) {
  return PassedBetas(header, BedrockTakes, losses);
}

std::string VertexBetas(std::string_view header, Losses& losses) {
  std::string value;
  for (const std::string_view beta : PassedBetas(header, VertexMayTake, losses)) {
    value.append(value.empty() ? "" : ",").append(beta == kAdvancedToolsBeta ? kToolSearchBeta : beta);
  }
  return value;
}

}  // namespace aurora::dialect
