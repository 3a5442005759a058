# Which source files are compiled together, and how much they are optimized (docs/decisions/0017).

# Folders whose code no transaction waits for. They are compiled with -O1.
set(QUORATE_COLD bench server check sim.* node.* range/allocator range/cluster range/recovery range/tracing range/upkeep sql/analyze sql/auth sql/jobs
                 sql/schema sql/system sql/verify objects.* backup backup/restore .*/testing)
list(JOIN QUORATE_COLD "|" QUORATE_COLD)
# Folders that read the same headers as their parent, and are part of its unit.
set(QUORATE_WITH_PARENT "(check|server|pgwire|values/extensions|sql/(analyze|exec|schema|services|system))/.*"
                        "node/(consensus|page)" "replication/send" "storage/(log|memtable|lmdb)" "txn/(read|commit|bulk|history)"
                        "values/types/.*" "values/functions/(arrays|bytes|numbers|system|text|time)")
list(JOIN QUORATE_WITH_PARENT "|" QUORATE_WITH_PARENT)
# Without optimization, most of a unit's time goes to templates that other units instantiate too. So the quick
# build joins more folders. Each pattern makes one unit, named for the first folder that it lists.
set(QUORATE_QUICK_UNITS "raft/(core|driver)" "range/(serve|concurrency|eval|placement)" "range/(store|.*)|range"
                        "values/(types|search)" "values/(functions|.*)"
                        "sql/(analyze|parse|plan|eval)" "sql/(catalog|catalog/locks|schema|jobs|statistics|verify)"
                        "sql/(exec|routine|context|session|settings)" "sql/(commands|.*)"
                        "backup/(format|.*)|backup" "replication/(decode|.*)|replication" "sim/(workloads|.*)|sim")
# Files that are mostly a header-only library (Beast, CLI11): units of their own, not optimized.
set(QUORATE_APART "^((node|objects)/http|check/check|.*[/_]cli)\\.cc$")

# Files that are being edited are compiled alone. edited.py keeps the list, for the quick build only.
set(edited_list ${CMAKE_BINARY_DIR}/edited.txt)
if(NOT EXISTS ${edited_list})
  file(TOUCH ${edited_list})
endif()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${edited_list})
file(STRINGS ${edited_list} QUORATE_EDITED)

# Sets `result` to the folder that names the unit of a source file.
function(quorate_unit_of path result)
  get_filename_component(folder ${path} DIRECTORY)
  if(path MATCHES "_test\\.cc$")
    string(REGEX REPLACE "/.*" "" folder ${folder})
  elseif(NOT folder MATCHES "/testing$")
    if(folder MATCHES "^(${QUORATE_WITH_PARENT})$")
      get_filename_component(folder ${folder} DIRECTORY)
    endif()
    if(CMAKE_BUILD_TYPE STREQUAL "Quick")
      foreach(pattern ${QUORATE_QUICK_UNITS})
        if(folder MATCHES "^(${pattern})$")
          string(REGEX REPLACE "\\(([a-z]+).*" "\\1" folder ${pattern})
          break()
        endif()
      endforeach()
    endif()
  endif()
  set(${result} ${folder} PARENT_SCOPE)
endfunction()

# quorate_sources(target file...): the files of one folder are compiled as one unit, which reads
# their headers and instantiates their templates once. So private names must be unique in a folder.
# The tests of a room are one unit, together with those of its subfolders.
function(quorate_sources target)
  set(folders)
  foreach(file ${ARGN})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    if(path MATCHES "${QUORATE_APART}")
      target_sources(${target} PRIVATE ${file})
      set_source_files_properties(${file} PROPERTIES COMPILE_OPTIONS -O0 SKIP_PRECOMPILE_HEADERS ON)
      continue()
    endif()
    if(path IN_LIST QUORATE_EDITED)
      target_sources(${target} PRIVATE ${file})
      continue()
    endif()
    quorate_unit_of(${path} folder)
    list(APPEND folders ${folder})
    list(APPEND files_${folder} ${file})
    string(APPEND text_${folder} "#include \"${path}\"\n")
  endforeach()
  list(REMOVE_DUPLICATES folders)
  get_target_property(type ${target} TYPE)
  foreach(folder ${folders})
    set(units ${files_${folder}})
    if(QUORATE_JOINT)
      set(units ${CMAKE_BINARY_DIR}/joint/${target}/${folder}.cc)
      file(CONFIGURE OUTPUT ${units} CONTENT "${text_${folder}}")
    endif()
    target_sources(${target} PRIVATE ${units})
    if(type STREQUAL "STATIC_LIBRARY" AND folder MATCHES "^(${QUORATE_COLD})$")
      set_source_files_properties(${units} PROPERTIES COMPILE_OPTIONS $<$<CONFIG:RelWithDebInfo>:-O1>)
    endif()
  endforeach()
endfunction()
