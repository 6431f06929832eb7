#include "dataplane/translate/anthropic/plan.h"

#include <algorithm>

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

constexpr int64_t kBudgetMin = 1024;

class Planner {
 public:
  Planner(const Request& request, const Target& target, Losses& losses)
      : request_(request), target_(target), losses_(losses) {
    plan_.facts = ClaudeFactsOf(target.model);
  }

  ClaudePlan Make() {
    Turns();
    Limit();
    Thinking();
    Sampling();
    return std::move(plan_);
  }

 private:
  void Turns() {
    const std::vector<Message>& messages = request_.messages;
    plan_.system = LeadingSystem(request_);
    for (size_t i = plan_.system; i < messages.size(); ++i) {
      const bool assistant = messages[i].role == Role::kAssistant;
      if (!Carries(request_, messages[i], target_.provider)) {
        if (i + 1 == messages.size() && !assistant) {
          losses_.RefuseItem(request_.fields->list, messages[i].index, "The last message is empty.", "invalid_value");
        }
        continue;
      }
      if (plan_.turns.empty() || plan_.turns.back().assistant != assistant) {
        plan_.turns.push_back({assistant, i, i});
      }
      plan_.turns.back().last = i;
    }
    if (plan_.turns.empty()) {
      losses_.Refuse(request_.fields->list, "The request has no message.", "invalid_value");
    } else if (plan_.turns.back().assistant && !plan_.facts.continues && plan_.facts.known) {
      losses_.RefuseItem(request_.fields->list, messages[plan_.turns.back().last].index,
                         "This model does not support assistant prefill. The last message must be from the user.");
    }
  }

  // A limit is required. Without one from the client it is the largest, because a smaller one cuts answers.
  void Limit() {
    const ClaudeFacts& facts = plan_.facts;
    plan_.output_max = OutputLimit(request_.output_max, target_, facts.known ? facts.output_max : 0);
    if (plan_.output_max <= 0) {
      plan_.output_max = target_.output_max > 0 ? target_.output_max : facts.output_max;
    }
  }

  void Thinking() {
    const ClaudeFacts& facts = plan_.facts;
    plan_.thinks = request_.thinking.asked();
    if (plan_.thinks && !facts.thinking) {
      DropThinking();
    }
    if (plan_.thinks && !facts.effort) {
      const int64_t asked = request_.thinking.budget;
      plan_.budget = std::max(asked > 0 ? asked : BudgetOf(EffortAsked(request_.thinking)), kBudgetMin);
      if (plan_.budget >= plan_.output_max) {
        plan_.budget = plan_.output_max / 2;
      }
      if (plan_.budget < kBudgetMin || ThinkingIsMissing()) {
        DropThinking();
      }
    }
    if (request_.choice.choice == Choice::kAny && (plan_.thinks || !facts.forced_tool)) {
      losses_.Refuse(request_.fields->choice, "This model does not support forced tool calls with thinking enabled.");
    }
    plan_.format_tool = request_.format.format == Format::kSchema && facts.known && !facts.schema;
    if (plan_.format_tool && plan_.thinks) {
      DropThinking();
    }
  }
  void DropThinking() {
    plan_.thinks = false;
    losses_.Drop(request_.fields->thinking);
  }

  // With a fixed budget, the turn that calls tools must start with its thinking. If a client did not return it, this
  // request is answered without thinking.
  bool ThinkingIsMissing() const {
    const auto turn = std::find_if(plan_.turns.rbegin(), plan_.turns.rend(), [](const Turn& t) { return t.assistant; });
    if (turn == plan_.turns.rend()) {
      return false;
    }
    const Block* begin = request_.begin(request_.messages[turn->first]);
    const Block* end = request_.end(request_.messages[turn->last]);
    const auto is = [this](BlockKind kind) {
      return [this, kind](const Block& block) { return block.kind == kind && Carries(block, target_.provider); };
    };
    return std::any_of(begin, end, is(BlockKind::kToolCall)) && std::none_of(begin, end, is(BlockKind::kThinking));
  }

  void Sampling() {
    const ClaudeFacts& facts = plan_.facts;
    const double temperature = request_.temperature.Number().value_or(1.0);
    const bool fixed = !facts.sampling || (plan_.thinks && facts.known);
    if (request_.temperature) {
      if (temperature > 1.0 || (fixed && temperature != 1.0)) {
        losses_.Drop("temperature");
      }
      if (!fixed) {
        plan_.temperature = temperature > 1.0 ? "1" : request_.temperature.raw();
      }
    }
    if (request_.top_p) {
      const bool both = facts.one_of_sampling && request_.temperature;
      const bool too_low = plan_.thinks && facts.known && request_.top_p.Number().value_or(0) < 0.95;
      if (!facts.sampling || both || too_low) {
        losses_.Drop(request_.fields->top_p);
      } else {
        plan_.top_p = request_.top_p.raw();
      }
    }
    if (request_.top_k) {
      if (!facts.sampling || plan_.thinks) {
        losses_.Drop(request_.fields->top_k);
      } else {
        plan_.top_k = request_.top_k.raw();
      }
    }
  }

  const Request& request_;
  const Target& target_;
  Losses& losses_;
  ClaudePlan plan_;
};

}  // namespace

bool Carries(const Block& block, std::string_view provider) {
  switch (block.kind) {
    case BlockKind::kText:
    case BlockKind::kRefusal:
      return !Blank(block.text);
    case BlockKind::kThinking:
      return !block.signature.empty() && block.maker == provider;
    default:
      return true;
  }
}

bool Carries(const Request& request, const Message& message, std::string_view provider) {
  return std::any_of(request.begin(message), request.end(message),
                     [provider](const Block& block) { return Carries(block, provider); });
}

ClaudePlan PlanClaude(const Request& request, const Target& target, Losses& losses) {
  return Planner(request, target, losses).Make();
}

}  // namespace aurora::dialect
