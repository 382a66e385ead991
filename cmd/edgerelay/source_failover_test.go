//go:build slow

package main

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// acceptSingleEvents returns the URL of a server that accepts batches of one event, and counts them.
func acceptSingleEvents(t *testing.T, count *atomic.Int64) string {
	return servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > int64(len("[]\n")) {
			count.Add(1)
		}
		io.WriteString(w, `{"success":true,"data":[{}]}`)
	})).URL
}

func (o *outboxDatabase) waitForNumber(t *testing.T, query string, want int) {
	t.Helper()
	servertest.Eventually(t, query, func() bool { return o.number(query) == want })
}

// Like a name that is pointed at another server, the user's new search_path applies only to new connections.
func TestInterop_OutboxReaderFollowsItsAddress(t *testing.T) {
	t.Parallel()
	o := newOutboxDatabase(t, dbtest.Postgres(t))
	o.startReader(t, acceptSingleEvents(t, new(atomic.Int64)))
	o.waitForNumber(t, "SELECT count(*) FROM edgerelay_outbox_reader", 1)

	o.exec(t, `CREATE SCHEMA restored;
		CREATE TABLE restored.edgerelay_outbox (LIKE edgerelay_outbox INCLUDING ALL);
		INSERT INTO restored.edgerelay_outbox (event, data) VALUES ('order.created', '{}');
		ALTER USER CURRENT_USER SET search_path = restored, public`)
	o.waitForNumber(t, "SELECT count(*) FROM restored.edgerelay_outbox", 0)
}

// statement_timeout doesn't end the wait of a commit, so the reader has to cancel it.
func TestInterop_OutboxReaderWaitsForASynchronousReplica(t *testing.T) {
	t.Parallel()
	o := newOutboxDatabase(t, dbtest.Postgres(t))
	o.exec(t, "INSERT INTO edgerelay_outbox (event, data) VALUES ('order.created', '{}')")
	o.exec(t, "ALTER SYSTEM SET synchronous_standby_names = 'away'")
	o.Kill()
	o.Start(t)

	var published atomic.Int64
	o.dsn = dbtest.PgBouncer(t, o.dsn)
	o.startReader(t, acceptSingleEvents(t, &published))
	o.waitForNumber(t, "SELECT count(*) FROM edgerelay_outbox_reader", 1) // visible once its commit is cancelled
	o.waitForNumber(t, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'", 1)
	if published.Load() > 0 {
		t.Error("a row was published that the replica doesn't have")
	}

	o.exec(t, "ALTER SYSTEM RESET synchronous_standby_names")
	o.exec(t, "SELECT pg_reload_conf()")
	o.waitForNumber(t, "SELECT count(*) FROM edgerelay_outbox", 0)
}
