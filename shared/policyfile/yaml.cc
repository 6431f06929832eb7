#include "shared/policyfile/yaml.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>

#include <nlohmann/json.hpp>

#include "shared/http/message.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;

std::string Dump(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

// Words that YAML takes for something else than text.
bool IsSpecial(const std::string& word) {
  constexpr std::array<std::string_view, 9> kSpecial = {"null", "true", "false", "y", "n", "yes", "no", "on", "off"};
  return std::any_of(kSpecial.begin(), kSpecial.end(),
                     [&](std::string_view special) { return http::EqualsIgnoreCase(word, special); });
}

// A plain word needs no quotes, which makes files easier to read.
std::string PlainWord(const Json& value) {
  if (value.is_string()) {
    const auto& text = value.get_ref<const std::string&>();
    const auto fits = [](unsigned char c) {
      return std::isalnum(c) != 0 || std::string_view("./_-").find(static_cast<char>(c)) != std::string_view::npos;
    };
    if (!text.empty() && std::isalpha(static_cast<unsigned char>(text.front())) != 0 &&
        std::all_of(text.begin(), text.end(), fits) && !IsSpecial(text)) {
      return text;
    }
  }
  return Dump(value);
}

using LeafText = std::string (*)(const Json& value);

void AppendYaml(const Json& value, size_t indent, LeafText leaf, std::string& out) {
  const std::string pad(indent, ' ');
  const auto nested = [&](const Json& inner) {
    if (inner.is_structured() && !inner.empty()) {
      out += "\n";
      AppendYaml(inner, indent + 2, leaf, out);
    } else {
      out += " " + leaf(inner) + "\n";
    }
  };
  if (value.is_object()) {
    for (const auto& [key, inner] : value.items()) {
      const bool plain = !key.empty() && key.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string::npos &&
                         key != "null" && key != "true" && key != "false" && key != "y" && key != "n" && key != "yes" &&
                         key != "no" && key != "on" && key != "off";
      out += pad + (plain ? key : Dump(Json(key))) + ":";
      nested(inner);
    }
    return;
  }
  for (const Json& inner : value) {
    const size_t begin = out.size();
    if (inner.is_structured() && !inner.empty()) {
      AppendYaml(inner, indent + 2, leaf, out);
      out[begin + indent] = '-';  // the element begins on the line of its dash
    } else {
      out += pad + "-";
      nested(inner);
    }
  }
}

}  // namespace

std::string ToYaml(const Json& value) {
  if (!value.is_structured() || value.empty()) {
    return Dump(value) + "\n";
  }
  std::string out;
  AppendYaml(value, 0, [](const Json& leaf) { return Dump(leaf); }, out);
  return out;
}

std::string FileOf(const Json& list) {
  std::string out;
  for (const Json& document : list) {
    out += out.empty() ? "" : "---\n";
    AppendYaml(document, 0, PlainWord, out);
  }
  return out;
}

std::string LineOf(const std::string& name, const Json& spec) {
  std::string fields;
  for (const auto& [field, value] : spec.items()) {
    const std::string text = value.is_string() ? value.get<std::string>() : "";
    const bool is_variable = text.starts_with("env:") && PlainWord(Json(text.substr(4))) == text.substr(4);
    fields += (fields.empty() ? "" : ", ") + field + ": " + (is_variable ? text : PlainWord(value));
  }
  return PlainWord(Json(name)) + ": {" + fields + "}\n";
}

}  // namespace aurora::policyfile
