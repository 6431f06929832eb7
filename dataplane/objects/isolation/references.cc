#include "dataplane/objects/isolation/references.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "dataplane/objects/isolation/id_spelling.h"
#include "dataplane/objects/isolation/item_references.h"
#include "dataplane/objects/isolation/sealed_id.h"
#include "dataplane/objects/isolation/string_scanner.h"
#include "dataplane/objects/registry/object_json.h"
#include "dataplane/translate/openai/responses.h"
#include "shared/http/url.h"

namespace aurora::objects {
namespace {

constexpr size_t kContainersMax = 1000;

bool IsIdCharacter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
}

// Returns the id in "files/ID", or in the URI of such a file. "": the path is neither.
// `may_be_text`: a longer path, such as "files/report/q1.txt", is then the client's own.
std::string GoogleFileIn(std::string_view path, bool may_be_text) {
  const bool is_uri = IsGoogleUri(path);
  if (!is_uri && !path.starts_with(kGoogleFiles)) {
    return {};
  }

  std::string decoded;
  path = http::PercentDecode(path, decoded) ? decoded : path;
  const size_t at = path.find(kGoogleFiles);
  path.remove_prefix(at == std::string_view::npos ? path.size() : at + kGoogleFiles.size());
  const std::string_view id = path.substr(0, path.find_first_of("/: "));
  return may_be_text && !is_uri && id != path ? std::string() : std::string(id);
}

// Unlike the path of a local file, an id has no extension.
bool NamesGoogleFile(std::string_view value) {
  const bool by_name = value.starts_with("files/") && value.find('.') == std::string_view::npos;
  return by_name || value.find("generativelanguage.googleapis.com/") != std::string_view::npos;
}

bool HoldsChosenName(const roles::Name& name) {
  return name == "agent" || name == "base_agent" || name == "credential" || name == "template";
}

bool IsInThread(std::string_view name, bool was_in_thread) {
  return name == "thread" || (was_in_thread && (name == "type" || name == "previous_message_id"));
}

bool HoldsReference(const roles::Name& name, std::string_view value, bool in_thread) {
  const bool google_file = name.Is(roles::kFileUri) && NamesGoogleFile(value);
  return google_file || name.Is(roles::kReference) || (in_thread && name == "previous_message_id");
}

// Builds a copy of a text with some parts replaced, from left to right.
class Splicer {
 public:
  explicit Splicer(std::string_view text) : rest_(text) {}
  void Replace(std::string_view part, std::string_view by) {
    out_ = out_.has_value() ? std::move(out_) : std::string();
    out_->append(rest_.data(), part.data()).append(by);
    rest_ = {part.data() + part.size(), rest_.data() + rest_.size()};
  }
  std::optional<std::string> Finish() && {
    return out_.has_value() ? std::optional(std::move(out_->append(rest_))) : std::nullopt;
  }

 private:
  std::string_view rest_;
  std::optional<std::string> out_;
};

}  // namespace

std::optional<std::string> References::Open(std::string_view text) {
  std::optional<OpenedId> opened =
      LooksSealed(text) && ++opened_ <= kSealedIdsMax ? OpenId(registry_.keys(), text) : std::nullopt;
  if (!opened.has_value()) {
    return std::nullopt;
  }
  if (!tenant_.MayUseObjectsOf(opened->owner)) {
    foreign_ = text;
  }
  sealed_.emplace(opened->id, Sealed{std::string(text), std::move(opened->owner)});
  return std::move(opened->id);
}

