// The requests of Google's clients that Google's own providers cannot take as they are.
// Source: google-genai 3.12. Thread: pure. Bounds: linear in the body.
#pragma once

#include <string_view>

#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {

// Returns true if the body of Vertex AI's predict asks for the embeddings of texts.
bool PredictsEmbeddings(std::string_view body);

// Returns true if the Gemini API would reject an embeddings request: it has the form of Vertex AI or too many texts, or
// its body repeats a name of the model that the provider does not know, as `renamed` says.
bool NeedsRewriting(std::string_view body, bool renamed);

// Copies the request for a batch, whose inline requests may repeat the name that the client has `asked` for.
// `out.operation` gets the path of the provider's model, without the method. False: it is rejected.
bool RenameBatchModel(Workspace& workspace, std::string_view body, std::string_view asked, std::string_view model,
                      TranslatedRequest& out);

}  // namespace aurora::dialect
