//go:build e2e

package source

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestE2E_Outbox(t *testing.T) {
	for _, startServer := range []func(testing.TB) *dbtest.Server{dbtest.Postgres, dbtest.MariaDB} {
		server := startServer(t)
		tests := map[string]func(*shop){
			"trigger of the manual":                      testTrigger,
			"all columns become the event":               testColumns,
			"open transaction delays nothing":            testOpenTransaction,
			"lost answer gives a duplicate":              testLostAnswer,
			"reused position is another row":             testReusedPosition,
			"refused rows are set aside and tried again": testRefusedRows,
			"impossible time blocks nothing":             testImpossibleTime,
			"large rows":                                 testLargeRows,
			"second reader stands by":                    testStandby,
			"standby takes over without a cluster":       testStandbyWithAnotherRoute,
			"customer with a backlog delays nobody":      testDeferredCustomer,
			"rights of the manual are enough":            testRights,
			"mistakes name their remedy":                 testMistakes,
			"metrics while the cluster is away":          testMetrics,
			"many rows are refused at once":              testManyRefusedRows,
			"application gets its own id":                testOwnID,
			"concurrent changes keep their order":        testConcurrentChanges,
			"row has the time of its insert":             testTimeOfInsert,
			"key with a backslash is accepted":           testKeyWithBackslash,
			"a step examines a limited number of rows":   testBoundedWork,
			"server ends the wait for a table":           testLockedTable,
			"row that can't be deleted blocks no other":  testReferencedRow,
			"locked row blocks no other":                 testLockedRow,
			"server limits each statement":               testStatementTimeout,
			"next host is used":                          testSeveralHosts,
			"address of an application works":            testAddressOfApplication,
		}
		if server.Kind == "postgres" {
			tests["lastval stays undefined"] = testUndefinedLastval
			tests["serializable writers don't conflict"] = testSerializableWriters
			tests["any json is published unchanged"] = testAnyJSON
			tests["only named columns are published"] = testPublishedColumns
			tests["renamed id fails no write"] = testRenamedID
			tests["renamed schema fails no write"] = testRenamedSchema
			tests["earlier function is replaced"] = testEarlierFunction
			tests["earlier outbox is read and upgraded"] = testEarlierOutbox
			tests["other encodings block nothing"] = testEncodings
			tests["other users cannot use the trigger"] = testForeignTrigger
			tests["moved order is updated"] = testMovedOrders
			tests["remedies for rights work"] = testRemediesForRights
			tests["ineffective DELETE is reported"] = testIneffectiveDelete
			tests["unconvertible rows are refused"] = testUnconvertibleRows
			tests["view of another outbox is read"] = testViewOfAnotherOutbox
		} else {
			t.Run("mysql/read-only and strict server", func(t *testing.T) { testServerSettings(t, server) })
			tests["ids of any type are published"] = testTypesOfIDs
			tests["unusable column fails no write"] = testUnusableColumn
			tests["triggers cause no deadlock"] = testTriggerLocksNothing
			tests["commit without an answer is given up"] = testSilentCommit
		}
		for name, test := range tests {
			t.Run(server.Kind+"/"+name, func(t *testing.T) {
				t.Parallel()
				test(newShop(t, server))
			})
		}
	}
}

// createOrders creates a table of orders with the triggers of the manual.
func (s *shop) createOrders() {
	s.exec("CREATE TABLE orders (id bigint PRIMARY KEY, status text, total decimal(10, 2))")
	s.createTriggers()
}

func (s *shop) createTriggers() {
	withoutDelimiter := strings.NewReplacer("DELIMITER //", "", "DELIMITER ;", "", "//\n", ";\n") // a command of the client mysql
	s.exec(strings.TrimSpace(withoutDelimiter.Replace(s.fromTheManual(s.pick("PostgreSQL", "MySQL and MariaDB")))))
}

