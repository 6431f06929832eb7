#include "dataplane/translate/openai/built_in_tools.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kDefinitions =
    R"({"tool_search":{"description":"Searches for more tools, and makes them available.",)"
    R"("parameters":{"type":"object","properties":{"query":{"type":"string"}},"required":["query"]}},)"
    R"("apply_patch":{"description":"Creates, updates or deletes one file.",)"
    R"("parameters":{"type":"object","properties":{)"
    R"("type":{"type":"string","enum":["create_file","update_file","delete_file"]},"path":{"type":"string"},)"
    R"("diff":{"type":"string","description":"For create_file, each line of the file after a '+'. For update_file, )"
    R"(hunks that begin with a line '@@', without line numbers or file headers. Their lines begin with ' ' for )"
    R"(context, '-' or '+'."}},"required":["type","path"]}},)"
    R"("shell":{"description":"Runs shell commands in order.","parameters":{"type":"object","properties":{)"
    R"("commands":{"type":"array","items":{"type":"string"}},"timeout_ms":{"type":"integer"},)"
    R"("max_output_length":{"type":"integer"}},"required":["commands"]}},)"
    R"("local_shell":{"description":"Runs a program with arguments.","parameters":{"type":"object","properties":{)"
    R"("type":{"type":"string","enum":["exec"]},"command":{"type":"array","items":{"type":"string"}},)"
    R"("env":{"type":"object","additionalProperties":{"type":"string"}},"timeout_ms":{"type":"integer"},)"
    R"("working_directory":{"type":"string"}},"required":["type","command","env"]}}})";

}  // namespace

uint8_t FindBuiltIn(std::string_view BuiltInTool::* column, std::string_view value) {
  for (size_t i = 1; i < kBuiltInTools.size(); ++i) {
    if (kBuiltInTools[i].*column == value) {
      return static_cast<uint8_t>(i);
    }
  }
  return 0;
}

Json DefinitionOf(const BuiltInTool& tool) {
  static const JsonTree kTree = [] {
    JsonTree tree;
    tree.Parse(kDefinitions);
    return tree;
  }();
  return kTree.root()[tool.type];
}

}  // namespace aurora::dialect