// Returns the provider's id if `text` is a sealed one.
std::optional<std::string> References::Note(std::string_view text, Place place, bool opens) {
  if (std::optional<std::string> id = opens ? Open(text) : std::nullopt) {
    return id;
  }
  if (!tenant_.is_restricted) {
    return std::nullopt;
  }

  // Google names an object by a path or a URL that ends in its id.
  const std::string_view path = WithoutQuery(text);
  const std::string file = GoogleFileIn(path, place == Place::kAny);
  std::string_view id = file.empty() ? path.substr(path.rfind('/') + 1) : file;
  const bool may_be_word = place == Place::kAny && file.empty();
  if (may_be_word && id.size() < kDistinctIdBytes) {
    return std::nullopt;
  }

  std::span<const ObjectPtr> found = registry_.Find(id);
  if (found.empty() && !may_be_word && !registry_.Find(BatchOfFile(id)).empty()) {
    id = BatchOfFile(id);
    found = registry_.Find(id);
  }
  if (!found.empty() && !found.front()->tuned_model.empty() && allowed_models_.contains(id)) {
    return std::nullopt;
  }
  // Otherwise a file with the name "assistant" would stop the conversations of all other teams.
  const bool by_uri = !file.empty() && IsGoogleUri(path);
  if (std::ranges::any_of(found, [by_uri](const ObjectPtr& one) { return by_uri || !one->named_by_path; })) {
    recorded_.emplace(id);
  } else if (!found.empty() && !may_be_word) {
    bool& is_reference = chosen_[std::string(id)];
    is_reference = is_reference || (place != Place::kAny && !allowed_.contains(id));
  } else if (place != Place::kAny && !id.starts_with(dialect::kOwnResponse) && !id.empty() && id != "auto" &&
             !allowed_.contains(id)) {
    (place == Place::kItem ? unowned_item_ : unowned_) = id;
  }
  return std::nullopt;
}

void References::ReadIfRecorded(std::string_view text) {
  if (!registry_.Find(text.substr(text.rfind('/') + 1)).empty()) {
    ReadId(text);
  }
}

std::optional<std::string> References::ReadTarget(std::string_view target, std::string_view object_id) {
  Splicer splicer(target);
  std::string decoded;
  for (std::string_view rest = target; !rest.empty();) {
    const std::string_view raw = rest.substr(0, rest.find_first_of("/?&=:"));
    rest.remove_prefix(std::min(raw.size() + 1, rest.size()));
    const std::string_view part = http::PercentDecode(raw, decoded) ? decoded : raw;
    if (const std::optional<std::string> id = Note(part, Place::kAny, true)) {
      splicer.Replace(raw, *id);
      continue;
    }
    // A provider may ignore what surrounds an id, such as spaces or ".json".
    for (auto begin = part.begin(); begin != part.end();) {
      const auto end = std::find_if_not(begin, part.end(), IsIdCharacter);
      Note({begin, end}, Place::kAny, false);
      begin = std::find_if(end, part.end(), IsIdCharacter);
    }
  }
  if (!object_id.empty()) {
    Note(object_id, Place::kReference, true);
  }
  return std::move(splicer).Finish();
}

std::optional<std::string> References::NoteMember(const roles::Name& name, std::string_view value, bool form) {
  const bool own_id = name == "id" && in_reference_;
  if (name == "type") {
    runs_code_ = runs_code_ || RunsCode(value);
    in_reference_ = value == "item_reference";
    if (in_reference_ && !previous_id_.empty()) {
      Note(previous_id_, Place::kItem, false);
    }
  } else {
    in_reference_ = false;
  }
  previous_id_ = name == "id" && !LooksSealed(value) ? value : std::string_view();
  if ((name.Is(roles::kContainer) || own_id) && containers_.size() < kContainersMax) {
    containers_.emplace(value);
  }
  if (name.Is(roles::kFileUri) && name.Is(roles::kFileReference) && !registry_.Find(value).empty()) {
    return Note(value, Place::kReference, /*opens=*/false);
  }
  if (value == "auto" && name.Is(roles::kContainer)) {
    return std::nullopt;
  }
  if (chosen_names_ && HoldsChosenName(name)) {
    ReadIfRecorded(value);
  }
  const bool is_reference = HoldsReference(name, value, in_thread_);
  const Place place = own_id ? Place::kItem : is_reference ? Place::kReference : Place::kAny;
  // Other members hold the client's own data, which must reach the provider unchanged. An uploaded file is changed only
  // where a batch needs it.
  const bool opens = LooksSealed(value) && name.Is(roles::kSealable) && (!form || name != "id" || own_id);
  return value.empty() ? std::nullopt : Note(value, place, opens);
}

// The values of a form's fields are lines of their own.
void References::NoteLines(std::string_view form) {
  constexpr std::string_view kBlankLine = "\r\n\r\n";
  for (size_t at = form.find(kBlankLine); at != std::string_view::npos; at = form.find(kBlankLine, at + 1)) {
    const std::string_view line = form.substr(at + kBlankLine.size(), kIdBytesMax);
    Note(line.substr(0, line.find('\r')), Place::kAny, false);
  }
}

