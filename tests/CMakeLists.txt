# Tests that no single room can hold. Those of house/ read the sources and the docs.
file(GLOB sources CONFIGURE_DEPENDS house/*_test.cc)
quorate_test(house_test ${sources})
target_link_libraries(house_test PRIVATE base)
# Its time goes to std::regex, which is compiled with it.
target_compile_options(house_test PRIVATE -O2)
set_target_properties(house_test PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
quorate_covers(house_test PATHS tests/house docs README.md tests/long/planted.txt NEEDS house_test)
# These rooms are tested by another room's program.
quorate_covers(sql_test PATHS tests/sqllogic NEEDS sql_test)
quorate_covers(sim_test PATHS node NEEDS sim_test)
# The others run real nodes: a program a file.
file(GLOB sources CONFIGURE_DEPENDS *_test.cc)
foreach(f ${sources})
  get_filename_component(name ${f} NAME_WE)
  quorate_test(${name} ${f})
  target_link_libraries(${name} PRIVATE server PkgConfig::libpq)
  quorate_covers(${name} PATHS tests/${name}.cc server NEEDS ${name})
endforeach()
target_link_libraries(statement_cost_test PRIVATE bench)
target_link_libraries(parallel_reads_test PRIVATE storage_sim runtime_sim)
target_link_libraries(object_store_test PRIVATE objects_sim)

# Built on request: the micro-benchmarks, and SQL over a map in memory for trying clients out.
file(GLOB sources CONFIGURE_DEPENDS micro/*_bench.cc mini_server_main.cc)
foreach(f ${sources})
  get_filename_component(name ${f} NAME_WE)
  string(REPLACE _main "" name ${name})
  add_executable(${name} EXCLUDE_FROM_ALL ${f})
  quorate_target_common(${name} libraries)
  target_link_libraries(${name} PRIVATE server_testing)
endforeach()

# One build is enough for the linters.
if(QUORATE_SANITIZE STREQUAL "")
  add_test(NAME lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint.py ${CMAKE_BINARY_DIR})
endif()

add_test(NAME soak_scheduler COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/soak/scheduler_test.py)
add_test(NAME soak_jobs COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/soak/jobs_test.py ${CMAKE_BINARY_DIR})
add_test(NAME lint_selection COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
add_test(NAME suites_judge COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/suites/judge_test.py)
add_test(NAME skipped_summary COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/skipped_test.py)
add_test(NAME dev_loop COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/dev_loop_test.py)

# Clients that the end-to-end scripts run.
foreach(name wire_client pqxx_client)
  add_executable(${name} e2e/clients/${name}.cc)
  target_compile_options(${name} PRIVATE -O0)
endforeach()
target_link_libraries(pqxx_client PRIVATE pqxx pq)
add_custom_target(e2e_programs DEPENDS quorate tpcc floor wire_client pqxx_client)

math(EXPR e2e_timeout "600 * ${QUORATE_SLOWER}")
# End-to-end scripts (e2e/README.md): real processes; a script that lacks what it needs leaves with 77.
# These have limits of a second or a few, and nothing runs beside them.
set(alone activity delegation locks membership)
# These take minutes. `./dev soak` runs them, and so does `./dev test -C slow`.
set(slow alerts haproxy image manifests
         cut_over round_trip subscription_gaps subscription_recovery subscriptions subscriptions_18
         check full_history lost_disks many_large_rows partial_faults postgres_subscriber restore_scripts tpcc_check
         tenants tpcc_split wrong_clocks)
file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/e2e/*/*.sh ${CMAKE_CURRENT_SOURCE_DIR}/e2e/*/*.py)
foreach(f ${scripts})
  # Other Python files are modules and generators.
  file(STRINGS ${f} first_line LIMIT_COUNT 1)
  if(f MATCHES "\\.py$" AND NOT first_line MATCHES "^#!.*fixture/launch.py")
    continue()
  endif()
  get_filename_component(name ${f} NAME_WE)
  set(only_in)
  set(timeout ${e2e_timeout})
  if(name IN_LIST slow)
    set(only_in CONFIGURATIONS slow)
    math(EXPR timeout "3 * ${timeout}")
  endif()
  add_test(NAME e2e_${name} COMMAND ${f} ${only_in} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(e2e_${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT ${timeout} LABELS e2e
                       ENVIRONMENT "QUORATE_BUILD_DIR=${CMAKE_BINARY_DIR};${QUORATE_TEST_ENVIRONMENT}")
  # A script covers itself and the files of its name beside it.
  get_filename_component(folder ${f} DIRECTORY)
  file(GLOB own_files RELATIVE ${CMAKE_SOURCE_DIR} ${folder}/${name}.* ${folder}/${name})
  quorate_covers(e2e_${name} PATHS ${own_files} NEEDS e2e_programs)
  if(name IN_LIST alone)
    set_tests_properties(e2e_${name} PROPERTIES RUN_SERIAL ON)
  endif()
endforeach()
# A newcomer's first prompt comes from the quick build, whose units differ from the release's.
add_test(NAME quick_demo COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/e2e/demo/readme.sh --demo-only)
set_tests_properties(quick_demo PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 900
                     ENVIRONMENT "QUORATE_BUILD_DIR=${CMAKE_SOURCE_DIR}/build/quick;QUORATE_SLOWER=5")
set_tests_properties(quick_demo e2e_readme PROPERTIES RESOURCE_LOCK default_ports)
# ctest starts the costliest tests first, and a fresh clone has no times of earlier runs.
set_tests_properties(e2e_demo_lessons e2e_psql_scripts e2e_examples e2e_readme e2e_clients PROPERTIES COST 100)

# Fuzz targets (docs/dev/testing.md): a test that runs their kept inputs, and with AddressSanitizer a libFuzzer program.
file(GLOB fuzz_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*.cc)
list(FILTER fuzz_sources EXCLUDE REGEX "_main\\.cc$")
add_library(fuzz_targets OBJECT)
quorate_sources(fuzz_targets ${fuzz_sources})
quorate_test_common(fuzz_targets)
target_link_libraries(fuzz_targets PUBLIC objects pgwire_testing backup node GTest::gtest)
quorate_program(fuzz_corpus fuzz/corpus_main.cc fuzz_targets)
add_test(NAME fuzz_corpus COMMAND fuzz_corpus ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus)
set_tests_properties(fuzz_corpus PROPERTIES ENVIRONMENT "${QUORATE_TEST_ENVIRONMENT}")
quorate_covers(fuzz_corpus PATHS tests/fuzz NEEDS fuzz_corpus)
if(QUORATE_SANITIZE STREQUAL "address")
  quorate_program(fuzzer fuzz/libfuzzer_main.cc fuzz_targets)
  target_link_options(fuzzer PRIVATE -fsanitize=fuzzer)
endif()