func testTrigger(s *shop) {
	s.createOrders()
	if s.kind == "postgres" {
		start(s.T, s.node.URL, dbtest.PgBouncer(s, s.dsn), s.kind)
	} else {
		s.start()
	}
	s.exec("GRANT SELECT, INSERT, UPDATE ON orders TO " + s.useNewUser()) // the application has no right to the outbox
	admin := s.db
	s.db = dbtest.Open(s, s.dsn)
	s.exec("INSERT INTO orders VALUES (789, NULL, 99.99)")
	s.exec("UPDATE orders SET total = 99.99") // changes nothing
	s.exec("UPDATE orders SET status = 'paid'")
	s.db = admin
	events := s.received(2)
	for i, want := range []string{
		`{"id":789,"status":null,"total":99.99}`,
		`{"id":789,"status":"paid","total":99.99,"previous":{"status":null` + s.pick(`}}`, `,"total":99.99}}`),
	} {
		var got, wanted any
		s.must(nil, json.Unmarshal(events[i].Data, &got))
		s.must(nil, json.Unmarshal([]byte(want), &wanted))
		if !reflect.DeepEqual(got, wanted) || events[i].Event != []string{"order.created", "order.updated"}[i] {
			s.Errorf("%s %s, want %s", events[i].Event, events[i].Data, want)
		}
	}
	s.waitForRows(0)
}

func testColumns(s *shop) {
	s.exec(`INSERT INTO edgerelay_outbox (event, data, id, ordering_key, customer, channels, created_at) VALUES ('order.created',
		'{"z": "ä😀''?",
		"a": 12345678901234567890}', 'o-1', 'Ö?', 'cus_1', ` +
		s.pick(`'{eu,us}', '2025-01-16 11:30:00+01')`, `'["eu","us"]', '2025-01-16 10:30:00')`))
	s.start()
	if e := s.received(1)[0]; string(e.Data) != `{"z":"ä😀'?","a":12345678901234567890}` || e.CreatedAt != "2025-01-16T10:30:00Z" {
		s.Errorf("%s at %s", e.Data, e.CreatedAt)
	}
	e := s.node.Must(s, 200, "GET", "/api/events/o-1", "").Object(s)
	if got := fmt.Sprintln(e["ordering_key"], e["customer"], e["channels"]); got != "Ö? cus_1 [eu us]\n" {
		s.Error(got)
	}
}

func testKeyWithBackslash(s *shop) {
	const data = `{"CORP\\udo":1}`
	s.must(s.db.Exec("INSERT INTO edgerelay_outbox (event, data) VALUES ('order.created', "+s.pick("$1)", "?)"), data))
	s.start()
	s.wantData(data)
}

func testImpossibleTime(s *shop) {
	_, err := s.db.Exec(s.pick("", "SET sql_mode = ''; ") + "INSERT INTO edgerelay_outbox (event, data, created_at) " +
		"VALUES ('order.created', '{}', " + s.pick("'infinity')", "'0000-00-00')"))
	if (err != nil) != (s.kind == "postgres") {
		s.Fatal(err)
	}
	s.exec(insertion("next"))
	s.start()
	s.waitForRows(0)
}

// The open transaction has a position in the middle of a full batch.
func testOpenTransaction(s *shop) {
	s.insertMany(500, "NULL, NULL, '{}'")
	tx, err := s.db.Begin()
	s.must(nil, err)
	defer tx.Rollback()
	s.must(tx.Exec(insertion("late")))
	s.insertMany(500, "NULL, NULL, '{}'")
	reader := s.start()
	s.waitForRows(0)
	s.received(1000)
	s.must(nil, tx.Commit())
	if e := s.received(1001)[1000]; e.ID != "late" {
		s.Errorf("the last event is %s", e.ID)
	}
	if log := reader.stop().Want(s, 0).Out; strings.Contains(log, "WARN") {
		s.Error("the reader was held up")
	}
}

// intercept starts a reader. When the node has answered its first batch, and before the reader gets that answer, then
// is called.
func (s *shop) intercept(then func(), flags ...string) *running {
	var once sync.Once
	proxy := proxyTo(s.T, s.node, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		answer := httptest.NewRecorder()
		if node.ServeHTTP(answer, r); answer.Code == 202 {
			once.Do(then)
		}
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		_, _ = io.Copy(w, answer.Body)
	})
	return s.start(append(flags, "--server", proxy)...)
}

func testLostAnswer(s *shop) {
	s.insertMany(2, "NULL, NULL, '{}'") // two equal rows are two events
	reader := s.intercept(func() { panic(http.ErrAbortHandler) }, "--metrics-addr", "127.0.0.1:0")
	s.waitForMetric(reader, `events_total{result="duplicate"} 2`)
	s.waitForRows(0)
	if ids := s.node.Must(s, 200, "GET", "/api/events", "").IDs(s); len(ids) != 2 {
		s.Errorf("accepted %v", ids)
	}
}

