aurora_module(translate_anthropic SOURCES answer_reader.cc answer_writer.cc plan.cc request_reader.cc request_writer.cc
              DEPS aurora::base_memory aurora::translate_ir)
