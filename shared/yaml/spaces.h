// Line ends and spaces as editors, chat programs and web pages write them, for a YAML or JSON parser. Thread: pure.
#pragma once

#include <string>
#include <string_view>

namespace aurora::yaml {

// CR and CRLF become LF. A no-break or other Unicode space becomes a plain one where it indents or separates, and
// stays where it is part of a value: in quotes, in a block scalar, or between the words of a plain scalar.
std::string WithPlainSpaces(std::string_view text);

}  // namespace aurora::yaml
