#include "tools/aurora-ctl/field_flags.h"

#include <algorithm>
#include <span>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "shared/base/check.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/fields/fields.h"
#include "shared/protojson/protojson.h"
#include "shared/protojson/typed.h"
#include "tools/aurora-ctl/times.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;
using fields::FieldRule;
// The fields that lead from the entity to a value.
using FieldPath = std::vector<const FieldRule*>;

struct FieldFlag {
  std::string name;
  std::vector<FieldPath> paths;  // several if types of guardrails have fields of the same name
};

void AddFlagPath(const std::string& name, const FieldPath& path, std::vector<FieldFlag>& flags) {
  const auto same = std::ranges::find(flags, name, &FieldFlag::name);
  if (same == flags.end()) {
    flags.push_back({name, {path}});
    return;
  }
  // Any other two fields of one name need the option `flag`.
  AURORA_CHECK(!path.front()->oneof.empty() && !same->paths.front().front()->oneof.empty());
  same->paths.push_back(path);
}

void CollectFlags(const fields::MessageRule& message, const FieldPath& above, const std::string& prefix,
                  std::vector<FieldFlag>& flags) {
  for (const FieldRule& field : message.fields) {
    if (field.internal || field.fixed || field.flag == "-") {
      continue;
    }
    FieldPath path = above;
    path.push_back(&field);
    std::string name = field.flag.empty() ? prefix + std::string(field.name) : "--" + std::string(field.flag);
    std::ranges::replace(name, '_', '-');
    if (field.message == nullptr || field.list) {
      AddFlagPath(field.has_secret ? name + "-file" : name, path, flags);  // other users can read arguments
    }
    if (field.message != nullptr && (!field.list || field.flag_each)) {
      CollectFlags(*field.message, path, field.list || !field.oneof.empty() ? prefix : name + "-", flags);
    }
  }
}

std::vector<FieldFlag> FieldFlagsOf(std::string_view kind) {
  std::vector<FieldFlag> flags;
  CollectFlags(*fields::FindKind(kind), {}, "--", flags);
  return flags;
}

// Commas are common in patterns and in capabilities.
bool HasItemPerLine(const FieldRule& field) {
  return field.format == fields::Format::kProse || field.format == fields::Format::kCapability;
}

std::string SyntaxOf(const FieldRule& field) {
  if (field.message != nullptr) {
    return field.has_secret ? "; a file with a JSON array, - for stdin" : "; a JSON array";
  }
  if (field.has_secret) {
    return "; read from a file, - for stdin";
  }
  if (field.list) {
    return absl::StrCat(HasItemPerLine(field) ? "; one per line" : "; comma-separated",
                        field.nullable ? ", or any, or none" : "");
  }
  if (field.type == fields::Type::kTime) {
    return "; a date, an RFC 3339 time, a duration from now (30d), or never";
  }
  return field.type == fields::Type::kJson ? "; a JSON object" : "";
}

// The word none unsets such a number.
bool HasNoDefault(const FieldRule& field) {
  return field.default_value == "no limit" || field.default_value == "none" || field.default_value == "never";
}

std::string HelpOfField(const FieldRule& field) {
  std::string help(field.help.empty() ? field.label : field.help);
  help += (field.choices.empty() ? "" : ": " + fields::ChoicesText(field)) + SyntaxOf(field);
  if (field.max > 0 && HasNoDefault(field)) {
    return help + "; default: none";
  }
  return field.default_value.empty() ? help : help + "; default: " + std::string(field.default_value);
}

std::string TypesOf(const std::vector<FieldPath>& paths, const char* separator) {
  const auto type = [](std::string* out, const FieldPath& each) { out->append(each.front()->name); };
  return absl::StrJoin(paths, separator, type);
}

std::string HelpOf(const FieldFlag& flag) {
  const FieldPath& path = flag.paths.front();
  if (path.front()->oneof.empty()) {
    const bool of_rows = path.size() > 1 && path.front()->list;
    return (of_rows ? "For each " + absl::AsciiStrToLower(Absl(path.front()->message->label)) + ": " : "") +
           HelpOfField(*path.back());
  }
  std::vector<FieldFlag> meanings;  // named by their help, which may differ between types
  for (const FieldPath& each : flag.paths) {
    AddFlagPath(HelpOfField(*each.back()), each, meanings);
  }
  return absl::StrJoin(meanings, ". ", [](std::string* out, const FieldFlag& meaning) {
    absl::StrAppend(out, "For ", TypesOf(meaning.paths, ", "), ": ", meaning.name);
  });
}

std::string CheckKeyLimit(std::string& text) {
  if (text == "none" || text == "default") {
    return "";
  }
  const absl::StatusOr<int64_t> whole = protojson::ReadWhole(text);
  if (!whole.ok()) {
    return std::string(Std(whole.status().message()));
  }
  return *whole < -1 ? "want 1 or more, not " + text + "; none means no limit" : "";
}

