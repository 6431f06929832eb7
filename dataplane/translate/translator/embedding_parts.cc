#include "dataplane/translate/translator/embedding_parts.h"

#include <algorithm>

#include "dataplane/translate/protocols/table.h"
#include "dataplane/translate/translator/embeddings.h"

namespace aurora::dialect {

EmbeddingParts::Added EmbeddingParts::Add(size_t part, std::string_view body, uint32_t header_tokens) {
  JsonTree tree;
  const Embeddings vectors = tree.Parse(body) ? ReadEmbeddings(plan_.provider, tree.root()) : Embeddings();
  const auto is_list = [](std::string_view values) { return values.starts_with('['); };
  const Added added{.complete = vectors.values.size() == at(part).count && std::ranges::all_of(vectors.values, is_list),
                    .tokens = vectors.tokens > 0 ? vectors.tokens : header_tokens};
  if (!added.complete) {
    return added;
  }

  std::string& out = written_[part];
  JsonWriter writer(out);
  InfoOf(client_).embedding_client->write(vectors, at(part).first, plan_, writer);
  std::erase_if(out, [](char c) { return c == ' ' || c == '\n'; });  // Google indents each number on its own line.
  out.shrink_to_fit();

  bytes_ += out.size();
  plan_.tokens += added.tokens;
  return added;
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
  format.end(plan_, name, writer);
  plan_.tokens = 0;
  return out;
}

}  // namespace aurora::dialect
