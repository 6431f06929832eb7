// Backups: a copy of aurora.db and the records of the cluster (records.h) as one file that can be verified, made while
// the node continues to write.
// A backup is an SQLite file of the newest schema in journal mode DELETE. Its table `backup` names the node, the time,
// and a SHA-256 over all rows. It is made under a temporary name, verified, synced and then renamed, so a file with its
// final name is complete. Mode 0600, because it holds encrypted credentials and key hashes like aurora.db.
// Restoring merges the rows of the backup (BackupThread::Restore). So nothing newer is lost, and no file is replaced
// while it is being read.
// Thread: any; each call has its own connection and takes seconds for big files.
// Errors: AlreadyExists for a name that is taken; NotFound; DataLoss names what is wrong; ResourceExhausted when the
// disk is full; Cancelled if `go_on` returned false.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/policy/backup/records.h"
#include "controlplane/policy/store/feed.h"

namespace aurora::backup {

struct BackupInfo {
  std::string path;
  int64_t created_ms = 0;
  std::string node_uid;    // the node that made the backup
  std::string cluster_id;  // empty: the node had no cluster
  uint64_t epoch = 0;
  uint64_t seq = 0;  // the node's head at that time
  int64_t schema = 0;
  int64_t rows = 0;
  uint64_t bytes = 0;
  std::string sha256;  // over all rows, hexadecimal
  Contents contents = {};
};

absl::StatusOr<BackupInfo> CreateBackup(const std::string& aurora_path, const std::string& to, int64_t wall_ms,
                                        const std::function<bool()>& go_on, const RecordSource& records = {});
// Reads only the description in the file. Fast, but it does not prove that the file is intact.
absl::StatusOr<BackupInfo> PeekBackup(const std::string& path);
// Reads the whole file: the pages, each row, each record, the digests.
absl::StatusOr<BackupInfo> VerifyBackup(const std::string& path);
// At most `limit` rows after `after`, sorted by kind and id. Fewer rows mean that these are the last.
absl::StatusOr<std::vector<replication::WireRow>> BackupRows(const std::string& path, const replication::RowRef& after,
                                                             size_t limit);
RecordReader BackupRecords(const std::string& path);
// Afterwards the file is gone even if the power fails. NotFound: there is no file of that name.
absl::Status RemoveBackup(const std::string& path);

}  // namespace aurora::backup
