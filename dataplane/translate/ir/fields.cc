#include "dataplane/translate/ir/fields.h"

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

}  // namespace

void ReadPlain(Json member, Request& request) {
  for (const FieldRule& rule : request.fields->plain) {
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

void WritePlain(const Request& request, Protocol to, JsonWriter& writer, Losses& losses, bool penalties) {
  for (const PlainField& field : request.plain) {
    if (field.rule == nullptr) {  // a field that appeared after this table was written
      if (to == request.client && request.fields->unknown == UnknownFields::kKept) {
        writer.Raw(field.value.name(), field.value.raw());
      } else {
        losses.Drop(field.value.name());
      }
      continue;
    }
    const std::string_view target = NameAt(*field.rule, request.client, to);
    if (target == kRefuse) {
      losses.Refuse(field.rule->name, "The model's provider does not support this field.");
    } else if (target == kDrop || (!penalties && target.ends_with("Penalty"))) {
      losses.Drop(field.rule->name);
    } else if (target != kSilent) {
      writer.Raw(target, field.value.raw());
    }
  }
}

}  // namespace aurora::dialect
