#include "dataplane/translate/ir/screen.h"

#include <algorithm>
#include <string>

#include "dataplane/base/types/unknown_names.h"
#include "dataplane/translate/ir/decisions.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"
#include "shared/base/short_text.h"

namespace aurora::dialect {
namespace {

[[gnu::always_inline]] inline const Decision* FindDecision(const std::vector<Decision*>& list, std::string_view name) {
  for (const Decision* decision : list) {
    if (EqualShort(decision->name, name)) {
      return decision;
    }
  }
  return nullptr;
}

// Clients with typed structures send unset ones as objects of empty values.
bool IsUnset(Json value) {
  for (const Json member : value.is_object() ? value : Json()) {
    if (!SaysNothing(member)) {
      return false;
    }
  }
  return value.is_object() || SaysNothing(value);
}

bool IsSuperseded(const Decision& field, Json object) {
  const Json other = field.superseded_by.empty() ? Json() : object[field.superseded_by];
  return !SaysNothing(other) && other.Number() != 0.0;
}

// The exception for this value, or else the field itself.
const Decision& DecisionFor(const Decision& field, Json value) {
  if (value.is_array() && value.values() > 1) {
    const Decision* strictest = &DecisionFor(field, *value.begin());
    for (auto element = ++value.begin(); element != value.end(); ++element) {
      const Decision& decision = DecisionFor(field, *element);
      strictest = decision.verdict > strictest->verdict ? &decision : strictest;
    }
    return *strictest;
  }
  const Decision* exception = FindDecision(field.values, value.text());
  if (value.kind() == JsonKind::kNumber) {
    exception = FindDecision(field.values, std::to_string(value.Int().value_or(-1)));
  } else if (value.is_object() && field.verdict != Verdict::kTranslated) {
    exception = FindDecision(field.variants, value["type"].text());
  }
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): Decisions belong to their table and are not temporaries.
  return exception != nullptr ? *exception : field;
}

class Screen {
 public:
  Screen(const RequestFields& fields, Losses& losses) : fields_(fields), losses_(losses) {}

  void Body(Json body) {
    const Decision& root = losses_.rules().table->decisions();
    for (const Json member : body) {
      list_ = member;
      index_ = 0;
      Member(body, member, FindField(root, member.name()), root);
    }
  }

  const std::string& hosted() const { return hosted_; }

 private:
  // A part is listed as "prefix.name".
  struct Part {
    std::string_view prefix;
    std::string_view name;
    bool is_content = false;
  };

  [[gnu::always_inline]] const Decision* FindField(const Decision& place, std::string_view name) const {
    const Decision* const exact = FindDecision(place.fields, name);
    if (exact != nullptr || fields_.spelling == Spelling::kExact) {
      return exact;
    }
    const auto found =
        std::ranges::find_if(place.fields, [name](const Decision* field) { return SameName(name, field->name); });
    return found == place.fields.end() ? nullptr : *found;
  }

  void Contents(Json value, const Decision& place) {
    if (value.is_object()) {
      Object(value, place, false);
      return;
    }
    const bool counts = value.raw().data() == list_.raw().data();
    for (const Json element : value) {
      if (element.is_object()) {
        Object(element, place, true);
      }
      index_ += counts ? 1 : 0;
    }
  }

  void Object(Json object, const Decision& place, bool in_list) {
    const std::string_view type = place.variants.empty() ? "" : object["type"].text();
    const Decision* const variant = FindDecision(place.variants, type);
    if (!type.empty() && (variant == nullptr || variant->verdict != Verdict::kTranslated)) {
      Apply(variant, {"", in_list || place.conversation ? type : place.prefix, place.conversation});
      return;
    }
    const bool is_unknown_block = place.conversation && place.variants.empty() && !HasKnownVariant(object, place);
    for (const Json member : object) {
      if (!place.variants.empty() && EqualShort(member.name(), "type")) {
        continue;
      }
      const Decision* field = variant == nullptr ? nullptr : FindDecision(variant->fields, member.name());
      field = field != nullptr ? field : FindField(place, member.name());
      if (field == nullptr && is_unknown_block && member) {
        Apply(nullptr, {place.prefix, member.name(), true});
      } else {
        Member(object, member, field, place);
      }
    }
  }

