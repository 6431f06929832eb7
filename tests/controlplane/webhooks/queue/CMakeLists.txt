aurora_test(webhooks_test SOURCES message_test.cc queue_test.cc DEPS aurora::webhooks_queue)
