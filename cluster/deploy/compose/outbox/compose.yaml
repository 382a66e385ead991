# A shop's database with an outbox, a reader, a node and a receiver, to try the way from an order to a webhook. The
# manual's page "Installing" shows how to use it, and creates admin.key and outbox.sql.
name: edgerelay-outbox

services:
  database:
    image: postgres:17-alpine
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: example, PGUSER: shop}
    configs: # run at the first start, in the order of their names
      - {source: outbox.sql, target: /docker-entrypoint-initdb.d/1-outbox.sql}
      - {source: shop.sql, target: /docker-entrypoint-initdb.d/2-shop.sql}
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1] # TCP is off until those files have run
      interval: 2s
      start_period: 60s

  reader:
    image: edgerelay
    command: [source, postgres]
    environment:
      EDGERELAY_SOURCE_DSN: postgres://shop:example@database:5432/shop
      EDGERELAY_SERVER: http://node:8080
      EDGERELAY_API_KEY: ${EDGERELAY_API_KEY:?set it to the content of admin.key} # in production, a key with the role send
    read_only: true
    restart: on-failure
    stop_grace_period: 60s

  node:
    image: edgerelay
    environment:
      EDGERELAY_ADMIN_KEY_FILE: /run/secrets/admin.key
      EDGERELAY_ALLOW_DESTINATIONS: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16 # where the receiver is
    read_only: true
    restart: on-failure
    stop_grace_period: 60s
    secrets: [admin.key]
    ports: ["127.0.0.1:8084:8080"]
    volumes: ["node:/data"]

  receiver:
    extends: {file: ../compose.yaml, service: receiver}

configs:
  outbox.sql: {file: outbox.sql}
  shop.sql: {file: shop.sql}

secrets:
  admin.key: {file: admin.key}

volumes: {node: {}}
