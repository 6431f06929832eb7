aurora_module(webhooks_queue SOURCES message.cc queue.cc DEPS aurora::base PRIVATE_DEPS aurora::crypto)
