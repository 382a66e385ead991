-- The outbox of edgerelay, for PostgreSQL 12 or later. Insert a row in the transaction of the change that it is about.
-- You can run this file again. It then updates the tables of an earlier version, and keeps their rows.
CREATE SEQUENCE IF NOT EXISTS edgerelay_outbox_position MINVALUE 0;

-- The function below finds the sequence in the schema of this type, so the schema can be renamed.
DO $$
BEGIN
    CREATE DOMAIN edgerelay_outbox_marker AS boolean;
EXCEPTION WHEN duplicate_object THEN
    NULL;
END $$;

-- Returns the position of a new row. It doesn't call nextval, because that changes lastval(), from which applications
-- read the ids of their own rows.
CREATE OR REPLACE FUNCTION edgerelay_outbox_next_position(marker edgerelay_outbox_marker) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    lock_key integer := 1701078885; -- "edge" in ASCII
    own_schema text := (pg_identify_object('pg_type'::regclass, pg_typeof(marker), 0)).schema;
    counter regclass := own_schema || '.edgerelay_outbox_position';
    next_position bigint;
BEGIN
    PERFORM set_config('search_path', own_schema || ', pg_temp', true);

    -- A queue for the lock would hand it to sleeping sessions, which is slow on a busy server.
    WHILE NOT pg_try_advisory_xact_lock(lock_key, counter::integer) LOOP
        PERFORM pg_sleep(0.001::float8);
    END LOOP;
    SELECT setval(counter, last_value + 1) INTO next_position FROM edgerelay_outbox_position;

    -- Rolling back this block releases the lock now instead of at the commit. It doesn't undo setval.
    RAISE SQLSTATE 'ER001';
EXCEPTION WHEN SQLSTATE 'ER001' THEN
    RETURN next_position;
END $$;
GRANT EXECUTE ON FUNCTION edgerelay_outbox_next_position(edgerelay_outbox_marker) TO PUBLIC;

CREATE TABLE IF NOT EXISTS edgerelay_outbox (
    position     bigint PRIMARY KEY DEFAULT edgerelay_outbox_next_position(NULL),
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

-- In an earlier outbox, position is an identity column, or comes from a function without the marker.
DO $$
DECLARE
    earlier_function regprocedure := to_regprocedure(format('%I.edgerelay_outbox_next_position()', current_schema()));
BEGIN
    IF EXISTS (
        SELECT FROM pg_attribute
        WHERE attrelid = 'edgerelay_outbox'::regclass AND attname = 'position' AND attidentity <> ''
    ) THEN
        SET LOCAL lock_timeout = '2s'; -- new inserts wait behind this lock
        LOCK TABLE edgerelay_outbox;

        PERFORM setval('edgerelay_outbox_position', nextval(pg_get_serial_sequence('edgerelay_outbox', 'position')));
        ALTER TABLE edgerelay_outbox ALTER position DROP IDENTITY;
        ALTER TABLE edgerelay_outbox ALTER position SET DEFAULT edgerelay_outbox_next_position(NULL);
    ELSIF earlier_function IS NOT NULL THEN
        SET LOCAL lock_timeout = '2s';
        ALTER TABLE edgerelay_outbox ALTER position SET DEFAULT edgerelay_outbox_next_position(NULL);
        DROP FUNCTION edgerelay_outbox_next_position();
    END IF;
END $$;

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
