// Applies documents, and shares between the commands what they need for it. Internal to the commands. Thread: one.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "shared/policyfile/documents.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

// A file that documents were read from, kept so that a mistake is told with its line.
struct TextFile {
  std::string path;
  std::string text;
  size_t documents = 0;  // how many are in it
  std::optional<yaml::Node> policy = std::nullopt;  // the list of documents, if this is a settings file
  bool is_short = false;                            // that list was expanded from the short form
};
struct Source {
  std::vector<TextFile> files;                  // empty: the documents come from no file
  std::vector<policyfile::Document> documents;  // of all files, in their order
  std::vector<std::string> unread = {};         // the secrets that a diff could not read
};
// Of a folder every YAML and JSON file is read, by name. Nothing: `code` is the exit code, and the error was printed.
std::optional<Source> ReadSource(Session& session, const std::string& kind, const std::vector<std::string>& paths,
                                 int* code);
// "FILE line 12: Alias fast: ", as far as it is known.
std::string Where(const Source& source, const policyfile::Mistake& mistake);
int ApplyDocuments(Session& session, Source source, const ApplyFlags& flags, const WriteFlags& write);

// Calls `each` with every entity of a kind, as JSON. It omits the API keys that `is_wanted` rejects, if that is set.
grpc::Status EachEntity(Session& session, const std::string& kind,
                        const std::function<void(const nlohmann::ordered_json&)>& each,
                        const std::function<bool(const v1::AuthKey&)>& is_wanted = nullptr);

// The scope of a budget or a rate limit that a user names: "/team" is "path:/team", and a key's name is "key:ID".
// InvalidArgument: several keys have the name.
absl::StatusOr<std::string> ScopeOf(Session& session, const std::string& kind, const std::string& typed);
// The name of the stored entity that is meant. Budgets and rate limits are called as `set` calls them. InvalidArgument:
// a budget for each of several periods is there, and the name has to say which.
absl::StatusOr<std::string> StoredName(Session& session, const std::string& kind, const std::string& typed);

// Fills in what a new price of `name` does not say: from the stored price that it replaces, else the wanted parts from
// the model catalog, so that nothing becomes free because no flag names it. InvalidArgument: the catalog has several.
absl::Status RestOfPrice(Session& session, const std::string& name, bool input, bool output,
                         nlohmann::ordered_json& spec);

// For the kinds that share their calls (shared/schema/kinds.h).
bool IsShared(const std::string& kind);
grpc::Status SharedEach(Session& session, const std::string& kind,
                        const std::function<void(const nlohmann::ordered_json&)>& each);
int SharedList(Session& session, const std::string& kind);
int SharedGet(Session& session, const std::string& kind, const std::string& id);
int SharedDelete(Session& session, const std::string& kind, const std::string& id, const WriteFlags& write);

}  // namespace aurora::ctl