// TRUNCATE also shows that the reader has no transaction open while it publishes.
func testReusedPosition(s *shop) {
	s.insertMany(1, "NULL, NULL, '{}'")
	s.intercept(func() {
		s.exec("TRUNCATE edgerelay_outbox" + s.pick("; ALTER SEQUENCE edgerelay_outbox_position RESTART", ""))
		s.insertMany(1, "NULL, NULL, '{}'")
	})
	s.received(2)
}

func testRefusedRows(s *shop) {
	s.exec(`INSERT INTO edgerelay_outbox (id, event, data, ordering_key) VALUES
		('first', 'order.created', '{}', 'k'), (NULL, 'order.packed', '{}', 'k'), ('array', 'order.created', '[1]', 'k'),
		('first', 'order.created', '{"other":1}', 'k'), ('a b', 'order.created', '{}', 'k'), ('last', 'order.created', '{}', 'k')`)
	reader := s.start("--metrics-addr", "127.0.0.1:0")
	s.wantIDs("first", "last")
	s.waitForMetric(reader, "refused_rows 4")
	s.waitForMetric(reader, `events_total{result="refused"} 4`)
	reader.waitFor(s.T, "unknown event type")
	packed := s.query("SELECT id FROM edgerelay_outbox_refused WHERE reason LIKE '%edgerelay event-types put%'")

	s.node.Must(s, 200, "PUT", "/api/event-types/order.packed", `{}`)
	s.exec(`UPDATE edgerelay_outbox_refused SET data = '{"items":[1]}' WHERE id = 'array'`)
	s.exec(`UPDATE edgerelay_outbox_refused SET id = 'ab', customer = '?' WHERE id = 'a b'`)
	s.start("--retry-refused").wait(s.T).Want(s, 1, "2 accepted, 2 refused again")
	s.wantIDs("first", "last", packed, "array")
	if reason := s.query("SELECT reason FROM edgerelay_outbox_refused WHERE id = 'ab'"); !strings.Contains(reason, "customer must") {
		s.Errorf("the reason is %q", reason)
	}
	s.exec("DELETE FROM edgerelay_outbox_refused")
	s.start("--retry-refused").wait(s.T).Want(s, 0, "0 accepted, 0 refused again")
}

// Together, the rows are too large for one request. Two are too large for the node, and one for the reader.
func testLargeRows(s *shop) {
	s.insertMany(120, `'k', NULL, json_object(`+s.pick("ARRAY[", "")+`'n', concat(seq), 'note', `+
		`repeat('x', CASE seq WHEN 40 THEN 4000000 WHEN 41 THEN 3000000 `+
		`WHEN 42 THEN 1100000 WHEN 43 THEN 1000000 ELSE 90000 END)`+s.pick("])", ")"))
	s.start()
	last := 0
	for _, e := range s.received(117) {
		var data struct {
			N int `json:",string"`
		}
		if s.must(nil, json.Unmarshal(e.Data, &data)); data.N <= last {
			s.Fatalf("%d came after %d", data.N, last)
		}
		last = data.N
	}
	s.waitForRows(0)
	if n := s.query("SELECT count(*) FROM edgerelay_outbox_refused WHERE reason LIKE 'too_large%'"); n != "3" {
		s.Errorf("%s rows were refused", n)
	}
}

func testStandby(s *shop) {
	first := s.start()
	first.waitFor(s.T, "reading")
	second := s.start("--metrics-addr", "127.0.0.1:0")
	second.waitFor(s.T, "standing by")
	s.waitForMetric(second, "active 0")
	first.stop().Want(s, 0)
	s.exec(insertion("a"))
	s.wantIDs("a")
	s.waitForMetric(second, "active 1")
	second.stop().Want(s, 0)
	if s.query("SELECT expires FROM edgerelay_outbox_reader") != "0" {
		s.Error("a stopped reader keeps its lease")
	}
}

func testStandbyWithAnotherRoute(s *shop) {
	s.exec(insertion("a"))
	first := s.start("--server", noNode)
	first.waitFor(s.T, "waiting for the cluster")
	s.start()
	s.wantIDs("a")
	first.waitFor(s.T, "standing by")
}

