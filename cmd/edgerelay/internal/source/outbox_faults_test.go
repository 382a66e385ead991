//go:build e2e

package source

import (
	"bytes"
	"io"
	"net"
	"net/url"
	"path"
	"strings"
	"sync/atomic"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// An UPDATE of several orders has published its first one and waits for the second. The holder of the second must still
// be able to publish.
func testTriggerLocksNothing(s *shop) {
	s.createOrders()
	s.exec("INSERT INTO orders VALUES (1, 'new', 1), (2, 'new', 1)")
	holder, err := s.db.Begin()
	s.must(nil, err)
	defer holder.Rollback()
	s.must(holder.Exec("SELECT id FROM orders WHERE id = 2 FOR UPDATE"))
	done := make(chan error, 1)
	go func() {
		_, err := s.db.Exec("UPDATE orders SET status = 'paid'")
		done <- err
	}()
	servertest.Eventually(s, "the first event", func() bool {
		return s.query("SELECT auto_increment > 3 FROM information_schema.tables "+
			"WHERE table_schema = database() AND table_name = 'edgerelay_outbox'") == "1"
	})
	s.must(holder.Exec("UPDATE orders SET total = 2 WHERE id = 2"))
	s.must(nil, holder.Commit())
	s.must(nil, <-done)
}

func testForeignTrigger(s *shop) {
	s.createOrders()
	s.useNewUser()
	_, err := dbtest.Open(s, s.dsn).Exec("CREATE TEMPORARY TABLE mine (id bigint); " +
		"CREATE TRIGGER mine AFTER INSERT ON mine FOR EACH ROW EXECUTE FUNCTION publish_order()")
	if err == nil || !strings.Contains(err.Error(), "permission denied for function") {
		s.Errorf("a user without rights can publish orders: %v", err)
	}
}

// The first row has a byte that is not UTF-8. The reason for the second has a character that is not in Latin-1.
func testEncodings(s *shop) {
	for encoding, first := range map[string]string{"SQL_ASCII": "refused", "LATIN1": "accepted"} {
		s := &shop{T: s.T, kind: s.kind, dsn: s.dsn + encoding, db: s.db, node: s.node}
		s.exec(`CREATE DATABASE "` + path.Base(s.dsn) + `" TEMPLATE template0 ENCODING ` + encoding)
		s.db = dbtest.Open(s, s.dsn)
		s.exec(postgresSchema)
		s.exec(`INSERT INTO edgerelay_outbox (id, event, data) VALUES ('` + first + `', 'order.created', E'{"name":"\xe4"}'),
			('long', repeat('x', 100), '{}'), ('last', 'order.created', '{}')`)
		s.start()
		s.waitForRows(0)
		want := map[string]string{"refused": "refused long", "accepted": "long"}[first]
		if got := s.query("SELECT string_agg(id, ' ' ORDER BY position) FROM edgerelay_outbox_refused"); got != want {
			s.Errorf("%s: %q were refused, want %q", encoding, got, want)
		}
	}
}

// With a statement for each row, a distant database would never finish a batch in time.
func testManyRefusedRows(s *shop) {
	s.insertMany(maxRecords, "NULL, concat('no customer ', seq), '{}'")
	s.exec("UPDATE edgerelay_outbox SET id = concat('e', position)")
	if s.kind == "postgres" {
		s.exec(`CREATE FUNCTION delay() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.02); RETURN NULL; END';
			CREATE TRIGGER delay AFTER INSERT OR UPDATE ON edgerelay_outbox_refused EXECUTE FUNCTION delay()`)
	}
	open, err := s.db.Begin() // the reader must not wait for it
	s.must(nil, err)
	defer open.Rollback()
	s.must(open.Exec(insertion("open")))
	s.start()
	s.waitForRows(0)
	s.start("--retry-refused").wait(s.T).Want(s, 1, "0 accepted, 1000 refused again")
	if n := s.query("SELECT count(*) FROM edgerelay_outbox_refused WHERE substr(id, 2) = substr(customer, 13)"); n != "1000" {
		s.Errorf("%s refused rows have their id", n)
	}
}

// The first connection gets no answer to its COMMIT, as when the database's host dies.
func testSilentCommit(s *shop) {
	u, err := url.Parse(s.dsn)
	s.must(nil, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(nil, err)
	defer l.Close()
	var swallowed atomic.Bool
	go func(database string) {
		for from, err := l.Accept(); err == nil; from, err = l.Accept() {
			defer from.Close()
			to, err := net.Dial("tcp", database)
			if err != nil {
				return
			}
			defer to.Close()
			go io.Copy(from, to)
			go func() {
				defer to.Close()
				b := make([]byte, 1<<16)
				for n, err := from.Read(b); err == nil; n, err = from.Read(b) {
					if !bytes.HasSuffix(b[:n], []byte("COMMIT")) || swallowed.Swap(true) {
						_, _ = to.Write(b[:n])
					}
				}
			}()
		}
	}(u.Host)
	u.Host = l.Addr().String()
	s.dsn = u.String() + "?tls=false"
	s.exec(insertion("a"))
	reader := s.start()
	s.wantIDs("a")
	reader.waitFor(s.T, "the source works again")
}
