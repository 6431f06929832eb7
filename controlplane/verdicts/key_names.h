// Adds the names of API keys to a text that has their ids, which no list shows. The texts come from many places and
// from other nodes, which know only the id. Thread: pure. Errors: none.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace aurora::verdicts {

// Returns "" for an id that no key has.
using NameOfKey = std::function<std::string(const std::string& id)>;

// Puts the name after each "key ID", "AuthKey ID" and "key:ID@period". Commands in backticks stay as they are.
std::string WithKeyNames(std::string_view text, const NameOfKey& name_of);

}  // namespace aurora::verdicts
