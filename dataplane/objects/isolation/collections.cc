#include "dataplane/objects/isolation/collections.h"

#include <algorithm>
#include <array>
#include <vector>

#include "shared/http/message.h"
#include "shared/http/url.h"

namespace aurora::objects {
namespace {

constexpr Collection Rows(std::string_view name) {
  return {name, Ownership::kRow, false};
}

// A test checks that every route of stored objects is here.
constexpr std::array kCollections = {
    Collection{"responses", Ownership::kSealedId, false},
    Collection{"conversations", Ownership::kSealedId, false},
    Collection{"completions", Ownership::kSealedId, false},
    Collection{"batches", Ownership::kRow, true},
    Collection{"uploads", Ownership::kRow, true},
    Collection{"jobs", Ownership::kRow, true},
    Rows("files"),
    Rows("vector_stores"),
    Rows("containers"),
    Rows("fine_tuning"),
    Rows("checkpoints"),
    Rows("voices"),
    Rows("voice_consents"),
    Rows("assistants"),
    Rows("threads"),
    Rows("evals"),
    Rows("videos"),
    Rows("characters"),
    Rows("chatkit"),
    Rows("content_provenance_checks"),
    Rows("skills"),
    Rows("agents"),
    Rows("sessions"),
    Rows("environments"),
    Rows("deployments"),
    Rows("deployment_runs"),
    Rows("memory_stores"),
    Rows("dreams"),
    Rows("vaults"),
    Rows("user_profiles"),
    Collection{"interactions", Ownership::kSealedId, false},
    Rows("cachedContents"),
    // Only through /p/.
    Rows("operations"),
    Rows("fileSearchStores"),
    Rows("corpora"),
    Rows("ragCorpora"),
    Rows("tunedModels"),
    Rows("tuningJobs"),
    Rows("batchPredictionJobs"),
    Rows("datasets"),
    Rows("embed-jobs"),
    Rows("libraries"),
};

// These stand where an id would.
constexpr auto kActions =
    std::to_array<std::string_view>({"runs", "edits", "extensions", "compact", "input_tokens", "alpha"});

constexpr auto kAdministration = std::to_array<std::string_view>(
    {"organization", "organizations", "projects", "dashboard", "usage", "billing", "keys", "credits", "activity"});

template <size_t kSize>
bool IsOneOf(std::string_view word, const std::array<std::string_view, kSize>& words) {
  return std::any_of(words.begin(), words.end(),
                     [word](std::string_view one) { return http::EqualsIgnoreCase(word, one); });
}

const Collection* CollectionNamed(std::string_view name) {
  const auto* const found = std::find_if(kCollections.begin(), kCollections.end(), [name](const Collection& one) {
    return http::EqualsIgnoreCase(one.name, name);
  });
  return found == kCollections.end() ? nullptr : found;
}

// Decoded, without empty ones and without the parameters after ';'. Google's ":method" becomes a segment.
std::vector<std::string> SegmentsOf(std::string_view path) {
  std::string decoded;
  if (http::PercentDecode(path, decoded)) {
    path = decoded;
  }
  std::vector<std::string> segments;
  while (!path.empty()) {
    const std::string_view whole = path.substr(0, path.find_first_of("/:"));
    path.remove_prefix(std::min(whole.size() + 1, path.size()));
    if (const std::string_view segment = whole.substr(0, whole.find_first_of("; ")); !segment.empty()) {
      segments.emplace_back(segment);
    }
  }
  return segments;
}

// The collection that segments[at] names.
const Collection* CollectionAt(const std::vector<std::string>& segments, size_t at) {
  if (segments[at] == "batchGenerateContent" || segments[at] == "asyncBatchEmbedContent") {
    return CollectionNamed("batches");
  }
  if (segments[at] == "predictLongRunning") {
    return CollectionNamed("operations");
  }
  const Collection* const collection = CollectionNamed(segments[at]);
  const bool in_chat = at > 0 && http::EqualsIgnoreCase(segments[at - 1], "chat");
  return collection != nullptr && (collection->name != "completions" || in_chat) ? collection : nullptr;
}

}  // namespace

Location Locate(std::string_view path) {
  const std::vector<std::string> segments = SegmentsOf(path);
  Location location;
  size_t next = 0;
  for (; next < segments.size(); ++next) {
    // Google's clients choose the names of their files, which may be any word.
    if (location.in("files")) {
      break;
    }
    if (const Collection* const collection = CollectionAt(segments, next); collection != nullptr) {
      location.collection = collection;
    } else if (location.collection != nullptr) {
      break;
    }
  }
  if (next == segments.size() || (IsOneOf(segments[next], kActions) && !location.in("files"))) {
    return location;
  }
  location.id = segments[next];
  while (++next < segments.size()) {
    location.below += (location.below.empty() ? "" : "/") + segments[next];
  }
  return location;
}

bool IsAccountAdministration(std::string_view path) {
  const std::vector<std::string> segments = SegmentsOf(path);
  const auto first = std::find_if(segments.begin(), segments.end(), [](const std::string& segment) {
    const bool version =
        segment.size() > 1 && (segment[0] == 'v' || segment[0] == 'V') && segment[1] >= '0' && segment[1] <= '9';
    return !version && !http::EqualsIgnoreCase(segment, "api") && !http::EqualsIgnoreCase(segment, "openai");
  });
  // Vertex AI's models are below "projects/ID/locations".
  const bool vertex = segments.end() - first > 2 && first[0] == "projects" && first[2] == "locations";
  return first != segments.end() && !vertex && IsOneOf(*first, kAdministration);
}

}  // namespace aurora::objects
