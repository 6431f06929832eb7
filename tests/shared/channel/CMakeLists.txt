aurora_test(channel_test SOURCES channel_test.cc DEPS aurora::channel Threads::Threads)
