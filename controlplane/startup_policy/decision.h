// Decides what a node that has caught up does with the policy of its settings file.
// Source: docs/reference/one-file.md#when-a-node-applies-it. Thread: pure. Errors: none.
// Always: neither a joining node nor an unchanged file reverts an edit.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace aurora::startup_policy {

// What a node remembers of a policy. Comments, layout and the settings have no part in it.
struct Fingerprint {
  std::string documents;                       // the hash of all documents as written; empty if there was no policy
  std::map<std::string, std::string> secrets;  // the hash of each document with its secrets, by its hash as written
  bool operator==(const Fingerprint&) const = default;
};

enum class Standing : uint8_t {
  kAlone,    // Clustering is off.
  kCreator,  // The node has just created its cluster.
  kJoiner,   // The node has just entered a cluster that another one created.
  kMember,   // The node was in its cluster before this start.
};

struct Situation {
  Standing standing = Standing::kAlone;
  bool has_policy = false;  // The store has an entity, or has had one.
  Fingerprint previous;
  Fingerprint current;
  bool has_file_policy = false;  // Some settings file has been applied to this policy before.
  bool needs_agreement = false;  // The node starts in a cluster with a bucket, which has applied a file before.
};

enum class Action : uint8_t {
  kApplyAll,
  kApplyEdits,  // Store the fields and secrets that have changed in the file since it was last applied.
  kReport,
};

// Returns true if the node meets a policy that may be newer than its file, as after a join or a restore.
bool ArrivesLate(const Situation& situation);

Action Decide(const Situation& situation);

// Returns true if a rejected policy ends the process, because the node would have nothing to serve.
bool StopsOnRejection(const Situation& situation);

// Returns true if the document with this hash had another secret before. One that could not be read does not count.
bool HasNewSecret(const Fingerprint& previous, const Fingerprint& current, const std::string& document);

}  // namespace aurora::startup_policy
