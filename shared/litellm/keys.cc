// Reads the keys of /key/list and /team/list. LiteLLM stores the same hash of a secret as Aurora, so clients keep their
// keys. Always: no key gets more than it had without a note.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "shared/base/tags.h"
#include "shared/litellm/draft.h"
#include "shared/litellm/earlier.h"

namespace aurora::litellm {
namespace {

constexpr size_t kHashDigits = 64;
constexpr size_t kKeyNameBytesMax = 128;

struct KeyIdentity {
  std::string hash;
  std::string created_at;
  std::string user_path;
};

// Gives each key its id, which is that of an earlier import if the gateway has the key.
class KeyIds {
 public:
  explicit KeyIds(const Draft& draft) : draft_(draft) {
    for (const Node& key : draft.earlier == nullptr ? std::vector<Node>() : draft.sections.List("keys")) {
      origins_.insert(OriginOfKey(key["token"].Text().value_or("")));
    }
  }

  // A slug loses characters outside ASCII, so such names would collide, also with those of another page.
  std::string NewId(const std::string& alias, const KeyIdentity& identity) {
    if (std::string id = draft_.earlier == nullptr ? "" : EarlierId(identity); !id.empty()) {
      return id;
    }

    const std::string& hash = identity.hash;
    const bool ascii = std::none_of(alias.begin(), alias.end(), [](char c) { return (c & 0x80) != 0; });
    std::string id = alias.empty() || !ascii ? "litellm-" + hash.substr(0, 8) : Slug(alias);
    while (IsOtherKey(id, identity) || !ids_.insert(id).second) {
      id += "-" + ShortHash(hash);
    }
    return id;
  }

  void AddOrigin(const std::string& id, const KeyIdentity& identity, Json& spec) const {
    if (draft_.earlier != nullptr) {
      spec["description"] = DescriptionOfKey(identity.hash, identity.created_at);
    }
    if (const Earlier::Key* const stored = StoredKey(id); stored != nullptr && IsRegenerated(*stored, identity)) {
      spec["overlap_seconds"] = 0;
    }
  }

  // A key without an origin may be this one with a secret that was rotated here, which must not return.
  bool HasOtherSecretHere(const std::string& id, const std::string& hash) const {
    const Earlier::Key* const stored = StoredKey(id);
    return stored != nullptr && stored->origin.empty() && !draft_.earlier->HasSecret(id, hash);
  }

 private:
  const Earlier::Key* StoredKey(const std::string& id) const {
    return draft_.earlier == nullptr ? nullptr : draft_.earlier->KeyWithId(id);
  }

  // Returns true if the stored key is this one with a secret that LiteLLM has replaced since.
  bool IsRegenerated(const Earlier::Key& stored, const KeyIdentity& identity) const {
    return !stored.origin.empty() && !origins_.contains(stored.origin) && stored.created_at == identity.created_at &&
           stored.user_path == identity.user_path;
  }

  bool IsOtherKey(const std::string& id, const KeyIdentity& identity) const {
    const Earlier::Key* const stored = StoredKey(id);
    if (stored == nullptr) {
      return false;
    }
    return stored->origin.empty() ? stored->user_path != identity.user_path && HasOtherSecretHere(id, identity.hash)
                                  : !IsRegenerated(*stored, identity);
  }

  // Returns the id that an earlier import has given this key, or "".
  std::string EarlierId(const KeyIdentity& identity) {
    if (std::string id = draft_.earlier->NameOf(OriginOfKey(identity.hash)); !id.empty()) {
      return id;
    }
    for (const std::string& id : draft_.earlier->KeysCreatedAt(identity.created_at)) {
      if (!IsOtherKey(id, identity) && ids_.insert(id).second) {
        return id;
      }
    }
    return "";
  }

  const Draft& draft_;
  std::set<std::string> ids_;
  std::set<std::string> origins_;  // of all keys of the input
};

class KeyReader {
 public:
  explicit KeyReader(Draft& draft) : draft_(draft), ids_(draft) {}

