# Three nodes on one machine, with TLS and a generated password. See containers.md in the manual.
name: quorate

x-node: &node
  image: quorate:latest
  depends_on:
    secrets: {condition: service_completed_successfully}
  restart: on-failure
  stop_grace_period: 60s
  healthcheck:
    test: [CMD, curl, -fsS, "http://127.0.0.1:26287/health"]
    interval: 5s
    start_period: 60s

x-environment: &environment
  QUORATE_JOIN: quorate1:26357,quorate2:26357,quorate3:26357
  QUORATE_BOOTSTRAP: "true"
  QUORATE_CERTS: /etc/quorate/secrets/certs
  QUORATE_HBA: /etc/quorate/hba.conf
  QUORATE_PASSWORD_FILE: /etc/quorate/secrets/password
  # The nodes share the machine, and by default each would take a quarter of its memory for statements.
  QUORATE_SQL_MEMORY: 512MB

services:
  # Makes the password and the certificates at the first start.
  secrets:
    image: quorate:latest
    entrypoint: [/usr/libexec/quorate/make_secrets, /etc/quorate/secrets, quorate, quorate1, quorate2, quorate3]
    volumes: ["secrets:/etc/quorate/secrets"]
  quorate1:
    <<: *node
    environment:
      <<: *environment
      QUORATE_ADVERTISE: quorate1
    ports: ["127.0.0.1:26257:26257", "127.0.0.1:26287:26287"]
    volumes: ["data1:/var/lib/quorate", "secrets:/etc/quorate/secrets:ro"]
  quorate2:
    <<: *node
    environment:
      <<: *environment
      QUORATE_ADVERTISE: quorate2
    ports: ["127.0.0.1:26258:26257", "127.0.0.1:26288:26287"]
    volumes: ["data2:/var/lib/quorate", "secrets:/etc/quorate/secrets:ro"]
  quorate3:
    <<: *node
    environment:
      <<: *environment
      QUORATE_ADVERTISE: quorate3
    ports: ["127.0.0.1:26259:26257", "127.0.0.1:26289:26287"]
    volumes: ["data3:/var/lib/quorate", "secrets:/etc/quorate/secrets:ro"]

volumes:
  secrets:
  data1:
  data2:
  data3:
