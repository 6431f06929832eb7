#include "dataplane/filter/model_name.h"

#include <span>

#include "shared/http/encoder.h"

namespace aurora::steps {

Edit ModelNameEdit(std::string_view body, llm::ByteRange at, bool form, std::string_view name, memory::Arena& arena) {
  const bool adds = at.end == 0;
  const std::string_view delimiter = adds && form ? body.substr(0, body.find("\r\n")) : "";
  const size_t bound = 6 * name.size() + delimiter.size() + 64;
  char* text = arena.Allocate(bound);
  http::Buffer buffer(std::span<char>(text, bound));
  if (form) {
    buffer.Append(delimiter);
    buffer.Append(adds ? "\r\nContent-Disposition: form-data; name=\"model\"\r\n\r\n" : "");
    buffer.Append(name);
    buffer.Append(adds ? "\r\n" : "");
  } else {
    buffer.Append(adds ? "\"model\":" : "");
    llm::AppendJsonString(buffer, name);
    buffer.Append(adds && body.find('"') != std::string_view::npos ? "," : "");
  }
  arena.ShrinkTo(text + buffer.size());
  const auto front = static_cast<uint32_t>(adds && !form ? body.find('{') + 1 : 0);
  return {adds ? llm::ByteRange{front, front} : at, buffer.view()};
}

}  // namespace aurora::steps
