cmake_minimum_required(VERSION 3.25)
project(quorate VERSION 0.5.0 LANGUAGES CXX C)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

option(QUORATE_JOINT "Compile the files of a folder as one unit" ON)
option(QUORATE_PLANTED_BUGS "Compile the planted bugs that the simulator must find" OFF)
option(QUORATE_DCHECK "Compile the assertions that are too costly for a release" OFF)
set(QUORATE_SANITIZE "" CACHE STRING "address (with undefined and the fuzzers' counters) or thread; both need Clang")

include(cmake/toolchain.cmake)
include(cmake/precompiled.cmake)
include(cmake/units.cmake)
include(cmake/rooms.cmake)
include(cmake/protobuf.cmake)
enable_testing()

# The house, bottom to top. A room links only what its line names, and tests/house/layering_test
# reads the includes: docs/dev/architecture.md tells why each edge is there.
quorate_room(base DEPS absl::any_invocable absl::flat_hash_map fmt::fmt spdlog::spdlog
             PRIVATE_DEPS absl::symbolize)
quorate_room(runtime ROOMS base PARTS real sim PRIVATE_DEPS Boost::context)
target_link_libraries(runtime_real PUBLIC Boost::boost OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
quorate_room(objects ROOMS runtime PARTS sim PRIVATE_DEPS Boost::boost OpenSSL::Crypto absl::strings expat)
target_link_libraries(objects_sim PUBLIC runtime_sim)
quorate_room(storage ROOMS runtime PARTS sim PRIVATE_DEPS lmdb OpenSSL::Crypto)
quorate_room(raft ROOMS storage)
quorate_room(range LAYER range ROOMS raft DEPS absl::btree PRIVATE_DEPS cluster_proto)
quorate_room(txn LAYER range ROOMS range)
quorate_room(values LAYER values ROOMS base DEPS absl::btree absl::inlined_vector
             PRIVATE_DEPS ICU::uc ICU::i18n re2::re2 gmp crypt stemmer expat OpenSSL::Crypto z)
quorate_room(sql LAYER sql ROOMS values txn PRIVATE_DEPS pg_query protobuf-c OpenSSL::Crypto zstd)
quorate_room(pgwire LAYER sql ROOMS sql PRIVATE_DEPS OpenSSL::Crypto)
quorate_room(backup LAYER sql ROOMS sql objects PRIVATE_DEPS OpenSSL::Crypto zstd)
quorate_room(replication LAYER sql ROOMS pgwire)
quorate_room(node LAYER sql ROOMS pgwire backup replication)
quorate_room(check ROOMS pgwire PRIVATE_DEPS CLI11::CLI11)
quorate_room(sim LAYER sql ROOMS node check DEPS storage_sim objects_sim runtime_sim PRIVATE_DEPS CLI11::CLI11 absl::time)
quorate_room(bench ROOMS base PARTS floor PRIVATE_DEPS PkgConfig::libpq Threads::Threads CLI11::CLI11)
quorate_room(server LAYER sql ROOMS node DEPS runtime_real PRIVATE_DEPS CLI11::CLI11 contract)
target_link_libraries(server PRIVATE PkgConfig::libpq tomlplusplus z)

# The two pages are part of the program.
file(GLOB page_files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/page/*/*)
function(quorate_page page room constant)
  set(source ${CMAKE_BINARY_DIR}/${page}_page.cc)
  add_custom_command(OUTPUT ${source}
                     COMMAND ${CMAKE_COMMAND} -DPAGE=${page} -DSPACE=quorate::${room} -DNAME=${constant} -DTO=${source}
                             -P ${CMAKE_SOURCE_DIR}/cmake/page.cmake
                     DEPENDS ${page_files} ${CMAKE_SOURCE_DIR}/cmake/page.cmake)
  target_sources(${room} PRIVATE ${source})
endfunction()
quorate_page(sim sim kTimelinePage)
quorate_page(live node kLivePage)

# The linker keeps the first copy of a template that it meets: hot rooms come first.
set(rooms storage raft range txn values sql pgwire runtime_real runtime base server sim bench)
quorate_program(quorate server/quorate_main.cc ${rooms})
# The sanitizers bring their own allocator.
if(NOT QUORATE_SANITIZE)
  target_link_libraries(quorate PRIVATE jemalloc)
endif()
# What `./dev tune` starts from. BOLT needs the relocations, and its output must not be stripped.
quorate_program(quorate_for_tuning "server/quorate_main.cc;packaging/huge_pages.cc" ${rooms} jemalloc)
set_target_properties(quorate_for_tuning PROPERTIES EXCLUDE_FROM_ALL ON)
target_link_options(quorate_for_tuning PRIVATE -fuse-ld=bfd LINKER:--emit-relocs,--strip-debug)
quorate_program(tpcc bench/tpcc_main.cc bench)
quorate_program(floor bench/floor/floor_main.cc bench_floor CLI11::CLI11 Threads::Threads)

include(cmake/install.cmake)
add_subdirectory(tests)
