// What a block does with each API key, in words for the administrator.
// Source: docs/reference/teams-and-people.md#block-a-person.
// Thread: pure. Always: it names no key outside `paths`.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "shared/people/directory.h"

namespace aurora::admin {

struct BlockEffects {
  std::vector<std::string> own_keys;  // their ids, without revoked ones
  std::vector<std::string> ended;
  std::vector<std::string> left_alone;
};

// `paths`: as access::Covers takes them.
BlockEffects EffectsOfBlock(const people::Directory& directory, const std::string& person, const std::string& paths);
// Adds what a block in the whole cluster does with admin tokens.
void AddEffectsOnTokens(std::span<const v1::AdminToken> tokens, const std::string& person, BlockEffects& effects);
bool HasBlockOfCluster(const people::Directory& directory, const std::string& person);
// Whether the person can send requests without signing in.
bool HasOtherWaysIn(const people::Directory& directory, const std::string& person);

}  // namespace aurora::admin
