#include "shared/yaml/events.h"

#include <algorithm>
#include <istream>
#include <streambuf>
#include <utility>
#include <vector>

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/node/node.h>
#include <yaml-cpp/parser.h>

#include "shared/base/status.h"

namespace aurora::yaml {
namespace {

// Hands the text to yaml-cpp in pieces, and ends it early when the parser has read too far ahead.
class Feed final : public std::streambuf {
 public:
  Feed(std::string text, size_t marks_max) : text_(std::move(text)), marks_max_(marks_max) {}

  // Called for each value that the parser reports, which shows that it has begun to empty its queue.
  void NoteProgress(const YAML::Mark& mark) {
    const size_t reported = std::clamp(static_cast<size_t>(std::max(mark.pos, 0)), reported_, given_);
    marks_ahead_ -= MarksBetween(std::exchange(reported_, reported), reported);
  }
  bool was_cut() const { return was_cut_; }

  // The mark of a null that was left out is that of whatever follows it.
  bool SpellsNull(const YAML::Mark& mark) const {
    const size_t begin = std::min(static_cast<size_t>(std::max(mark.pos, 0)), text_.size());
    std::string_view word = std::string_view(text_).substr(begin, sizeof("null"));
    word = word.substr(0, word.find_first_of(" \t\n,]}"));
    return word == "null" || word == "Null" || word == "NULL" || word == "~";
  }

 private:
  int_type underflow() override {
    constexpr size_t kPieceBytes = 2048;
    was_cut_ = was_cut_ || marks_ahead_ > marks_max_;
    if (was_cut_ || given_ == text_.size()) {
      return traits_type::eof();
    }

    const size_t begin = std::exchange(given_, std::min(given_ + kPieceBytes, text_.size()));
    marks_ahead_ += MarksBetween(begin, given_);
    setg(text_.data(), text_.data() + begin, text_.data() + given_);
    return traits_type::to_int_type(text_[begin]);
  }

  // Each token is such a mark, or is separated from the next by one. A run of comment lines separates only once.
  bool IsMark(size_t at) const {
    if (text_[at] == '-') {
      return text_[at + 1] <= ' ';
    }
    if (text_[at] == '.') {
      return at > 0 && text_[at - 1] == '\n';  // It may end a document.
    }
    if (text_[at] != '#' || at < 2) {
      return std::string_view(",:?[]{}\"'&*!|>%").find(text_[at]) != std::string_view::npos;
    }
    if (text_[at - 1] == '\n') {
      return text_[text_.rfind('\n', at - 2) + 1] != '#';
    }
    return text_[at - 1] == ' ' || text_[at - 1] == '\t';
  }

  size_t MarksBetween(size_t begin, size_t end) const {
    size_t marks = 0;
    for (size_t at = begin; at < end; ++at) {
      marks += IsMark(at) ? 1U : 0U;
    }
    return marks;
  }

  std::string text_;
  const size_t marks_max_;
  size_t given_ = 0;
  size_t reported_ = 0;
  size_t marks_ahead_ = 0;  // between `reported_` and `given_`
  bool was_cut_ = false;
};

class Recorder final : public YAML::EventHandler {
 public:
  Recorder(Feed& feed, const Limits& limits) : feed_(feed), limits_(limits) {}

  void OnDocumentStart(const YAML::Mark& mark) override {
    // At a comma where a document begins, yaml-cpp would read empty documents without end.
    if (std::exchange(document_position_, mark.pos) == mark.pos) {
      throw YAML::ParserException(mark, "a value was expected");
    }
    anchors_.clear();
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Add(Node::Type::kNull, mark, "", anchor).is_blank = !feed_.SpellsNull(mark);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Add(Node::Type::kNull, mark, "", YAML::NullAnchor).meaning = anchors_.at(anchor);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    Event& scalar = Add(tag == "!" ? Node::Type::kQuoted : Node::Type::kPlain, mark, tag, anchor);
    scalar.begin = static_cast<uint32_t>(events_.texts.size());
    scalar.size = static_cast<uint32_t>(value.size());
    events_.texts += value;
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    open_.push_back(&Add(Node::Type::kList, mark, tag, anchor));
  }
  void OnSequenceEnd() override { Close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    open_.push_back(&Add(Node::Type::kMap, mark, tag, anchor));
  }
  void OnMapEnd() override { Close(); }

