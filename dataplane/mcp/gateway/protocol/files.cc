#include "dataplane/mcp/gateway/protocol/files.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/http/payload/json_members.h"
#include "shared/http/message.h"

namespace aurora::mcp {
namespace {

constexpr std::string_view kFileList = "files";

struct File {
  Json value;       // a string
  Json media_type;  // null: unknown
  bool url = false;
  bool free = false;
};

// Some clients ignore the case of names.
bool IsNamed(Json member, std::string_view name) {
  const bool escaped = member.name().find('\\') != std::string_view::npos;
  return escaped ? http::EqualsIgnoreCase(NameOf(member), name) : http::EqualsIgnoreCase(member.name(), name);
}

// Up to its first comma, without escapes.
std::string FirstField(Json value) {
  std::string text;
  dialect::AppendUnescaped(text, value.text().substr(0, value.text().find(',')));
  text.resize(std::min(text.find(','), text.size()));
  return text;
}

// Tools also use these member names for addresses and names of files, which are texts like any other.
bool IsListed(const File& file) {
  constexpr size_t kLongerThanNames = 256;
  if (!file.free || file.url || guard::MayDecodeToText(file.value.text())) {
    return true;
  }
  std::string_view base64 = file.value.text();
  const bool is_long = base64.size() > kLongerThanNames;
  if (is_long) {  // its beginning decides, cut outside of any escape
    base64 = base64.substr(0, std::min(base64.find('\\'), kLongerThanNames));
  }
  std::string bytes;
  if (!guard::AppendFromBase64(bytes, base64)) {
    return false;
  }
  const bool is_clearly_file = is_long || file.media_type || base64.ends_with('=');
  // Guardrails would encode a name such as "my-file" again.
  const bool is_name = guard::IsAmbiguousBase64(base64) && !guard::MayDecodeToText(guard::ToBase64(bytes));
  return is_clearly_file || (!is_name && guard::KindOfFile("", bytes) != guard::FileKind::kUnreadable);
}

// What an object says about its members.
struct FileHolder {
  explicit FileHolder(Json object) {
    int media_types = 0;
    for (const Json member : object) {
      has_uri = has_uri || IsNamed(member, "uri");
      is_media =
          is_media || (IsNamed(member, "type") && (FirstField(member) == "image" || FirstField(member) == "audio"));
      if (IsNamed(member, "mimeType")) {  // of two, parsers take different ones
        media_type = ++media_types == 1 && member.is_string() ? member : Json();
      }
    }
  }

  Json media_type;
  bool has_uri = false;
  bool is_media = false;
};

// In the order of the text.
void FindFiles(Json value, bool free, std::vector<File>& files) {
  const FileHolder holder(value.is_object() ? value : Json());
  for (const Json member : value) {
    if (!member.is_string()) {
      FindFiles(member, free || member.name() == "_meta", files);
    } else if ((free || IsNamed(member, "src") || (holder.has_uri && IsNamed(member, "uri"))) &&
               guard::MayBeBase64Url(member.text())) {
      files.push_back({.value = member, .media_type = {}, .url = true, .free = true});
    } else if ((holder.has_uri && IsNamed(member, "blob")) || (free && holder.is_media && IsNamed(member, "data"))) {
      files.push_back({.value = member, .media_type = holder.media_type, .free = free});
    }
  }
}

std::vector<File> FilesOf(Json document, std::string_view free) {
  std::vector<File> files;
  for (const Json member : document) {
    if (member.name() != kFileList) {
      FindFiles(member, member.name() == free, files);
    }
  }
  return files;
}

// Appends what is left of `rest` up to the value, and then `replacement` for the value.
void ReplaceValue(Json value, std::string_view replacement, std::string_view& rest, std::string& out) {
  const auto before = static_cast<size_t>(value.raw().data() - rest.data());
  out.append(rest.substr(0, before)).append(replacement);
  rest.remove_prefix(before + value.raw().size());
}

// The string of a file, without escapes.
struct FileParts {
  FileParts(Json value, bool url) {
    dialect::AppendUnescaped(payload, value.text());
    const size_t comma = url ? payload.find(',') : std::string::npos;
    header = payload.substr(0, comma == std::string::npos ? 0 : comma + 1);
    payload.erase(0, header.size());
  }

