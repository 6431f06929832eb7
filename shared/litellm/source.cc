#include "shared/litellm/source.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "shared/base/mask_secrets.h"
#include "shared/base/status.h"
#include "shared/litellm/advice.h"
#include "shared/protojson/typed.h"
#include "shared/yaml/limits.h"

namespace aurora::litellm {
namespace {

// The costs include the copies that the response makes. tests/e2e/policy/soak_file_memory.py measures the result.
constexpr size_t kBudgetOfNode = size_t{48} << 20;
constexpr size_t kBytesOfInputValue = 256;
constexpr size_t kBytesOfOutputValue = 192;
constexpr size_t kBytesOfNote = 1024;
constexpr size_t kCopiesOfText = 6;

yaml::Limits LimitsOf(const File& file) {
  return file.read_by_node ? yaml::kLimitsOfNode : yaml::Limits();
}

bool IsBlank(const Json& value) {
  return value.empty() || (value.is_string() && value.get_ref<const std::string&>().empty());
}

// "teams[3].spend" is the field ".spend" of the fourth value in the file.
int LineInTeamList(const policyfile::Lines& lines, std::string_view field) {
  size_t index = 0;
  size_t at = std::min(std::string_view("teams[").size(), field.size());
  for (; at < field.size() && field[at] != ']'; ++at) {
    index = index * 10 + static_cast<size_t>(field[at] - '0');
  }
  return lines.Of(index, field.substr(std::min(at + 1, field.size())));
}

int LineAt(const Origin& origin, const policyfile::Lines& lines, const std::string& field) {
  if (!origin.has_lines) {
    return origin.lines_before;
  }
  return origin.lines_before + lines.Of(origin.document, origin.prefix.empty() ? field : origin.prefix + "." + field);
}

}  // namespace

Node Node::Child(const Json* value, std::string field, std::string name) const {
  Node child;
  child.source_ = source_;
  child.value_ = value;
  child.file_ = file_;
  child.field_ = std::move(field);
  child.name_ = std::move(name);
  return child;
}

void Node::Settle() const {
  source_->settled_.insert(value_);
}

Node Node::operator[](std::string_view member) const {
  const std::string name(member);
  const Json* value = nullptr;
  if (is_object()) {
    source_->entered_.insert(value_);
    const auto found = value_->find(name);
    value = found == value_->end() ? nullptr : &*found;
  }
  return Child(value, field_.empty() ? name : field_ + "." + name, name);
}

std::vector<Node> Node::Members() const {
  std::vector<Node> out;
  if (is_object()) {
    source_->entered_.insert(value_);
    for (auto it = value_->begin(); it != value_->end(); ++it) {
      out.push_back(Child(&*it, field_.empty() ? it.key() : field_ + "." + it.key(), it.key()));
    }
  }
  return out;
}

std::vector<Node> Node::Elements() const {
  if (!is_list()) {
    return present() ? std::vector{*this} : std::vector<Node>();
  }
  source_->entered_.insert(value_);
  std::vector<Node> out;
  out.reserve(value_->size());
  for (size_t i = 0; i < value_->size(); ++i) {
    out.push_back(Child(&(*value_)[i], field_ + "[" + std::to_string(i) + "]", ""));
  }
  return out;
}

std::optional<std::string> Node::Text() const {
  if (!present() || (!value_->is_string() && !value_->is_number_integer())) {
    return std::nullopt;
  }
  Settle();
  if (!value_->is_string()) {
    return value_->dump();
  }

  // Many deployments may read one long text. Names stay whole, because the readers look them up again.
  constexpr size_t kNameBytesMax = 1024;
  const auto& text = value_->get_ref<const std::string&>();
  return source_->Spend(text.size()) ? text : text.substr(0, kNameBytesMax);
}

std::optional<double> Node::Number() const {
  if (!present() || (!value_->is_string() && !value_->is_number())) {
    return std::nullopt;
  }
  const absl::StatusOr<double> number =
      value_->is_string() ? protojson::ReadNumber(value_->get_ref<const std::string&>()) : value_->get<double>();
  if (!number.ok() || !std::isfinite(*number)) {
    return std::nullopt;
  }
  Settle();
  return *number;
}

std::optional<bool> Node::Bool() const {
  if (!present() || (!value_->is_string() && !value_->is_boolean())) {
    return std::nullopt;
  }
  // LiteLLM reads YAML 1.1, which has more spellings.
  const std::string word = absl::AsciiStrToLower(value_->is_string() ? value_->get<std::string>() : value_->dump());
  const bool on = word == "true" || word == "yes" || word == "on";
  if (!on && word != "false" && word != "no" && word != "off") {
    return std::nullopt;
  }
  Settle();
  return on;
}

Json Node::Copy() const {
  if (!present()) {
    return nullptr;
  }
  Settle();
  return source_->Spend(*value_) ? *value_ : Json(value_->type());
}

void Node::Ignore() const {
  if (present() && value_->is_primitive()) {
    Settle();
  }
}

void Node::IgnoreIfOff() const {
  if (present() && (*value_ == Json(false) || *value_ == Json(0))) {
    Settle();
  }
}

void Node::Say(Severity severity, std::string text) const {
  if (source_ != nullptr && source_->Spend(kBytesOfNote + kCopiesOfText * (field_.size() + text.size()))) {
    source_->files_[file_].notes.push_back({field_, std::move(text), severity});
  }
}

void Node::Skip(Severity severity, std::string text) const {
  if (present() && !IsBlank(*value_)) {
    Settle();
    Say(severity, std::move(text));
  }
}

absl::Status TooLargeForNode() {
  return InvalidArgument("is too large for a node to convert; use aurora-ctl import litellm");
}

bool Source::Spend(size_t bytes) {
  spent_ += bytes;
  return !exhausted();
}

bool Source::Spend(const Json& value) {
  Spend(kBytesOfOutputValue + (value.is_string() ? kCopiesOfText * value.get_ref<const std::string&>().size() : 0));
  for (auto it = value.begin(); value.is_structured() && it != value.end() && !exhausted(); ++it) {
    Spend(value.is_object() ? kCopiesOfText * it.key().size() : 0);
    Spend(*it);
  }
  return !exhausted();
}

absl::StatusOr<std::optional<Node>> Source::ParseManifest(const File& file, const std::vector<Json>& values) {
  const bool is_plain =
      values.size() == 1 && values.front().is_object() &&
      (IsConfiguration(values.front()) || (values.front().contains("keys") && values.front()["keys"].is_array()));
  if (is_plain) {
    return std::nullopt;
  }
  AURORA_ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(values, file.text, LimitsOf(file)));

