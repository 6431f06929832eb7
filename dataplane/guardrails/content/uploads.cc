#include "dataplane/guardrails/content/uploads.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/ascii.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/http/payload/completion.h"
#include "dataplane/http/payload/form_parts.h"
#include "shared/base/utf8.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kDisposition = "content-disposition";
constexpr std::string_view kTogetherBatch = "batch-api";  // the purpose of a batch at Together AI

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

bool BeginsResults(dialect::Json line) {
  return line["custom_id"] || IsBatchResult(line) || (line["key"].is_string() && line["error"].is_object());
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
      const size_t first = out.list.size();
      answer ? FindJsonFileTexts(root, out) : known ? FindTexts(root, false, out) : FindAllTexts(root, out);
      if (!answer && root["url"].text() == "/v1/embeddings") {
        out.MarkAsEmbedded(first);
      }
    } else {  // a more lenient parser may find files in it, and in a download a match may span such lines
      out.unreadable = out.unreadable || answer || line.find('{') != std::string_view::npos;
      out.list.push_back({.content = line, .plain = true});
    }
  }
}

// False: these are not the results of a batch.
bool FindResultTexts(std::string_view lines, Texts& out) {
  dialect::JsonTree json;
  lines = WithoutBlanks(lines);
  if (!json.Parse(lines.substr(0, lines.find('\n'))) || !BeginsResults(json.root())) {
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

// Servers differ in which parts they take for files. So a field must not be a PDF, and a prompt not media.
FileKind KindOfPart(const llm::FormPart& part) {
  if (part.file && part.name != "prompt") {
    return KindOfFile(part.type, part.content);
  }
  return part.content.find("%PDF-") == std::string_view::npos ? FileKind::kText : KindOfFile("text", part.content);
}

void AddFileNames(const llm::FormPart& part, Texts& out) {
  for (const std::string_view name : {part.file_name, part.encoded_file_name}) {
    if (!name.empty() && out.HasRoom()) {
      const bool is_quoted = *std::prev(name.data()) == '"';
      out.labels.push_back({.text = {.content = name, .plain = true}, .is_word = !is_quoted, .is_file_name = true});
    }
  }
}

void FindPartTexts(const llm::FormPart& part, bool batch, Texts& out) {
  const std::string_view content = part.content;
  const FileKind kind = KindOfPart(part);
  out.unreadable = out.unreadable || part.ambiguous || UsesUncheckedFile(part.name.substr(0, part.name.find('['))) ||
                   (kind != FileKind::kText ? HoldsPart(content) : content.find('\0') != std::string_view::npos);
  AddFileNames(part, out);
  if (kind == FileKind::kUnreadable) {
    out.binaries.push_back(content);
  } else if (kind == FileKind::kText && !part.file && IsLabelField(part.name) && out.HasRoom()) {
    out.labels.push_back({.text = {.content = content, .plain = true}});
  } else if (kind == FileKind::kText && batch && part.file && part.name == "file") {
    out.batch = true;
    FindBatchTexts(content, false, out);
  } else if (kind == FileKind::kText && !content.empty() && out.HasRoom()) {
    out.list.push_back({.content = content, .plain = true});
  }
}

}  // namespace

// A model reads all of a file with another purpose, also what would be a setting in a batch.
bool FindFormTexts(std::string_view body, Texts& out) {
  bool batch = false;
  bool other = false;
  const auto read_purpose = [&](const llm::FormPart& part) {
    const bool plainly_batch =
        part.name == "purpose" && !part.file && (part.content == "batch" || part.content == kTogetherBatch);
    (plainly_batch ? batch : other) |= http::EqualsIgnoreCase(part.name, "purpose");
  };
  if (llm::ForEachFormPart(body, read_purpose) != llm::FormEnd::kClean) {
    return false;
  }

  size_t files = 0;
  llm::ForEachFormPart(body, [&](const llm::FormPart& part) {
    files += part.file || http::EqualsIgnoreCase(part.name, "file") ? 1U : 0U;
    FindPartTexts(part, batch && !other, out);
  });
  out.batch = out.batch && files == 1;  // Of several files, the provider may store one that was not read as a batch.
  return true;
}

bool HasTokenList(std::string_view text) {
  for (const std::string_view name : {"logprobs", "logprobsResult", "logprobs_result", "token_ids"}) {
    for (size_t at = text.find(name); at != std::string_view::npos; at = text.find(name, at + 1)) {
      std::string_view rest = text.substr(at + name.size());
      rest.remove_prefix(std::min(rest.find_first_not_of('\\'), rest.size()));  // JSON inside a string
      const auto take_one_of = [&rest](std::string_view marks) {
        rest = WithoutBlanks(rest);
        const bool found = !rest.empty() && marks.find(rest.front()) != std::string_view::npos;
        rest.remove_prefix(found ? 1 : 0);
        return found;
      };
      const bool setting = name == "token_ids" &&
                           (text.substr(0, at).ends_with("\"stop_") || text.substr(0, at).ends_with("\"allowed_"));
      if (!setting && take_one_of("\"") && take_one_of(":") && take_one_of("[{") && !take_one_of("]}")) {
        return true;
      }
    }
  }
  return false;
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
  if (!FindResultTexts(body, out)) {
    FindPlainFileTexts(body, out);
  }
}

void FindPlainFileTexts(std::string_view body, Texts& out) {
  // A model's tool can write any byte into a text, so valid UTF-8 never counts as media.
  const FileKind kind = IsUtf8Text(body) ? FileKind::kText : KindOfFile("", body);
  if (kind == FileKind::kUnreadable) {
    out.binaries.push_back(body);
  } else if (kind == FileKind::kText || (kind == FileKind::kMedia && IsUtf8(body))) {
    out.list.push_back({.content = body, .plain = true});
  }
}

bool MayBeList(std::string_view body) {
  body.remove_prefix(std::min(body.find_first_not_of(" \t\r\n"), body.size()));
  const bool tag = body.size() > 1 && absl::ascii_isalpha(static_cast<uint8_t>(body[1]));
  return body.starts_with('[') && (!tag || body.find('{') != std::string_view::npos);
}

bool FindDownloadTexts(std::string_view body, Texts& out) {
  // Other JSON lines and events may be a stream, whose texts are spread over them.
  constexpr std::string_view kStreamMarks[] = {"{", ":", "data:", "event:", "id:"};
  if (FindResultTexts(body, out)) {
    return true;
  }
  // A client skips byte order marks, and lines before the first event that it does not understand.
  const std::string_view front = WithoutBlanks(body);
  const auto has = [body](std::string_view part) { return body.find(part) != std::string_view::npos; };
  if (KindOfFile("", body) != FileKind::kText || has("data: {") || has("data:{") || MayBeList(front) ||
      std::any_of(std::begin(kStreamMarks), std::end(kStreamMarks),
                  [front](std::string_view mark) { return front.starts_with(mark); })) {
    return false;
  }
  out.list.push_back({.content = body, .plain = true});
  return true;
}

}  // namespace aurora::guard
