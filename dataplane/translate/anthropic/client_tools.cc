#include "dataplane/translate/anthropic/client_tools.h"

namespace aurora::dialect {
namespace {

// The editor's older versions also have undo_edit, which a model can do without.
constexpr std::string_view kClientTools =
    R"([{"types":["bash_20241022","bash_20250124"],)"
    R"("description":"Runs a command in a persistent bash session.","input_schema":{"type":"object","properties":{)"
    R"("command":{"type":"string","description":"Required unless restart is true."},)"
    R"("restart":{"type":"boolean","description":"Restarts the session."}}}},)"
    R"({"types":["text_editor_20241022","text_editor_20250124","text_editor_20250429"],)"
    R"("description":"Views, creates and edits text files, and lists directories.",)"
    R"("input_schema":{"type":"object","properties":{)"
    R"("command":{"type":"string","enum":["view","create","str_replace","insert"]},"path":{"type":"string"},)"
    R"("view_range":{"type":"array","items":{"type":"integer"},"description":"First and last line, from 1."},)"
    R"("file_text":{"type":"string","description":"For create."},)"
    R"("old_str":{"type":"string","description":"For str_replace: text that occurs exactly once."},)"
    R"("insert_line":{"type":"integer","description":"For insert: the line after which to insert, or 0."},)"
    R"("new_str":{"type":"string","description":"For str_replace and insert: the new text."}},)"
    R"("required":["command","path"]}},)"
    R"({"types":["text_editor_20250728"],)"
    R"("description":"Views, creates and edits text files, and lists directories.",)"
    R"("input_schema":{"type":"object","properties":{)"
    R"("command":{"type":"string","enum":["view","create","str_replace","insert"]},"path":{"type":"string"},)"
    R"("view_range":{"type":"array","items":{"type":"integer"},"description":"First and last line, from 1."},)"
    R"("file_text":{"type":"string","description":"For create."},)"
    R"("old_str":{"type":"string","description":"For str_replace: text that occurs exactly once."},)"
    R"("insert_line":{"type":"integer","description":"For insert: the line after which to insert, or 0."},)"
    R"("new_str":{"type":"string","description":"For str_replace: the new text."},)"
    R"("insert_text":{"type":"string","description":"For insert."}},"required":["command","path"]}},)"
    R"({"types":["memory_20250818"],)"
    R"("description":"Keeps notes between conversations as files in /memories. View that directory before a task.",)"
    R"("input_schema":{"type":"object","properties":{)"
    R"("command":{"type":"string","enum":["view","create","str_replace","insert","delete","rename"]},)"
    R"("path":{"type":"string"},"view_range":{"type":"array","items":{"type":"integer"}},)"
    R"("file_text":{"type":"string"},"old_str":{"type":"string"},"new_str":{"type":"string"},)"
    R"("insert_line":{"type":"integer"},"insert_text":{"type":"string"},)"
    R"("old_path":{"type":"string"},"new_path":{"type":"string"}},"required":["command"]}}])";

}  // namespace

Json ClientToolOf(std::string_view type) {
  static const JsonTree kTree = [] {
    JsonTree tree;
    tree.Parse(kClientTools);
    return tree;
  }();
  for (const Json tool : kTree.root()) {
    for (const Json known : tool["types"]) {
      if (known.text() == type) {
        return tool;
      }
    }
  }
  return {};
}

}  // namespace aurora::dialect
