#include "dataplane/http/payload/media.h"

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/text_find.h"
#include "dataplane/http/payload/token_estimate.h"
#include "shared/base/request_features.h"

namespace aurora::llm {
namespace {

// The name of the member whose value begins with `start`, which ends at `at`. It is empty inside a text, because the
// quotes are escaped there.
std::string_view MemberWithStart(std::string_view request, size_t at, std::string_view start) {
  return request.substr(0, at).ends_with(start) ? MemberOf(request, at - start.size()) : std::string_view();
}

bool BeginsMediaType(std::string_view request, size_t at) {
  const std::string_view member = MemberWithStart(request, at, "\"");
  const bool in_data_url = !MemberWithStart(request, at, "\"data:").empty();
  return in_data_url || member == "media_type" || member == "mime_type" || member == "mimeType";
}

// Converse has `"image": {"format": …`, whereas a tool's parameter of that name has a schema.
bool OpensConverseBlock(std::string_view rest) {
  const char* at = rest.data();
  const char* const end = at + rest.size();
  for (const char wanted : {'"', ':', '{'}) {
    if (at == end || *at != wanted) {
      return false;
    }
    at = SkipJsonSpace(at + 1, end);
  }
  const std::string_view first(at, end);
  return first.starts_with("\"format\"") || first.starts_with("\"source\"");
}

// The word is "image", "audio" or "video".
bool NamesMedium(std::string_view request, size_t at, std::string_view rest) {
  if (rest.starts_with('/') || rest.starts_with("\\/")) {
    return BeginsMediaType(request, at);
  }
  if (!rest.starts_with('"') && !rest.starts_with("_url\"")) {
    return false;
  }
  return MemberWithStart(request, at, "\"") == "type" || MemberWithStart(request, at, "\"input_") == "type" ||
         OpensConverseBlock(rest);
}

bool NamesPdf(std::string_view request, size_t at, std::string_view /*rest*/) {
  for (const std::string_view type : {"application/", "application\\/"}) {
    if (request.substr(0, at).ends_with(type)) {
      return BeginsMediaType(request, at - type.size());
    }
  }
  return MemberWithStart(request, at, "\"") == "format";
}

// counts(request, position of the word, text after the word)
template <class Counts>
bool HasMediaWord(std::string_view request, std::string_view word, Counts counts) {
  for (size_t at = scan::Find(request, word); at != scan::kNone; at = scan::Find(request, word, at + 1)) {
    if (counts(request, at, request.substr(at + word.size()))) {
      return true;
    }
  }
  return false;
}

}  // namespace

uint8_t MediaIn(std::string_view request) {
  const uint8_t image = HasMediaWord(request, "image", NamesMedium) ? kHasImage : 0;
  const uint8_t pdf = HasMediaWord(request, "pdf", NamesPdf) ? kHasPdf : 0;
  return image | pdf;
}

uint8_t RecordingsIn(std::string_view request) {
  const uint8_t audio = HasMediaWord(request, "audio", NamesMedium) ? kHasAudio : 0;
  const uint8_t video = HasMediaWord(request, "video", NamesMedium) ? kHasVideo : 0;
  return audio | video;
}

}  // namespace aurora::llm
