// The declarations of policy fields, as constant tables that proto/generate.py makes of their options.
// Source: proto/aurora/v1/options.proto, which explains the members. Thread: constants.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::fields {

// 0.7.0 is 700, and 1.2.3 is 10203.
using Version = uint32_t;
inline constexpr Version kVersionWithExplicitZero = 700;
// The newest version whose fields a member enforces, by its node id.
using MemberVersions = std::map<std::string, Version>;

enum class Type : uint8_t { kString, kBool, kInteger, kDouble, kEnum, kTime, kJson, kSecret, kMessage };
enum class Format : uint8_t {
  kPlain,
  kCustom,
  kProse,
  kUsd,
  kUrl,
  kName,
  kSegment,
  kModelId,
  kModelPattern,
  kUserPath,
  kRegion,
  kCapability,
  kToolPattern,
  kToolPrefix,
};
enum class Zero : uint8_t { kLiteral, kRejected, kHonoured };
enum class OnOlderNode : uint8_t { kAccept, kWarn, kReject };
enum class Loosens : uint8_t {
  kUndecided,
  kNever,
  kIfChanged,
  kIfHigher,
  kIfLower,
  kIfHigherOrZero,
  kIfAdded,
  kIfWider,
  kIfNarrower,
  kIfLater,
  kIfAnyPart,
  kNoEffect,
};
enum class Planned : uint8_t { kNotEvaluated, kExact, kEstimated };

struct MessageRule;

struct FieldRule {
  std::string_view name;
  int number = 0;             // in the stored message; 0 = only the API has the field
  Type type = Type::kString;  // of the value, or of each item
  bool list = false;
  bool nullable = false;  // for a list: null means any, and empty means none
  std::string_view oneof = {};
  const MessageRule* message = nullptr;
  bool has_secret = false;  // it is a secret, or contains one
  bool internal = false;
  std::string_view label = {};
  std::string_view help = {};
  std::string_view default_value = {};
  bool required = false;
  Format format = Format::kPlain;
  double min = 0;
  double max = 0;
  uint32_t max_bytes = 0;
  uint32_t max_items = 0;
  std::span<const std::string_view> choices = {};  // of an enum: its values after the first, in their order
  bool unique = false;
  std::string_view key = {};
  std::string_view if_missing = {};
  std::string_view if_invalid = {};
  bool zero_ok = false;
  Zero zero = Zero::kLiteral;
  Version since = 0;
  OnOlderNode on_older_node = OnOlderNode::kAccept;
  Loosens loosens = Loosens::kUndecided;
  Planned planned = Planned::kNotEvaluated;
  std::string_view flag = {};
  bool flag_each = false;
  bool fixed = false;

  // Returns the field's name in JSON and in errors.
  std::string member() const { return std::string(oneof.empty() ? name : oneof); }
  // Returns true if users set the field and rows hold it.
  bool is_stored_setting() const { return !internal && number != 0; }
};

struct MessageRule {
  std::string_view name;
  std::string_view kind = {};
  std::string_view label = {};
  Version since = 0;
  OnOlderNode on_older_node = OnOlderNode::kAccept;
  std::span<const FieldRule> fields;
};

// These return null if there is no such declaration. Every kind of policy files has one.
const MessageRule* FindMessage(std::string_view name);
const MessageRule* FindKind(std::string_view kind);
const FieldRule* FindField(const MessageRule& message, std::string_view name);

// Returns the names of the top-level fields that users set. Requires: the kind is declared.
std::vector<std::string> SettableFields(std::string_view kind);
// Returns "a, b, c".
std::string ChoicesText(const FieldRule& field);

// Returns the highest `since` of all declarations. A node announces it to the others.
Version NewestVersion();
std::string VersionText(Version version);

}  // namespace aurora::fields