func testDeferredCustomer(s *shop) {
	paused := s.node.Subscribe(s, s.receiver.URL+"/paused", `,"customer":"full","paused":true`)
	s.insertMany(4000, "concat(seq), 'full', '{}'") // the customer's share is 2,500
	s.exec(`INSERT INTO edgerelay_outbox (id, event, data, ordering_key, customer) VALUES
		('same-key', 'order.created', '{}', '4000', NULL), ('other', 'order.created', '{}', 'k', 'other'),
		('own', 'order.created', '{}', NULL, NULL)`)
	s.start()
	for _, id := range []string{"other", "own"} {
		servertest.Eventually(s, id, func() bool { return s.node.Ask(s, "GET", "/api/events/"+id, "").Status == 200 })
	}
	s.node.Must(s, 404, "GET", "/api/events/same-key", "")
	s.node.Must(s, 200, "PATCH", "/api/webhooks/"+paused.ID, `{"paused":false}`)
	s.waitForRows(0)
	s.node.Must(s, 200, "GET", "/api/events/same-key", "")
}

// useNewUser makes the reader use a user without rights, whose password is hunter2@/, and returns its name.
func (s *shop) useNewUser() string {
	name := "reader_" + path.Base(s.dsn)
	s.exec("CREATE USER " + name + s.pick(" PASSWORD", " IDENTIFIED BY") + " 'hunter2@/'")
	s.dsn = servertest.Swap(s, s.dsn, dbtest.User+":"+dbtest.Password, name+":hunter2%40%2F")
	return name
}

func testRights(s *shop) {
	grants := strings.ReplaceAll(s.fromTheManual("Connecting to the database"), "TO edgerelay", "TO "+s.useNewUser())
	for grant := range strings.Lines(grants) {
		s.start().wait(s.T).Want(s, 1, "the user") // before there is a row
		s.exec(grant)
	}
	s.exec(insertion("a", "b c"))
	s.start()
	s.wantIDs("a")
	s.waitForRows(0)
	s.start("--retry-refused").wait(s.T).Want(s, 1, "0 accepted, 1 refused again")
}

func testMistakes(s *shop) {
	const wrongAddress = "Check the user, password, database and parameters in " + dsnVariable
	right := s.dsn
	wrongPassword := strings.Replace(right, dbtest.Password, "hunter2", 1)
	for _, s.dsn = range []string{wrongPassword, right + "x", right + "?unknown=1"} {
		if out := s.start().wait(s.T).Want(s, 1, wrongAddress).Out; strings.Contains(out, "hunter2") || strings.Contains(out, dbtest.Password) {
			s.Error("the error has the password")
		}
	}
	s.dsn = s.pick(`"postgresql+psycopg2`, `"jdbc:mysql`) + `://shop:hunter2@127.0.0.1:1/shop"`
	reader := s.start("--metrics-addr", "127.0.0.1:0")
	reader.waitFor(s.T, "Check that the database runs")
	s.waitForMetric(reader, `failing{side="source"} 1`)
	if strings.Contains(reader.stop().Want(s, 0).Out, "hunter2") {
		s.Error("the log has the password")
	}
	s.dsn = right + s.pick("?default_transaction_read_only=on", "?tx_read_only=1")
	s.start().waitFor(s.T, "must lead to the primary")
	s.dsn = right
	s.exec("DROP TABLE edgerelay_outbox")
	s.start().wait(s.T).Want(s, 1, "edgerelay source "+s.kind+" --print-schema")
}

func testMetrics(s *shop) {
	reader := s.start("--server", noNode, "--metrics-addr", "127.0.0.1:0")
	s.waitForMetric(reader, "oldest_age_seconds 0")
	s.waitForMetric(reader, `failing{side="cluster"} 1`)
	anHourAgo := time.Now().UTC().Add(-time.Hour).Format(time.DateTime) + s.pick("Z", "")
	s.exec("INSERT INTO edgerelay_outbox (event, data, created_at) VALUES ('order.created', '{}', '" + anHourAgo + "')")
	s.exec(insertion("new"))
	s.waitForMetric(reader, `oldest_age_seconds 3[67]\d\d(\.\d+)?`)
}