std::optional<std::string> References::ReadBody(std::string_view body, bool form) {
  if (form) {
    NoteLines(body);
  }
  const auto has = [body](std::string_view purpose) { return body.find(purpose) != std::string_view::npos; };
  const bool plain_file = form && !has("\r\n\r\nbatch\r\n") && !has("\r\n\r\nbatch-api\r\n");
  return ReadStrings(body, form, plain_file);
}

std::optional<std::string> References::ReadStrings(std::string_view body, bool form, bool plain_file) {
  bool has_items = false;
  Splicer splicer(body);
  StringScanner scanner(body);
  roles::Name name;
  std::string name_room;
  std::string room;
  for (std::string_view content; scanner.Next(content, form);) {
    const bool fits = content.size() <= kEscapedBytesMax;
    if (scanner.at_name()) {
      const std::string_view next = fits ? Unescaped(content, name_room) : std::string_view();
      in_reference_ = next == "id" && (in_reference_ || name.Is(roles::kIdHolder));
      in_thread_ = IsInThread(next, in_thread_);
      previous_id_.resize(next == "type" && scanner.follows_comma() ? previous_id_.size() : 0);
      name = roles::Name(next);
      has_items = has_items || (name.Is(roles::kItemList) && scanner.at_array());
      if (name.Is(roles::kFreeForm)) {
        scanner.MarkFreeForm(form);
      }
    } else if (fits && (plain_file || scanner.free_form())) {
      Note(Unescaped(content, room), Place::kAny, false);
    } else if (const auto id = fits ? NoteMember(name, Unescaped(content, room), form) : std::nullopt) {
      splicer.Replace(content, *id);
    }
  }
  if (has_items && !plain_file && tenant_.is_restricted) {
    NoteItems(body, form);
  }
  return std::move(splicer).Finish();
}

void References::NoteItems(std::string_view body, bool by_line) {
  std::string room;
  while (!body.empty()) {
    const std::string_view request = by_line ? body.substr(0, body.find('\n')) : body;
    body.remove_prefix(std::min(request.size() + 1, body.size()));
    for (const std::string_view escaped : FindItemReferences(request)) {
      if (const std::string_view id = Unescaped(escaped, room); !LooksSealed(id)) {
        Note(id, Place::kItem, false);
      }
    }
  }
}

void References::ReadModelsOfFiles() {
  for (const std::string& id : std::vector(recorded_.begin(), recorded_.end())) {
    const ObjectPtr& file = registry_.Find(id).front();
    if (!tenant_.MayUse(*file)) {
      continue;  // The error must not name the models of another team's file.
    }
    for (const ObjectModel& model : file->models) {
      ReadIfRecorded(model.name);
    }
  }
}

std::string_view References::Forbidden(const model::Provider& provider) const {
  if (provider.share_objects) {
    return {};
  }
  if (!foreign_.empty()) {
    return foreign_;
  }
  for (const std::string& id : recorded_) {
    if (!tenant_.MayUse(*registry_.Find(provider.name, id))) {
      return id;
    }
  }

  // All that is stored in a client's own account is that client's.
  if (!changed_unowned_.empty() && !provider.client_credential) {
    return changed_unowned_;
  }

  const bool denies_unowned = provider.deny_unowned_objects && !tenant_.KeepsUnowned();
  const bool at_google = provider.dialect == model::Dialect::kGemini || provider.dialect == model::Dialect::kVertex;
  for (const auto& [id, is_reference] : chosen_) {
    const ObjectPtr object = registry_.Find(provider.name, id);
    const bool applies = at_google || object->provider == provider.name;
    const bool foreign = applies && !tenant_.MayUse(*object);
    const bool unowned = !applies && is_reference;
    if (foreign || (unowned && denies_unowned)) {
      return id;
    }
  }

  if (!denies_unowned) {
    return {};
  }
  return unowned_.empty() && provider.Speaks(model::Dialect::kResponses) ? unowned_item_ : unowned_;
}

}  // namespace aurora::objects
