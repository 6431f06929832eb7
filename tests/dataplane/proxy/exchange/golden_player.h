// GoldenPlayer: plays the script of one exchange and writes down everything the exchange puts out.
// Source: ours, after the data-driven tests of etcd's raft. Thread: one test. Time and randomness are the Harness's
// own, so the same script always leaves the same trace. Errors: a line nobody understands fails the test.
// Invariant: an exchange is reached through its public verbs alone.
//
// What a script is made of; times are "5s", "250ms" or "10us". TEXT may hold \r \n \t \\ \xNN and <x*500> (500 x).
//
//   Before and between the steps
//     provider NAME [type= base= models= upstream= version= credentials= retries= breaker= open= cooldown= connect=
//                    first_byte= idle= total= stamp=]                    a new provider, or changes to one
//     lines NAME TEXT                                                    its constant header lines
//     alias NAME MODEL[:WEIGHT[:ORDER]]...    override SELECTOR on|off [PATH,...]    price SELECTOR INPUT OUTPUT
//     model NAME on|off                       every model of that name
//     key [enabled= ended= known= expires= not_after= providers= models= denied=]   the caller's key; lists by comma
//     option [body_max= retry_max= body_timeout= keepalive= revoke= unix=]   admission open|unsynced|stale
//     gate open|closed [TERM]                 no-policy         rest PROVIDER TIME  (its first credential)
//     fail PROVIDER                           spend-retries     later TIME          (nobody ticks)
//     by N                                    what follows arrives N bytes at a time; 0: whole
//     with HEADER: VALUE                      a header line of the next message
//     hold                                    the next end, ready or fails shares its outbox with the step after it
//   The client's side
//     get PATH    post PATH TEXT    ask METHOD PATH [TEXT]    gzip PATH TEXT    raw TEXT    in-place TEXT    end
//     error STATUS CODE TEXT    leave    blocked    drained
//   The provider's side
//     ready [reused]    ready refused    fails KIND [TEXT]    reply STATUS [TEXT]    answer TEXT  (raw bytes)
//     stream    data TEXT  (one event, one chunk)    chunk TEXT    many N TEXT  (N such chunks in one read)    last
//     eof    rude-end  (the connection cannot be used again)
//   Time and the node
//     wait TIME    deadline    policy [same]    draining    shutdown    again  (the same exchange, reset)
//
// A trace repeats each step and says below it what came of it, in the order the driver acts: "> " goes to the
// provider, "< " to the client, "next" is the time until NextDeadline() and stands there when that has moved.
// A finished exchange has no next deadline, and says its record: without what is 0, false or empty, its times counted
// from the start of the script.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace aurora::exchange {

std::string PlayGolden(const std::vector<std::string>& script);

}  // namespace aurora::exchange
