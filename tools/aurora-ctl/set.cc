// `set`: creates or changes one entity by flags, without a file. What no flag names stays as it is.
#include "tools/aurora-ctl/set.h"

#include <memory>
#include <set>
#include <utility>

#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/policyfile/form.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/people.h"
#include "tools/aurora-ctl/field_flags.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/kinds.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

struct Typed {
  std::string name;
  FlagValues values;
  WriteFlags write;
  bool creates = false;  // the command is `create`

  std::string ValueOf(std::string_view flag, std::string_view fallback) const {
    const auto found = values.find(flag);
    return std::string(found == values.end() ? fallback : std::string_view(found->second));
  }
};

// One after another, or as equals where a strategy chooses between them.
Json TargetsOf(const Json& models, bool equal) {
  Json targets = Json::array();
  for (const Json& model : models) {
    Json target;
    target["model"] = model;
    if (!equal && !targets.empty()) {
      target["order"] = targets.size();
    }
    targets.push_back(std::move(target));
  }
  return targets;
}

// A strategy chooses between targets of one order. If each has its own, as `--models` alone makes them, none could be
// chosen.
void MakeEqual(Json& targets) {
  std::set<int64_t> orders;
  for (const Json& target : targets) {
    orders.insert(target.value("order", int64_t{0}));
  }
  if (orders.size() == targets.size()) {
    for (Json& target : targets) {
      target.erase("order");
    }
  }
}

// The key takes the place of the first one that is stored.
absl::Status SetKey(const Session& session, const std::string& path, Json& spec) {
  AURORA_ASSIGN_OR_RETURN(const std::string text, session.ReadText(path));
  const std::string_view key = Std(absl::StripAsciiWhitespace(text));
  if (key.empty()) {
    return InvalidArgument("--api-key-file: " + config::Quoted(path) + " is empty");
  }
  if (!spec["credentials"].is_array() || spec["credentials"].empty()) {
    spec["credentials"] = Json::array({Json{{"id", "main"}}});
  }
  spec["credentials"][0]["api_key"] = key;
  return absl::OkStatus();
}

absl::Status Overlay(const Session& session, const std::string& kind, const Typed& typed, Json& spec) {
  if (const auto extra = typed.values.find(CommandsOf(kind).set.extra.flag); extra != typed.values.end()) {
    if (kind == schema::kProvider) {
      AURORA_RETURN_IF_ERROR(SetKey(session, extra->second, spec));
    } else if (kind == schema::kAlias) {
      const bool chosen = typed.values.contains("--strategy") || spec.value("strategy", "weighted") != "weighted";
      spec["targets"] = TargetsOf(config::SplitList(extra->second), chosen);
    } else if (kind == schema::kWebhook) {
      spec["url"] = extra->second;
    }
  }
  if (const std::string type = spec.value("type", ""); typed.ValueOf("--type", type) != type) {
    spec.erase("config");  // it belongs to a guardrail's former type
  }
  AURORA_RETURN_IF_ERROR(ApplyFieldFlags(session, kind, typed.values, spec));
  if (kind == schema::kAlias && typed.values.contains("--strategy") && !typed.values.contains("--targets") &&
      spec.contains("targets")) {
    MakeEqual(spec["targets"]);
  }
  return absl::OkStatus();
}

// What the flags of a new price leave out.
absl::Status CompletePrice(Session& session, const Typed& typed, Json& spec) {
  const bool input = typed.values.contains("--input");
  const bool output = typed.values.contains("--output");
  if (typed.values.empty()) {
    return InvalidArgument("nothing to set; give --input and --output, " + std::string(kPerMtok) + ", or --multiplier");
  }
  const bool is_only_multiplier = typed.values.size() == 1 && typed.values.contains("--multiplier");
  return (input && output) || is_only_multiplier ? absl::OkStatus()
                                                 : RestOfPrice(session, typed.name, !input, !output, spec);
}

