#include "dataplane/translate/file_fetch/fetch.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/text.h"
#include "shared/crypto/encoding.h"
#include "shared/http/url.h"

namespace aurora::files {
namespace {

using dialect::File;

constexpr std::string_view kPictures[] = {"image/jpeg", "image/png", "image/gif", "image/webp"};

// The part before the path.
std::string_view OriginOf(std::string_view address) {
  const size_t begin = address.find("://");
  return begin == std::string_view::npos ? address : address.substr(0, address.find_first_of("/?#", begin + 3));
}

// Path and query as a request line takes them. Clients often leave blanks and letters beyond ASCII as they are.
std::string TargetOf(std::string_view address) {
  address = address.substr(0, address.find('#'));
  std::string target;
  for (const char& c : address.substr(OriginOf(address).size())) {
    if (target.empty() && c != '/') {
      target = "/";
    }
    if (c > ' ' && c < '\x7f') {
      target += c;
    } else {
      http::PercentEncode(std::string_view(&c, 1), [&target](std::string_view part) { target += part; });
    }
  }
  return target.empty() ? "/" : target;
}

// What a Location header names, seen from the address that was asked.
std::string Resolved(std::string_view location, std::string_view address) {
  const std::string_view origin = OriginOf(address);
  if (location.substr(0, location.find_first_of("/?#")).ends_with(':')) {  // it has a scheme
    return std::string(location);
  }
  if (location.starts_with("//")) {
    return std::string(address.substr(0, address.find("//"))) + std::string(location);
  }
  if (location.starts_with('/')) {
    return std::string(origin) + std::string(location);
  }
  const std::string_view path = address.substr(0, address.find_first_of("?#"));
  const size_t slash = path.rfind('/');
  const std::string_view folder = slash < origin.size() ? origin : path.substr(0, slash);
  return std::string(folder) + "/" + std::string(location);
}

// "Image/PNG; x=y" is "image/png".
std::string MediaTypeIn(std::string_view content_type) {
  std::string type(content_type.substr(0, content_type.find_first_of("; ,")));
  for (char& c : type) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  return type;
}

std::string MegabytesOf(uint64_t bytes) {
  return std::to_string(bytes >> 20) + " MiB";
}

// The query may hold a signature that opens the file.
std::string Problem(const File& file, std::string_view cause) {
  constexpr size_t kShownMax = 200;
  std::string address;
  dialect::AppendUnescaped(address, file.address);
  address = address.substr(0, std::min(address.find_first_of("?#"), kShownMax));
  return "The file at " + address + " cannot be used: " + std::string(cause) + ".";
}

}  // namespace

Fetch::Fetch(dialect::Files& files, const Rules& rules) : files_(files), rules_(rules) {
  for (size_t i = 0; i < files.size(); ++i) {
    if (files[i].open()) {
      Task& task = tasks_.emplace_back();
      task.file = i;
      dialect::AppendUnescaped(task.address, files[i].address);
      waiting_.push_back(tasks_.size() - 1);
    } else {
      bytes_ += files[i].data.size();
    }
  }
  std::reverse(waiting_.begin(), waiting_.end());
}

// Writes the next request for the file. False: its address is malformed.
bool Fetch::PrepareCall(Task& task) {
  const absl::StatusOr<http::Url> url = http::ParseBaseUrl(OriginOf(task.address));
  if (!url.ok()) {
    files_[task.file].problem = Problem(files_[task.file], "the URL is not http or https");
    return false;
  }
  task.server = model::Provider();
  task.server.name = "files";
  task.server.slot = model::kFileSlot;
  task.server.public_only = rules_.public_only;
  task.server.tls = url->tls;
  task.server.host = url->host;
  task.server.port = url->port;
  task.server.authority = url->authority;
  task.request = "GET " + TargetOf(task.address) + " HTTP/1.1\r\nHost: " + url->authority +
                 "\r\nUser-Agent: Aurora\r\nAccept: */*\r\nAccept-Encoding: identity\r\nConnection: close\r\n\r\n";
  return true;
}

bool Fetch::Next(steps::Call& call) {
  while (!waiting_.empty()) {
    const size_t id = waiting_.back();
    waiting_.pop_back();
    Task& task = tasks_[id];
    if (PrepareCall(task)) {
      call = {.server = &task.server,
              .request = task.request,
              .answer_bytes_max = static_cast<size_t>(std::min<uint64_t>(kFileBytesMax, rules_.bytes_max)),
              .id = id,
              .fresh = true};
      return true;
    }
  }
  return false;
}

void Fetch::Redirect(size_t id, std::string_view location) {
  Task& task = tasks_[id];
  if (++task.redirects > kRedirectsMax || location.empty()) {
    files_[task.file].problem = Problem(files_[task.file], "too many redirects");
    return;
  }
  task.address = Resolved(location, task.address);
  waiting_.push_back(id);
}

void Fetch::Keep(File& file, std::string_view type, std::string_view body) {
  file.data = crypto::Base64Encode(body);
  file.media_type = dialect::MediaTypeOf(file.data, type);
  bytes_ += file.data.size();
  const bool picture = std::find(std::begin(kPictures), std::end(kPictures), file.media_type) != std::end(kPictures);
  const bool text = file.media_type.starts_with("text/");
  const bool document =
      text || (file.media_type.starts_with("application/") && file.media_type != "application/octet-stream");
  const std::string shown = file.media_type.empty() ? "without a type" : "of type " + file.media_type.substr(0, 64);
  if (file.data.empty()) {
    file.problem = Problem(file, "it is empty");
  } else if (file.image && !picture) {
    file.problem = Problem(file, "it is not a JPEG, PNG, GIF or WebP image, but " + shown);
  } else if (!file.image && !document) {
    file.problem = Problem(file, "it is not a document, but " + shown);
  } else if (bytes_ > rules_.bytes_max) {
    file.problem = Problem(file, "the request would exceed the body size limit");
  }
}

bool Fetch::OnReply(size_t id, const Reply& reply) {
  const Task& task = tasks_[id];
  File& file = files_[task.file];
  if (reply.head == nullptr) {
    file.problem =
        Problem(file, reply.problem == kTooLong ? "it is larger than " + MegabytesOf(kFileBytesMax)
                                                : "its server cannot be reached: " + std::string(reply.problem));
    return false;
  }
  const http::Head& head = *reply.head;
  const std::string_view packing = head.Value(http::HeaderId::kContentEncoding);
  std::string type = MediaTypeIn(head.Value(http::HeaderId::kContentType));
  if (type.empty() || type == "application/octet-stream") {
    type = dialect::MediaTypeOfAddress(task.address, type);
  }
  switch (head.status) {
    case 200:
      if (packing.empty() || http::EqualsIgnoreCase(packing, "identity")) {
        Keep(file, type, reply.body);
      } else {
        file.problem = Problem(file, "unexpected Content-Encoding");
      }
      break;
    case 301:
    case 302:
    case 303:
    case 307:
    case 308:
      Redirect(id, head.Value(http::HeaderId::kLocation));
      break;
    default:
      file.problem = Problem(file, "its server returned " + std::to_string(head.status));
  }
  return file.problem.empty();
}

void Fetch::GiveUp() {
  if (std::any_of(tasks_.begin(), tasks_.end(),
                  [this](const Task& task) { return !files_[task.file].problem.empty(); })) {
    return;
  }
  for (const Task& task : tasks_) {
    if (File& file = files_[task.file]; file.open()) {
      file.problem = Problem(file, "the download timed out");
    }
  }
}

}  // namespace aurora::files
