// Whatever another node or the stored file says about sessions, saying it twice changes nothing.
#include <cstdint>

#include "dataplane/limits/driver/session_codec.h"
#include "shared/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto frame = aurora::limits::DecodeSessions({reinterpret_cast<const char*>(data), size});
  if (!frame.has_value() || frame->rows.empty()) {
    return 0;
  }
  AURORA_CHECK(aurora::limits::DecodeSessions(aurora::limits::EncodeSessions(*frame)) == frame);
  aurora::agent_sessions::Table table(0);
  const auto merge = [&table, &rows = frame->rows] {
    for (const aurora::agent_sessions::Row& row : rows) {
      table.Merge(row, true, 100);
    }
    return table.AllRows();
  };
  const auto once = merge();
  AURORA_CHECK(merge() == once);
  AURORA_CHECK(table.TakeUnsent(SIZE_MAX).size() == table.rows());
  return 0;
}
