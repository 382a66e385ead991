//go:build e2e

package source

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/dbtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// createNumberedOrders creates a table of orders whose first id is 501, with the triggers of the manual.
func (s *shop) createNumberedOrders() {
	s.exec("CREATE TABLE orders (id serial PRIMARY KEY, status text, total integer)")
	s.exec(s.pick("ALTER SEQUENCE orders_id_seq RESTART 501", "ALTER TABLE orders AUTO_INCREMENT = 501"))
	s.createTriggers()
}

// application returns the shop as one session of a user who has rights only to the orders.
func (s *shop) application() *shop {
	app := *s
	s.exec("GRANT ALL ON " + s.pick("orders, orders_id_seq", "orders") + " TO " + app.useNewUser())
	app.db = dbtest.Open(s, app.dsn)
	app.db.SetMaxOpenConns(1)
	return &app
}

// wantLastID runs statements, and checks the id that the database then reports to the session.
func (s *shop) wantLastID(statements, want string) {
	s.Helper()
	conn, err := s.db.Conn(s.Context())
	s.must(nil, err)
	defer conn.Close()

	var got string
	s.must(conn.ExecContext(s.Context(), statements))
	s.must(nil, conn.QueryRowContext(s.Context(), s.pick("SELECT lastval()", "SELECT last_insert_id()")).Scan(&got))
	s.must(conn.ExecContext(s.Context(), "COMMIT"))
	if got != want {
		s.Errorf("after %s, the last id is %s, want %s", statements, got, want)
	}
}

const newOrder = "INSERT INTO orders (status) VALUES ('new')"

func testOwnID(s *shop) {
	s.createNumberedOrders()
	app := s.application()

	app.wantLastID(newOrder, "501")
	app.wantLastID("BEGIN; "+newOrder, "502")
	app.wantLastID("UPDATE orders SET status = 'paid'", "502")
	s.waitForRows(4)

	if s.kind == "postgres" {
		s.exec("GRANT INSERT ON edgerelay_outbox TO " + app.query("SELECT current_user"))
		app.wantLastID(insertion("own"), "502")
	}
}

func testUndefinedLastval(s *shop) {
	s.createOrders()
	_, err := s.db.Exec("INSERT INTO orders (id) VALUES (1); SELECT lastval()")
	if err == nil || !strings.Contains(err.Error(), "not yet defined") {
		s.Errorf("lastval() in a session that used no sequence: %v", err)
	}
}

// Each transaction writes while the other one is open, so neither may keep a lock of the outbox.
func testSerializableWriters(s *shop) {
	s.createNumberedOrders()
	var open []*sql.Tx
	for range 2 {
		tx, err := s.db.BeginTx(s.Context(), &sql.TxOptions{Isolation: sql.LevelSerializable})
		s.must(nil, err)
		s.must(tx.Exec("SET LOCAL statement_timeout = '1min'; " + newOrder))
		open = append(open, tx)
	}

	for _, tx := range open {
		s.must(tx.Exec(newOrder))
		s.must(nil, tx.Commit())
	}
	s.waitForRows(4)
}

func testConcurrentChanges(s *shop) {
	const (
		orders  = 4
		writers = 8
		changes = 50
	)
	s.createOrders()
	for id := range orders {
		s.exec(fmt.Sprintf("INSERT INTO orders VALUES (%d, 'new', 0)", id))
	}
	s.start()

	var writing sync.WaitGroup
	s.db.SetMaxIdleConns(writers)
	for writer := range writers {
		writing.Go(func() {
			for i := range changes {
				_, err := s.db.Exec(fmt.Sprint("UPDATE orders SET total = total + 1 WHERE id = ", (writer+i)%orders))
				if err != nil {
					s.Error(err)
				}
			}
		})
	}
	writing.Wait()

	var next [orders]int
	for _, e := range s.received(orders + writers*changes) {
		var order struct{ ID, Total int }
		s.must(nil, json.Unmarshal(e.Data, &order))
		if order.Total != next[order.ID] {
			s.Fatalf("order %d came with the total %d, want %d", order.ID, order.Total, next[order.ID])
		}
		next[order.ID]++
	}
}

