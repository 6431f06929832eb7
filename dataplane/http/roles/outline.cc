#include "dataplane/http/roles/outline.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "dataplane/http/roles/table.h"

namespace aurora::roles {
namespace {

const std::vector<std::string_view>& SpellingsOf(Piece piece) {
  static const auto* const kSpellings = [] {
    auto* const spellings = new std::array<std::vector<std::string_view>, static_cast<size_t>(Piece::kCount)>;
    ForEachSpelling([spellings](std::string_view name, const Row& row) {
      if (row.piece != Piece::kNone) {
        (*spellings)[static_cast<size_t>(row.piece)].push_back(name);
      }
    });
    return spellings;
  }();
  return (*kSpellings)[static_cast<size_t>(piece)];
}

}  // namespace

dialect::Json Find(dialect::Json object, Piece piece) {
  for (const std::string_view name : SpellingsOf(piece)) {
    if (const dialect::Json member = object[name]) {
      return member;
    }
  }
  return {};
}

dialect::Json FindRole(dialect::Json object, Roles roles) {
  for (const dialect::Json member : object) {
    if (member && Name(member.name()).Is(roles)) {
      return member;
    }
  }
  return {};
}

bool Means(dialect::Json keyword, Piece piece) {
  return std::ranges::any_of(SpellingsOf(piece), [text = keyword.text()](std::string_view spelling) {
    return spelling.starts_with('*') ? text.ends_with(spelling.substr(1)) : text == spelling;
  });
}

}  // namespace aurora::roles
