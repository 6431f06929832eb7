// References: the stored objects that a request names. Every short string is looked up, wherever it stands, so a new
// field of a provider cannot escape. Names of members matter only for ids that have no recorded owner.
// Thread: pure. Bounds: two passes over the text; kSealedIdsMax decryptions.
// Lifetime: the registry and the texts of the tenant outlive it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/base/types/types.h"
#include "dataplane/filter/step.h"
#include "dataplane/http/roles/member.h"
#include "dataplane/objects/isolation/tenant.h"
#include "dataplane/objects/registry/registry.h"
#include "shared/base/string_map.h"

namespace aurora::objects {

inline constexpr size_t kSealedIdsMax = 20'000;
// A larger body is checked on another thread. This one takes about a millisecond at worst.
inline constexpr size_t kInlineCheckBytesMax = size_t{128} << 10;

// For an id that References::Forbidden has returned.
inline llm::ApiError NoSuchObject(std::string_view id, memory::Arena& arena) {
  return {404, "object_not_found", arena.Join({"There is no stored object '", id.substr(0, 128), "'."}), ""};
}

class References {
 public:
  References(const Registry& registry, const Tenant& tenant) : registry_(registry), tenant_(tenant) {}

  // A provider's id that an earlier check has taken out of one of the key's sealed ids.
  void Allow(std::string_view id) { allowed_.emplace(id); }
  // A model that has passed the key's model rules. An alias may have shared it, although another team has tuned it.
  void AllowModel(std::string_view name) { allowed_models_.emplace(name.substr(name.rfind('/') + 1)); }
  // The request changes or deletes this object, which has no owner.
  void ChangeUnowned(std::string_view id) { changed_unowned_ = id; }

  // The body may name Google's agents, templates and credentials, whose names clients choose.
  void ExpectChosenNames() { chosen_names_ = true; }
  // Takes a text that is an id, such as the value of a header.
  void ReadId(std::string_view id) { Note(id, Place::kReference, /*opens=*/false); }
  // The same for one that is an id only if an object has it, such as a segment of an unknown path.
  void ReadIfRecorded(std::string_view text);

  // These two return the text with the provider's ids in place of sealed ones, or nothing if it has none.
  // `object_id`: the segment of the path that is known to be an id, or "".
  std::optional<std::string> ReadTarget(std::string_view target, std::string_view object_id);
  // JSON, or a form whose files may be lines of JSON.
  std::optional<std::string> ReadBody(std::string_view body, bool form);
  // Whole lines of a batch file.
  std::optional<std::string> ReadBatchLines(std::string_view lines) {
    return ReadStrings(lines, /*form=*/true, /*plain_file=*/false);
  }

  // The request starts a batch, so it also names the models of the files that have been read so far.
  void ReadModelsOfFiles();

  // An id, as the client wrote it, that the key may not use at this provider. "": there is none.
  std::string_view Forbidden(const model::Provider& provider) const;
  bool too_many() const { return opened_ > kSealedIdsMax; }

  struct Sealed {
    std::string text;  // as the client wrote it
    std::string owner;
  };
  // By the provider's id.
  const StringMap<Sealed>& sealed() const { return sealed_; }
  // The containers that the body names, which the request therefore does not create.
  const StringSet& containers() const { return containers_; }
  // The body has a tool that runs code in a container.
  bool runs_code() const { return runs_code_; }

 private:
  // Whether the place of a string shows that it is an id.
  enum class Place : uint8_t { kAny, kReference, kItem };

  std::optional<std::string> Note(std::string_view text, Place place, bool opens);
  std::optional<std::string> Open(std::string_view text);
  std::optional<std::string> NoteMember(const roles::Name& name, std::string_view value, bool form);
  std::optional<std::string> ReadStrings(std::string_view body, bool form, bool plain_file);
  void NoteLines(std::string_view form);
  void NoteItems(std::string_view body, bool by_line);

  const Registry& registry_;
  const Tenant tenant_;
  StringMap<Sealed> sealed_;
  StringSet allowed_;
  StringSet allowed_models_;
  StringSet recorded_;  // ids that the registry has
  // Ids that it has only as names that clients choose, as those of Google's files. They mean nothing to other vendors.
  // True: it stands where an id is expected.
  StringMap<bool> chosen_;
  StringSet containers_;
  std::string foreign_;       // a sealed id of another owner
  std::string unowned_;       // an id without an owner
  std::string unowned_item_;  // the same, but it is an id only to a provider of the Responses API
  std::string previous_id_;   // a "type" that follows may show that it is a reference
  std::string changed_unowned_;
  size_t opened_ = 0;
  bool in_reference_ = false;  // an "id" that follows is one
  bool in_thread_ = false;     // a "previous_message_id" that follows is one
  bool runs_code_ = false;
  bool chosen_names_ = false;
};

}  // namespace aurora::objects
