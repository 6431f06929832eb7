// What an exchange does, pinned: the files in golden/ hold scripts and the trace that each must leave, byte for byte.
// After a change that is meant, one command writes every trace anew, and `git diff` shows what became different:
//
//   AURORA_REWRITE=1 build/dev/tests/exchange_test "[golden]"
//
// A new exchange is a line `exchange TITLE`, its script (golden_player.h says of what) and a blank line.
#include "tests/dataplane/proxy/exchange/golden_player.h"
#include "tests/support/golden.h"
#include "tests/support/test.h"

namespace aurora::exchange {

TEST_CASE("every scripted exchange puts out what its golden file says, byte for byte", "[golden]") {
  aurora::testing::CheckGolden(AURORA_GOLDEN_DIR, "exchange", PlayGolden);
}

}  // namespace aurora::exchange