// A statement may wait for a lock, so its start says nothing about which state is newer.
func testTimeOfInsert(s *shop) {
	s.createOrders()
	s.exec("INSERT INTO orders VALUES (1, 'new', 0), (2, 'new', 0)")
	s.exec("UPDATE orders SET total = 1")

	if times := s.query("SELECT count(DISTINCT created_at) FROM edgerelay_outbox"); times != "4" {
		s.Errorf("4 rows of 2 statements have %s different times", times)
	}
}

func testAnyJSON(s *shop) {
	const stored = `{"nul":"a\u0000b","half":"\ud83d","huge":1e999999,"path":"\\u \\/u \/u \/\/"}`
	const delivered = `{"nul":"a\u0000b","half":"\ud83d","huge":1e999999,"path":"\\u \\/u /u //"}`
	s.exec("CREATE TABLE orders (id integer, account text, details json)")
	s.exec(servertest.Swap(s, s.fromTheManual("PostgreSQL"), "{id,status,total}", "{id,account,details}"))
	s.start()

	s.must(s.db.Exec("INSERT INTO orders VALUES (1, $1, $2)", `CORP\udo`, stored))
	s.exec("UPDATE orders SET details = NULL")
	s.wantData(
		`{"id":1,"account":"CORP\\udo","details":`+delivered+`}`,
		`{"id":1,"account":"CORP\\udo","details":null,"previous":{"details":`+delivered+`}}`,
	)
}

func testPublishedColumns(s *shop) {
	s.exec("CREATE TABLE orders (id integer, status text, card_token text, previous text)")
	s.exec(servertest.Swap(s, s.fromTheManual("PostgreSQL"), "{id,status,total}", "{id,status,previous}"))
	s.start()

	s.exec("INSERT INTO orders VALUES (1, 'new', 'first')")
	s.exec("UPDATE orders SET card_token = 'second'")
	s.exec("UPDATE orders SET card_token = 'third', status = 'paid'")
	s.wantData(`{"id":1,"status":"new","previous":null}`, `{"id":1,"status":"paid","previous":{"status":"new"}}`)
}

func testEarlierOutbox(s *shop) {
	s.exec(`DROP FUNCTION edgerelay_outbox_next_position CASCADE;
		DROP SEQUENCE edgerelay_outbox_position;
		ALTER TABLE edgerelay_outbox ALTER position ADD GENERATED ALWAYS AS IDENTITY (START 100)`)
	s.exec(insertion("a"))
	reader := s.start()
	s.waitForRows(0)
	reader.stop().Want(s, 0)

	s.exec(insertion("b"))
	s.exec(postgresSchema)
	s.exec(insertion("c"))
	s.exec(postgresSchema)
	s.exec(insertion("d"))
	s.start()
	s.wantIDs("a", "b", "c", "d")

	s.createNumberedOrders()
	s.wantLastID(newOrder, "501")
}

func testTypesOfIDs(s *shop) {
	const uuid = "0190f1b2-c3d4-7e8f-9a0b-1c2d3e4f5a6b"
	hex := strings.ReplaceAll(uuid, "-", "")
	for _, id := range []struct{ column, value, want string }{
		{"bigint unsigned", "18446744073709551615", "18446744073709551615"},
		{"binary(16)", "x'" + hex + "'", `"` + hex + `"`},
		{"uuid", "'" + uuid + "'", `"` + uuid + `"`},
		{"varchar(9) CHARACTER SET latin1", "'Ö-1'", `"Ö-1"`},
	} {
		s.exec("CREATE TABLE orders (id " + id.column + ", status text COLLATE utf8mb4_unicode_ci, total integer)")
		s.createTriggers()
		s.exec("INSERT INTO orders VALUES (" + id.value + ", 'new', 1); UPDATE orders SET status = 'NEW'")

		got := s.query("SELECT group_concat(ordering_key, ' ', json_extract(data, '$.id')) FROM edgerelay_outbox")
		want := strings.Trim(id.want, `"`) + " " + id.want
		if got != want+","+want {
			s.Errorf("%s: keys and ids are %s, want %s twice", id.column, got, want)
		}
		s.exec("DROP TABLE orders; DELETE FROM edgerelay_outbox")
	}
}