  // `listed_in`: the team whose entry has the key, if any.
  void Read(const Node& key, const Team* listed_in) {
    const std::string hash = key["token"].Text().value_or("");
    if (hash.size() != kHashDigits || hash.find_first_not_of("0123456789abcdef") != std::string::npos) {
      key.Skip(Severity::kChanged, "is not imported: it has no token; request /key/list?return_full_object=true");
      return;
    }
    if (!hashes_.insert(hash).second) {
      key.Skip(Severity::kInfo, "is imported once, although the input lists it again");
      return;
    }

    const Team* const own = TeamOf(key, draft_);
    const Team* const team = MemberOrTeam(key, own != nullptr ? own : listed_in, draft_);
    const std::string alias = key["key_alias"].Text().value_or("");
    const KeyIdentity identity{hash, CreationOf(key), team == nullptr ? "" : team->path};
    const std::string id = ids_.NewId(alias, identity);
    if (ids_.HasOtherSecretHere(id, hash)) {
      key.Skip(Severity::kChanged,
               "is not imported: this gateway has a key of that name with another secret; to keep both, rename it in "
               "LiteLLM");
      return;
    }

    Json spec = Json::object({{"name", NameOf(key["key_alias"], id)}, {"sha256", hash}});
    ids_.AddOrigin(id, identity, spec);
    if (team != nullptr) {
      spec["user_path"] = team->path;
    }
    if (const auto models = ReadModels(key["models"], team, draft_); models.has_value()) {
      spec["allowed_models"] = *models;  // an empty list allows nothing
    }
    if (const std::set<std::string> tools = ReadTools(key, draft_); !tools.empty()) {
      spec["tools"] = tools;
    }

    Json limits = Json::object();
    const bool has_requests = ReadRateLimits(key, limits);
    if (!limits.empty()) {
      spec["rate_limits"] = std::move(limits);
    }
    const bool has_expiry = ReadExpiry(key["expires"], spec);
    ReadTags(key["metadata"]["tags"], spec);
    if (Json metadata = ReadMetadata(key); !metadata.empty()) {
      spec["metadata"] = std::move(metadata);
    }
    const bool has_limits = CarriesLimits(key);
    const bool is_complete = CallsModels(key) && has_limits && has_expiry;
    spec["enabled"] = !IsBlocked(key) && has_requests && is_complete && (team == nullptr || team->usable);

    draft_.Add("AuthKey", id, std::move(spec));
    ReadBudget(key, key["spend"], "key:" + id, draft_);
    ReadRoutes(key);
    IgnoreBookkeeping(key);
  }

 private:
  static std::string CreationOf(const Node& key) {
    constexpr size_t kTimeBytesMax = 40;
    const std::string time = key["created_at"].Text().value_or("");
    return time.size() <= kTimeBytesMax && time.find_first_not_of("0123456789-+:.TZ") == std::string::npos ? time : "";
  }

  static std::string NameOf(const Node& alias, const std::string& id) {
    const std::string text = alias.Text().value_or("");
    if (text.size() > kKeyNameBytesMax) {
      alias.Say(Severity::kChanged, "is longer than 128 bytes, so the key is named after its id");
      return id;
    }
    if (std::ranges::any_of(text, [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); })) {
      alias.Say(Severity::kChanged, "has a control character, so the key is named after its id");
      return id;
    }
    return text.empty() ? id : text;
  }

  // Every key of Aurora calls models, and none administers.
  static bool CallsModels(const Node& key) {
    const bool only_manages = key["key_type"].Text() == "management" || key["key_type"].Text() == "read_only";
    if (only_manages) {
      key["key_type"].Say(Severity::kChanged, "is not imported, so the key is disabled: it could call models here");
    }
    return !only_manages;
  }

  static void ReadRoutes(const Node& key) {
    for (const Node& route : key["allowed_routes"].Elements()) {
      if (route.Text() != "llm_api_routes") {
        key["allowed_routes"].Say(Severity::kProtection, "is not imported: the key can call every route of its models");
      }
    }
  }

  static void ReadTags(const Node& list, Json& spec) {
    constexpr size_t kKeyTagsMax = 12;
    std::set<std::string> tags;
    for (const Node& node : list.Elements()) {
      if (const std::string tag = node.Text().value_or(""); IsValidTag(tag) && tags.size() < kKeyTagsMax) {
        tags.insert(tag);
      } else {
        node.Say(Severity::kChanged, "is not imported: a key has up to 12 tags of up to 128 bytes, without commas");
      }
    }
    if (!tags.empty()) {
      spec["tags"] = tags;
    }
  }

  // Returns false if the key has an expiry that is no date.
  static bool ReadExpiry(const Node& node, Json& spec) {
    const std::optional<std::string> text = node.Text();
    if (text.value_or("").contains('-')) {
      spec["expires_at"] = WithZone(*text);
    } else if (node.present() && text != "") {
      SayDisabledWithout(node);
      return false;
    }
    return true;
  }

  Draft& draft_;
  KeyIds ids_;
  std::set<std::string> hashes_;
};

void ReadPaging(const Sections& sections) {
  for (const char* name : {"total_count", "total", "page_size", "current_page", "page"}) {
    for (const Node& node : sections.List(name)) {
      node.Ignore();
    }
  }
  const std::vector<Node> totals = sections.List("total_pages");
  for (const Node& node : totals) {
    if (node.Number() > static_cast<double>(totals.size())) {
      node.Say(Severity::kChanged,
               "shows that pages are missing: import all, with &page=1 to &page=" + Dump(node.Copy()));
    }
  }
}

}  // namespace

void ReadKeys(Draft& draft) {
  KeyReader reader(draft);
  for (const Node& key : draft.sections.List("keys")) {
    reader.Read(key, nullptr);
  }
  for (const Node& team : draft.sections.List("teams")) {
    for (const Node& key : team["keys"].Elements()) {
      reader.Read(key, TeamOf(team, draft));
    }
  }
  ReadPaging(draft.sections);
}

}  // namespace aurora::litellm
