#include "dataplane/translate/ir/losses.h"

namespace aurora::dialect {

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

void Losses::Drop(std::string_view field) {
  constexpr size_t kNameMax = 64;
  std::string name(field.substr(0, kNameMax));
  for (char& c : name) {
    const bool clean = (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || c == '-' ||
                       c == '.' || c == '[' || c == ']';
    c = clean ? c : '?';
  }
  if (dropped_.size() + name.size() + 2 > kDroppedMax) {
    return;
  }
  for (size_t at = dropped_.find(name); at != std::string::npos; at = dropped_.find(name, at + 1)) {
    const size_t end = at + name.size();
    if ((at == 0 || dropped_[at - 1] == ' ') && (end == dropped_.size() || dropped_[end] == ',')) {
      return;
    }
  }
  if (!dropped_.empty()) {
    dropped_ += ", ";
  }
  dropped_ += name;
}

}  // namespace aurora::dialect
