#include "dataplane/guardrails/engine/labels.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "dataplane/guardrails/engine/stream_check.h"
#include "shared/http/message.h"
#include "shared/http/url.h"

namespace aurora::guard {
namespace {

// Whether a text has outgrown one of the limits that providers have for such members.
bool OutgrowsLimit(size_t before, size_t after) {
  constexpr size_t kLimits[] = {63, 64, 128, 255, 256, 512};
  return std::ranges::any_of(kLimits, [=](size_t limit) { return before <= limit && after > limit; });
}

// ".pdf" of "report.pdf"; "": it has none.
std::string_view ExtensionOf(std::string_view file_name) {
  constexpr size_t kExtensionBytesMax = 6;
  const std::string_view extension = file_name.substr(std::min(file_name.rfind('.'), file_name.size()));
  const bool is_plain = extension.size() > 1 && std::ranges::all_of(extension.substr(1), pii::IsAlnum);
  return is_plain && extension.size() <= kExtensionBytesMax ? extension : "";
}

class LabelCheck {
 public:
  LabelCheck(const Checks& checks, const RequestLabel& label, Report& report)
      : checks_(checks), label_(label), report_(report) {}

  // Nothing: the text has no finding.
  std::optional<std::string> Hidden(std::string_view text) const {
    WholeText whole(text, {});
    const std::string_view decoded = whole.Decoded(false);
    const std::vector<ValueSpan> spans = FindIn(decoded);
    if (spans.empty()) {
      return std::nullopt;
    }

    std::string hidden;
    size_t at = 0;
    for (const ValueSpan& span : spans) {
      report_.findings.Add(*span.by, span.rule, model::Effect::kRedacted);
      const detect::Found match{pii::Match::kYes, span.begin, span.end, span.rule, span.entity};
      report_.findings.secrets().Add(*span.by, decoded, {&match, 1});
      if (span.begin >= at) {
        hidden += decoded.substr(at, span.begin - at);
        hidden += Placeholder(span.entity, decoded.substr(span.begin, span.end - span.begin));
      }
      at = std::max(at, span.end);
    }
    hidden += decoded.substr(at);

    // A replacement among escapes could cut one in two.
    const bool replaces_all = text.contains('\\') || OutgrowsLimit(text.size(), hidden.size());
    return replaces_all ? Placeholder(spans.front().entity, text) : hidden;
  }

  // Providers tell the format of a file by its extension, which a detector may take for the end of an address.
  std::optional<std::string> HiddenFileName(std::string_view written) const {
    std::string decoded;
    const bool is_encoded = written.contains('%') && http::PercentDecode(written, decoded);
    const std::string_view name = is_encoded ? std::string_view(decoded) : written;
    const std::string_view extension = ExtensionOf(name);

    std::optional<std::string> hidden = Hidden(name.substr(0, name.size() - extension.size()));
    if (hidden.has_value()) {
      *hidden += extension;
    } else if (!extension.empty()) {
      hidden = Hidden(name);
    }
    return hidden.has_value() && is_encoded ? http::PercentEncoded(*hidden) : hidden;
  }

 private:
  // In the order of their beginnings. They may overlap.
  std::vector<ValueSpan> FindIn(std::string_view text) const {
    std::vector<ValueSpan> spans;
    for (const std::shared_ptr<const Stage>& stage : checks_.stages) {
      stage->FindValues(label_.name, text, spans);
    }
    if (!spans.empty() && report_.found.has_value()) {
      report_.found->Search(checks_.stages, text, {}, label_.name);
    }
    std::ranges::stable_sort(spans, {}, &ValueSpan::begin);
    return spans;
  }

  std::string Placeholder(std::string_view entity, std::string_view value) const {
    const std::string placeholder = report_.originals.PlaceholderInLabel(entity, value);
    return label_.is_word ? absl::AsciiStrToLower(placeholder.substr(1, placeholder.size() - 2)) : placeholder;
  }

  const Checks& checks_;
  const RequestLabel& label_;
  Report& report_;
};

}  // namespace

bool HideInLabel(const Checks& checks, const RequestLabel& label, Edits& edits, Report& report) {
  std::string memory;
  const std::string_view plain = PlainOf(label.text, memory);
  const LabelCheck check(checks, label, report);
  report.findings.MoveTo({});
  report.findings.secrets().set_in_fixed_text(false);
  const std::optional<std::string> hidden = label.is_file_name ? check.HiddenFileName(plain) : check.Hidden(plain);
  if (!hidden.has_value()) {
    return false;
  }

  edits.Replace(label.text, plain, *hidden);
  report.redacted = true;
  report.may_be_reshaped |= label.text.plain;
  return true;
}

std::string HideInLabelHeaders(const Checks& checks, std::string_view lines, Report& report) {
  constexpr std::string_view kFileName = "x-goog-upload-file-name: ";
  constexpr std::string_view kMetadata = "x-amzn-bedrock-request-metadata: ";
  Edits edits;
  for (std::string_view rest = checks.stages.empty() ? "" : lines; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\r'));
    rest.remove_prefix(std::min(line.size() + 2, rest.size()));
    if (http::StartsWithIgnoreCase(line, kFileName)) {
      const Text name{.content = line.substr(kFileName.size()), .plain = true};
      HideInLabel(checks, {.text = name, .is_file_name = true}, edits, report);
    } else if (http::StartsWithIgnoreCase(line, kMetadata)) {
      dialect::JsonTree tree;
      Texts texts;
      FindAllTexts(tree.Parse(line.substr(kMetadata.size())) ? tree.root() : dialect::Json(), texts);
      for (const Text& text : texts.list) {
        HideInLabel(checks, {.text = text, .is_word = true}, edits, report);
      }
    }
  }

  std::string hidden;
  if (!edits.empty()) {
    edits.Apply(lines, hidden);
  }
  return hidden;
}

}  // namespace aurora::guard
