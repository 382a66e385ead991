-- The outbox of edgerelay, for MySQL 8 or MariaDB 10.6 or later. Insert a row in the transaction of the change that it
-- is about.
CREATE TABLE IF NOT EXISTS edgerelay_outbox (
    position     bigint AUTO_INCREMENT PRIMARY KEY,
    -- The time of the insert. utc_timestamp alone is the start of the statement, which may then wait for a lock and so
    -- write the newer state with the older time. The remainder leaves out a change to or from daylight saving time.
    created_at   datetime(6) NOT NULL DEFAULT (utc_timestamp(6) +
        INTERVAL mod(timestampdiff(MICROSECOND, now(6), sysdate(6)) + 3600000000, 3600000000) MICROSECOND),
    event        text NOT NULL, -- the event type, such as order.created
    data         json NOT NULL, -- an object
    id           text,
    ordering_key text,
    customer     text,
    channels     json           -- an array of strings
) ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Rows that edgerelay has refused. `edgerelay source mysql --retry-refused` publishes them again.
CREATE TABLE IF NOT EXISTS edgerelay_outbox_refused (
    position     bigint AUTO_INCREMENT PRIMARY KEY,
    created_at   datetime(6) NOT NULL,
    event        text NOT NULL,
    data         json NOT NULL,
    id           text,
    ordering_key text,
    customer     text,
    channels     json,
    reason       text NOT NULL
) ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The active reader. The others stand by.
CREATE TABLE IF NOT EXISTS edgerelay_outbox_reader (
    id      integer PRIMARY KEY,
    name    varchar(64) NOT NULL,
    expires bigint NOT NULL -- microseconds since 1970
) ENGINE = InnoDB;
