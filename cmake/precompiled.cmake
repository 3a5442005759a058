# The precompiled headers. Each layer of the program has one, cmake/pch/LAYER.h, and the target pch_LAYER.
#
# An edit of a header that a layer precompiles rebuilds the whole layer. So a layer lists only headers
# that at least half of its units include anyway.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # CMake would also name the header's text. ccache does not make that path relative, so no two checkouts would share objects.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()
foreach(layer libraries values range sql tests)
  add_library(pch_${layer} OBJECT EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/cmake/pch/empty.cc)
  target_include_directories(pch_${layer} PRIVATE ${CMAKE_SOURCE_DIR})
  # Without an absolute path here, two checkouts can share the compiler cache.
  target_precompile_headers(pch_${layer} PRIVATE <cmake/pch/${layer}.h>)
  target_link_libraries(pch_${layer} PRIVATE fmt::fmt spdlog::spdlog)
  if(CCACHE)
    set_target_properties(pch_${layer} PROPERTIES CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/cmake/pch/launcher.sh)
  endif()
endforeach()
target_link_libraries(pch_tests PRIVATE GTest::gtest)
