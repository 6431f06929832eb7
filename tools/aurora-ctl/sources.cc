// The files of `apply -f` as one input: read, parsed, and found again when a mistake is told.
#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "controlplane/startup_policy/check.h"
#include "shared/base/status.h"
#include "shared/config/encoding/text_file.h"
#include "shared/config/file/settings_file.h"
#include "shared/config/value.h"
#include "tools/aurora-ctl/apply.h"

namespace aurora::ctl {
namespace {

namespace fs = std::filesystem;

bool HoldsPolicy(const fs::path& path) {
  const std::string ending = absl::AsciiStrToLower(path.extension().string());
  return ending == ".yaml" || ending == ".yml" || ending == ".json";
}

// The files of a folder by name, or the path itself.
absl::StatusOr<std::vector<std::string>> FilesAt(const std::string& path) {
  std::error_code error;
  if (path == "-" || !fs::is_directory(path, error)) {
    return std::vector<std::string>{path};
  }
  std::vector<std::string> out;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    if (std::error_code ignored; HoldsPolicy(it->path()) && it->is_regular_file(ignored)) {
      out.push_back(it->path().string());
    }
  }
  if (error || out.empty()) {
    return InvalidArgument(path + ": " + (error ? error.message() : "no file in it ends in .yaml, .yml or .json"));
  }
  std::sort(out.begin(), out.end());
  return out;
}

// Of two documents with one name the last one counts, unless the node rejects them because they restrict something.
void WarnOfTwins(const Session& session, const Source& source) {
  std::set<std::pair<std::string, std::string>> seen;
  for (size_t i = 0; i < source.documents.size(); ++i) {
    if (!seen.emplace(source.documents[i].kind, source.documents[i].name).second) {
      session.err << "aurora-ctl: " << Where(source, {i, ""}) << "is described more than once; keep one of them\n";
      return;
    }
  }
}

// Reads a file of documents, or else the `policy` of a settings file.
absl::StatusOr<std::vector<policyfile::Document>> ReadDocuments(const Session& session, TextFile& file,
                                                                const std::string& kind) {
  auto documents = policyfile::ParseDocuments(file.text, kind);
  if (documents.ok() || !kind.empty()) {
    return documents;
  }

  const absl::StatusOr<config::SettingsFile> settings = config::ParseSettings(file.text, file.path);
  if (!settings.ok() || settings->policy == nullptr) {
    if (!file.path.ends_with(".toml") && ("\n" + file.text).find("\npolicy:") == std::string::npos) {
      return documents;
    }
    AURORA_RETURN_IF_ERROR(settings.status());
    return InvalidArgument("has no documents below `policy`; `policy: []` prunes all that it created");
  }
  for (const std::string& warning : settings->policy->warnings) {
    session.Fail(kOk, "warning: " + file.path + " " + warning);
  }
  file.is_short = settings->policy->is_short;
  if (file.is_short && !settings->policy->list.ok()) {
    const absl::Status all = startup_policy::CheckAlone(settings->policy, session.environment);
    return InvalidArgument(absl::StrReplaceAll(all.message(), {{file.path + ": line ", "line "}}));
  }
  AURORA_ASSIGN_OR_RETURN(file.policy, settings->policy->list);
  return policyfile::DocumentsOf(*file.policy);
}

}  // namespace

std::string Where(const Source& source, const policyfile::Mistake& mistake) {
  size_t first = 0;
  for (const TextFile& file : source.files) {
    if (mistake.document < first + file.documents) {
      const auto begin = source.documents.begin() + static_cast<std::ptrdiff_t>(first);
      const std::vector<policyfile::Document> own(begin, begin + static_cast<std::ptrdiff_t>(file.documents));
      const policyfile::Mistake inner{mistake.document - first, mistake.text};
      const std::string place = file.policy.has_value() ? policyfile::PlaceInList(*file.policy, own, inner)
                                                        : policyfile::PlaceOf(file.text, own, inner);
      return file.path + (place.starts_with("line ") ? " " : ": ") + place;
    }
    first += file.documents;
  }
  return policyfile::PlaceOf("", source.documents, mistake);
}

std::optional<Source> ReadSource(Session& session, const std::string& kind, const std::vector<std::string>& paths,
                                 int* code) {
  Source source;
  for (const std::string& typed : paths) {
    const absl::StatusOr<std::vector<std::string>> files = FilesAt(typed);
    if (!files.ok()) {
      *code = session.Fail(kError, Std(files.status().message()));
      return std::nullopt;
    }
    for (const std::string& path : *files) {
      const absl::StatusOr<std::string> bytes = session.ReadInput(path);
      if (!bytes.ok()) {
        *code = session.Fail(kError, Std(bytes.status().message()));
        return std::nullopt;
      }
      absl::StatusOr<std::string> text = config::ToUtf8(*bytes);
      // An empty file is an error, because it may be the output of a failed command and would prune everything.
      if (text.ok() && config::Trim(*text) == "[]") {
        continue;
      }
      TextFile file{path, text.value_or("")};
      auto documents = text.ok() ? ReadDocuments(session, file, kind)
                                 : absl::StatusOr<std::vector<policyfile::Document>>(text.status());
      if (!documents.ok()) {
        for (const absl::string_view line : absl::StrSplit(documents.status().message(), '\n')) {
          *code = session.Fail(kUsage, path + ": " + std::string(line));
        }
        return std::nullopt;
      }
      file.documents = documents->size();
      source.files.push_back(std::move(file));
      std::move(documents->begin(), documents->end(), std::back_inserter(source.documents));
    }
  }
  WarnOfTwins(session, source);
  return source;
}

}  // namespace aurora::ctl
