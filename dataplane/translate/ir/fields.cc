#include "dataplane/translate/ir/fields.h"

#include <algorithm>

#include "dataplane/translate/ir/screen.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

std::string_view NameAt(const FieldRule& rule, Protocol client, Protocol to) {
  for (const FieldRule::Known& known : rule.known) {
    if (known.protocol == to) {
      return known.name;
    }
  }
  return to == client ? rule.name : rule.elsewhere;
}

bool Unused(const FieldRule& rule, Json value) {
  if (!value || value.is_false() || value.raw() == rule.unused) {
    return true;
  }
  if (value.kind() == JsonKind::kNumber) {
    return !rule.unused.empty() && value.Number() == (rule.unused == "1" ? 1.0 : 0.0);
  }
  if (rule.name == "service_tier" && value.text() == "default") {
    return true;
  }
  return value.is_string() ? value.text().empty() : !value.is_true() && value.empty();
}

// Cohere's penalties range from 0 to 1, and the others' from -2 to 2.
std::string_view ValueAt(std::string_view name, Json value, Protocol to) {
  if (to != Protocol::kCohere || !name.ends_with("enalty")) {
    return value.raw();
  }
  const double number = value.Number().value_or(0);
  return number < 0 ? "0" : number > 1 ? "1" : value.raw();
}

// `name` is that of the provider's protocol.
bool ModelTakes(std::string_view name, const Request& request, Protocol to, const Capabilities& capabilities) {
  if (name.ends_with("enalty")) {
    return capabilities.penalties && Allows(capabilities.sampling, Reasons(request.thinking, capabilities));
  }
  if (name == "seed") {
    return capabilities.seed;
  }
  // The other fields of OpenAI's two protocols are its own, and compatible providers reject them.
  return capabilities.openai_options || to == request.client;
}

}  // namespace

void ReadPlain(Json member, Request& request) {
  for (const FieldRule& rule : request.fields->table->plain) {
    if (rule.name == member.name() ||
        (request.fields->spelling == Spelling::kAlsoSnakeCase && SameName(member.name(), rule.name))) {
      if (!Unused(rule, member)) {
        request.plain.push_back({&rule, member});
      }
      return;
    }
  }
}

Effort ReadEffort(Json word, Request& request, Losses& losses) {
  const Effort effort = EffortOf(word.text());
  if (word && effort == Effort::kUnset) {
    losses.Drop(request.fields->thinking);
  }
  return effort;
}

void WritePlain(const Request& request, Protocol to, const Target& target, JsonWriter& writer, Losses& losses) {
  for (const PlainField& field : request.plain) {
    const std::string_view name = NameAt(*field.rule, request.client, to);
    const bool taken = name != kRefuse && name != kDrop && ModelTakes(name, request, to, target.capabilities);
    if (!taken && field.rule->elsewhere == kRefuse && !IsAllowed(field.rule->name, losses)) {
      losses.Refuse(field.rule->name, "The model's provider does not support this field.");
    } else if (!taken) {
      losses.Drop(field.rule->name);
    } else {
      writer.Raw(name, ValueAt(name, field.value, to));
    }
  }
}

void ReadMessagesThinking(Json thinking, Thinking& out, Losses& losses) {
  const std::string_view type = thinking["type"].text();
  const bool enabled = type == "enabled";
  out.adaptive = type == "adaptive";
  out.show = (enabled || out.adaptive) && thinking["display"].text() != "omitted";
  if (type == "disabled" || type == "between_tools") {
    out.budget = 0;
  } else if (enabled) {
    out.budget = thinking["budget_tokens"].Int().value_or(BudgetOf(Effort::kHigh));
  } else if (thinking && !out.adaptive) {
    losses.Drop("thinking");
  }
}

}  // namespace aurora::dialect
