// Translates embeddings between OpenAI's /v1/embeddings, Gemini's embedContent and batchEmbedContents, and, for
// providers, Cohere's /v2/embed and Amazon's models of Titan and Cohere.
// Source: OpenAI's API description; https://ai.google.dev/api/embeddings; https://docs.cohere.com/v2/reference/embed;
// the model parameters in the user guide of Amazon Bedrock.
// Thread: pure; one loop.
// Bounds: kEmbeddingTextsMax texts. They are split into calls by the provider's EmbeddingLimits.
// Errors: a request that cannot be carried over is refused with status 400, such as text that is already split into
// tokens: they mean something only to OpenAI's models.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/translate/ir/embeddings.h"
#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {

// `plan.provider` must be set, and `plan.single` for Gemini clients, whose URL says it.
// False: the request is refused.
bool TranslateEmbeddings(Workspace& workspace, Protocol client, std::string_view body, const RequestFacts& facts,
                         EmbeddingPlan& plan, TranslatedRequest& out);

// Reads a provider's response. The count of tokens is bounded, so that sums of it do not overflow.
Embeddings ReadEmbeddings(Protocol provider, Json document);

// Appends the client's body, and returns its status. `model` is the name that the client asked for.
int TranslateEmbeddingsAnswer(Workspace& workspace, Protocol client, EmbeddingPlan& plan, std::string_view model,
                              int status, std::string_view body, std::string& out);

}  // namespace aurora::dialect
