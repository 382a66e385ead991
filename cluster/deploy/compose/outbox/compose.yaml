# A shop's database with an outbox, a reader, a node and a receiver, to try the way from an order to a webhook. Build
# the image as the manual's page "Installing" shows, then run in this directory:
#
#   head -c 32 /dev/urandom | base64 > admin.key
#   edgerelay source postgres --print-schema > outbox.sql
#   export EDGERELAY_SERVER=http://127.0.0.1:8084 EDGERELAY_API_KEY=$(cat admin.key)
#   docker compose up --wait
#   until curl -fs $EDGERELAY_SERVER/readyz; do sleep 1; done
#   edgerelay webhooks create --url http://receiver/ --events 'order.*'
#   docker compose exec database psql -c "INSERT INTO orders (total) VALUES (99.99)" \
#     -c "UPDATE orders SET status = 'paid'"
#   docker compose logs --follow receiver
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
      EDGERELAY_SOURCE_DSN: postgres://shop:example@database:5432/shop?sslmode=disable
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
