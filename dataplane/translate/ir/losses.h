// Losses: what a translation cannot carry over. What changes the meaning of a request is refused. What only tunes the
// answer is dropped and listed.
// Thread: pure. Bounds: kDroppedMax bytes of names. Always: the first refusal stays, and the list of dropped fields is
// a clean header value.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace aurora::model {
struct UnknownNames;  // dataplane/base/types/unknown_names.h
}

namespace aurora::dialect {

struct FieldTable;  // dataplane/translate/ir/fields.h

class Losses {
 public:
  static constexpr size_t kDroppedMax = 1000;

  // What decides about the parts of a request that its reader does not take.
  struct Rules {
    const FieldTable* table = nullptr;              // of the client's protocol
    const model::UnknownNames* settings = nullptr;  // null: the defaults
  };
  Rules& rules() { return rules_; }

  // `param` names the field as the client wrote it; `message` is a sentence for people.
  void Refuse(std::string_view param, std::string_view message, std::string_view code = "unsupported_parameter");
  // The same for an element of a list: "messages[3]".
  void RefuseItem(std::string_view list, size_t index, std::string_view message,
                  std::string_view code = "unsupported_parameter");
  void Drop(std::string_view field);
  // The same for a member of an object: "tools.strict".
  void Drop(std::string_view object, std::string_view member);

  bool refused() const { return refused_; }
  std::string_view param() const { return param_; }
  std::string_view message() const { return message_; }
  std::string_view code() const { return code_; }
  // "temperature, seed"
  const std::string& dropped() const { return dropped_; }
  void Clear() { *this = Losses(); }

 private:
  Rules rules_;
  bool refused_ = false;
  std::string param_;
  std::string message_;
  std::string_view code_;
  std::string dropped_;
};

}  // namespace aurora::dialect
