#include "dataplane/http/payload/usage_scan.h"

#include <algorithm>
#include <cstring>

#include "dataplane/http/payload/text_find.h"
#include "dataplane/http/payload/usage_fields.h"

namespace aurora::llm {

UsageScan::Word UsageScan::WordOf(std::string_view name) {
  if (name == "usage" || name == "usageMetadata") {
    return Word::kUsage;
  }
  return std::find(kUsageHolders.begin(), kUsageHolders.end(), name) != kUsageHolders.end() ? Word::kHolder
                                                                                            : Word::kNone;
}

// Reads on inside a string. Returns the position after its quote, or `end`.
const char* UsageScan::ReadString(const char* at, const char* end) {
  const char* const begin = at;
  if (escaped_) {
    escaped_ = false;
    ++at;
  }
  while ((at = FindQuoteOrEscape(at, end)) != end && *at != '"') {
    if (end - at == 1) {
      escaped_ = true;
      at = end;
      break;
    }
    at += 2;
  }
  const bool closed = at != end;
  if (Watches()) {
    std::string_view name(begin, static_cast<size_t>(at - begin));
    if (!closed || name_size_ > 0) {
      const size_t more = std::min(name.size(), kNameMax - name_size_);
      std::memcpy(name_.data() + name_size_, name.data(), more);
      name_size_ = static_cast<uint8_t>(name_size_ + more);
      name = {name_.data(), name_size_};
    }
    if (closed) {
      word_ = WordOf(name);
      expect_ = word_ == Word::kNone ? Expect::kAnything : Expect::kColon;
    }
  }
  if (!closed) {
    return end;
  }
  in_string_ = false;
  name_size_ = 0;
  return at + 1;
}

// Reads what follows a name that is looked for: a colon and the beginning of an object. Anything else makes the name
// an ordinary one.
const char* UsageScan::ReadExpected(const char* at, const char* end) {
  while (expect_ != Expect::kAnything && (at = SkipJsonSpace(at, end)) != end) {
    if (expect_ == Expect::kColon && *at == ':') {
      expect_ = Expect::kValue;
      ++at;
      continue;
    }
    if (expect_ != Expect::kValue || *at != '{') {
      word_ = Word::kNone;
    }
    expect_ = Expect::kAnything;
  }
  return at;
}

void UsageScan::Open(char c) {
  if (depth_ == 0) {
    top_ = c == '[' ? 2 : 1;
    found_ = 0;
  }
  ++depth_;
  if (word_ == Word::kUsage) {
    usage_depth_ = depth_;
  } else if (word_ == Word::kHolder && depth_ == top_ + 1) {
    in_holder_ = true;
  }
  word_ = Word::kNone;
}

void UsageScan::Close() {
  if (depth_ == 0) {
    return;
  }
  in_holder_ = in_holder_ && depth_ != top_ + 1;
  --depth_;
}

UsageScan::Step UsageScan::Next(std::string_view in) {
  const char* at = in.data();
  const char* const end = at + in.size();
  const char* object = usage_depth_ > 0 ? at : nullptr;
  while (at != end) {
    if (in_string_) {
      at = ReadString(at, end);
      continue;
    }
    if (expect_ != Expect::kAnything) {
      at = ReadExpected(at, end);
      continue;
    }
    at = FindStructure(at, end);
    if (at == end) {
      break;
    }
    const char c = *at;
    ++at;
    if (c == '"') {
      in_string_ = depth_ > 0;  // outside of documents there is other text
    } else if (c == '{' || c == '[') {
      Open(c);
      if (object == nullptr && usage_depth_ > 0) {
        object = at - 1;
      }
    } else if (c == '}' || c == ']') {
      Close();
      if (depth_ < usage_depth_) {
        usage_depth_ = 0;
        ++found_;
        return {static_cast<size_t>(at - in.data()), {object, static_cast<size_t>(at - object)}, true};
      }
    }
  }
  if (object == nullptr) {
    return {in.size(), {}, false};
  }
  return {in.size(), {object, static_cast<size_t>(end - object)}, false};
}

}  // namespace aurora::llm
