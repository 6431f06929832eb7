#include "dataplane/translate/ir/losses.h"

#include <cstring>

namespace aurora::dialect {
namespace {

constexpr size_t kDroppedNameMax = 64;

// A request can have a million fields, so this is one pass over the list, whatever the name.
bool IsListed(const std::string& list, const std::string& name) {
  const std::string inside = " " + name + ",";
  const std::string_view first = std::string_view(inside).substr(1);
  const std::string_view last = std::string_view(inside).substr(0, inside.size() - 1);
  return list == name || list.starts_with(first) || list.ends_with(last) ||
         memmem(list.data(), list.size(), inside.data(), inside.size()) != nullptr;
}

}  // namespace

void Losses::Refuse(std::string_view param, std::string_view message, std::string_view code) {
  if (!refused_) {
    refused_ = true;
    param_ = param.substr(0, 200);
    message_ = message;
    code_ = code;
  }
}

void Losses::RefuseItem(std::string_view list, size_t index, std::string_view message, std::string_view code) {
  if (!refused_) {
    Refuse(std::string(list) + "[" + std::to_string(index) + "]", message, code);
  }
}

void Losses::Drop(std::string_view object, std::string_view member) {
  Drop(std::string(object).append(".").append(member.substr(0, kDroppedNameMax)));
}

void Losses::Drop(std::string_view field) {
  std::string name(field.substr(0, kDroppedNameMax));
  for (char& c : name) {
    const bool clean = (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || c == '-' ||
                       c == '.' || c == '[' || c == ']';
    c = clean ? c : '?';
  }
  if (dropped_.size() + name.size() + 2 > kDroppedMax || IsListed(dropped_, name)) {
    return;
  }
  if (!dropped_.empty()) {
    dropped_ += ", ";
  }
  dropped_ += name;
}

}  // namespace aurora::dialect
