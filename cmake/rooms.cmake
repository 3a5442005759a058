# One static library a room and one GoogleTest program a room, found by globbing: a new file needs
# no change here. `testing/` folders become <room>_testing, which only tests link.

# `layer` names the precompiled header (precompiled.cmake).
function(quorate_target_common target layer)
  target_include_directories(${target} PUBLIC ${CMAKE_SOURCE_DIR})
  target_precompile_headers(${target} REUSE_FROM pch_${layer})
endfunction()

# Tests spend their time in the rooms' code, so their own is compiled for a fast build. -Og is the
# lowest level that still shares the precompiled header.
function(quorate_test_common target)
  quorate_target_common(${target} tests)
  target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-Og -g0>)
endfunction()

function(quorate_library name layer)
  add_library(${name} STATIC)
  quorate_sources(${name} ${ARGN})
  quorate_target_common(${name} ${layer})
endfunction()

# The only object that knows where the checkout is, so that the compiler cache can share all others.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/source_directory.cc CONTENT
     "namespace quorate { const char* source_directory() { return \"${CMAKE_SOURCE_DIR}\"; } }\n")
add_library(source_directory STATIC ${CMAKE_BINARY_DIR}/generated/source_directory.cc)

# quorate_covers(test PATHS path... NEEDS target...): `./dev test PATH` runs the test for these files and folders,
# after it has built the targets.
file(WRITE ${CMAKE_BINARY_DIR}/covers.txt "")
function(quorate_covers test)
  cmake_parse_arguments(C "" "" "PATHS;NEEDS" ${ARGN})
  string(REPLACE ";" " " row "${test} | ${C_PATHS} | ${C_NEEDS}")
  file(APPEND ${CMAKE_BINARY_DIR}/covers.txt "${row}\n")
endfunction()

function(quorate_test name)
  add_executable(${name})
  quorate_sources(${name} ${ARGN})
  quorate_test_common(${name})
  target_link_libraries(${name} PRIVATE GTest::gtest GTest::gmock GTest::gtest_main source_directory)
  add_test(NAME ${name} COMMAND ${name} --gtest_brief=1)
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "${QUORATE_TEST_ENVIRONMENT}")
endfunction()

# Unoptimized tests take minutes, so they run as NAME, NAME.1, NAME.2 and so on, side by side.
function(quorate_run_in_parts name)
  set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT GTEST_TOTAL_SHARDS=4 GTEST_SHARD_INDEX=0)
  foreach(part 1 2 3)
    add_test(NAME ${name}.${part} COMMAND ${name} --gtest_brief=1)
    set_property(TEST ${name}.${part} PROPERTY ENVIRONMENT ${QUORATE_TEST_ENVIRONMENT} GTEST_TOTAL_SHARDS=4
                 GTEST_SHARD_INDEX=${part})
  endforeach()
endfunction()

# Moves the entries of the list `from` that match into the list `into`.
macro(quorate_take from pattern into)
  set(${into} ${${from}})
  list(FILTER ${into} INCLUDE REGEX "${pattern}")
  list(FILTER ${from} EXCLUDE REGEX "${pattern}")
  list(TRANSFORM ${into} PREPEND ${CMAKE_SOURCE_DIR}/)
endmacro()

# quorate_room(name [LAYER layer] [ROOMS room...] [DEPS lib...] [PRIVATE_DEPS lib...] [PARTS folder...])
# A part, such as runtime/real, is a library of its own: <room>_<folder>.
function(quorate_room name)
  cmake_parse_arguments(R "" "LAYER" "ROOMS;DEPS;PRIVATE_DEPS;PARTS" ${ARGN})
  if(NOT R_LAYER)
    set(R_LAYER libraries)
  endif()
  file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} ${name}/*.cc)
  list(FILTER files EXCLUDE REGEX "_main\\.cc$")
  quorate_take(files "_test\\.cc$" tests)
  quorate_take(files "/testing/" testing)

  set(for_tests ${name})
  foreach(part ${R_PARTS})
    quorate_take(files "^${name}/${part}/" sources)
    quorate_library(${name}_${part} ${R_LAYER} ${sources})
    target_link_libraries(${name}_${part} PUBLIC ${name})
    list(APPEND for_tests ${name}_${part})
  endforeach()
  quorate_take(files "." sources)
  quorate_library(${name} ${R_LAYER} ${sources})
  target_link_libraries(${name} PUBLIC ${R_ROOMS} ${R_DEPS} PRIVATE ${R_PRIVATE_DEPS})

  list(TRANSFORM R_ROOMS APPEND _testing OUTPUT_VARIABLE below)
  list(APPEND for_tests ${below})
  if(testing)
    quorate_library(${name}_testing ${R_LAYER} ${testing})
    target_link_libraries(${name}_testing PUBLIC ${for_tests} GTest::gtest)
  else()
    add_library(${name}_testing INTERFACE)
    target_link_libraries(${name}_testing INTERFACE ${for_tests})
  endif()
  if(tests)
    quorate_test(${name}_test ${tests})
    target_link_libraries(${name}_test PRIVATE ${name}_testing ${R_PRIVATE_DEPS})
    quorate_covers(${name}_test PATHS ${name} NEEDS ${name}_test)
    if(CMAKE_BUILD_TYPE STREQUAL "Quick")
      quorate_run_in_parts(${name}_test)
    endif()
  endif()
endfunction()

# quorate_program(name main [lib...])
function(quorate_program name main)
  add_executable(${name} ${main})
  quorate_target_common(${name} libraries)
  target_link_libraries(${name} PRIVATE ${ARGN})
  target_compile_options(${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
endfunction()
