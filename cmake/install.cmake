# `cmake --install`: the program, and the files that are generated from its --help.
install(TARGETS quorate DESTINATION bin)
install(CODE "execute_process(COMMAND python3 \"${CMAKE_SOURCE_DIR}/packaging/from_help.py\" \"$<TARGET_FILE:quorate>\"
                              \"${CMAKE_BINARY_DIR}/share\" COMMAND_ERROR_IS_FATAL ANY)")
install(DIRECTORY ${CMAKE_BINARY_DIR}/share/ DESTINATION share)
install(FILES packaging/grafana-dashboard.json packaging/prometheus-alerts.yml packaging/haproxy.cfg
              packaging/container/compose.yaml packaging/container/kubernetes.yaml DESTINATION share/quorate)
install(DIRECTORY docs/ DESTINATION share/doc/quorate)
install(FILES CHANGELOG.md DESTINATION share/doc/quorate)
