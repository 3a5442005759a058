# Tests that no single room can hold. Those of house/ read the sources and the docs.
file(GLOB sources CONFIGURE_DEPENDS house/*_test.cc)
quorate_test(house_test ${sources})
target_link_libraries(house_test PRIVATE base)
target_compile_definitions(house_test PRIVATE QUORATE_BUILD_DIR="${CMAKE_BINARY_DIR}")
# The others run real nodes: a program a file.
file(GLOB sources CONFIGURE_DEPENDS *_test.cc)
foreach(f ${sources})
  get_filename_component(name ${f} NAME_WE)
  quorate_test(${name} ${f})
  target_link_libraries(${name} PRIVATE server PkgConfig::libpq)
endforeach()
target_link_libraries(statement_cost_test PRIVATE bench)
target_link_libraries(object_store_test PRIVATE objects_sim)

# Built on request: the micro-benchmarks, and SQL over a map in memory for trying clients out.
file(GLOB sources CONFIGURE_DEPENDS micro/*_bench.cc mini_server_main.cc)
foreach(f ${sources})
  get_filename_component(name ${f} NAME_WE)
  string(REPLACE _main "" name ${name})
  add_executable(${name} EXCLUDE_FROM_ALL ${f})
  quorate_target_common(${name})
  target_link_libraries(${name} PRIVATE server_testing)
endforeach()

# The linters read what GCC is told; one build is enough.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND QUORATE_SANITIZE STREQUAL "")
  add_test(NAME lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint.py ${CMAKE_BINARY_DIR})
endif()

add_test(NAME soak_scheduler COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/soak/scheduler_test.py)
add_test(NAME soak_jobs COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/soak/jobs_test.py ${CMAKE_BINARY_DIR})
add_test(NAME lint_selection COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
add_test(NAME skipped_summary COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/skipped_test.py)

# Clients that the end-to-end scripts run.
foreach(name wire_client pqxx_client)
  add_executable(${name} e2e/clients/${name}.cc)
  target_compile_options(${name} PRIVATE -O0)
endforeach()
target_link_libraries(pqxx_client PRIVATE pqxx pq)

math(EXPR e2e_timeout "600 * ${QUORATE_SLOWER}")
# End-to-end scripts (e2e/README.md): real processes; a script that lacks what it needs leaves with 77.
# These have limits of a second or a few, and nothing runs beside them.
set(alone activity locks membership three_nodes)
# These take minutes. `./dev soak` runs them, and so does `./dev test -C slow`.
set(slow cut_over round_trip subscription_gaps subscriptions subscriptions_18
         before_switch check full_history lost_disks many_large_rows postgres_subscriber restore_scripts tpcc_check tpcc_split upgrade_from_2)
file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/e2e/*/*.sh)
foreach(f ${scripts})
  get_filename_component(name ${f} NAME_WE)
  set(only_in)
  if(name IN_LIST slow)
    set(only_in CONFIGURATIONS slow)
  endif()
  add_test(NAME e2e_${name} COMMAND ${f} ${only_in} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(e2e_${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT ${e2e_timeout} LABELS e2e
                       ENVIRONMENT "QUORATE_BUILD_DIR=${CMAKE_BINARY_DIR};${QUORATE_TEST_ENVIRONMENT}")
  if(name IN_LIST alone)
    set_tests_properties(e2e_${name} PROPERTIES RUN_SERIAL ON)
  endif()
endforeach()

# Fuzz targets: a libFuzzer program in the preset `fuzz`, everywhere else a test that runs their kept
# inputs (docs/dev/testing.md).
file(GLOB fuzz_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*.cc)
list(FILTER fuzz_sources EXCLUDE REGEX "_main\\.cc$")
if(QUORATE_SANITIZE STREQUAL "fuzzer")
  add_executable(fuzzer EXCLUDE_FROM_ALL fuzz/libfuzzer_main.cc)
  target_link_options(fuzzer PRIVATE -fsanitize=fuzzer)
  set(fuzz_program fuzzer)
else()
  add_executable(fuzz_corpus fuzz/corpus_main.cc)
  add_test(NAME fuzz_corpus COMMAND fuzz_corpus ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus)
  set_tests_properties(fuzz_corpus PROPERTIES ENVIRONMENT "${QUORATE_TEST_ENVIRONMENT}")
  set(fuzz_program fuzz_corpus)
endif()
quorate_sources(${fuzz_program} ${fuzz_sources})
quorate_test_common(${fuzz_program})
target_link_libraries(${fuzz_program} PRIVATE objects pgwire_testing backup node)