  bool exceeded() const { return exceeded_ || feed_.was_cut(); }
  Events Take() { return std::move(events_); }

 private:
  Event& Add(Node::Type type, const YAML::Mark& mark, std::string_view tag, YAML::anchor_t anchor) {
    const bool too_many = events_.list.size() >= 2 * limits_.nodes;  // Names are events too.
    exceeded_ = too_many || open_.size() > kMaxDepth;
    if (exceeded()) {
      throw YAML::ParserException(mark, "");  // A handler has no other way to stop the parser.
    }
    feed_.NoteProgress(mark);

    const auto index = static_cast<uint32_t>(events_.list.size());
    if (anchor != YAML::NullAnchor) {
      anchors_.resize(std::max(anchors_.size(), anchor + 1));
      anchors_[anchor] = index;
    }
    if (!open_.empty()) {
      ++open_.back()->size;
    }
    return events_.list.emplace_back(Event{.type = type,
                                           .tagged = tag.size() > 1 && tag.starts_with('!'),
                                           .line = mark.line + 1,
                                           .next = index + 1,
                                           .meaning = index});
  }

  void Close() {
    open_.back()->next = static_cast<uint32_t>(events_.list.size());
    open_.pop_back();
  }

  Feed& feed_;
  const Limits& limits_;
  Events events_;
  std::vector<Event*> open_;
  std::vector<uint32_t> anchors_;  // the index of the event for each of the document's anchors
  int document_position_ = -1;
  bool exceeded_ = false;
};

int LastLineOf(std::string_view text) {
  return 1 + static_cast<int>(std::ranges::count(text, '\n'));
}

// yaml-cpp keeps each word of a directive, and copies its prefix for each use of a tag.
bool HasLongDirective(std::string_view text) {
  constexpr size_t kDirectiveBytesMax = 4096;
  for (size_t begin = 0; begin < text.size();) {
    const size_t end = std::min(text.find('\n', begin), text.size());
    if (text[begin] == '%' && end - begin > kDirectiveBytesMax) {
      return true;
    }
    begin = end + 1;
  }
  return false;
}

absl::Status SyntaxError(std::string_view text, const YAML::Exception& error) {
  if (error.msg == YAML::ErrorMsg::EOF_IN_SCALAR) {
    return ErrorAt(LastLineOf(text.substr(0, text.find_last_of("\"'"))),
                   "not YAML: a quote on this line or above it is not closed");
  }

  // Behind a colon, yaml-cpp repeats a part of the text. Only the one character of an escape cannot be a secret.
  std::string what = error.msg;
  if (!what.starts_with(YAML::ErrorMsg::INVALID_ESCAPE)) {
    what = what.substr(0, what.find(": "));
  }
  std::ranges::replace_if(what, [](char c) { return c < ' ' || c > '~'; }, '?');
  return ErrorAt(std::min(error.mark.line + 1, LastLineOf(text)), "not YAML: " + what);
}

// yaml-cpp reports errors only by exception. This is the only place that catches one.
absl::StatusOr<Events> Record(std::string_view text, std::string_view ending, const Limits& limits) {
  Feed feed(std::string(text).append(ending), limits.marks_ahead);
  Recorder recorder(feed, limits);
  try {
    std::istream stream(&feed);
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(recorder)) {
    }
  } catch (const YAML::Exception& error) {
    return recorder.exceeded() ? TooLarge(limits) : SyntaxError(text, error);
  }
  if (recorder.exceeded()) {
    return TooLarge(limits);
  }
  return recorder.Take();
}

}  // namespace

absl::Status ErrorAt(int line, const std::string& what) {
  return InvalidArgument("line " + std::to_string(line) + ": " + what);
}

absl::Status TooLarge(const Limits& limits) {
  return InvalidArgument("nested too deep or too large" + std::string(limits.advice));
}

absl::StatusOr<Events> ReadEvents(std::string_view text, const Limits& limits) {
  if (HasLongDirective(text)) {
    return TooLarge(limits);
  }

  // yaml-cpp accepts a quote that is never closed if the text ends with a line break. A further line reveals that, but
  // would also change a block scalar at the end.
  if (text.find_first_of("|>") == std::string_view::npos) {
    return Record(text, "\n#", limits);
  }
  AURORA_RETURN_IF_ERROR(Record(text, "\n#", limits).status());
  return Record(text, "", limits);
}

}  // namespace aurora::yaml
