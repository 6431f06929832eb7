// Writes gRPC's own error lines to our log. gRPC 1.51 would write them to stderr in a format of its own. Thread: any;
// install once per process. The lines come from gRPC's threads.
// Bounds: one line a second; the next line counts those left out. "No match found for server name" is dropped: peers
// are dialled by address, so the message always appears.
#pragma once

namespace aurora::streams {

void RouteGrpcLog();

}  // namespace aurora::streams
