// Names of tools and ids of calls, in the form that every provider accepts.
// Source: OpenAI and Anthropic take names of up to 64 letters, digits, '_' and '-'. Some of OpenAI's checks end at ids
// of 40 characters.
// Thread: pure. Always: the same name gives the same result on every turn and every node, in the call and in its
// result, because providers match their prompt cache by exact prefix.
#pragma once

#include <string_view>
#include <vector>

#include "dataplane/base/memory/arena.h"
#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

inline constexpr size_t kToolNameMax = 64;

// "space__name", shortened to a hash where it does not fit.
std::string_view SentName(std::string_view space, std::string_view name, memory::Arena& arena);
std::string_view SentId(std::string_view id, size_t size_max, const Target& target, memory::Arena& arena);
// The id of the call that is the `repetition`th with the same id; 0 is the first.
std::string_view RepeatedId(std::string_view id, size_t repetition, memory::Arena& arena);
// The id of an end user. Providers reject an email address or a phone number, which therefore becomes a hash.
std::string_view SentUser(std::string_view user, memory::Arena& arena);

// The provider's name of a tool. Remembers it in `names` if the answer must translate it back.
std::string_view NameTool(const Tool& tool, std::vector<ToolName>& names, memory::Arena& arena);

// Whether the client allows the model to call this tool. Requires: CheckChoice has sorted `choice.only`.
bool MayCall(const ToolChoice& choice, const Tool& tool);

// The one tool that the model must call; null: it may choose.
// Requires: CheckChoice (dataplane/translate/ir/text.h) has found nothing to refuse.
const Tool* ChosenTool(const Request& request);

// The schema of a function that stands for a free text tool.
inline constexpr std::string_view kFreeTextSchema =
    R"({"type":"object","properties":{"input":{"type":"string"}},"required":["input"]})";
inline constexpr std::string_view kNoParameters = R"({"type":"object","properties":{}})";
// The parameters of a tool, or those of the function that stands for it.
void WriteParameters(const Tool& tool, SchemaForm form, const Target& target, JsonWriter& writer, Losses& losses);
// The description of a tool. That of a free text tool gets the grammar, which the provider cannot enforce.
std::string_view Description(const Tool& tool, memory::Arena& arena, Losses& losses);
// The arguments of a call as a JSON object, for free text as {"input":"…"}.
std::string_view CallArguments(const Block& call, memory::Arena& arena);

}  // namespace aurora::dialect
