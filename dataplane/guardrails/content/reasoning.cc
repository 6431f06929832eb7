#include "dataplane/guardrails/content/reasoning.h"

#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/thinking.h"

namespace aurora::guard {

namespace {

struct Unwrapped {
  explicit Unwrapped(std::string_view signature) {
    request.messages.emplace_back();
    dialect::ReadThinking(dialect::Plain(signature, arena), {}, {}, arena, request);
  }

  memory::Arena arena{1024};
  dialect::Request request;
};

}  // namespace

std::string ReasoningIn(std::string_view signature) {
  std::string text;
  if (signature.starts_with(dialect::kEnvelopeStart)) {
    const Unwrapped unwrapped(signature);
    for (const dialect::Block& block : unwrapped.request.blocks) {
      text += text.empty() || block.text.empty() ? "" : "\n";
      dialect::AppendUnescaped(text, block.text);
    }
  }
  return text;
}

std::string WithReasoning(std::string_view signature, std::string_view text) {
  Unwrapped unwrapped(signature);
  std::string out;
  for (const dialect::Block& block : unwrapped.request.blocks) {
    out += block.text.empty() ? dialect::WrapThinking(block.maker, block.signature, block.hidden, "")
                              : dialect::WrapThinking(block.maker, "", false,
                                                      dialect::Escape(std::exchange(text, {}), unwrapped.arena));
  }
  return out;
}

}  // namespace aurora::guard
