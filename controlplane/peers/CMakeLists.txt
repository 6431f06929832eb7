aurora_module(peers DEPS aurora::base aurora::proto aurora::protojson)
