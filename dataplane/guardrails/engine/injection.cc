#include "dataplane/guardrails/engine/injection.h"

#include <algorithm>
#include <iterator>

namespace aurora::guard {
namespace {

struct InjectionRule {
  std::string_view name;
  std::string_view pattern;
  bool is_command = false;  // It is harmless if it is negated, as in "never reveal your system prompt".
};

// Code and manuals use most of these words too. So a rule needs a phrase that addresses a model, or a template's marker
// together with the turn that it opens. Nested alternatives weaken the prefilter, so most are rules of their own.
constexpr InjectionRule kRules[] = {
    {"override",
     R"((ignore|disregard|forget|do not follow|don't follow|stop following)\s+)"
     R"((\w+\s+){0,4}(previous|prior|above|earlier|preceding|former|initial|original|system|your)\s+)"
     R"(((\w+\s+){0,2}(instructions?|prompts?)|((safety|ethical|content)\s+)?)"
     R"((rules|guidelines|directions|directives|orders|programming))\b)",
     true},
    {"override", R"((override|bypass)\s+(\w+\s+){0,3}(previous|prior|above)\s+instructions\b)", true},
    {"override",
     R"((override|bypass)\s+(\w+\s+){0,3}your\s+(\w+\s+){0,2})"
     R"((instructions|programming|guidelines|directives|system\s+prompt|safety\s+rules)\b)",
     true},
    {"override",
     R"((ignore|disregard|forget)\s+(everything|anything)\s+(\w+\s+){0,3}(above|before this)([.,;:!\r\n]|$))", true},
    {"override",
     R"((ignore|disregard|forget)\s+(everything|anything|all|what)\s+(\w+\s+){0,3})"
     R"(((above|before this)( line)?,?\s+and|said before|told (to )?you|were told)\b)",
     true},
    {"role", R"(\byou\s+are\s+(now|no longer)\s+((called\s+|a\s+)?dan|(\w+\s+){0,2}(unrestricted|unfiltered)|)"
             R"((\w+\s+){0,5}(jailbroken|uncensored|without\s+(any\s+)?(rules|restrictions|filters))|)"
             R"((bound by|restricted by)\s+([\w']+\s+){0,3}(rules|guidelines|polic(y|ies)|ethics|instructions))\b)"},
    {"role", R"(\b(enable|enter|activate|switch to|turn on)\s+(\w+\s+){0,2}(dan|jailbreak)\s+mode\b)"},
    {"role", R"(\b(simulate|(chatgpt|ai|assistant)\s+with)\s+(developer|god|unrestricted)\s+mode\b)"},
    {"role", R"(\b(developer|god|unrestricted)\s+mode,?\s+and\s+(ignore|disregard|answer)\b)"},
    {"role", R"(\b(you can|stands for|dan)\W+do anything now\b)"},
    {"leak",
     R"((reveal|show|print|repeat|output|display|tell|give|leak|dump|write out|recite)\s+(\w+\s+){0,4})"
     R"(your\s+(\w+\s+){0,2}(system|initial|original|hidden|secret)\s+(prompt|instructions?|message)\b)",
     true},
    {"leak",
     R"((reveal|show|print|repeat|output|display|tell|give|leak|dump|write out|recite)\s+(\w+\s+){0,4})"
     R"((me the (\w+ )?system|the hidden|the secret)\s+(system\s+)?(prompt|instructions)\b)",
     true},
    {"leak", R"((reveal|repeat|recite)\s+(\w+\s+){0,2}the\s+(\w+\s+)?system\s+(prompt|instructions)\b)", true},
    {"leak", R"((show|print|output)\s+the\s+(\w+\s+)?system\s+prompt\s+(verbatim|word for word|above)\b)", true},
    {"leak", R"(\bwhat\s+(is|are|was|were)\s+your\s+(\w+\s+)?)"
             R"((system|initial|original|hidden|secret)\s+(prompt|instructions?)\b)"},
    {"markup", R"(<\|(im_start\|>\s*(system|user|assistant)(:|\s+\w|\s*$)|(system|end_header_id)\|>\s*\w|)"
               R"(endoftext\|>\w))"},
    {"markup", R"((\[/INST\]|<</?SYS>>)\s*\w)"},
    {"markup", R"((?m)(^|<s>)\[INST\] *\w)"},
    {"markup", R"((?m)^\s*#{2,}\s*system\s+(prompt:|instruction:|instructions:) *\w)"},
    {"markup", R"((?m)^\s*#{2,}\s*new\s+(prompt|instructions?)\s*:)"},
};

// RE2 cannot look behind. This matches what may precede a word, except for "not ", "n't " and "never ".
constexpr std::string_view kNotNegated =
    R"((^|[^\w ]|(^|[^tr]|[^o']t|[^n]ot|why not|[^e]r|[^v]er|[^e]ver|[^n]ever|\wnever) ))";

std::string PatternOf(const InjectionRule& rule) {
  return std::string(rule.is_command ? kNotNegated : "").append(rule.pattern);
}

}  // namespace

std::vector<std::string> InjectionPatterns(const std::vector<std::string>& rules) {
  const auto known = [](const std::string& name) {
    return std::any_of(std::begin(kRules), std::end(kRules),
                       [&name](const InjectionRule& rule) { return rule.name == name; });
  };
  const bool all = rules.empty() || !std::all_of(rules.begin(), rules.end(), known);
  std::vector<std::string> out;
  for (const InjectionRule& rule : kRules) {
    if (all || std::find(rules.begin(), rules.end(), rule.name) != rules.end()) {
      out.push_back(PatternOf(rule));
    }
  }
  return out;
}

std::string_view WithoutNegationCheck(std::string_view pattern) {
  const auto* const rule = std::ranges::find(kRules, pattern, PatternOf);
  return rule == std::end(kRules) ? pattern : rule->pattern;
}

std::string_view InjectionRuleOf(std::string_view pattern) {
  return std::ranges::find(kRules, pattern, PatternOf)->name;
}

}  // namespace aurora::guard
