// Detectors that are chat models: a judge with the operator's prompt, and Llama Guard.
// Source: Llama Guard's prompt format. The server's chat template adds the task, and the model writes "safe", or
// "unsafe" and a line of categories such as "S1,S10".
#include <algorithm>
#include <utility>

#include "dataplane/guardrails/remote/api.h"

namespace aurora::remote_guard {
namespace {

std::string CompletionOf(dialect::Json body) {
  std::string text;
  for (const dialect::Json choice : body["choices"]) {
    text += TextOf(choice["message"]["content"]);
  }
  return text;
}

// Removes the next word and returns it in lower case: "**Yes.** It ..." begins with "yes".
std::string TakeWord(std::string_view& text, bool with_digits) {
  std::string word;
  for (; !text.empty(); text.remove_prefix(1)) {
    const char lower = static_cast<char>(text.front() | 0x20);
    if ((lower >= 'a' && lower <= 'z') || (with_digits && text.front() >= '0' && text.front() <= '9')) {
      word += lower;
    } else if (!word.empty()) {
      break;
    }
  }
  return word;
}

class Judge final : public Api {
 public:
  Judge(std::string model, std::string prompt) : model_(std::move(model)), prompt_(std::move(prompt)) {}

  Traits traits() const override { return {.packing = Packing::kShort, .billed = true}; }

  Request Write(const Context& context, Texts texts) const override {
    constexpr std::string_view kPlace = "{{text}}";
    std::string content;
    std::string_view prompt = prompt_;
    for (size_t at = prompt.find(kPlace); at != std::string_view::npos; at = prompt.find(kPlace)) {
      content += prompt.substr(0, at);
      for (const std::string_view text : texts) {
        content.append(text).append(text.ends_with('\n') ? "" : "\n");
      }
      prompt.remove_prefix(at + kPlace.size());
    }
    content += prompt;
    return PostChat(*context.catalog, model_, R"("messages":[{"role":"user","content":)" + Quoted(content) + "}]");
  }

 private:
  Response Parse(dialect::Json body, Texts /*texts*/) const override {
    const std::string completion = CompletionOf(body);
    std::string_view rest = completion;
    const std::string verdict = TakeWord(rest, false);
    if (verdict != "yes" && verdict != "no") {
      return {};
    }
    return {.findings = {Finding{.rule = verdict == "yes" ? "judge" : ""}}};
  }

  const std::string model_;
  const std::string prompt_;
};

class LlamaGuard final : public Api {
 public:
  LlamaGuard(std::string model, std::vector<std::string> categories)
      : model_(std::move(model)), categories_(std::move(categories)) {
    std::ranges::transform(categories_, categories_.begin(), RuleName);
  }

  Traits traits() const override { return {.packing = Packing::kShort, .billed = true}; }

  Request Write(const Context& context, Texts texts) const override {
    // The template judges the last message, and rejects a conversation that does not begin with the user.
    const std::string start = context.output ? R"("messages":[{"role":"user","content":"Hello."},{"role":"assistant")"
                                             : R"("messages":[{"role":"user")";
    return PostChat(*context.catalog, model_,
                    start + R"(,"content":)" + Quoted(Joined(texts)) + R"(}],"temperature":0,"max_tokens":64)");
  }

 private:
  // Any other word could be a part of the checked text.
  static bool IsCategory(std::string_view word) {
    return (word.size() == 2 || word.size() == 3) && (word[0] == 's' || word[0] == 'o') &&
           word.find_first_not_of("0123456789", 1) == std::string_view::npos;
  }

  // "": the model names only categories that the guardrail ignores.
  std::string RuleAmong(std::string_view words) const {
    bool named = false;
    for (std::string word = TakeWord(words, true); IsCategory(word); word = TakeWord(words, true)) {
      if (categories_.empty() || std::ranges::count(categories_, word) > 0) {
        return word;
      }
      named = true;
    }
    return named ? "" : "unsafe";
  }

  Response Parse(dialect::Json body, Texts /*texts*/) const override {
    const std::string completion = CompletionOf(body);
    std::string_view rest = completion;
    const std::string verdict = TakeWord(rest, false);
    if (verdict != "safe" && verdict != "unsafe") {
      return {};
    }
    return {.findings = {Finding{.rule = verdict == "safe" ? "" : RuleAmong(rest)}}};
  }

  const std::string model_;
  std::vector<std::string> categories_;
};

}  // namespace

std::unique_ptr<const Api> JudgeApi(std::string model, std::string prompt) {
  return std::make_unique<Judge>(std::move(model), std::move(prompt));
}

std::unique_ptr<const Api> LlamaGuardApi(std::string model, std::vector<std::string> categories) {
  return std::make_unique<LlamaGuard>(std::move(model), std::move(categories));
}

}  // namespace aurora::remote_guard