// The node checks all values. These are also usage errors before it is called, as in released versions.
void AddEarlyCheck(const FieldPath& path, CLI::Option& option) {
  const FieldRule& field = *path.back();
  if (field.type == fields::Type::kBool) {
    option.transform(CLI::IsMember({"true", "false"}, CLI::ignore_case));
  } else if (field.type == fields::Type::kEnum && (field.name == "period" || field.name == "priority")) {
    option.transform(
        CLI::IsMember(std::vector<std::string>(field.choices.begin(), field.choices.end()), CLI::ignore_case));
  } else if (path.front()->name == "rate_limits") {
    option.check(CLI::Validator(CheckKeyLimit, ""));
  }
}

Json ListFromFlag(const FieldRule& field, const std::string& text) {
  if (field.nullable && text == "any") {
    return nullptr;
  }
  Json list = Json::array();
  if (text == "none" && (field.nullable || field.format == fields::Format::kToolPattern)) {
    return list;
  }
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (const std::string& item : HasItemPerLine(field) ? lines : config::SplitList(text)) {
    if (!item.empty()) {
      list.push_back(item);
    }
  }
  return list;
}

absl::StatusOr<Json> ValueFromFlag(const FieldRule& field, const std::string& text) {
  if (field.message != nullptr || field.type == fields::Type::kJson) {
    absl::StatusOr<Json> parsed = protojson::Parse(text);
    // The parser's message may quote the text.
    return parsed.ok() || !field.has_secret ? std::move(parsed) : InvalidArgument("the file is not JSON");
  }
  if (field.list) {
    return ListFromFlag(field, text);
  }
  if (field.zero != fields::Zero::kLiteral && (text == "default" || (text == "none" && HasNoDefault(field)))) {
    return Json();
  }
  if (field.type == fields::Type::kInteger || field.type == fields::Type::kDouble) {
    AURORA_ASSIGN_OR_RETURN(const double number, protojson::ReadNumber(text));
    const absl::StatusOr<int64_t> whole = protojson::ReadWhole(text);
    return whole.ok() ? Json(*whole) : Json(number);
  }
  return field.type == fields::Type::kBool ? Json(text == "true") : Json(text);
}

absl::StatusOr<Json> ReadFlag(const Session& session, const std::string& flag, const FieldRule& field,
                              std::string text) {
  if (field.type == fields::Type::kTime) {
    if (text == "never") {
      return Json();
    }
    google::protobuf::Timestamp time;
    AURORA_RETURN_IF_ERROR(SetTime(flag, text, field.name, &time));
    return Json(protojson::FormatTime(time.seconds(), time.nanos()));
  }
  if (field.has_secret) {
    AURORA_ASSIGN_OR_RETURN(text, session.ReadText(text));
  }
  absl::StatusOr<Json> value = ValueFromFlag(field, text);
  AURORA_RETURN_IF_ERROR(WithContext(flag, value.status()));
  return value;
}

void PutAt(std::span<const FieldRule* const> path, const Json& value, Json& object) {
  if (!object.is_object() && !object.is_null()) {
    return;  // a flag with JSON has put this here, and the node will reject it
  }
  Json& member = object[path.front()->member()];
  if (path.size() == 1) {
    member = value;
  } else if (!path.front()->list) {
    PutAt(path.subspan(1), value, member);
  } else {
    for (Json& row : member) {
      PutAt(path.subspan(1), value, row);
    }
  }
}

}  // namespace

void AddFieldFlags(CLI::App& command, std::string_view kind, FlagValues& values) {
  for (const FieldFlag& flag : FieldFlagsOf(kind)) {
    const auto keep = [&values, name = flag.name](const std::string& text) { values[name] = text; };
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): The option owns its copy of the callback.
    AddEarlyCheck(flag.paths.front(), *command.add_option_function<std::string>(flag.name, keep, HelpOf(flag)));
  }
}

std::vector<FlagOfField> FlagsOfFields(std::string_view kind) {
  std::vector<FlagOfField> flags;
  for (const FieldFlag& flag : FieldFlagsOf(kind)) {
    const FieldRule& field = *flag.paths.front().back();
    flags.push_back({flag.name, field.flag.empty() ? std::string_view() : field.name});
  }
  return flags;
}

absl::Status ApplyFieldFlags(const Session& session, std::string_view kind, const FlagValues& values, Json& spec) {
  for (const FieldFlag& flag : FieldFlagsOf(kind)) {
    const auto given = values.find(flag.name);
    if (given == values.end()) {
      continue;
    }
    const auto path = std::ranges::find_if(flag.paths, [&spec](const FieldPath& each) {
      return each.front()->oneof.empty() || each.front()->name == spec.value("type", "");
    });
    if (path == flag.paths.end()) {
      return InvalidArgument(flag.name + ": needs --type " + TypesOf(flag.paths, " or "));
    }
    AURORA_ASSIGN_OR_RETURN(const Json value, ReadFlag(session, flag.name, *path->back(), given->second));
    PutAt(*path, value, spec);
  }
  return absl::OkStatus();
}

}  // namespace aurora::ctl
