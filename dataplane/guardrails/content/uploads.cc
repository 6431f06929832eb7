#include "dataplane/guardrails/content/uploads.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/http/payload/completion.h"
#include "shared/base/status.h"
#include "shared/base/utf8.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kDisposition = "content-disposition";

// Whether a line of a form's part says that the part is a file: its Content-Disposition has the parameter "filename" or
// "filename*". The same word in quotes or in another line says nothing.
bool NamesFile(std::string_view line) {
  bool quoted = false;
  for (size_t at = 0; at < line.size(); ++at) {
    if (line[at] == '\\') {
      ++at;
    } else if (line[at] == '"') {
      quoted = !quoted;
    } else if (line[at] == ';' && !quoted) {
      const std::string_view parameter = line.substr(std::min(line.find_first_not_of(' ', at + 1), line.size()));
      if (http::StartsWithIgnoreCase(parameter, "filename=") || http::StartsWithIgnoreCase(parameter, "filename*=")) {
        return !parameter.substr(parameter.find('=')).starts_with("=\"\"") && !parameter.ends_with('=');
      }
    }
  }
  return false;
}

// At any other line, a lenient parser begins the part's content.
bool IsHeaderLine(std::string_view line) {
  const std::string_view name = line.substr(0, line.find(':'));
  return !name.empty() && name != line && line.find_first_of("\r\n") == std::string_view::npos &&
         std::ranges::all_of(name, [](char c) { return c == '-' || absl::ascii_isalnum(static_cast<uint8_t>(c)); });
}

struct PartHeaders {
  bool file = false;
  bool purpose = false;
  bool ambiguous = false;  // parsers read other fields or other bytes
  std::string_view type;
};

// `lines`: those of a form's part before its content.
PartHeaders ReadPartHeaders(std::string_view lines) {
  constexpr std::string_view kType = "content-type:";
  PartHeaders out;
  bool disposed = false;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find("\r\n"));
    lines.remove_prefix(std::min(line.size() + 2, lines.size()));
    out.ambiguous = out.ambiguous || !(line.empty() || IsHeaderLine(line));
    if (http::StartsWithIgnoreCase(line, kDisposition)) {
      out.ambiguous = std::exchange(disposed, true) || out.ambiguous;
      out.file = NamesFile(line);
      out.purpose = line.find("purpose") != std::string_view::npos && !out.file;
    } else if (http::StartsWithIgnoreCase(line, "content-transfer-encoding")) {
      out.ambiguous = out.ambiguous ||
                      !(absl::EndsWithIgnoreCase(Absl(line), "binary") || absl::EndsWithIgnoreCase(Absl(line), "bit"));
    }
    if (http::StartsWithIgnoreCase(line, kType)) {
      out.type = line.substr(std::min(line.find_first_not_of(" \t", kType.size()), line.size()));
    }
  }
  return out;
}

// Skips byte order marks and white space.
std::string_view WithoutBlanks(std::string_view text) {
  while (text.starts_with(llm::kByteOrderMark) ||
         (!text.empty() && absl::ascii_isspace(static_cast<uint8_t>(text[0])))) {
    text.remove_prefix(text.starts_with(llm::kByteOrderMark) ? llm::kByteOrderMark.size() : 1);
  }
  return text;
}

// Such a line may be a request in a form that is not known here, with files in it.
bool HasNestedValues(dialect::Json line) {
  bool nested = false;
  for (const dialect::Json member : line) {
    nested = nested || member.is_object() || member.is_array();
  }
  return nested;
}

bool IsBatchResult(dialect::Json line) {
  return (line["custom_id"].is_string() || line["key"].is_string()) &&
         (line["response"].is_object() || line["result"].is_object());
}

// Each line of a batch is a request or its result.
void FindBatchTexts(std::string_view lines, bool answer, Texts& out) {
  dialect::JsonTree json;
  for (lines = WithoutBlanks(lines); !lines.empty() && out.HasRoom(); lines = WithoutBlanks(lines)) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(line.size());
    if (json.Parse(line) && json.root().is_object()) {
      const dialect::Json root = json.root();
      const bool known = root["body"].is_object() || root["params"].is_object() || root["request"].is_object();
      out.unreadable = out.unreadable || NeedsRespelling(root) || (!known && !answer && HasNestedValues(root));
      answer ? FindJsonFileTexts(root, out) : known ? FindTexts(root, false, out) : FindAllTexts(root, out);
    } else {  // a more lenient parser may find a request with files in it
      out.unreadable = out.unreadable || (!answer && line.find('{') != std::string_view::npos);
      out.list.push_back({.content = line, .plain = true});
    }
  }
}

