// FindTexts: finds what people and models wrote in a JSON body: system and user texts, the definitions, arguments and
// results of tools, and text files, in the protocols of OpenAI, Anthropic, Google, Amazon and Cohere. Ids, keys,
// addresses and media are no texts. Source: docs/guides/guardrails.md.
// Thread: pure. Lifetime: as dataplane/base/json/json.h.
// Requires: the JSON needs no respelling (dataplane/guardrails/content/spelling.h).
// Always: a string is a text unless both its name (dataplane/http/roles/table.cc) and its own spelling
// say otherwise. So no type or other member beside it can hide prose, however a provider reads that member.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/spelling.h"

namespace aurora::guard {

struct Traits {
  bool json = false;       // JSON itself: the arguments of a tool call
  bool system = false;     // a system prompt, or the definition of a tool or format
  bool thinking = false;   // what a model thought before its answer
  bool reasoning = false;  // the same in Chat Completions, where its signature stands in another member
  bool keyword = false;    // the id or name of an event that does not look like a text; judges do not get it
  bool embedded = false;   // the input of an embedding, which no model obeys
};

struct Text {
  std::string_view content;  // of a JSON string or name, with its escapes; of a number, its bytes
  bool escaped = false;
  bool number = false;
  bool plain = false;        // not in JSON, so without escapes
  bool base64 = false;       // a text file
  bool wrapped = false;      // reasoning inside a signature (dataplane/guardrails/content/reasoning.h)
  bool sealed = false;       // thinking that its provider has signed: a changed text would be refused
  bool quote = false;        // a citation's slice of the response, which may begin or end inside a match
  bool structural = false;   // it stands where the protocol has a name, a type or a role
  bool may_be_file = false;  // it stands where the protocol has a file or its address
  bool named = false;        // a member of a tool's values; the text before it in the list is its name
  Traits traits = {};
  uint64_t stream = 0;  // in an event: the text that this is the next part of; 0 = a whole text

  // Whether a replacement of it could be read as something other than prose.
  bool MayChangeShape() const { return plain || number || structural || may_be_file; }
};

// A string or a number of a request that identifies its caller or labels it, or the name of a file in a form. No model
// reads it.
struct RequestLabel {
  Text text;
  std::string_view name = {};  // of the member that it is the value of; "": none
  bool is_word = false;        // its provider takes only lower-case letters, digits and a few signs there
  bool is_file_name = false;
};

struct Texts {
  std::vector<Text> list;
  std::vector<RequestLabel> labels;
  std::vector<std::string_view> logprobs;  // JSON values that repeat a text token by token
  std::vector<std::string_view> binaries;  // files that are neither text nor media, such as PDF
  size_t messages = 0;                     // in the longest conversation; a batch has many
  size_t files = 0;                        // in base64, also media
  bool unreadable = false;                 // a text is given in an ambiguous form
  bool download = false;  // they are those of a file or a plain response, whose tokens may stand anywhere
  bool batch = false;     // they are those of an uploaded batch

  // What a request makes the provider read besides its texts.
  bool tokens = false;
  bool stored_input = false;
  bool joined_parts = false;                  // of an upload
  std::vector<std::string_view> batch_files;  // their ids

  bool HasUnread() const { return unreadable || tokens || stored_input || joined_parts || !batch_files.empty(); }
  bool HasUnchecked() const { return HasUnread() || !binaries.empty(); }
  // For what the bounds of a JSON document do not limit. Without room the rest is unreadable.
  bool HasRoom() {
    const bool room = list.size() + labels.size() < 2 * dialect::kJsonValuesMax;
    unreadable = unreadable || !room;
    return room;
  }
  // The Responses API has an empty list in each event and each message. It must not cost them their shortcuts.
  void AddLogprobs(dialect::Json value) {
    if (value && !(value.is_array() && value.empty())) {
      logprobs.push_back(value.raw());
    }
  }
  void MarkAsFiles(size_t first) {
    for (; first < list.size(); ++first) {
      list[first].may_be_file = true;
    }
  }
  void MarkAsEmbedded(size_t first) {
    for (; first < list.size(); ++first) {
      list[first].traits.embedded = true;
    }
  }
  void Clear() {
    batch_files.clear();
    list.clear();
    labels.clear();
    logprobs.clear();
    binaries.clear();
    messages = files = 0;
    unreadable = download = batch = tokens = stored_input = joined_parts = false;
  }
};

// The texts of a request, or of a whole answer. An answer may repeat the request's instructions, which are not its own.
void FindTexts(dialect::Json body, bool answer, Texts& out);
// The rest of a response: the members that it repeats of its request. In a file they are its own.
void FindRepeatedTexts(dialect::Json body, Texts& out);
// Every string, name and long number of JSON that belongs to no protocol.
void FindAllTexts(dialect::Json value, Texts& out);
// The texts of an event outside of one member, which the caller reads itself. They are whole. A second member of that
// name is unreadable, because clients differ in which one they take.
void FindTextsBeside(dialect::Json event, std::string_view except, Texts& out);
// The texts below one value. `stream`: the place of the value, from which its strings get theirs; 0 = all texts are
// whole.
void FindTextsBelow(dialect::Json value, uint64_t stream, Texts& out);

// Whether a member of a response spells its text again, as tokens or as timed words. `parent`: the name of its object.
bool RepeatsText(std::string_view parent, dialect::Json member);

// Whether the field of a form makes the provider read what no guardrail has read in that form: a stored file as
// a batch, or the joined parts of an upload.
bool UsesUncheckedFile(std::string_view name);

// Whether the field of a form is a RequestLabel, as "user" and "metadata[team]" are.
bool IsLabelField(std::string_view name);

// Whether the texts of an object in one of this request's lists depend only on that object and the name of the list.
bool HasIndependentLists(dialect::Json body);

// The text of an index. Encoders of Protocol Buffers omit a zero, and clients take 1.0 for 1.
inline std::string_view IndexText(dialect::Json index) {
  const std::string_view raw = index ? index.raw() : "0";
  return raw.size() == 1 || index.is_string() ? raw : index.Int() == 0 ? "0" : raw.substr(0, raw.find_first_of(".eE"));
}

// The id of the place that is called `part` within another place.
constexpr uint64_t PlaceBelow(uint64_t place, std::string_view part) {
  uint64_t hash = place ^ 0xcbf29ce484222325;
  for (const char c : part) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  }
  return hash * 0x9e3779b97f4a7c15 | 1;
}

}  // namespace aurora::guard
