//go:build e2e

package source

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// shop is a database with the outbox, and a node with an ordered webhook.
type shop struct {
	*testing.T
	kind, dsn string
	db        *sql.DB
	node      *servertest.Node
	receiver  *servertest.Receiver
}

func newShop(t *testing.T, server *dbtest.Server) *shop {
	s := &shop{T: t, kind: server.Kind, receiver: servertest.Receive(t, servertest.OK)}
	s.node = servertest.Start(t, "--max-backlog", "10000")
	s.node.Subscribe(t, s.receiver.URL, `,"ordered":true`)
	s.dsn, s.db = server.NewDatabase(t)
	s.exec(s.start("--print-schema").wait(t).Want(t, 0).Out)
	return s
}

func (s *shop) start(flags ...string) *running {
	return start(s.T, s.node.URL, s.dsn, append([]string{s.kind}, flags...)...)
}

// pick returns the text for the shop's database.
func (s *shop) pick(postgres, mysql string) string {
	if s.kind == "postgres" {
		return postgres
	}
	return mysql
}

func (s *shop) must(_ any, err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *shop) exec(statements string) {
	s.Helper()
	s.must(s.db.Exec(statements))
}

func (s *shop) query(query string) (value string) {
	s.Helper()
	s.must(nil, s.db.QueryRow(query).Scan(&value))
	return value
}

// insertion returns a statement that inserts events with the given ids.
func insertion(ids ...string) string {
	return "INSERT INTO edgerelay_outbox (event, ordering_key, data, id) VALUES ('order.created', 'k', '{}', '" +
		strings.Join(ids, "'), ('order.created', 'k', '{}', '") + "')"
}

// insertMany inserts n rows. values has expressions for ordering_key, customer and data, in which seq counts the rows.
func (s *shop) insertMany(n int, values string) {
	s.exec("INSERT INTO edgerelay_outbox (event, ordering_key, customer, data) SELECT 'order.created', " + values +
		fmt.Sprintf(s.pick(" FROM generate_series(1, %d) seq", " FROM seq_1_to_%d"), n))
}

func (s *shop) waitForRows(n int) {
	s.Helper()
	servertest.Eventually(s, fmt.Sprint(n, " rows in the outbox"), func() bool {
		return s.query("SELECT count(*) FROM edgerelay_outbox") == strconv.Itoa(n)
	})
}

type delivered struct {
	ID, Event string
	CreatedAt string `json:"created_at"`
	Data      json.RawMessage
}

func (s *shop) received(n int) (events []delivered) {
	s.Helper()
	for _, d := range s.receiver.Wait(s, n) {
		events = append(events, delivered{})
		s.must(nil, json.Unmarshal(d.Body, &events[len(events)-1]))
	}
	return events
}

// wantIDs checks that the receiver gets these events, in this order.
func (s *shop) wantIDs(want ...string) {
	s.Helper()
	var ids []string
	for _, e := range s.received(len(want)) {
		ids = append(ids, e.ID)
	}
	if fmt.Sprint(ids) != fmt.Sprint(want) {
		s.Errorf("received %v, want %v", ids, want)
	}
}

// wantData checks that the receiver gets events with this data, in this order.
func (s *shop) wantData(want ...string) {
	s.Helper()
	for i, e := range s.received(len(want)) {
		if i >= len(want) || string(e.Data) != want[i] {
			s.Errorf("event %d has the data %s, want these: %s", i, e.Data, want)
		}
	}
}

// waitForMetric waits until a reader with --metrics-addr has a line that starts with edgerelay_source_ and a pattern.
func (s *shop) waitForMetric(r *running, pattern string) {
	s.Helper()
	r.waitFor(s.T, "/metrics")
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}} // the default is a network in memory
	servertest.Eventually(s, pattern, func() bool {
		resp, err := client.Get(regexp.MustCompile(`http:\S+/metrics`).FindString(r.String()))
		s.must(nil, err)
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		return regexp.MustCompile(`(?m)^edgerelay_source_` + pattern + `$`).Match(text)
	})
}

// fromTheManual returns the first block of SQL below a heading.
func (s *shop) fromTheManual(heading string) string {
	_, section, _ := strings.Cut(servertest.ReadFile(s, "relay/docs/outbox.md"), "# "+heading+"\n")
	_, block, _ := strings.Cut(section, "```sql\n")
	block, _, found := strings.Cut(block, "```")
	if !found {
		s.Fatalf("the manual has no SQL below %q", heading)
	}
	return block
}
