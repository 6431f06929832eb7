aurora_test(loop_test SOURCES large_blocks_test.cc spill_file_test.cc timer_heap_test.cc turns_test.cc
            DEPS aurora::server_loop)
