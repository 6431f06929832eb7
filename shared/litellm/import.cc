#include "shared/litellm/import.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "shared/base/model_pattern.h"
#include "shared/base/status.h"
#include "shared/crypto/sha256.h"
#include "shared/litellm/draft.h"
#include "shared/litellm/proxy_state.h"

namespace aurora::litellm {
namespace {

constexpr size_t kFilesMax = 1000;

// Appends the files that `roots` include, breadth first like LiteLLM.
absl::Status ReadIncludes(const IncludeReader& read, Source& source, std::vector<Node>& roots) {
  std::set<std::string> paths;
  for (const Node& root : roots) {
    paths.insert(source.PathOf(root));
  }
  for (size_t i = 0; i < roots.size(); ++i) {
    for (const Node& include : roots[i]["include"].Elements()) {
      const std::optional<std::string> name = include.Text();
      const std::optional<File> in_manifest = source.FileInManifest(name.value_or(""));
      if (!name.has_value() || (!read && !in_manifest.has_value())) {
        include.Skip(Severity::kProtection,
                     "is not read, so its models, limits and guardrails are missing; import the "
                     "configuration with aurora-ctl, which reads included files");
        continue;
      }
      absl::StatusOr<File> file = InvalidArgument("more than 1000 files");
      if (roots.size() < kFilesMax) {
        file = in_manifest.has_value() ? *in_manifest : read(*name, source.PathOf(include));
      }
      if (!file.ok()) {
        return WithContext(source.PathOf(include) + ": include", file.status());
      }
      if (paths.insert(file->path).second) {
        AURORA_ASSIGN_OR_RETURN(Node root, source.Parse(*file));
        roots.push_back(std::move(root));
      }
    }
  }
  return absl::OkStatus();
}

Imported Convert(Source& source, const std::vector<Node>& roots, const Environment& environment,
                 const RouterServes& serves, const Earlier* earlier = nullptr) {
  Sections sections;
  for (const Node& root : roots) {
    sections.Add(root);
  }
  Draft draft(source, sections, environment);
  draft.earlier = earlier;
  draft.router_serves = serves;
  for (const auto step :
       {ReadRouterDefaults, ReadModelList, ReadRouting, PlanRoutes, WriteProviders, WritePrices, WriteAliases,
        ReadListedModels, ReadProxyLimits, ReadGuardrails, ReadMcpServers, ReadTeams, ReadKeys, ReadEndUsers}) {
    step(draft);
    if (source.exhausted()) {
      return {};
    }
  }
  return {std::move(draft.documents), source.ReportUnread(), draft.variables.secrets()};
}

Imported ConvertWithProxy(Source& source, std::vector<Node> roots, const ProxyState& proxy,
                          const Environment& environment, const RouterServes& serves) {
  InFiles in_files;
  for (const Node& root : roots) {
    in_files.models = in_files.models || root["model_list"].present();
    in_files.router_settings = in_files.router_settings || root["router_settings"].present();
  }
  std::vector<Note> notes = proxy.notes;
  const Json config = ConfigOf(proxy, in_files, notes);
  roots.push_back(source.AddFromProxy(config, proxy.url));

  Imported imported = Convert(source, roots, environment, serves, &proxy.earlier);
  std::vector<Note> leftovers;
  proxy.earlier.NoteLeftovers(imported.documents, leftovers);
  for (Note& note : notes) {
    note.file = proxy.url;
    imported.notes.push_back(std::move(note));
  }
  for (Note& note : imported.notes) {
    if (note.file == proxy.url) {
      NameEntries(config, note);
    }
  }
  for (Note& note : leftovers) {
    note.file = "this gateway";
    imported.notes.push_back(std::move(note));
  }
  std::ranges::stable_sort(imported.notes, {}, &Note::severity);
  return imported;
}

}  // namespace

void Sections::Add(const Node& root) {
  root.Members();  // unknown sections are reported one by one
  roots_.push_back(root);
}

Node Sections::Object(std::string_view name) const {
  Node last;
  for (const Node& root : roots_) {
    if (root[name].present()) {
      last.Skip(Severity::kProtection,
                "is ignored, as in LiteLLM: the same section of a later file replaces all of it");
      last = root[name];
    }
  }
  last.Members();
  return last;
}

std::vector<Node> Sections::List(std::string_view name) const {
  std::vector<Node> out;
  for (const Node& root : roots_) {
    for (Node& element : root[name].Elements()) {
      out.push_back(std::move(element));
    }
  }
  return out;
}

// The rule of controlplane/policy/kinds/field.h.
bool IsName(std::string_view text) {
  return !text.empty() && text.size() <= 128 && absl::ascii_isalnum(static_cast<unsigned char>(text.front())) &&
         std::all_of(text.begin(), text.end(), IsModelNameChar);
}

bool IsPattern(std::string_view text) {
  return text == "*" || (text.ends_with('*') && IsName(WithoutStar(text)));
}

std::string Slug(std::string_view text) {
  std::string out;
  for (const char c : text.substr(0, 100)) {
    const bool fits = absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '_' || c == '-';
    out += fits ? c : '-';
  }
  return IsName(out) ? out : "x" + out;
}

std::string ShortHash(std::string_view text) {
  const crypto::Digest hash = crypto::Sha256Of(text);
  return absl::BytesToHexString({reinterpret_cast<const char*>(hash.data()), 4});
}

std::string Dump(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

absl::StatusOr<Imported> Import(const std::vector<File>& files, const Environment& environment,
                                const IncludeReader& read_include, const ProxyState* proxy,
                                const RouterServes& serves) {
  Source source;
  std::vector<Node> roots;
  for (const File& file : files) {
    AURORA_ASSIGN_OR_RETURN(Node root, source.Parse(file));
    roots.push_back(std::move(root));
  }
  AURORA_RETURN_IF_ERROR(ReadIncludes(read_include, source, roots));

  // The variables of a manifest are those that LiteLLM had.
  Environment variables = source.environment();
  variables.insert(environment.begin(), environment.end());
  Imported imported = proxy == nullptr ? Convert(source, roots, variables, serves)
                                       : ConvertWithProxy(source, roots, *proxy, variables, serves);
  if (source.exhausted()) {
    return TooLargeForNode();
  }
  return imported;
}

Imported FromLiteLlm(const Json& config, const Environment& environment) {
  Source source;
  return Convert(source, {source.Add(config)}, environment, /*serves=*/nullptr);
}

}  // namespace aurora::litellm