  bool HasKnownVariant(Json object, const Decision& place) const {
    for (const Json member : object) {
      if (const Decision* field = FindField(place, member.name()); field != nullptr && field->names_variant && member) {
        return true;
      }
    }
    return false;
  }

  [[gnu::always_inline]] void Member(Json object, Json member, const Decision* field, const Decision& place) {
    if (field == nullptr || field->verdict != Verdict::kTranslated || !field->values.empty()) [[unlikely]] {
      UnusualMember(object, member, field, place);
    } else if (field->contents != nullptr) {
      Contents(member, *field->contents);
    }
  }

  void UnusualMember(Json object, Json member, const Decision* field, const Decision& place) {
    if (field == nullptr) {
      if (!SaysNothing(member)) {
        Apply(nullptr, {place.prefix, member.name()});
      }
      return;
    }
    if (SaysNothing(member) || member.is_false() || (IsUnset(member) && !field->names_variant) ||
        IsSuperseded(*field, object)) {
      return;
    }
    Apply(&DecisionFor(*field, member), {place.prefix, field->name, place.conversation && field->names_variant});
    for (const Decision* exception : field->fields) {
      Member(member, member[exception->name], exception, *field);
    }
  }

  // `decision` is null for an unknown part.
  void Apply(const Decision* decision, const Part& part) {
    if (losses_.refused() || (decision != nullptr && decision->verdict < Verdict::kDropped)) {
      return;
    }
    const model::UnknownNames* const settings = losses_.rules().settings;
    const std::string name = ListedName(part.prefix, part.name);
    const bool allowed = IsAllowed(name, losses_) || IsAllowed(part.name, losses_);
    const bool rejects_unknown = part.is_content || (settings != nullptr && settings->reject_fields);
    const bool rejected = !allowed && (decision == nullptr ? rejects_unknown : decision->verdict == Verdict::kRejected);
    const size_t listed = losses_.dropped().size();
    if (rejected) {
      Reject(name, decision == nullptr ? "This gateway does not know it." : decision->reason);
    } else {
      losses_.Drop(name);
    }
    if (decision != nullptr && decision->verdict == Verdict::kHosted && !allowed) {
      hosted_ = name;
    }
    const bool is_new = rejected || losses_.dropped().size() > listed;
    if (decision == nullptr && !allowed && is_new && settings != nullptr && settings->report) {
      settings->report(losses_.rules().table->protocol, name, rejected);
    }
  }

  void Reject(const std::string& name, std::string_view reason) {
    const std::string message = RejectionOf(name, reason);
    if (list_.is_array() && list_.name() != name) {
      losses_.RefuseItem(list_.name(), index_, message);
    } else {
      losses_.Refuse(name, message);
    }
  }

  // The name reaches messages, logs and metrics.
  static std::string ListedName(std::string_view prefix, std::string_view name) {
    constexpr size_t kBytesMax = 64;
    std::string listed(prefix);
    listed.append(prefix.empty() ? "" : ".").append(name.substr(0, kBytesMax));
    listed.resize(std::min(listed.size(), kBytesMax));
    std::ranges::replace_if(listed, [](char c) { return c < '-' || c > 'z' || c == '\\'; }, '?');
    return listed;
  }

  const RequestFields& fields_;
  Losses& losses_;
  std::string hosted_;
  Json list_;         // the member of the body that is being screened
  size_t index_ = 0;  // in it
};

}  // namespace

std::string RejectionOf(std::string_view name, std::string_view reason) {
  return "'" + std::string(name) + "' cannot be translated for the model's provider. " + std::string(reason) +
         " An operator can have it dropped with server.allow_unsupported.";
}

std::string ScreenRequest(Json body, const RequestFields& fields, Losses& losses) {
  losses.rules().table = fields.table;
  Screen screen(fields, losses);
  screen.Body(body);
  return screen.hosted();
}

void RejectLostTool(std::string_view name, const Request& request, Losses& losses, std::string_view reason) {
  if (!name.empty() && request.tools.empty() && request.choice.choice != Choice::kNone && !IsAllowed(name, losses)) {
    losses.Refuse(name == "web_search_options" ? name : "tools", RejectionOf(name.substr(0, 64), reason));
  }
}

bool IsAllowed(std::string_view name, Losses& losses) {
  const model::UnknownNames* const settings = losses.rules().settings;
  return settings != nullptr && settings->Allows(name);
}

}  // namespace aurora::dialect
