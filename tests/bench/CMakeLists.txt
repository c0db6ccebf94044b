# Programs that measure; README.md has the figures.

stagger_bench(light SOURCES light.c ../proto/light_world.c LIBS stagger_proto PkgConfig::LIBCRYPTO)
stagger_bench(rpc SOURCES rpc.c ../node/rpc_process.c LIBS stagger_node)
stagger_bench(speed SOURCES speed.c LIBS stagger_sim)
stagger_bench(history_server SOURCES history_server.c LIBS stagger_coord)