// The name of the document that this entity has.
absl::StatusOr<std::string> DocumentName(Session& session, const std::string& kind, const Typed& typed) {
  if (kind == schema::kModelBudget || kind == schema::kCredit) {
    return StoredName(session, kind, typed.name);
  }
  if (schema::InfoOfKind(kind).references == schema::References::kScope) {
    AURORA_ASSIGN_OR_RETURN(const std::string scope, ScopeOf(session, kind, typed.name));
    return kind == schema::kBudget ? scope + "@" + typed.ValueOf("--period", "month") : scope;
  }
  return kind == schema::kTeam ? PathOfTeam(typed.name) : typed.name;
}

// A document declares its team. So the node is asked first whether a `set` that would create one means another.
absl::Status CheckNewTeam(Session& session, const std::string& path) {
  v1::PutEntityRequest request;
  request.set_kind(std::string(schema::kTeam));
  request.set_name(path);
  request.set_entity("{}");
  request.set_dry_run(true);

  // The apply reports any other error.
  v1::PutEntityResponse response;
  const grpc::Status status = session.client->Call(request, &response);
  const bool is_rejected = status.error_code() == grpc::StatusCode::INVALID_ARGUMENT;
  return is_rejected ? InvalidArgument(status.error_message()) : absl::OkStatus();
}

int SetEntity(Session& session, const std::string& kind, const Typed& typed) {
  const absl::StatusOr<std::string> name = DocumentName(session, kind, typed);
  if (!name.ok()) {
    return session.Fail(kUsage, Std(name.status().message()));
  }
  policyfile::Document document{kind, *name, Json::object()};
  absl::Status mistake;
  bool exists = false;
  if (kind == schema::kPricing) {  // a price never changes; this one takes its place
    mistake = CompletePrice(session, typed, document.spec);
  } else {
    const grpc::Status status = EachEntity(session, kind, [&](const Json& entity) {
      auto stored = policyfile::DocumentOf(kind, entity);
      if (!stored.ok()) {
        mistake = stored.status();
      } else if (stored->has_value() && (*stored)->name == *name) {
        document = **std::move(stored);
        exists = true;
      }
    });
    if (!status.ok()) {
      return session.Fail(status);
    }
  }
  if (mistake.ok() && kind == schema::kTeam && !exists && !typed.creates) {
    mistake = CheckNewTeam(session, *name);
  }
  if (mistake.ok()) {
    mistake = Overlay(session, kind, typed, document.spec);
  }
  if (!mistake.ok()) {
    return session.Fail(kUsage, Std(mistake.message()));
  }

  // The node rejects this too, but one of version 0.6.0 would overwrite the entity.
  if (typed.creates && exists) {
    return session.Fail(kConflict, kind + " " + *name + " already exists; change it with `set`");
  }
  if (typed.creates) {
    session.client->OnlyCreate();
  }
  return ApplyDocuments(session, {{}, {std::move(document)}}, {}, typed.write);
}

void AddSetOptions(CLI::App* set, const std::string& kind, std::function<int(Session&)>& action) {
  const SetCommand& command = CommandsOf(kind).set;
  const auto typed = std::make_shared<Typed>();
  typed->creates = set->get_name() == "create";
  set->add_option(std::string(command.argument), typed->name, std::string(command.argument_help))->required();
  if (const ExtraFlag& flag = command.extra; !flag.flag.empty()) {
    CLI::Option* option = set->add_option_function<std::string>(
        std::string(flag.flag),
        [typed, name = std::string(flag.flag)](const std::string& v) { typed->values[name] = v; },
        std::string(flag.help));
    if (flag.flag == "--period") {
      option->transform(CLI::IsMember({"hour", "day", "week", "month", "total"}, CLI::ignore_case));
    }
  }
  AddFieldFlags(*set, kind, typed->values);
  AddWriteFlags(set, typed->write);
  set->callback([&action, kind, typed] { action = [kind, typed](Session& s) { return SetEntity(s, kind, *typed); }; });
}

}  // namespace

void AddSet(CLI::App& group, const std::string& kind, std::function<int(Session&)>& action) {
  if (CommandsOf(kind).set.argument.empty()) {
    return;
  }
  AddSetOptions(group.add_subcommand("set", "Create an entry, or change the given fields"), kind, action);
  if (kind == schema::kTeam) {
    AddSetOptions(group.add_subcommand("create", "Create a team; fails if it exists"), kind, action);
  }
}

}  // namespace aurora::ctl
