// Output: prints the answer of a command on stdout as a table, JSON, YAML or CSV. JSON is the same as the REST body.
// Thread: stateless. Errors: none. Always: stdout carries only data, and no control character from the server reaches a
// terminal.
#pragma once

#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace aurora::ctl {

enum class Format { kTable, kWide, kJson, kYaml, kCsv };

// A member of the JSON (dots lead into objects), shown under a title. `wide`: only with -o wide. Tables show a number
// as dollars if its title has "USD", but not "NANO-USD".
struct Column {
  std::string_view title;
  std::string_view member;
  bool wide = false;
};

// One cell's text: lists with commas, null as "-".
std::string Cell(const nlohmann::ordered_json& value);
// The same for people: of an object only what it says, such as "model openai/gpt-4o, order 1".
std::string Shown(const nlohmann::ordered_json& value);

// A cost as people write it: "$1,234.50". Below a dollar it has up to four decimals, or two significant digits.
std::string Dollars(double usd);
// The same for an amount that an operator has set, which is never rounded.
std::string ExactDollars(double usd);

// JSON and YAML print all of `body`; tables print `rows` (an array). Without `head` CSV has no line of names.
void Print(std::ostream& out, Format format, const nlohmann::ordered_json& body,
           const nlohmann::ordered_json& rows, const std::vector<Column>& columns, bool head = true);

// One entity: "NAME  value" lines in table form.
void PrintEntity(std::ostream& out, Format format, const nlohmann::ordered_json& body);

// Documents for `apply`: an array in JSON, else YAML with a line of dashes between them.
void PrintDocuments(std::ostream& out, Format format, const nlohmann::ordered_json& list);

}  // namespace aurora::ctl
