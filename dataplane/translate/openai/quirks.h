// What the writers of requests in OpenAI's two protocols share.
// Source: the API descriptions of OpenAI and of compatible providers. Thread: pure.
#pragma once

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"
#include "dataplane/translate/ir/thinking.h"

namespace aurora::dialect {

inline constexpr size_t kCallIdMax = 40;

// temperature and top_p, which models refuse while they reason.
void WriteSampling(const Request& request, const Capabilities& capabilities, JsonWriter& writer, Losses& losses);

// Whether `strict` can be sent with the schema. If the client wanted it in vain, `field` is named.
bool StaysStrict(bool strict, const Schema& schema, std::string_view field, Losses& losses);

// "auto", "none" or "required".
std::string_view ChoiceWord(Choice choice);

// The text of a tool's result. Neither protocol can say that a tool failed, so the text must.
std::string_view ResultText(const Block& result, memory::Arena& arena);

// Writes the address of an image or file as a member, as a data URI if its bytes are known.
void WriteAddress(std::string_view name, const Block& block, JsonWriter& writer);

// The members of a citation, in OpenAI's form.
// Positions count from the character `origin`.
void WriteCitation(const Citation& citation, JsonWriter& writer, size_t origin = 0);

// Writes the kept thinking as a member of a call or an image, where Google puts its signatures.
void WriteSignatures(KeptThinking& thinking, JsonWriter& writer);

// Reads an annotation of either API, if it cites an address.
void ReadAnnotation(Json annotation, Span span, Answer& answer);

}  // namespace aurora::dialect
