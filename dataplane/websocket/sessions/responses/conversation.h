// Over WebSocket a client sends only the new items of a conversation, also when nothing is stored. These functions turn
// a `response.create` into a complete body for POST /v1/responses. Thread: pure. Bounds: linear in the items.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"

namespace aurora::websocket {

// What a later turn needs to continue from a response.
struct Conversation {
  std::string response_id;
  std::string stored_id;  // a response that the provider has, after which `items` follow; "": none
  std::string items;      // JSON values, separated by commas
  std::string steering;   // items that precede the input of the next turn
};

// The members of the event that the request takes as they are, separated by commas.
std::string SettingsOf(dialect::Json event);
// The same settings with a request for encrypted reasoning, which the next turn needs unless the provider stores the
// response. Only the response says whether it does. "": the client has requested it, or `include` is invalid.
std::string WithEncryptedReasoning(std::string_view settings);
// Appends a request's `input`, which is a text or a list.
void AppendInput(dialect::Json input, std::string& items);
// Appends an item of a response in a form that a provider accepts without having stored it.
void AppendOutput(dialect::Json item, std::string& items);
std::string RequestBody(std::string_view settings, const Conversation& conversation);

}  // namespace aurora::websocket
