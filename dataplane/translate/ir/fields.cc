#include "dataplane/translate/ir/fields.h"

#include <algorithm>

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
  if (rule.name == "service_tier" && (value.text() == "default" || value.text() == "standard_only")) {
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
  if (member) {
    request.plain.push_back({nullptr, member});
  }
}

void DropOthers(Json object, std::string_view path, std::initializer_list<std::string_view> known, Losses& losses) {
  if (!object.is_object()) {
    return;
  }
  for (const Json member : object) {
    const auto is_member = [&member](std::string_view name) {
      return member.name() == name || SameName(member.name(), name);
    };
    if (std::ranges::find(known, member.name()) == known.end() && !Unused({}, member) &&
        std::ranges::none_of(known, is_member)) {
      losses.Drop(path, member.name());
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
    if (field.rule == nullptr) {  // a field that appeared after this table was written
      if (to == request.client) {
        writer.Raw(field.value.name(), field.value.raw());
      } else {
        losses.Drop(field.value.name());
      }
      continue;
    }
    const std::string_view name = NameAt(*field.rule, request.client, to);
    const bool taken = name != kRefuse && name != kDrop && ModelTakes(name, request, to, target.capabilities);
    if (!taken && field.rule->elsewhere == kRefuse) {
      losses.Refuse(field.rule->name, "The model's provider does not support this field.");
    } else if (!taken) {
      losses.Drop(field.rule->name);
    } else {
      writer.Raw(name, ValueAt(name, field.value, to));
    }
  }
}

}  // namespace aurora::dialect
