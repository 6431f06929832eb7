#include "shared/yaml/spaces.h"

#include <algorithm>
#include <utility>

namespace aurora::yaml {
namespace {

// The bytes of the space that `text` begins with; 0 = it begins with none.
size_t SpaceSize(std::string_view text) {
  if (text.starts_with(' ') || text.starts_with('\t')) {
    return 1;
  }
  if (text.starts_with("\xc2\xa0")) {
    return 2;
  }
  const bool typographic = text.size() >= 3 && text.starts_with("\xe2\x80") &&  // U+2000 to U+200A, U+202F
                           (static_cast<unsigned char>(text[2]) <= 0x8a || text[2] == '\xaf');
  return typographic || text.starts_with("\xe3\x80\x80") ? 3 : 0;
}

// Follows just enough of YAML to tell structure from values.
class SpaceWriter {
 public:
  // `line` has no line end.
  void Line(std::string_view line) {
    rest_ = line;
    if (BlockLine()) {
      return;
    }
    line_start_ = out_.size();
    in_value_ = false;
    between_ = between_ || flow_ == 0;
    if (quote_ != 0) {
      Spaces();  // the indentation of a continued line
    }
    while (!rest_.empty()) {
      quote_ != 0 ? Quoted() : Unquoted();
    }
  }

  std::string& out() { return out_; }

 private:
  void Copy(size_t size) {
    out_.append(rest_.substr(0, size));
    rest_.remove_prefix(std::min(size, rest_.size()));
  }

  // The bytes and the number of the spaces at the start of the rest.
  std::pair<size_t, size_t> Run() const {
    size_t bytes = 0;
    size_t count = 0;
    for (; SpaceSize(rest_.substr(bytes)) > 0; ++count) {
      bytes += SpaceSize(rest_.substr(bytes));
    }
    return {bytes, count};
  }

  void Spaces(size_t most = std::string_view::npos) {
    for (; most > 0 && SpaceSize(rest_) > 0; --most) {
      out_ += rest_.front() == '\t' ? '\t' : ' ';
      rest_.remove_prefix(SpaceSize(rest_));
    }
  }

  // False: the line belongs to no block scalar.
  bool BlockLine() {
    const auto [bytes, indent] = Run();
    const bool blank = bytes == rest_.size();
    in_block_ = in_block_ && (blank || indent > parent_indent_);
    if (!in_block_) {
      block_indent_ = 0;
      return false;
    }
    block_indent_ = block_indent_ == 0 && !blank ? indent : block_indent_;
    Spaces(block_indent_ == 0 ? indent : block_indent_);
    Copy(rest_.size());
    return true;
  }

  void Quoted() {
    const bool escape = quote_ == '"' ? rest_.front() == '\\' : rest_.starts_with("''");
    quote_ = !escape && rest_.front() == quote_ ? '\0' : quote_;
    closed_ = quote_ == 0;
    Copy(escape ? 2 : 1);
  }

  void Gap() {
    const size_t bytes = Run().first;
    const std::string_view after = rest_.substr(bytes);
    const std::string_view ends = flow_ > 0 ? ",]}:" : in_value_ ? "" : ":";
    // After a no-break space, # is a character of the value unless a space follows it too.
    const bool comment = after.starts_with('#') && (between_ || closed_ || rest_[bytes - 1] == ' ' ||
                                                    rest_[bytes - 1] == '\t' || SpaceSize(after.substr(1)) > 0);
    const bool separates = between_ || closed_ || comment || after.empty() || ends.find(after.front()) != ends.npos;
    separates ? Spaces() : Copy(bytes);
    if (comment) {
      Copy(rest_.size());
    }
  }

  // At the start of a key or a value.
  void Token(char c, bool alone) {
    if (c == '#') {
      Copy(rest_.size());
      return;
    }
    const bool block = (c == '|' || c == '>') && flow_ == 0;
    if (!in_value_ && !block) {
      parent_indent_ = out_.size() - line_start_;
    }
    if (c == '&' || c == '!') {  // an anchor or a tag precedes the value
      while (!rest_.empty() && SpaceSize(rest_) == 0) {
        Copy(1);
      }
      return;
    }
    in_block_ = block;
    quote_ = c == '"' || c == '\'' ? c : '\0';
    flow_ += c == '{' || c == '[' ? 1 : 0;
    between_ = c == '{' || c == '[' || (c == '-' && alone);
    Copy(1);
  }

  void Unquoted() {
    if (SpaceSize(rest_) > 0) {
      Gap();
      return;
    }
    const char c = rest_.front();
    const bool alone = rest_.size() == 1 || SpaceSize(rest_.substr(1)) > 0;
    const bool colon = c == ':' && (flow_ > 0 ? alone || closed_ : alone && !in_value_);
    const bool closes = flow_ > 0 && (c == ']' || c == '}');
    if (colon || closes || (flow_ > 0 && c == ',')) {
      flow_ -= closes ? 1 : 0;
      in_value_ = in_value_ || colon;
      between_ = true;
      Copy(1);
    } else {
      between_ ? Token(c, alone) : Copy(1);
    }
    closed_ = false;
  }

  std::string out_;
  std::string_view rest_;
  size_t line_start_ = 0;
  size_t flow_ = 0;        // open brackets
  char quote_ = 0;         // the open quote
  bool between_ = true;    // no key or value has begun
  bool closed_ = false;    // a quoted text has just ended
  bool in_value_ = false;  // this line has had its key
  bool in_block_ = false;
  size_t parent_indent_ = 0;  // the column of the latest key or dash
  size_t block_indent_ = 0;   // 0 = the block scalar has had no text yet
};

}  // namespace

std::string WithPlainSpaces(std::string_view text) {
  SpaceWriter writer;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size());
    writer.Line(text.substr(0, end));
    text.remove_prefix(end);
    if (!text.empty()) {
      writer.out() += '\n';
      text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
    }
  }
  return std::move(writer.out());
}

}  // namespace aurora::yaml
