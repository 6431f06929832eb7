#include "dataplane/translate/ir/models.h"

#include <algorithm>
#include <array>
#include <iterator>

namespace aurora::dialect {
namespace {

constexpr int kNever = 1000;

struct ClaudeFamily {
  std::string_view name;
  // The first versions that refuse sampling fields, that always think, and that refuse a forced tool.
  int no_sampling;
  int always_thinks;
  int no_forced_tool;
};
constexpr ClaudeFamily kClaudeFamilies[] = {
    {"opus", 47, 55, 55}, {"sonnet", 50, 55, 55}, {"haiku", 55, 55, kNever}, {"fable", 0, 0, 0}, {"mythos", 0, 0, 0},
};

struct OutputMax {
  int version;
  std::string_view family;  // "" = any
  int64_t tokens;
};
constexpr OutputMax kClaudeOutputMax[] = {
    {46, "", 128'000}, {45, "", 64'000}, {40, "opus", 32'000}, {40, "", 64'000},
    {37, "", 64'000},  {35, "", 8'192},  {1, "", 4'096},
};

// Models of OpenAI whose largest output is smaller than what coding agents ask for.
struct SmallOutput {
  std::string_view name;
  int64_t tokens;
};
constexpr SmallOutput kOpenAiSmallOutputs[] = {
    {"gpt-4.1", 32'768}, {"gpt-4o", 16'384}, {"gpt-4-turbo", 4'096}, {"gpt-3.5", 4'096}};

struct EffortRow {
  Effort effort;
  std::string_view word;
  int64_t budget;
};
constexpr EffortRow kEfforts[] = {
    {Effort::kNone, "none", 0},        {Effort::kMinimal, "minimal", 128}, {Effort::kLow, "low", 1024},
    {Effort::kMedium, "medium", 2048}, {Effort::kHigh, "high", 4096},      {Effort::kXhigh, "xhigh", 8192},
    {Effort::kMax, "max", 16384},
};

bool Digit(char c) {
  return c >= '0' && c <= '9';
}

// The first number below 100 after `from`, and the one that follows it after a point or hyphen: 45 for "-4-5-20250929".
int VersionIn(std::string_view model, size_t from) {
  const auto number = [model](size_t& at) {
    int value = 0;
    const size_t first = at;
    for (; at < model.size() && Digit(model[at]); ++at) {
      value = std::min(value * 10 + (model[at] - '0'), kNever);
    }
    return at == first || value >= 100 || at - first > 2 ? -1 : value;
  };
  for (size_t at = from; at < model.size(); ++at) {
    if (!Digit(model[at])) {
      continue;
    }
    const int major = number(at);
    if (major <= 0) {
      continue;
    }
    int minor = -1;
    if (at + 1 < model.size() && (model[at] == '.' || model[at] == '-')) {
      ++at;
      minor = number(at);
      if (at < model.size() && model[at] != '-' && model[at] != '@' && model[at] != ':') {
        minor = -1;  // "4-8b" names a size
      }
    }
    return major * 10 + std::clamp(minor, 0, 9);
  }
  return 0;
}

}  // namespace

void WriteModel(const Target& target, JsonWriter& writer) {
  if (target.type == provider::Type::kVertex) {
    writer.Text("anthropic_version", "vertex-2023-10-16");
  } else {
    writer.Text("model", target.model);
  }
}

ClaudeFacts ClaudeFactsOf(std::string_view model) {
  ClaudeFacts facts;
  const size_t at = model.find("claude");
  if (at == std::string_view::npos) {
    return facts;
  }
  facts.known = true;
  facts.version = VersionIn(model, at);
  const ClaudeFamily* family = nullptr;
  for (const ClaudeFamily& row : kClaudeFamilies) {
    if (model.find(row.name, at) != std::string_view::npos) {
      family = &row;
    }
  }
  if (facts.version == 0) {
    facts.version = 46;  // an alias such as claude-opus-latest
  }
  if (family != nullptr) {
    facts.sampling = facts.version < family->no_sampling;
    facts.always_thinks = facts.version >= family->always_thinks;
    facts.forced_tool = facts.version < family->no_forced_tool;
  }
  for (const OutputMax& row : kClaudeOutputMax) {
    if (facts.version >= row.version && (row.family.empty() || (family != nullptr && family->name == row.family))) {
      facts.output_max = row.tokens;
      break;
    }
  }
  facts.one_of_sampling = facts.version >= 41 && facts.version <= 46;
  facts.thinking = facts.version >= 37;
  facts.effort = facts.version >= 46;
  facts.budget = facts.version < 47;
  facts.xhigh = facts.version >= 47;
  facts.continues = facts.version <= 45;
  facts.schema = facts.version >= 45;
  return facts;
}

GeminiFacts GeminiFactsOf(std::string_view model) {
  GeminiFacts facts;
  const size_t at = model.find("gemini");
  if (at == std::string_view::npos) {
    return facts;
  }
  facts.version = VersionIn(model, at);
  if (facts.version == 0) {
    facts.version = 30;  // an alias such as gemini-flash-latest
  }
  facts.thinking = facts.version >= 25;
  facts.levels = facts.version >= 30;
  facts.signatures = facts.version >= 30;
  facts.media_results = facts.version >= 30;
  facts.fetches = facts.version >= 25;
  facts.penalties = facts.version < 30;
  facts.output_max = facts.version >= 25 ? 65'536 : 8'192;
  return facts;
}

OpenAiFacts OpenAiFactsOf(std::string_view model) {
  model.remove_prefix(model.rfind('/') + 1);  // "openai/gpt-5"
  OpenAiFacts facts;
  for (const SmallOutput& row : kOpenAiSmallOutputs) {
    if (model.starts_with(row.name)) {
      facts.output_max = row.tokens;
    }
  }
  if (model.starts_with("gpt-oss")) {
    facts.reasons = true;
  } else if (model.starts_with("gpt-")) {
    facts.version = VersionIn(model, 4);
    facts.reasons = facts.version >= 50 && model.find("chat") == std::string_view::npos;
  } else if (model.size() >= 2 && model[0] == 'o' && Digit(model[1])) {
    facts.reasons = true;
    facts.version = 10;
  }
  return facts;
}

std::string_view OpenAiEffort(const OpenAiFacts& facts, Effort effort) {
  if (!facts.reasons || effort == Effort::kUnset) {
    return "";
  }
  if (facts.version < 50) {
    return EffortWord(std::clamp(effort, Effort::kLow, Effort::kHigh));
  }
  if (facts.version == 50) {
    return EffortWord(std::clamp(effort, Effort::kMinimal, Effort::kHigh));
  }
  if (effort == Effort::kMinimal) {
    return "low";
  }
  const Effort highest = facts.version >= 56 ? Effort::kMax : facts.version >= 52 ? Effort::kXhigh : Effort::kHigh;
  return EffortWord(std::min(effort, highest));
}

int64_t OutputLimit(int64_t asked, const Target& target, int64_t known_max) {
  const int64_t largest = target.output_max > 0 ? target.output_max : known_max;
  return asked > 0 && largest > 0 ? std::min(asked, largest) : asked;
}

std::string_view EffortWord(Effort effort) {
  for (const EffortRow& row : kEfforts) {
    if (row.effort == effort) {
      return row.word;
    }
  }
  return "";
}

Effort EffortOf(std::string_view word) {
  for (const EffortRow& row : kEfforts) {
    if (row.word == word) {
      return row.effort;
    }
  }
  return Effort::kUnset;
}

int64_t BudgetOf(Effort effort) {
  for (const EffortRow& row : kEfforts) {
    if (row.effort == effort) {
      return row.budget;
    }
  }
  return 0;
}

Effort EffortOfBudget(int64_t tokens) {
  Effort found = Effort::kNone;
  for (const EffortRow& row : kEfforts) {
    if (row.budget <= tokens) {
      found = row.effort;
    }
  }
  return found;
}

Effort EffortAsked(const Thinking& thinking) {
  if (thinking.effort != Effort::kUnset || thinking.budget < 0) {
    return thinking.effort;
  }
  return EffortOfBudget(thinking.budget);
}

}  // namespace aurora::dialect
