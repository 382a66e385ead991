-- The outbox of edgerelay, for PostgreSQL 12 or later. Insert a row in the transaction of the change that it is about.
CREATE TABLE IF NOT EXISTS edgerelay_outbox (
    position     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    created_at   timestamptz NOT NULL DEFAULT clock_timestamp() CHECK (isfinite(created_at)),
    event        text NOT NULL, -- the event type, such as order.created
    data         json NOT NULL, -- an object
    id           text,
    ordering_key text,
    customer     text,
    channels     text[]
) WITH (
    -- Deleted rows slow the reader until they are vacuumed. Truncating the file would block inserts for a moment.
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = false
);

-- Rows that edgerelay has refused. `edgerelay source postgres --retry-refused` publishes them again.
CREATE TABLE IF NOT EXISTS edgerelay_outbox_refused (
    position     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    created_at   timestamptz NOT NULL CHECK (isfinite(created_at)),
    event        text NOT NULL,
    data         json NOT NULL,
    id           text,
    ordering_key text,
    customer     text,
    channels     text[],
    reason       text NOT NULL
);

-- The active reader. The others stand by.
CREATE TABLE IF NOT EXISTS edgerelay_outbox_reader (
    id      integer PRIMARY KEY,
    name    text NOT NULL,
    expires bigint NOT NULL -- microseconds since 1970
);
