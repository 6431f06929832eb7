// The part of JsonParser that needs simdjson. Only the .cc files of dataplane/http/payload include it, because simdjson
// takes seconds to compile. Thread: one loop. Errors: simdjson's error codes, never exceptions.
#pragma once

// Without simdjson's throwing conversions, an ignored error code fails to compile. With them it would end the process
// on bad input.
#define SIMDJSON_EXCEPTIONS 0
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wpedantic"
#include <simdjson.h>
#pragma GCC diagnostic pop

#include <string_view>

#include "dataplane/http/payload/json_outline.h"
#include "dataplane/http/payload/json_parser.h"

namespace aurora::llm {

struct JsonParser::Impl {
  simdjson::ondemand::parser parser;
  JsonOutline outline;
};

namespace json {

using Document = simdjson::ondemand::document;
using Object = simdjson::ondemand::object;
using Value = simdjson::ondemand::value;
using Type = simdjson::ondemand::json_type;

// Requires: kJsonPadding readable bytes after `text`. False: it is not JSON.
inline bool Parse(JsonParser& parser, std::string_view text, Document& out) {
  return parser.impl().parser.iterate(text.data(), text.size(), text.size() + kJsonPadding).get(out) ==
         simdjson::SUCCESS;
}

}  // namespace json
}  // namespace aurora::llm
