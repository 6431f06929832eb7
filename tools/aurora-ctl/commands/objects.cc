#include "tools/aurora-ctl/commands/objects.h"

#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "shared/base/status.h"
#include "shared/json/parse.h"
#include "shared/protojson/protojson.h"
#include "shared/provider/model_names.h"
#include "tools/aurora-ctl/commands/people.h"
#include "tools/aurora-ctl/flags.h"

namespace aurora::ctl {
namespace {

struct ObjectFlags {
  std::vector<std::string> ids;
  std::string file;
  std::string provider;
  std::string team;
  bool force = false;
  bool tuned_models = false;
  WriteFlags write;
};

// Google's objects have a name instead of an id.
std::string IdOfListed(const nlohmann::json& entry) {
  if (entry.is_string()) {
    return entry.get<std::string>();
  }
  for (const char* const member : {"id", "name"}) {
    if (entry.is_object() && entry.contains(member) && entry[member].is_string()) {
      return entry[member].get<std::string>();
    }
  }
  return "";
}

bool IsListedModel(const nlohmann::json& entry) {
  const auto is_model = [&entry](const char* member) { return entry.contains(member) && entry[member] == "model"; };
  return entry.is_object() && (is_model("object") || is_model("type") || IdOfListed(entry).starts_with("models/"));
}

// Of a list of models it returns only the tuned ones.
absl::StatusOr<std::vector<std::string>> ObjectIdsInList(const nlohmann::json& document) {
  const nlohmann::json* entries = document.is_array() ? &document : nullptr;
  if (document.is_object() && !document.contains("id")) {
    for (const auto& [name, member] : document.items()) {
      if (member.is_array() && (entries == nullptr || name == "data")) {
        entries = &member;
      }
    }
  }
  if (entries == nullptr) {
    return InvalidArgument(R"(it is not a list such as {"data": [{"id": "file-abc123"}]})");
  }

  std::vector<std::string> ids;
  for (const nlohmann::json& entry : *entries) {
    std::string id = IdOfListed(entry);
    if (id.empty()) {
      return InvalidArgument("an entry of the list has no id");
    }
    if (!IsListedModel(entry) || provider::SplitModelName(id).tuned) {
      ids.push_back(std::move(id));
    }
  }
  return ids;
}

// Returns the ids in a provider's JSON list, or in a text that separates them by spaces, lines, commas or semicolons.
absl::StatusOr<std::vector<std::string>> ObjectIdsIn(std::string_view text) {
  const std::string trimmed(absl::StripAsciiWhitespace(std::string(text)));
  if (trimmed.starts_with('{') || trimmed.starts_with('[')) {
    return ObjectIdsInList(ParseJson(trimmed));
  }
  return std::vector<std::string>(absl::StrSplit(trimmed, absl::ByAnyChar(" \t\r\n,;\""), absl::SkipEmpty()));
}

int ObjectsList(Session& session, const ObjectFlags& flags) {
  v1::ListObjectsRequest request;
  request.set_provider(flags.provider);
  request.set_user_path(flags.team.empty() ? "" : PathOfTeam(flags.team));
  v1::ListObjectsResponse response;
  if (const grpc::Status status = session.List(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  nlohmann::ordered_json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["objects"],
        {{"ID", "id"}, {"PROVIDER", "provider"}, {"OWNER", "user_path"}, {"PERSONAL", "personal"}});
  return kOk;
}

int ObjectsAssign(Session& session, const ObjectFlags& flags) {
  v1::AssignObjectsRequest request;
  request.mutable_ids()->Add(flags.ids.begin(), flags.ids.end());
  if (!flags.file.empty()) {
    const absl::StatusOr<std::string> text = session.ReadText(flags.file);
    if (!text.ok()) {
      return session.Fail(kUsage, std::string(text.status().message()));
    }
    const absl::StatusOr<std::vector<std::string>> ids = ObjectIdsIn(*text);
    if (!ids.ok()) {
      return session.Fail(kUsage, flags.file + ": " + std::string(ids.status().message()));
    }
    request.mutable_ids()->Add(ids->begin(), ids->end());
  }

  request.set_provider(flags.provider);
  request.set_user_path(flags.team.empty() ? "" : PathOfTeam(flags.team));
  request.set_force(flags.force);
  request.set_tuned_models(flags.tuned_models);
  Apply(flags.write, request.mutable_options());
  v1::AssignObjectsResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  for (const std::string& warning : response.warnings()) {
    session.err << "warning: " << Cell(warning) << "\n";
  }
  const nlohmann::ordered_json counts = {{"assigned", response.assigned()}, {"unchanged", response.unchanged()}};
  return session.PrintWrite(counts, response.propagation(), flags.write, /*all_by_default=*/true);
}

}  // namespace

void AddObjects(CLI::App& group, ListFlags& list, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<ObjectFlags>();
  const auto add = [&](const char* name, const char* help, int (*run)(Session&, const ObjectFlags&)) {
    return group.add_subcommand(name, help)->callback([&action, flags, run] {
      action = [flags, run](Session& session) { return run(session, *flags); };
    });
  };

  CLI::App* const all = add("list", "List the objects that have an owner", ObjectsList);
  all->add_option("--provider", flags->provider, "Only those of this provider");
  all->add_option("--team,--user-path", flags->team, "Only at and below this path");
  AddListFlags(all, list);

  CLI::App* const assign =
      add("assign", "Give objects to a team, which may then list, change and delete them", ObjectsAssign);
  assign->add_option("ids", flags->ids, "The provider's ids, such as file-abc123");
  assign->add_option("-f,--file", flags->file, "A file with more ids, or with a provider's JSON list; - for stdin");
  assign->add_option("--team,--user-path", flags->team, "The new owner, such as sales; / for the keys without a team")
      ->required();
  assign->add_option("--provider", flags->provider, "The provider that stores them, if there are several");
  assign->add_flag("--force", flags->force, "Also take objects from another team or from a person");
  assign->add_flag("--tuned-models", flags->tuned_models, "The ids are tuned models whose names do not show it");
  AddWaitFlags(assign, flags->write);
}

}  // namespace aurora::ctl