// False: these are not the results of a batch.
bool FindResultTexts(std::string_view lines, Texts& out) {
  dialect::JsonTree json;
  lines = WithoutBlanks(lines);
  if (!json.Parse(lines.substr(0, lines.find('\n'))) || !(json.root()["custom_id"] || IsBatchResult(json.root()))) {
    return false;
  }
  FindBatchTexts(lines, true, out);
  return true;
}

// The provider takes the boundary from a header, so it may find parts where this reader finds a picture.
bool HoldsPart(std::string_view content) {
  for (const char end : {'\r', '\n'}) {
    for (size_t at = content.find(end); at != std::string_view::npos; at = content.find(end, at + 1)) {
      if (http::StartsWithIgnoreCase(content.substr(at + 1), kDisposition)) {
        return true;
      }
    }
  }
  return false;
}

void FindPartTexts(const PartHeaders& headers, std::string_view content, bool batch, Texts& out) {
  const FileKind kind = headers.file ? KindOfFile(headers.type, content) : FileKind::kText;
  out.unreadable = out.unreadable || headers.ambiguous || kind == FileKind::kUnreadable ||
                   (kind == FileKind::kMedia ? HoldsPart(content) : content.find('\0') != std::string_view::npos);
  if (kind == FileKind::kText && batch && headers.file) {
    FindBatchTexts(content, false, out);
  } else if (kind == FileKind::kText && !content.empty()) {
    out.list.push_back({.content = content, .plain = true});
  }
}

// False: the body is no form, or has more than its parts.
bool ForEachPart(std::string_view body, absl::FunctionRef<void(const PartHeaders&, std::string_view content)> take) {
  constexpr std::string_view kHeadEnd = "\r\n\r\n";
  const std::string_view delimiter = body.substr(0, body.find("\r\n"));
  if (!delimiter.starts_with("--") || delimiter.size() == body.size()) {
    return false;
  }
  const std::string next = "\r\n" + std::string(delimiter);
  size_t at = delimiter.size();
  while (body.substr(at, 2) == "\r\n") {
    const size_t head_end = body.find(kHeadEnd, at);
    const size_t end = head_end == std::string_view::npos ? head_end : body.find(next, head_end + 2);
    if (end == std::string_view::npos) {
      return false;
    }
    const size_t begin = std::min(head_end + kHeadEnd.size(), end);
    take(ReadPartHeaders(body.substr(at, head_end - at)), body.substr(begin, end - begin));
    at = end + next.size();
  }
  return body.find_first_not_of("- \t\r\n", at) == std::string_view::npos;
}

}  // namespace

// A model reads all of a file with another purpose, also what would be a setting in a batch.
bool FindFormTexts(std::string_view body, Texts& out) {
  bool batch = false;
  bool other = false;
  const auto read_purpose = [&](const PartHeaders& headers, std::string_view content) {
    (content.starts_with("batch") ? batch : other) |= headers.purpose;
  };
  return ForEachPart(body, read_purpose) &&
         ForEachPart(body, [&](const PartHeaders& headers, std::string_view content) {
           FindPartTexts(headers, content, batch && !other, out);
         });
}

void FindJsonFileTexts(dialect::Json root, Texts& out) {
  if (IsBatchResult(root)) {
    FindTexts(root, true, out);
    FindRepeatedTexts(root, out);
  } else {
    FindAllTexts(root, out);
  }
}

void FindFileTexts(std::string_view body, Texts& out) {
  if (FindResultTexts(body, out)) {
    return;
  }
  // A model's tool can write any byte into a text, so valid UTF-8 never counts as media.
  const FileKind kind = IsUtf8Text(body) ? FileKind::kText : KindOfFile("", body);
  out.unreadable = out.unreadable || kind == FileKind::kUnreadable;
  if (kind == FileKind::kText || (kind == FileKind::kMedia && ValidUtf8(body) == body)) {
    out.list.push_back({.content = body, .plain = true});
  }
}

bool FindDownloadTexts(std::string_view body, Texts& out) {
  // Other JSON lines and events may be a stream, whose texts are spread over them.
  constexpr std::string_view kStreamMarks[] = {"{", "[", ":", "data:", "event:", "id:"};
  if (FindResultTexts(body, out)) {
    return true;
  }
  // A client skips byte order marks, and lines before the first event that it does not understand.
  const std::string_view front = WithoutBlanks(body);
  const auto has = [body](std::string_view part) { return body.find(part) != std::string_view::npos; };
  if (KindOfFile("", body) != FileKind::kText || has("data: {") || has("data:{") ||
      std::any_of(std::begin(kStreamMarks), std::end(kStreamMarks),
                  [front](std::string_view mark) { return front.starts_with(mark); })) {
    return false;
  }
  out.list.push_back({.content = body, .plain = true});
  return true;
}

}  // namespace aurora::guard
