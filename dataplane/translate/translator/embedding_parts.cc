#include "dataplane/translate/translator/embedding_parts.h"

#include <algorithm>

#include "dataplane/translate/protocols/table.h"
#include "dataplane/translate/translator/embeddings.h"

namespace aurora::dialect {

EmbeddingParts::Translated EmbeddingParts::Translate(size_t part, std::string_view body) const {
  JsonTree tree;
  const Embeddings vectors = tree.Parse(body) ? ReadEmbeddings(plan_.provider, tree.root()) : Embeddings();
  const auto is_list = [](std::string_view values) { return values.starts_with('['); };
  if (vectors.values.size() != at(part).count || !std::ranges::all_of(vectors.values, is_list)) {
    return {"", vectors.tokens};
  }

  std::string out;
  out.reserve(plan_.base64 ? body.size() / 2 : body.size());
  JsonWriter writer(out);
  InfoOf(client_).embedding_client->write(vectors, at(part).first, plan_, writer);
  if (!plan_.base64) {
    std::erase_if(out, [](char c) { return c == ' ' || c == '\n'; });  // Google indents each number on its own line.
  }
  out.shrink_to_fit();
  return {std::move(out), vectors.tokens};
}

void EmbeddingParts::Add(size_t part, Translated translated) {
  bytes_ += translated.vectors.size();
  tokens_ += translated.tokens;
  written_[part] = std::move(translated.vectors);
}

EmbeddingParts EmbeddingParts::Take() {
  EmbeddingParts taken(target_, client_, plan_);
  taken.written_.swap(written_);
  taken.bytes_ = std::exchange(bytes_, 0);
  taken.tokens_ = std::exchange(tokens_, 0);
  return taken;
}

std::string EmbeddingParts::Join(std::string_view model) {
  constexpr size_t kFrameBytes = 256;
  std::string name;
  AppendEscaped(name, model);
  std::string out;
  out.reserve(std::exchange(bytes_, 0) + size() + name.size() + kFrameBytes);

  const EmbeddingClient& format = *InfoOf(client_).embedding_client;
  JsonWriter writer(out);
  format.begin(plan_, writer);
  for (std::string& part : written_) {
    writer.Raw(std::exchange(part, {}));
  }
  EmbeddingPlan counted = plan_;
  counted.tokens = std::exchange(tokens_, 0);
  format.end(counted, name, writer);
  return out;
}

}  // namespace aurora::dialect
