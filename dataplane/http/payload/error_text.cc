#include "dataplane/http/payload/error_text.h"

#include <algorithm>

namespace aurora::llm {
namespace {

constexpr size_t kErrorNameMax = 57;
constexpr size_t kErrorReadMax = 8192;

// The last word of a text that was cut may be half of a secret, which no comparison would find.
std::string_view WholeWords(std::string_view cut) {
  const size_t space = cut.rfind(' ');
  return cut.substr(0, space == std::string_view::npos ? 0 : space);
}

// The first string that is the value of `member`, with its escapes.
std::string_view StringOf(std::string_view member, std::string_view body) {
  size_t at = body.find(member);
  at = at == std::string_view::npos ? at : body.find_first_not_of(" \t\r\n:", at + member.size());
  if (at == std::string_view::npos || body[at] != '"') {
    return {};
  }
  const std::string_view text = body.substr(at + 1);
  for (size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2U : 1U) {
    if (text[i] == '"') {
      return text.substr(0, i);
    }
  }
  return WholeWords(text);
}

std::string NamesOfError(std::string_view error) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:#-";
  std::string out;
  for (const std::string_view member : {R"("code")", R"("status")", R"("type")", R"("__type")"}) {
    const std::string_view name = StringOf(member, error);
    if (name.size() <= kErrorNameMax && name.find_first_not_of(kAllowed) == std::string_view::npos &&
        out.find(name) == std::string::npos) {
      out += out.empty() ? "" : ", ";
      out += name;
    }
  }
  return out;
}

std::string_view SentenceOfError(std::string_view error) {
  for (const std::string_view member : {R"("message")", R"("Message")", R"("error")", R"("detail")", R"("msg")"}) {
    if (const std::string_view sentence = StringOf(member, error); !sentence.empty()) {
      return sentence;
    }
  }
  // A proxy in front of the provider answers with a page, or with a line of text.
  constexpr std::string_view kTitle = "<title>";
  if (const size_t title = error.find(kTitle); title != std::string_view::npos) {
    error.remove_prefix(title + kTitle.size());
    return error.substr(0, error.find('<'));
  }
  const bool plain = std::all_of(error.begin(), error.end(), [](char c) {
    return c == '\r' || c == '\n' || (c >= ' ' && c <= '~' && c != '"' && c != '{' && c != '<');
  });
  return plain ? error : std::string_view();
}

}  // namespace

std::string ErrorText(std::string_view body, const Sent& sent) {
  // An error of Anthropic's is {"type":"error","error":{"type":...}}.
  const size_t inner = body.find(R"("error":)");
  const std::string_view error = body.substr(inner == std::string_view::npos ? 0 : inner, kErrorReadMax);
  const std::string names = NamesOfError(error);
  const std::string sentence = WithoutEchoes(SentenceOfError(error), sent);
  return names + (names.empty() || sentence.empty() ? "" : ": ") + sentence;
}

}  // namespace aurora::llm