  // A Deployment in a file of its own still has the variables.
  const auto is_of_kubernetes = [](const Json& value) { return value.is_object() && value.contains("apiVersion"); };
  if (!manifest.config.has_value() && std::ranges::none_of(values, is_of_kubernetes)) {
    return std::nullopt;
  }
  environment_.merge(manifest.environment);
  for (auto& [name, text] : manifest.files) {
    manifest_files_.emplace(name, File{file.path + ":" + name, std::move(text), file.read_by_node});
  }

  Node root = Add(std::move(manifest.config).value_or(Json::object()));
  files_.back().file = {file.path, "", file.read_by_node};
  files_.back().origin = std::move(manifest.origin);
  if (!manifest.field.empty()) {
    files_.back().notes.push_back({manifest.field,
                                   "is LiteLLM's configuration; of the rest of the file, only the values of "
                                   "environment variables are read",
                                   Severity::kInfo});
  }
  return root;
}

absl::StatusOr<Node> Source::Parse(const File& file) {
  budget_ = file.read_by_node ? kBudgetOfNode : budget_;
  const auto in_file = [&file](const absl::Status& status) {
    const bool is_template = file.text.contains("{{-") || file.text.contains(".Values");
    const std::string advice = is_template ? "; render a chart's templates with helm template, or name its values" : "";
    const absl::Status advised = InvalidArgument(std::string(Std(status.message())) + advice);
    return file.path.empty() ? advised : WithContext(file.path, advised);
  };
  absl::StatusOr<std::vector<Json>> values = policyfile::ParseValues(file.text, LimitsOf(file));
  if (!values.ok()) {
    return in_file(values.status());
  }

  const auto is_team = [](const Json& value) { return value.is_object() && value.contains("team_id"); };
  const bool teams = !values->empty() && std::all_of(values->begin(), values->end(), is_team);
  absl::StatusOr<std::optional<Node>> root = teams ? std::optional<Node>() : ParseManifest(file, *values);
  if (!root.ok()) {
    return in_file(root.status());
  }
  if (!root->has_value()) {
    if (!teams && (values->size() != 1 || !values->front().is_object())) {
      return in_file(InvalidArgument("expected an object with model_list or keys, or a list of teams"));
    }
    *root = Add(teams ? Json::object({{"teams", *std::move(values)}}) : std::move(values->front()));
    files_.back().file = {file.path, "", file.read_by_node};
    files_.back().origin.text = file.text;
    files_.back().is_team_list = teams;
  }
  if (exhausted()) {
    return TooLargeForNode();
  }
  return **std::move(root);
}

