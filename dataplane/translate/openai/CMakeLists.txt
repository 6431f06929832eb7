aurora_module(translate_openai
  SOURCES built_in_tools.cc chat_answer_reader.cc chat_answer_writer.cc chat_decisions.cc chat_messages_writer.cc
       chat_protocol.cc chat_request_reader.cc chat_request_writer.cc embeddings.cc errors.cc quirks.cc
       responses_answer_reader.cc responses_answer_writer.cc responses_decisions.cc responses_protocol.cc
       responses_request_reader.cc responses_request_writer.cc responses_settings.cc
  DEPS aurora::base_memory aurora::translate_ir aurora::crypto aurora::http_payload)
