//go:build e2e

package source

import (
	"database/sql"
	"net"
	"net/url"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// openOutbox returns a source that the test calls itself.
func (s *shop) openOutbox() *outbox {
	open := openPostgres
	if s.kind == "mysql" {
		open = new(mysqlCmd).open
	}
	d, err := open(s.dsn, noLog)
	s.must(nil, err)
	s.Cleanup(d.close)
	return newOutbox(newTables(d), noLog)
}

// examinedRows returns the server's count of the rows that the only connection of a pool has read.
func (s *shop) examinedRows(pool *sql.DB) (n int) {
	query := "SELECT variable_value FROM information_schema.session_status WHERE variable_name = 'ROWS_READ'"
	if s.kind == "postgres" {
		s.must(pool.Exec("SELECT pg_stat_force_next_flush()"))
		query = "SELECT seq_tup_read + idx_tup_read FROM pg_stat_user_tables t " +
			"JOIN pg_stat_user_indexes USING (relid) WHERE t.relname = 'edgerelay_outbox'"
	}
	s.must(nil, pool.QueryRow(query).Scan(&n))
	return n
}

// The table's statistics are from when it was empty.
func testBoundedWork(s *shop) {
	s.exec(s.pick("ALTER TABLE edgerelay_outbox SET (autovacuum_enabled = off); ANALYZE edgerelay_outbox",
		"ALTER TABLE edgerelay_outbox STATS_AUTO_RECALC = 0"))
	s.insertMany(4*pageRows, "concat(seq), 'full', '{}'")
	s.insertMany(maxRecords, "concat('other', seq), 'other', '{}'")
	o := s.openOutbox()

	most := 0
	others := 0
	servertest.Eventually(s, "the other customer's rows", func() bool {
		before := s.examinedRows(o.hosts[0].pool)
		records, err := o.read(s.Context())
		s.must(nil, err)
		for _, r := range records {
			r.outcome = deferred
			if r.event.Customer == "other" {
				r.refuse("a refused row takes the most statements")
				others++
			}
		}
		if records != nil {
			s.must(nil, o.settle(s.Context()))
		}

		most = max(most, s.examinedRows(o.hosts[0].pool)-before)
		return others == maxRecords
	})
	if most < maxRecords || most > 2*pageRows {
		s.Errorf("the largest step examined %d rows", most)
	}
}

// Only an error of the server has this remedy, so the server has ended the statement.
func testLockedTable(s *shop) {
	s.exec(insertion("a"))
	backup, err := s.db.Conn(s.Context())
	s.must(nil, err)
	defer backup.Close()
	s.must(backup.ExecContext(s.Context(), "BEGIN; LOCK TABLE edgerelay_outbox"+s.pick("", " WRITE")))

	if s.kind == "postgres" {
		s.dsn = dbtest.PgBouncer(s, s.dsn)
	}
	reader := s.start()
	reader.waitFor(s.T, "locks the outbox's tables or rows")

	s.must(backup.ExecContext(s.Context(), s.pick("COMMIT", "COMMIT; UNLOCK TABLES")))
	s.waitForRows(0)
	s.wantIDs("a")
}

func testLockedRow(s *shop) {
	s.exec(insertion("a", "not an id"))
	holder, err := s.db.Begin()
	s.must(nil, err)
	defer holder.Rollback()
	s.must(holder.Exec("SELECT 1 FROM edgerelay_outbox ORDER BY position LIMIT 1 FOR UPDATE"))

	reader := s.start("--metrics-addr", "127.0.0.1:0")
	reader.waitFor(s.T, "locks the outbox's tables or rows")
	s.exec(insertion("b"))
	s.wantIDs("a", "b")
	s.waitForRows(2)
	s.waitForMetric(reader, `failing{side="source"} 1`)

	s.must(nil, holder.Commit())
	s.waitForRows(0)
	s.waitForMetric(reader, "refused_rows 1")
	s.waitForMetric(reader, `failing{side="source"} 0`)
}

func testReferencedRow(s *shop) {
	s.exec(insertion("a"))
	s.exec(`CREATE TABLE notes (n bigint, FOREIGN KEY (n) REFERENCES edgerelay_outbox (position));
		INSERT INTO notes SELECT position FROM edgerelay_outbox`)
	s.start().waitFor(s.T, "foreign key")

	s.exec(insertion("b"))
	s.wantIDs("a", "b")
	s.waitForRows(1)
}

func testStatementTimeout(s *shop) {
	query := s.pick("SELECT extract(epoch FROM current_setting('statement_timeout')::interval)",
		"SELECT @@max_statement_time")
	var seconds float64
	s.must(nil, s.openOutbox().transact(s.Context(), func(tx *transaction) {
		tx.query(query, []any{&seconds}, func() bool { return true })
	}))
	if seconds == 0 || seconds >= sourceTimeout.Seconds() {
		s.Errorf("the server's limit for a statement is %v s", seconds)
	}
}

// testServerSettings changes settings of a whole MariaDB server, so no other test may run beside it.
func testServerSettings(t *testing.T, server *dbtest.Server) {
	s := newShop(t, server)
	s.db.SetMaxOpenConns(1)
	defer s.exec("SET GLOBAL read_only = 0, sql_safe_updates = 0, max_join_size = DEFAULT, sql_mode = DEFAULT")
	s.exec(insertion("a"))
	s.exec("INSERT INTO edgerelay_outbox (event, data, created_at) VALUES ('unknown', '{}', '0000-00-00')")

	err := s.openOutbox().transact(s.Context(), func(tx *transaction) {
		s.exec("SET GLOBAL read_only = 1")
		tx.exec("DELETE FROM edgerelay_outbox")
	})
	if err == nil {
		s.Fatal("a deletion was committed after the switchover")
	}

	s.exec("SET GLOBAL sql_safe_updates = 1, max_join_size = 1, sql_mode = 'TRADITIONAL,EMPTY_STRING_IS_NULL'")
	reader := s.start("--metrics-addr", "127.0.0.1:0")
	reader.waitFor(t, "must lead to the primary")
	s.waitForMetric(reader, `failing{side="source"} 1`)
	if s.query("SELECT count(*) FROM edgerelay_outbox_reader") != "0" {
		s.Error("the reader wrote its lease on a replica")
	}

	s.exec("SET GLOBAL read_only = 0")
	s.waitForRows(0)
	s.wantIDs("a")
}

// PostgreSQL's first host is silent. That of MySQL refuses connections, which takes less time.
func testSeveralHosts(s *shop) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(nil, err)
	defer silent.Close()

	s.exec(insertion("a"))
	s.dsn = strings.Replace(s.dsn, "@", "@"+s.pick(silent.Addr().String(), "127.0.0.1:1")+",", 1)
	s.start()
	s.wantIDs("a")
}

