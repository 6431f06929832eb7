// Role: what a member of a request or a response is to its protocol. table.cc assigns the roles. A member may have
// several, and a string without any is a text of the user or of the model. Source:
// docs/reference/guardrail-rules.md#what-is-checked.
#pragma once

#include <cstdint>

namespace aurora::roles {

using Roles = uint64_t;  // a set of Role

// clang-format off
enum Role : Roles {
  // These apply only to the members of a body itself.
  kSystemPrompt     = 1ULL << 0,
  kDefinition       = 1ULL << 1,   // It describes tools or a format. The model reads it like a system prompt.
  kSetting          = 1ULL << 2,   // It says how to respond, not what about. Its strings are keywords.
  kUnread           = 1ULL << 3,   // This setting may hold any text, which no provider shows to its model.
  kStateful         = 1ULL << 4,   // Unless it is false, the provider stores or runs something for the request.
  kResponseContent  = 1ULL << 5,   // In a response it is content, although a setting has the same name.
  kRepeatedPrompt   = 1ULL << 6,   // A response repeats it from its request.
  kClientJson       = 1ULL << 7,   // The client has chosen all names below it.
  kInnerRequest     = 1ULL << 8,
  kBatchFile        = 1ULL << 9,   // The provider reads this stored file as requests.
  kUploadParts      = 1ULL << 10,  // The provider joins these stored parts.

  // These say what a string is.
  kText             = 1ULL << 11,
  kKeyword          = 1ULL << 12,  // It is an id or a keyword, if it looks like one.
  kTag              = 1ULL << 13,  // This keyword says what its object is.
  kOpaque           = 1ULL << 14,  // It is encrypted or binary data, a credential or an address, if it looks like one.
  kArguments        = 1ULL << 15,  // It is JSON itself.
  kThinking         = 1ULL << 16,  // A signature may stand beside it.
  kReasoning        = 1ULL << 17,  // It is thinking whose signature stands in another object.
  kQuote            = 1ULL << 18,  // It is a slice of the response.

  // These mark the strings that may be files.
  kData             = 1ULL << 19,  // Its object decides between kText, kDeclaredFile and kOpaque.
  kDeclaredFile     = 1ULL << 20,  // It is base64 of its object's media type.
  kUntypedFile      = 1ULL << 21,
  kMediaFile        = 1ULL << 22,
  kDocumentFile     = 1ULL << 23,  // It is a data URL or base64, and plain text by default.
  kBytes            = 1ULL << 24,  // It is a kDocumentFile below a kDocument, and otherwise media.
  kAddress          = 1ULL << 25,  // It is a data URL or an address.
  kLink             = 1ULL << 26,  // It is a data URL or a text.
  kEncodedRequest   = 1ULL << 27,

  // These say how to read what is below a member.
  kConversation     = 1ULL << 28,
  kContent          = 1ULL << 29,  // Nothing below it is a prompt, a setting or a credential.
  kStoredMessage    = 1ULL << 30,  // In a response it may be a system message of the client.
  kToolValue        = 1ULL << 31,  // The tool's author has chosen all names below it.
  kToolResult       = 1ULL << 32,  // What has a type is a block of the protocol, and the rest is a kToolValue.
  kToolList         = 1ULL << 33,
  kClientTool       = 1ULL << 34,  // As a member of a tool, it says that the provider runs nothing.
  kFormat           = 1ULL << 35,  // It is a kDefinition below the top level.
  kSchema           = 1ULL << 36,  // In a request, no name below it has a role.
  kDefinedSchema    = 1ULL << 37,  // It is a kSchema below a kDefinition.
  kSchemaValue      = 1ULL << 38,  // It holds the values of a schema, so nothing below it is a keyword.
  kDocument         = 1ULL << 39,
  kPicture          = 1ULL << 40,  // It is a kDocument unless its `format` is that of a bitmap.
  kThinkingBlock    = 1ULL << 41,  // Its texts are kThinking.
  kVariables        = 1ULL << 42,  // The author of a stored prompt has named its members.
  kInnerSetting     = 1ULL << 43,  // It is a kSetting at any depth.
  kStopSequence     = 1ULL << 44,  // It is kUnread also inside a setting.
  kCredential       = 1ULL << 45,
  kBatchRequest     = 1ULL << 46,
  kStoredInput      = 1ULL << 47,  // The provider reads a batch from its own storage.
  kInputConfig      = 1ULL << 48,  // Each of its members is a kStoredInput, except kInlineInput.
  kInlineInput      = 1ULL << 49,
  kTokenPrompt      = 1ULL << 50,  // It may be a prompt that is cut into tokens.
  kTokenCopy        = 1ULL << 51,  // In a response it spells the text again, as tokens or as timed words.
  kLogprobs         = 1ULL << 52,
  kWhole            = 1ULL << 53,  // No later event of a stream continues it.

  // These concern the objects that a provider stores. Scanners without a tree read them, so they have no conditions.
  kReference        = 1ULL << 54,  // It is the id of such an object.
  kAccountReference = 1ULL << 55,  // Its name alone suggests that only one account can serve the request.
  kFileReference    = 1ULL << 56,  // It names a file whose content is not in the request.
  kFileUri          = 1ULL << 57,  // It is a kReference if it points to the provider's own storage.
  kSealable         = 1ULL << 58,  // It may hold an id that this gateway has sealed.
  kContainer        = 1ULL << 59,
  kIdHolder         = 1ULL << 60,  // If it is an object, its `id` is the reference.
  kItemList         = 1ULL << 61,
  kFreeForm         = 1ULL << 62,  // If it is an object, no name below it marks a reference.

  // As a member of a request itself, it identifies the caller or labels the request, and no model reads it.
  kLabel            = 1ULL << 63,
};
// clang-format on

// Go's parser ignores the case of names. These roles only add checks, so they hold in any case.
inline constexpr Roles kInAnyCase = kTag | kConversation | kTokenPrompt | kBatchFile | kUploadParts;

}  // namespace aurora::roles
