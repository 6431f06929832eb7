#include "dataplane/guardrails/content/edits.h"

#include <algorithm>
#include <array>

#include "dataplane/base/json/json_unescape.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/content/reasoning.h"

namespace aurora::guard {
namespace {

// Goes through a string's content with its escapes, one character after the other.
struct Escaped {
  std::string_view content;
  size_t at = 0;     // in the content
  size_t plain = 0;  // in the text without escapes

  size_t CharacterSize() const { return content[at] == '\\' ? dialect::EscapeSize(content.substr(at)) : 1; }
  // Goes on while the character ends within the first `size` bytes of the text.
  void To(size_t size) {
    std::string character;
    while (at < content.size()) {
      if (content[at] != '\\' && plain < size) {
        const std::string_view rest = content.substr(at, size - plain);
        const size_t unescaped = std::min(rest.find('\\'), rest.size());
        at += unescaped;
        plain += unescaped;
        continue;
      }
      const size_t bytes = CharacterSize();
      character.clear();
      if (bytes > 2) {
        dialect::AppendUnescaped(character, content.substr(at, bytes));
      }
      const size_t unescaped = std::max<size_t>(character.size(), 1);
      if (plain + unescaped > size) {
        return;
      }
      at += bytes;
      plain += unescaped;
    }
  }
};

constexpr std::array<size_t, 4> kStrideBytes = {512, 64, 8, 1};  // that are compared at once

size_t CommonFront(std::string_view a, std::string_view b) {
  size_t size = 0;
  for (const size_t stride : kStrideBytes) {
    while (size + stride <= std::min(a.size(), b.size()) && a.substr(size, stride) == b.substr(size, stride)) {
      size += stride;
    }
  }
  return size;
}

// Requires: both have the same size.
size_t CommonBack(std::string_view a, std::string_view b) {
  size_t end = a.size();
  for (const size_t stride : kStrideBytes) {
    while (end >= stride && a.substr(end - stride, stride) == b.substr(end - stride, stride)) {
      end -= stride;
    }
  }
  return a.size() - end;
}

size_t Continued(std::string_view text, size_t at) {
  return at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0) == 0x80 ? 1 : 0;
}

}  // namespace

void Edits::Replace(const Text& text, std::string_view was, std::string_view now) {
  std::string escaped;
  if (text.plain) {
    Replace(text.content, std::string(now));
    return;
  }
  if (text.base64 || text.wrapped) {
    Replace(text.content, text.wrapped ? WithReasoning(text.content, now) : ToBase64(now));
    return;
  }
  if (text.number) {
    escaped += '"';
    dialect::AppendEscaped(escaped, now);
    escaped += '"';
    Replace(text.content, std::move(escaped));
    return;
  }
  if (!text.escaped) {
    dialect::AppendEscaped(escaped, now);
    Replace(text.content, std::move(escaped));
    return;
  }
  // Only what lies between the first and the last difference is written anew, because it loses its escapes.
  Escaped front{text.content};
  front.To(CommonFront(was, now));
  const size_t room = std::min(was.size(), now.size()) - front.plain;
  size_t back = CommonBack(was.substr(was.size() - room), now.substr(now.size() - room));
  while (back > 0 && Continued(was, was.size() - back) > 0) {
    --back;
  }
  Escaped rest = front;
  rest.To(was.size() - back);
  if (rest.plain < was.size() - back) {  // the rest begins within a character that one escape stands for
    rest.To(was.size());
  }
  back = was.size() - rest.plain;
  dialect::AppendEscaped(escaped, now.substr(front.plain, now.size() - back - front.plain));
  Replace(text.content.substr(front.at, rest.at - front.at), std::move(escaped));
}

void Edits::HideLogprobs(const Texts& texts) {
  for (const std::string_view logprobs : texts.logprobs) {
    const char first = logprobs.front();
    Replace(logprobs, first == '[' ? "[]" : first == '"' ? "\"\"" : first >= '0' && first <= '9' ? "0" : "null");
  }
}

}  // namespace aurora::guard
