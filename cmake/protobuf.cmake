# The .proto files (docs/dev/versions.md). Classes are generated for range/cluster.proto alone; all files
# go into one descriptor set, which `quorate inspect` and the contract test read.
find_package(Protobuf REQUIRED)
set(generated ${CMAKE_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
file(GLOB protos CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/*/*.proto)

add_custom_command(OUTPUT ${generated}/range/cluster.pb.cc ${generated}/range/cluster.pb.h
                   COMMAND protobuf::protoc -I${CMAKE_SOURCE_DIR} --cpp_out=${generated} range/cluster.proto
                   DEPENDS ${CMAKE_SOURCE_DIR}/range/cluster.proto)
add_library(cluster_proto STATIC ${generated}/range/cluster.pb.cc)
target_include_directories(cluster_proto SYSTEM PUBLIC ${generated})
target_compile_options(cluster_proto PRIVATE -w $<$<CONFIG:RelWithDebInfo>:-O1 -g0>)
target_link_libraries(cluster_proto PUBLIC protobuf::libprotobuf)

add_custom_command(OUTPUT ${generated}/contract.cc
                   COMMAND protobuf::protoc -I${CMAKE_SOURCE_DIR} --include_imports -o${generated}/contract.bin ${protos}
                   COMMAND ${CMAKE_COMMAND} -DFROM=${generated}/contract.bin -DTO=${generated}/contract.cc
                           -P ${CMAKE_SOURCE_DIR}/cmake/contract.cmake
                   DEPENDS ${protos} ${CMAKE_SOURCE_DIR}/cmake/contract.cmake)
add_library(contract STATIC ${generated}/contract.cc)
target_link_libraries(contract PUBLIC protobuf::libprotobuf)
