aurora_module(telemetry
              SOURCES batch_queue.cc finish_reason.cc gen_ai_metrics.cc names.cc response_names.cc retries.cc sampling.cc
                      spans.cc trace.cc trace_context.cc
              DEPS aurora::base aurora::http aurora::model aurora::provider)
