// The size of every table of a database, for tests that something does not grow. A new table is included by itself.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "shared/sqlite/database.h"
#include "tests/support/test.h"

namespace aurora::testing {

struct TableSize {
  int64_t rows = 0;
  int64_t bytes = 0;  // of texts and blobs; numbers are left out, because a larger counter is no growth
};
using TableSizes = std::map<std::string, TableSize>;
using TableNames = std::set<std::string>;

inline std::vector<std::string> FirstColumn(sqlite::Database& db, const std::string& query) {
  sqlite::Statement rows = db.Prepare(query).value();
  std::vector<std::string> values;
  while (rows.Step().value()) {
    values.emplace_back(rows.Text(0));
  }
  return values;
}

inline TableSizes SizesOfTables(sqlite::Database& db) {
  TableSizes sizes;
  for (const std::string& table : FirstColumn(db, "SELECT name FROM sqlite_master WHERE type = 'table'")) {
    TableSize& size = sizes[table];
    size.rows = db.QueryInt64("SELECT COUNT(*) FROM " + table).value();
    for (const std::string& column : FirstColumn(db, "SELECT name FROM pragma_table_info('" + table + "')")) {
      std::string query = "SELECT COALESCE(SUM(LENGTH(CAST(v AS BLOB))), 0) FROM (SELECT \"";
      query.append(column).append("\" AS v FROM ").append(table).append(") WHERE typeof(v) IN ('text', 'blob')");
      size.bytes += db.QueryInt64(query).value();
    }
  }
  REQUIRE(!sizes.empty());
  return sizes;
}

// The tables that have more rows or more bytes. `slack_bytes`: for counters that are stored in a text or a blob.
inline TableNames GrownTables(const TableSizes& before, const TableSizes& after, int64_t slack_bytes = 0) {
  TableNames grown;
  for (const auto& [table, size] : after) {
    if (size.rows > before.at(table).rows || size.bytes > before.at(table).bytes + slack_bytes) {
      grown.insert(table);
    }
  }
  return grown;
}

}  // namespace aurora::testing