func testAddressOfApplication(s *shop) {
	s.exec(insertion("a"))
	if s.kind == "postgres" {
		s.exec(`ALTER SCHEMA public RENAME TO "Ann's Shop"`)
		s.dsn = dbtest.PgBouncer(s, s.dsn)
	}

	u, err := url.Parse(s.dsn)
	s.must(nil, err)
	s.dsn = s.pick("jdbc:postgresql://db.invalid:", "jdbc:mariadb://"+u.Hostname()+":") + u.Port() + u.Path +
		"?user=" + dbtest.User + "&password=" + dbtest.Password + "&serverVersion=15&charset=latin1&" +
		s.pick("schema=Ann's%20Shop&pgbouncer=true&keepalives=1&gssencmode=disable&hostaddr="+u.Hostname(),
			"strict=true&timeout=5000&useSSL=false&serverTimezone=UTC")
	s.start()
	s.wantIDs("a")
}

func testRemediesForRights(s *shop) {
	user := s.useNewUser()
	s.exec("GRANT ALL ON ALL TABLES IN SCHEMA public TO " + user + "; REVOKE USAGE ON SCHEMA public FROM PUBLIC")
	s.exec("ALTER TABLE edgerelay_outbox ENABLE ROW LEVEL SECURITY; " + insertion("a"))

	s.start().wait(s.T).Want(s, 1, "USAGE", "search_path")
	s.exec("GRANT USAGE ON SCHEMA public TO " + user)
	s.start().wait(s.T).Want(s, 1, "BYPASSRLS")
	s.exec("ALTER USER " + user + " BYPASSRLS")
	s.start()
	s.wantIDs("a")
}

func testIneffectiveDelete(s *shop) {
	s.exec("CREATE RULE keep AS ON DELETE TO edgerelay_outbox DO INSTEAD NOTHING; " + insertion("a"))
	s.start().waitFor(s.T, "Remove the trigger or rule")
}

// WIN1252 stores the byte 0x81, but has no character for it.
func testUnconvertibleRows(s *shop) {
	s.exec("CREATE DATABASE windows TEMPLATE template0 ENCODING WIN1252")
	s.dsn = s.dsn[:strings.LastIndex(s.dsn, "/")] + "/windows"
	s.db = dbtest.Open(s, s.dsn)
	s.exec(postgresSchema)
	s.exec(`INSERT INTO edgerelay_outbox (event, id, data, ordering_key, created_at) VALUES
		('order.created', 'first', E'{"a":"\x80"}', 'k', now()), ('order.created', 'data', E'{"a":"\x81"}', 'k', now()),
		('order.created', 'key', '{}', E'\x81', now()), ('order.created', E'\x81', '{}', 'k', now()),
		('order.created', 'time', '{}', 'k', '294276-01-01'), ('order.created', 'last', '{}', 'k', now())`)
	s.start()
	s.wantData(`{"a":"€"}`, `{}`)
	s.waitForRows(0)

	s.exec(`UPDATE edgerelay_outbox_refused SET data = '{}'`)
	s.start("--retry-refused").wait(s.T).Want(s, 1, "1 accepted, 3 refused again")
	s.wantIDs("first", "last", "data")
}

func testViewOfAnotherOutbox(s *shop) {
	s.exec(`DROP TABLE edgerelay_outbox;
		CREATE TABLE outbox (n bigserial PRIMARY KEY, at timestamptz DEFAULT now(), type text, payload jsonb);
		CREATE VIEW edgerelay_outbox AS SELECT n AS position, at AS created_at, payload::json AS data,
			lower(regexp_replace(type, '([a-z])([A-Z])', '\1.\2', 'g')) AS event,
			NULL AS id, NULL AS ordering_key, NULL AS customer, NULL::text[] AS channels FROM outbox;
		INSERT INTO outbox (type, payload) VALUES ('Unknown', '{}'), ('OrderCreated', '{"a":1}')`)
	s.start()
	s.wantData(`{"a":1}`)
	s.waitForRows(0)
}