  std::string header;  // of a data URL, with its comma
  std::string payload;
};

// Guardrails have read a free file twice: as a text in its `place`, and decoded in the list. Neither change may undo
// the other. Returns a JSON string.
std::string MergeReadings(const File& original, const File& place, Json listed) {
  FileParts merged(place.value, place.url);
  const std::string before = FileParts(original.value, original.url).payload;
  const bool only_placeholder = merged.payload.starts_with('[') &&
                                merged.payload.find(']') == merged.payload.size() - 1 &&
                                before.find_first_of("[]") == std::string::npos;
  if (merged.payload == before) {
    merged.payload = FileParts(listed, original.url).payload;
  } else if (IsListed(place) || (IsListed(original) && !only_placeholder)) {
    // Decoders skip a placeholder, and would find bytes that were not redacted, or not even read.
    merged.payload.clear();
  }
  std::string json;
  llm::AppendJsonString(json, merged.header + merged.payload);
  return json;
}

// The media type and the payload of each file that is not empty.
std::set<std::pair<std::string, std::string>> ListedFiles(std::string_view document) {
  const std::string_view list = llm::FindMember(document, kFileList);
  std::set<std::pair<std::string, std::string>> files;
  dialect::JsonTree tree;
  if (!tree.Parse(list.empty() ? "[]" : list)) {
    return {{"", std::string(list)}};
  }
  for (const Json file : tree.root()) {
    FileParts parts = file["url"] ? FileParts(file["url"], true) : FileParts(file["data"], false);
    dialect::AppendUnescaped(parts.header, file["mimeType"].text());
    if (!parts.payload.empty()) {
      files.emplace(parts.header.substr(0, parts.header.find(';')), std::move(parts.payload));
    }
  }
  return files;
}

}  // namespace

bool HasFiles(Json value) {
  std::vector<File> files;
  FindFiles(value, true, files);
  return !files.empty();
}

std::string ListFiles(std::string document, std::string_view free) {
  dialect::JsonTree tree;
  std::vector<File> files = tree.Parse(document) ? FilesOf(tree.root(), free) : std::vector<File>();
  std::erase_if(files, [](const File& file) { return !IsListed(file); });
  if (files.empty()) {
    return document;
  }
  std::string out;
  std::string_view rest = document;
  for (const File& file : files) {
    if (!file.free) {
      ReplaceValue(file.value, R"("")", rest, out);
    }
  }
  out += rest.substr(0, rest.rfind('}'));
  dialect::JsonWriter writer(out);
  writer.Array(kFileList);
  for (const File& file : files) {
    writer.Object().Text("type", "base64");
    if (file.media_type) {
      writer.Raw("mimeType", file.media_type.raw());
    }
    writer.Raw(file.url ? "url" : "data", file.value.raw()).EndObject();
  }
  writer.EndArray().EndObject();
  return out;
}

std::string RestoreFiles(std::string_view document, std::string_view checked, std::string_view free) {
  dialect::JsonTree before;
  dialect::JsonTree after;
  if (!before.Parse(document) || !after.Parse(checked)) {
    return "";
  }
  const std::vector<File> originals = FilesOf(before.root(), free);
  const std::vector<File> places = FilesOf(after.root(), free);
  std::vector<Json> listed;
  for (const Json file : after.root()[kFileList]) {
    listed.push_back(file["url"] ? file["url"] : file["data"]);
  }
  if (places.size() != originals.size() || std::ssize(listed) != std::ranges::count_if(originals, IsListed)) {
    return "";
  }
  std::string out;
  auto next = listed.begin();
  for (size_t i = 0; i < places.size(); ++i) {
    const Json file = IsListed(originals[i]) ? *next++ : originals[i].value;
    if (!places[i].free) {
      ReplaceValue(places[i].value, file.raw(), checked, out);
    } else if (file.raw() != originals[i].value.raw() || file.raw() != places[i].value.raw()) {
      ReplaceValue(places[i].value, MergeReadings(originals[i], places[i], file), checked, out);
    }
  }
  return out.append(checked);
}

bool ListsNoNewFile(std::string_view checked, std::string_view document) {
  return std::ranges::includes(ListedFiles(checked), ListedFiles(document));
}

}  // namespace aurora::mcp
