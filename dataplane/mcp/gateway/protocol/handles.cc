#include "dataplane/mcp/gateway/protocol/handles.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "dataplane/http/payload/errors.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::mcp {
namespace {

constexpr size_t kSignatureBytes = 16;

// Python's SDK also reads task_id. Go ignores case, and takes the Kelvin sign and the long s for letters.
std::string FoldedName(Json member) {
  std::string name = NameOf(member);
  std::erase_if(name, [](char c) { return c == '_' || c == '-'; });
  absl::AsciiStrToLower(&name);
  if (name.find_first_of("\xe2\xc5") != std::string::npos) {
    absl::StrReplaceAll({{"\u212a", "k"}, {"\u017f", "s"}}, &name);
  }
  return name;
}

// It descends only into members of the protocol, never into arguments or content.
void CollectHandles(Json object, std::vector<Handle>& handles) {
  for (const Json member : object) {
    const std::string name = member ? FoldedName(member) : "";
    if (name == "taskids" && member.is_array() && (member.empty() || member.values() > 1)) {
      for (const Json id : member) {
        handles.push_back({HandleKind::kTask, id});
      }
    } else if (name == "taskid" || name == "taskids") {
      handles.push_back({HandleKind::kTask, member});
    } else if (name == "requeststate") {
      handles.push_back({HandleKind::kRequestState, member});
    } else if (name == "task" || name == "notifications") {
      CollectHandles(member, handles);
    } else if (name == "meta") {
      for (const Json entry : member) {
        CollectHandles(FoldedName(entry) == "io.modelcontextprotocol/relatedtask" ? entry : Json(), handles);
      }
    }
  }
}

}  // namespace

std::vector<Handle> HandlesOf(const Message& message) {
  std::vector<Handle> handles;
  CollectHandles(message.payload(), handles);
  std::erase_if(handles, [](const Handle& handle) { return handle.value.raw() == R"("")"; });
  return handles;
}

std::string WithHandles(const Message& message, std::span<const Handle> handles) {
  std::string_view rest = message.root().raw();
  std::string out;
  for (const Handle& handle : handles) {
    if (!handle.replacement.empty()) {
      const auto before = static_cast<size_t>(handle.value.raw().data() - rest.data());
      llm::AppendJsonString(out.append(rest.substr(0, before)), handle.replacement);
      rest.remove_prefix(before + handle.value.raw().size());
    }
  }
  return out.append(rest);
}

std::string ToolId::Write(std::string_view tool, Json id) {
  return std::string(kPrefix) + crypto::HexLower(tool) +
         (id.is_string() ? ":" + TextOf(id) : "=" + std::string(id.raw()));
}

std::optional<ToolId> ToolId::Read(std::string_view text) {
  const size_t end = text.find_first_of(":=", kPrefix.size());
  if (!text.starts_with(kPrefix) || end == std::string_view::npos) {
    return std::nullopt;
  }
  ToolId read{crypto::HexDecode(text.substr(kPrefix.size(), end - kPrefix.size())).value_or(""), ""};
  const std::string_view id = text.substr(end + 1);
  if (text[end] == ':') {
    llm::AppendJsonString(read.id, id);
  } else if (!id.empty() && id.find_first_not_of("0123456789+-.eE") == std::string_view::npos) {
    read.id = id;
  } else {
    return std::nullopt;
  }
  return read;
}

std::string HandleSigner::Signature(const crypto::Secret& key, HandleKind kind, std::string_view value) const {
  const crypto::Digest own = crypto::HmacSha256(key.Reveal(), "mcp handle\n" + owner_ + static_cast<char>(kind));
  const crypto::Digest mac = crypto::HmacSha256(std::string(own.begin(), own.end()), value);
  return "." + crypto::HexLower(std::string(mac.begin(), mac.begin() + kSignatureBytes));
}

std::string HandleSigner::Sign(HandleKind kind, std::string_view value) const {
  return std::string(value) + Signature(keys_.current, kind, value);
}

std::optional<std::string> HandleSigner::Verify(HandleKind kind, std::string_view handle) const {
  const std::string_view value = handle.substr(0, handle.rfind('.'));
  for (const crypto::Secret* key : {&keys_.current, &keys_.previous}) {
    if (!key->empty() && crypto::ConstantTimeEqual(handle.substr(value.size()), Signature(*key, kind, value))) {
      return std::string(value);
    }
  }
  return std::nullopt;
}

}  // namespace aurora::mcp
