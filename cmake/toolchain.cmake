# The libraries, compiler flags and sanitizers that all targets share.

find_package(Threads REQUIRED)
find_package(absl REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
set(Boost_USE_STATIC_LIBS ON)
find_package(Boost 1.81 REQUIRED COMPONENTS context)
find_package(OpenSSL REQUIRED)
find_package(ICU REQUIRED COMPONENTS uc i18n)
find_package(CLI11 REQUIRED)
find_package(GTest REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET re2)
add_library(re2::re2 ALIAS PkgConfig::re2)
pkg_check_modules(libpq REQUIRED IMPORTED_TARGET libpq)

find_program(CCACHE ccache)
if(CCACHE)
  # Without this sloppiness ccache refuses every file that uses a precompiled header.
  # With relative paths a second checkout finds the first one's objects.
  # The tunable gives the compiler's heap huge pages, which makes it faster.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_PCH_EXTSUM=1
                                  CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
                                  GLIBC_TUNABLES=glibc.malloc.hugetlb=1 ${CCACHE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-fpch-preprocess)
  endif()
endif()
# __FILE__ is a path from the top of the sources, whether or not ccache has made the compiler's paths relative.
file(RELATIVE_PATH top_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR})
add_compile_options(-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/= -fmacro-prefix-map=${top_from_build}=)

# A thin archive only names its objects, so an edit does not copy all the others.
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcsT <TARGET> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_APPEND "${CMAKE_CXX_ARCHIVE_CREATE}")
set(CMAKE_CXX_ARCHIVE_FINISH "")
find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
endif()

add_compile_options(-Wall -Wextra -Werror -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC 12 warns inside its own coroutine frames and inlined std::string code; both are known false alarms.
  add_compile_options(-Wno-maybe-uninitialized -Wno-restrict -Wno-stringop-overflow
                      -Wno-stringop-overread -Wno-array-bounds -Wno-dangling-pointer -Wno-free-nonheap-object
                      -Wno-mismatched-new-delete)
  # It takes the sources of a joint unit (units.cmake) for headers.
  add_compile_options(-Wno-subobject-linkage)
  # A large unit inlines as freely as its files would alone. The compiler collects its garbage late.
  add_compile_options(--param=inline-unit-growth=100 --param=ggc-min-heapsize=786432)
  # BOLT cannot move many functions that have a cold part (docs/decisions/0063).
  add_compile_options(-fno-reorder-blocks-and-partition)
else()
  # libstdc++ 12's own stable_sort uses what C++17 deprecated.
  add_compile_options(-Wno-deprecated-declarations "SHELL:-Xclang -fno-pch-timestamp")
endif()
add_compile_definitions($<$<BOOL:${QUORATE_PLANTED_BUGS}>:QUORATE_PLANTED_BUGS>
                        $<$<BOOL:${QUORATE_DCHECK}>:QUORATE_DCHECK>)
# A sanitizer's first report ends its process. Tests read QUORATE_SLOWER where they have limits of time.
set(QUORATE_SLOWER 1)
set(QUORATE_TEST_ENVIRONMENT)
if(CMAKE_BUILD_TYPE STREQUAL "Quick")
  set(QUORATE_SLOWER 5)
endif()
if(QUORATE_SANITIZE STREQUAL "address")
  # All code counts the branches that it takes, for the fuzzers. libFuzzer's main comes with tests/fuzz alone.
  add_compile_options(-fsanitize=address,undefined,fuzzer-no-link -fno-sanitize-recover=all -fno-omit-frame-pointer)
  # GCC defines it, Clang 19 does not.
  add_compile_definitions($<$<CXX_COMPILER_ID:Clang>:__SANITIZE_ADDRESS__=1>)
  add_link_options(-fsanitize=address,undefined)
  set(QUORATE_SLOWER 5)
  set(QUORATE_TEST_ENVIRONMENT "ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1"
                               "UBSAN_OPTIONS=print_stacktrace=1")
elseif(QUORATE_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread)
  # GCC defines it, Clang 19 does not.
  add_compile_definitions($<$<CXX_COMPILER_ID:Clang>:__SANITIZE_THREAD__=1>)
  # It does not model fences, and GCC warns of each. Asio's stand around handlers, which its mutex orders already.
  add_compile_definitions(BOOST_ASIO_DISABLE_FENCED_BLOCK)
  add_link_options(-fsanitize=thread)
  set(QUORATE_SLOWER 10)
  set(QUORATE_TEST_ENVIRONMENT "TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1")
elseif(NOT QUORATE_SANITIZE STREQUAL "")
  message(FATAL_ERROR "QUORATE_SANITIZE is address or thread, not ${QUORATE_SANITIZE}")
endif()
list(APPEND QUORATE_TEST_ENVIRONMENT "QUORATE_SLOWER=${QUORATE_SLOWER}")

# All code ends up in executables: -fPIE lets the compiler see through its own functions, which -fPIC forbids.
# The same flags everywhere, so that targets can share a precompiled header.
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)
add_compile_options(-fPIE -pthread)
add_link_options(-pie)
