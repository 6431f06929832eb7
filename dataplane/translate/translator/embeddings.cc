#include "dataplane/translate/translator/embeddings.h"

#include <algorithm>
#include <cstdint>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/protocols/errors.h"
#include "dataplane/translate/protocols/table.h"

namespace aurora::dialect {
namespace {

void NoteUnsupported(const EmbeddingInput& input, const EmbeddingLimits& limits, Losses& losses) {
  const auto drop_unless = [&losses](bool supported, std::string_view value, std::string_view name) {
    if (!supported && !value.empty()) {
      losses.Drop(name);
    }
  };
  drop_unless(limits.title, input.title, "title");
  drop_unless(limits.auto_truncate, input.options.auto_truncate, "autoTruncate");
  drop_unless(limits.extraction, input.options.document_ocr, "documentOcr");
  drop_unless(limits.extraction, input.options.audio_track_extraction, "audioTrackExtraction");

  if (input.has_media && !limits.media) {
    losses.Refuse("content", "This model supports only text input.");
  }
}

// A client may state its options once, and some providers take them with each text.
size_t BytesWithOptions(const EmbeddingInput& input) {
  const EmbeddingOptions& options = input.options;
  return input.bytes() + options.dimensions.size() + options.task.size() + options.auto_truncate.size() +
         options.document_ocr.size() + options.audio_track_extraction.size();
}

// A text above the limit gets a call of its own, because the provider may truncate it.
std::vector<EmbeddingPlan::Part> SplitInputs(const std::vector<EmbeddingInput>& inputs, const EmbeddingLimits& limits) {
  constexpr size_t kMarkerTokens = 2;  // A model adds them to each text.
  std::vector<EmbeddingPlan::Part> parts;
  size_t bytes = 0;
  for (size_t i = 0; i < inputs.size(); ++i) {
    const size_t size = inputs[i].bytes() + kMarkerTokens;
    const bool has_room = i > 0 && parts.back().count < limits.texts && bytes + size <= limits.bytes;
    if (!has_room || inputs[i].options != inputs[i - 1].options) {
      parts.push_back({.first = i});
      bytes = 0;
    }

    bytes += size;
    ++parts.back().count;
    const uint64_t quarters =
        inputs[i].has_media ? llm::PromptQuarters(inputs[i].content) : llm::TextQuarters(inputs[i].text);
    parts.back().estimated_tokens += std::max<int64_t>(static_cast<int64_t>(quarters / llm::kQuartersPerToken), 1);
  }
  return parts;
}

}  // namespace

Embeddings ReadEmbeddings(Protocol provider, Json document) {
  Embeddings embeddings = InfoOf(provider).embedding_provider->read(document);
  embeddings.tokens = std::clamp<int64_t>(embeddings.tokens, 0, INT32_MAX);
  return embeddings;
}

bool TranslateEmbeddings(Workspace& workspace, Protocol client, std::string_view body, const RequestFacts& facts,
                         EmbeddingPlan& plan, TranslatedRequest& out) {
  out = TranslatedRequest();
  workspace.Reset();
  Losses losses;
  const EmbeddingClient* const from = InfoOf(client).embedding_client;
  const EmbeddingProvider* const to = InfoOf(plan.provider).embedding_provider;
  if (from == nullptr || to == nullptr) {
    losses.Refuse("", "This provider does not support embeddings.", "unsupported_operation");
    out.refusal = RefusalOf(losses);
    return false;
  }

  std::vector<EmbeddingInput> inputs;
  if (ParseObject(body, "", workspace.tree, losses)) {
    inputs = from->read(workspace.tree.root(), plan, workspace.arena, losses);
  }
  if (inputs.empty()) {
    losses.Refuse(from->list, "This model accepts one or more texts, not tokens.");
  } else if (inputs.size() > kEmbeddingTextsMax) {
    losses.Refuse(from->list, "A request may have at most " + std::to_string(kEmbeddingTextsMax) + " texts.");
  }

  const Capabilities capabilities = CapabilitiesFor(facts);
  const EmbeddingTarget target{facts.model, Escape(facts.model, workspace.arena), capabilities, facts.type};
  const EmbeddingLimits limits = to->limits(target);
  // Texts of a few letters are no reason to reject the usual options.
  constexpr size_t kUsualOptionBytes = 32;
  size_t content_bytes = 0;
  for (const EmbeddingInput& input : inputs) {
    NoteUnsupported(input, limits, losses);
    content_bytes += std::max(BytesWithOptions(input), kUsualOptionBytes) - kUsualOptionBytes;
  }
  CheckContent(content_bytes, body.size(), nullptr, losses);
  if (losses.refused()) {
    out.refusal = RefusalOf(losses);
    return false;
  }

  to->append_path(target, out.operation);
  plan.parts = SplitInputs(inputs, limits);
  for (const EmbeddingPlan::Part& part : plan.parts) {
    JsonWriter writer(part.first == 0 ? out.body : out.more.emplace_back());
    to->write({std::span(inputs).subspan(part.first, part.count)}, target, writer, losses);
  }

  Losses bound;
  CheckWritten(BytesOf(out), body.size(), nullptr, bound);
  if (bound.refused()) {
    out = TranslatedRequest();
    out.refusal = RefusalOf(bound);
    return false;
  }
  out.dropped = losses.dropped();
  return true;
}

// NOLINTNEXTLINE(readability-function-size): its seven parameters have nothing in common
int TranslateEmbeddingsAnswer(Workspace& workspace, Protocol client, EmbeddingPlan& plan, std::string_view model,
                              int status, std::string_view body, std::string& out) {
  workspace.Reset();
  Failure failure;
  if (status >= 300) {
    failure = TranslateError(workspace, plan.provider, client, status, body);
  } else if (!workspace.tree.Parse(body) || !workspace.tree.root().is_object()) {
    failure = {
        .status = 502, .code = "provider_error", .message = "The provider's response could not be read.", .param = {}};
  }
  if (failure.status != 0) {
    WriteError(client, failure, out);
    return failure.status;
  }
  JsonWriter writer(out);
  const Embeddings vectors = ReadEmbeddings(plan.provider, workspace.tree.root());
  plan.tokens = vectors.tokens > 0 ? vectors.tokens : plan.tokens;
  const EmbeddingClient& format = *InfoOf(client).embedding_client;
  format.begin(plan, writer);
  format.write(vectors, /*first=*/0, plan, writer);
  format.end(plan, Escape(model, workspace.arena), writer);
  if (out.size() > ResponseBytesMax(body.size())) {
    out.clear();
    WriteError(client, ResponseTooLarge(), out);
    return 502;
  }
  return 200;
}

}  // namespace aurora::dialect