std::optional<File> Source::FileInManifest(const std::string& name) const {
  const auto found = manifest_files_.find(name.substr(name.rfind('/') + 1));
  return found == manifest_files_.end() ? std::nullopt : std::optional(found->second);
}

Node Source::Add(Json value) {
  CollectTexts(value, 0);
  files_.push_back({{}, std::move(value)});
  return RootOf(files_.size() - 1);
}

Node Source::AddFromProxy(Json value, const std::string& url) {
  Node root = Add(std::move(value));
  files_.back().file.path = url;
  files_.back().is_from_proxy = true;
  return root;
}

Node Source::RootOf(size_t file) {
  Node root;
  root.source_ = this;
  root.value_ = &files_[file].value;
  root.file_ = file;
  return root;
}

// `field_bytes`: of the names above the value, which each Node for it holds.
void Source::CollectTexts(const Json& value, size_t field_bytes) {
  if (!Spend(kBytesOfInputValue + 2 * field_bytes)) {
    return;
  }
  if (value.is_structured()) {
    for (auto it = value.begin(); it != value.end(); ++it) {
      CollectTexts(*it, field_bytes + (value.is_object() ? it.key().size() : 0));
    }
  } else if (value.is_string()) {
    texts_.insert(value.get<std::string>());
  }
}

void Source::Walk(const Node& node) {
  if (!node.present() || IsBlank(*node.value_) || settled_.contains(node.value_)) {
    return;
  }
  if (!entered_.contains(node.value_)) {
    const Advice advice = AdviceFor(node.field_);
    node.Say(advice.severity, std::string(advice.text));
    return;
  }
  for (const Node& child : node.is_object() ? node.Members() : node.Elements()) {
    Walk(child);
  }
}

std::vector<Note> Source::ReportUnread() {
  std::vector<Note> out;
  for (size_t i = 0; i < files_.size(); ++i) {
    Walk(RootOf(i));
    Parsed& parsed = files_[i];
    const policyfile::Lines lines(parsed.notes.empty() ? "" : parsed.origin.text, LimitsOf(parsed.file));
    std::unordered_set<std::string> seen;  // a value that several deployments share is read once for each
    const auto first = static_cast<std::ptrdiff_t>(out.size());
    for (Note& note : parsed.notes) {
      if (seen.insert(note.field + '\n' + note.text).second) {
        note.file = parsed.file.path;
        note.line = parsed.is_team_list ? LineInTeamList(lines, note.field) : LineAt(parsed.origin, lines, note.field);
        note.field = MaskSecrets(note.field);
        out.push_back(std::move(note));
      }
    }
    std::stable_sort(out.begin() + first, out.end(), [](const Note& a, const Note& b) { return a.line < b.line; });
  }
  std::stable_sort(out.begin(), out.end(), [](const Note& a, const Note& b) { return a.severity < b.severity; });
  return out;
}

}  // namespace aurora::litellm
