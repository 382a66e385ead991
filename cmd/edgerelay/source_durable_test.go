//go:build e2e

package main

import (
	"bytes"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A database can show a commit that is not yet on disk: MariaDB always does so for a moment. Here the store's commit does
// not wait for the disk at all. If the database dies when the reader publishes the row, the commit must have survived.
func TestE2E_OutboxPublishesOnlyDurableCommits(t *testing.T) {
	t.Parallel()
	const insert = `INSERT INTO edgerelay_outbox (event, data) VALUES ('order.created', '{}')`
	for name, c := range map[string]struct {
		start   func(testing.TB) *dbtest.Server
		slowLog []string // keeps the server from writing its log in the background
		commit  string
	}{
		"PostgreSQL": {dbtest.Postgres, []string{"ALTER SYSTEM SET wal_writer_delay = '10s'", "SELECT pg_reload_conf()"},
			"SET LOCAL synchronous_commit = off; " + insert},
		"MariaDB": {dbtest.MariaDB, []string{"SET GLOBAL innodb_flush_log_at_timeout = 10"},
			"SET GLOBAL innodb_flush_log_at_trx_commit = 0; " + insert + "; SET GLOBAL innodb_flush_log_at_trx_commit = 1"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOutboxDatabase(t, c.start(t))
			for _, statement := range c.slowLog {
				o.exec(t, statement)
			}
			killed := make(chan struct{})
			kill := sync.OnceFunc(func() { o.Kill(); close(killed) })
			o.startReader(t, servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if body, _ := io.ReadAll(r.Body); !bytes.Contains(body, []byte("order.created")) {
					io.WriteString(w, `{"success":true,"data":[]}`)
					return
				}
				kill()
				w.WriteHeader(http.StatusServiceUnavailable)
			})).URL)
			servertest.Eventually(t, "the lease", func() bool { return o.number("SELECT count(*) FROM edgerelay_outbox_reader") == 1 })
			_, _ = o.db.Exec(c.commit) // the database may die before it answers
			select {
			case <-killed:
			case <-time.After(servertest.Timeout):
				t.Fatal("the row was not published")
			}
			o.Start(t)
			rows := -1
			servertest.Eventually(t, "a connection", func() bool {
				rows = o.number("SELECT count(*) FROM edgerelay_outbox")
				return rows >= 0
			})
			if rows != 1 {
				t.Error("the reader published a row whose commit was lost")
			}
		})
	}
}
