#include "dataplane/mcp/gateway/directory/lister.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/json/json_writer.h"

namespace aurora::mcp {
namespace {

constexpr int64_t kTtlMsMax = 300'000;

// `cursor`: JSON; "": none.
std::string ListParams(bool modern, std::string_view cursor) {
  std::string params;
  dialect::JsonWriter writer(params);
  writer.Object();
  if (!cursor.empty()) {
    writer.Raw("cursor", cursor);
  }
  if (modern) {
    writer.Object("_meta").Text(kMetaVersion, kModernVersion).Raw(kMetaCapabilities, "{}");
    writer.Raw("io.modelcontextprotocol/clientInfo", kOwnInfo).EndObject();
  }
  writer.EndObject();
  return params;
}

}  // namespace

const Tool* Listing::Find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(tools, name, std::less<>(), &Tool::name);
  return found != tools.end() && found->name == name ? &*found : nullptr;
}

Lister::Lister(ServerPtr server, const Listing* known) : Handshake(std::move(server)), assumed_(known != nullptr) {
  if (known == nullptr) {
    Discover();
    return;
  }
  listing_.modern = known->modern;
  listing_.legacy = known->legacy;
  if (known->modern) {
    AskForPage("");
  } else {
    state_ = State::kHandshake;
    Begin();
  }
}

void Lister::Discover() {
  assumed_ = false;
  listing_ = {};
  state_ = State::kDiscovery;
  Send({.version = kModernVersion, .method = kDiscover}, RequestText("0", kDiscover, ListParams(true, "")));
}

void Lister::Continue(const Reply& reply) {
  ++replies_;
  if (reply.head == nullptr && state_ != State::kClose) {
    problem_ = ReadResponse(reply);
  } else if (state_ == State::kDiscovery) {
    OnDiscovered(reply);
  } else if (state_ == State::kList) {
    OnPage(reply);
  } else if (state_ == State::kHandshake && !ContinueHandshake(reply)) {
    OnHandshake();
  }
}

// A modern server does not say whether it also accepts legacy clients, so the handshake is tried in any case.
void Lister::OnDiscovered(const Reply& reply) {
  if (ReadResponse(reply).empty()) {
    for (const Json version : response().payload()["supportedVersions"]) {
      listing_.modern = listing_.modern || version.text() == kModernVersion;
    }
  }
  state_ = State::kHandshake;
  Begin();
}

void Lister::OnHandshake() {
  listing_.legacy = error().empty();
  if (listing_.modern || listing_.legacy) {
    AskForPage("");
  } else if (assumed_) {
    Discover();
  } else {
    End(error());
  }
}

void Lister::AskForPage(std::string_view cursor) {
  state_ = State::kList;
  listing_.version = listing_.modern ? std::string(kModernVersion) : session().version;
  const ServerHeaders headers = listing_.modern ? ServerHeaders{.version = kModernVersion, .method = kListTools}
                                                : ServerHeaders{.version = session().version, .session = session().id};
  Send(headers, RequestText(std::to_string(++pages_), kListTools, ListParams(listing_.modern, cursor)));
}

void Lister::OnPage(const Reply& reply) {
  std::string problem = ReadResponse(reply);
  const Json result = response().payload();
  if (!problem.empty() && assumed_ && listing_.modern) {
    Discover();  // it may have been replaced by another version
    return;
  }
  if (!problem.empty()) {
    const bool has_no_tools = result["code"].Int() == static_cast<int>(ErrorCode::kMethodNotFound);
    End(has_no_tools ? "" : std::move(problem));
    return;
  }
  bytes_ += reply.body.size();
  for (const Json definition : result["tools"]) {
    std::optional<Tool> tool = listing_.tools.size() > kToolsMax ? std::nullopt : ReadTool(definition);
    if (tool.has_value()) {
      listing_.tools.push_back(*std::move(tool));
    }
  }
  const Duration ttl = Duration::Millis(std::clamp<int64_t>(result["ttlMs"].Int().value_or(0), 0, kTtlMsMax));
  listing_.ttl = pages_ == 1 ? ttl : std::min(listing_.ttl, ttl);
  const Json cursor = result["nextCursor"];
  if (!result["tools"].is_array()) {
    End("sent no list of tools");
  } else if (listing_.tools.size() > kToolsMax || bytes_ > kListBytesMax ||
             (pages_ >= kPagesMax && !cursor.text().empty())) {
    End("lists more than 5000 tools, 200 pages or 16 MiB");
  } else if (cursor.text().empty()) {
    End("");
  } else {
    AskForPage(cursor.raw());
  }
}

void Lister::End(std::string problem) {
  problem_ = std::move(problem);
  state_ = State::kClose;
  if (!session().id.empty()) {
    Send({.http_method = http::Method::kDelete, .version = session().version, .session = session().id}, "");
  }
}

std::shared_ptr<const Listing> Lister::TakeListing() {
  if (!problem_.empty()) {
    return nullptr;
  }
  std::vector<Tool> all = std::exchange(listing_.tools, {});
  std::ranges::stable_sort(all, std::less<>(), &Tool::name);
  for (Tool& tool : all) {
    if (listing_.tools.empty() || listing_.tools.back().name != tool.name) {
      listing_.tools.push_back(std::move(tool));
    } else if (listing_.tools.back().sha256 != tool.sha256) {
      listing_.tools.back().sha256.clear();  // nobody knows which one a call would run
    }
  }
  return std::make_shared<const Listing>(std::move(listing_));
}

}  // namespace aurora::mcp
