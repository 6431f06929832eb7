aurora_module(base_scan SOURCES kernels_avx512.cc kernels_scalar.cc kernels_vector.cc run_set.cc scan.cc)