func testUnusableColumn(s *shop) {
	s.exec("CREATE TABLE orders (id integer, status text, total bit(1))")
	s.createTriggers()

	s.exec("INSERT INTO orders VALUES (7, 'new', 1)")
	s.exec("ALTER TABLE orders RENAME COLUMN status TO state")
	s.exec("UPDATE orders SET state = 'paid'")
	s.start()
	s.waitForRows(0)

	got := s.query("SELECT group_concat(event, ' ', ordering_key ORDER BY position) FROM edgerelay_outbox_refused")
	if got != "order.created 7,order.updated 7" {
		s.Errorf("the refused rows are %q", got)
	}
}

func testRenamedID(s *shop) {
	s.createNumberedOrders()
	s.exec(newOrder)
	s.exec("ALTER TABLE orders RENAME COLUMN id TO number")
	s.exec(newOrder)

	got := s.query("SELECT string_agg(coalesce(ordering_key, 'none'), ',' ORDER BY position) FROM edgerelay_outbox")
	if got != "501,none" {
		s.Errorf("the ordering keys are %s, want 501,none", got)
	}
}

func testRenamedSchema(s *shop) {
	s.db.SetMaxOpenConns(1) // the session has cached its plans before the rename
	s.exec(insertion("a"))
	s.exec(`ALTER SCHEMA public RENAME TO "My Shop"; CREATE SCHEMA public`)
	s.exec(postgresSchema) // another outbox takes the name

	s.exec(`SET search_path = "My Shop"`)
	s.exec(insertion("b"))
	got := s.query("SELECT string_agg(id || position, ',' ORDER BY position) FROM edgerelay_outbox")
	if got != "a1,b2" {
		s.Errorf("the rows and their positions are %s, want a1,b2", got)
	}
}

func testEarlierFunction(s *shop) {
	s.exec(`DROP DOMAIN edgerelay_outbox_marker CASCADE;
		CREATE FUNCTION edgerelay_outbox_next_position() RETURNS bigint LANGUAGE sql AS 'SELECT 0::bigint';
		ALTER TABLE edgerelay_outbox ALTER position SET DEFAULT edgerelay_outbox_next_position()`)
	s.exec(postgresSchema)

	testRenamedSchema(s)
}

// The partitions have their columns in different orders.
func testMovedOrders(s *shop) {
	s.exec(`CREATE TABLE orders (id integer, status text) PARTITION BY LIST (status);
		CREATE TABLE open_orders PARTITION OF orders FOR VALUES IN ('new');
		CREATE TABLE done_orders (status text, id integer);
		ALTER TABLE orders ATTACH PARTITION done_orders DEFAULT`)
	s.createTriggers()

	s.exec(`INSERT INTO orders VALUES (1, 'new'), (2, 'new'); UPDATE orders SET status = 'shipped';
		DELETE FROM orders WHERE id = 2; INSERT INTO orders VALUES (2, 'new')`)

	got := s.query("SELECT string_agg(concat_ws(' ', event, ordering_key, data::jsonb -> 'previous'), ', ' " +
		"ORDER BY position) FROM edgerelay_outbox")
	const want = `order.created 1, order.created 2, order.updated 1 {"status": "new"}, ` +
		`order.updated 2 {"status": "new"}, order.created 2`
	if got != want {
		s.Errorf("the events are %s, want %s", got, want)
	}
}
