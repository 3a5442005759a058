# Makes one HTML page of the files in page/. A line `@include FILE` stands for that file.
#   cmake -DPAGE=live -DTO=live.html -P cmake/page.cmake
# With -DSPACE=namespace -DNAME=constant it writes a C++ source file.
set(folder ${CMAKE_CURRENT_LIST_DIR}/../page)
file(READ ${folder}/${PAGE}/page.html page)
string(REGEX MATCHALL "@include [a-z/.]+" lines "${page}")
foreach(line ${lines})
  string(REPLACE "@include " "${folder}/" file "${line}")
  file(READ ${file} text)
  string(REPLACE "${line}" "${text}" page "${page}")
endforeach()
if(NAME)
  set(page "#include <string_view>

namespace ${SPACE} {
using namespace std::string_view_literals;
extern const std::string_view ${NAME} = R\"~page~(${page})~page~\"sv;
}
")
endif()
file(WRITE ${TO} "${page}")
