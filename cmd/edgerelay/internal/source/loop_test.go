package source

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// list is a source in memory. It ends when no record waits.
type list []*record

// listOf returns records with one ordering key and the ids e0, e1 and so on, whose data has the given sizes.
func listOf(sizes ...int) (l list) {
	for i, size := range sizes {
		data := json.RawMessage(`{"note":"` + strings.Repeat("x", size) + `"}`)
		l = append(l, &record{event: client.NewEvent{ID: fmt.Sprint("e", i), Event: "order.created", OrderingKey: "k", Data: data}})
	}
	return l
}

func (l list) read(context.Context) ([]*record, error) {
	if !slices.ContainsFunc(l, (*record).waits) {
		return nil, io.EOF
	}
	return slices.DeleteFunc(slices.Clone(l), func(r *record) bool { return !r.waits() }), nil
}

func (list) settle(context.Context) error                      { return nil }
func (list) collect(context.Context, chan<- prometheus.Metric) {}
func (list) close()                                            {}

func (l list) publish(ctx context.Context, f readerFlags) (log string, err error) {
	var b strings.Builder
	_, err = f.run(ctx, l, slog.New(slog.NewTextHandler(&b, nil)))
	return b.String(), err
}

func (l list) want(t *testing.T, want ...outcome) {
	t.Helper()
	for i, r := range l {
		if r.outcome != want[i] {
			t.Errorf("record %d has outcome %d (%s), want %d", i, r.outcome, r.reason, want[i])
		}
	}
}

// proxyTo returns a proxy in front of a node. handle decides what to do with a request.
func proxyTo(t *testing.T, n *servertest.Node, handle func(w http.ResponseWriter, r *http.Request, node http.Handler)) string {
	to, _ := url.Parse(n.URL)
	node := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(to) }}
	return servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, node) })).URL
}

func TestReaderUsesTheNextNodeIfOneFails(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, records := servertest.Start(t), listOf(1, 1)
		hangs := proxyTo(t, n, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		})
		servers := []string{noNode, servertest.Respond(t, 404, "another site"), hangs, n.URL}
		log, err := records.publish(t.Context(), readerFlags{Servers: servers})
		if err != nil || strings.Count(log, "waiting for the cluster") != 1 || !strings.Contains(log, "--server") ||
			!strings.Contains(log, "the cluster works again") {
			t.Errorf("%v\n%s", err, log)
		}
		records.want(t, accepted, accepted)
	})
}

func TestRequestThatIsTooLargeIsSplitInOrder(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, `,"ordered":true`)
		failures := 1
		proxy := proxyTo(t, n, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			switch {
			case r.ContentLength > 1000:
				http.Error(w, "too large", http.StatusRequestEntityTooLarge)
			case failures > 0: // of the first half, which the second must not overtake
				failures--
				http.Error(w, "no backend", http.StatusBadGateway)
			default:
				node.ServeHTTP(w, r)
			}
		})
		records := listOf(300, 300, 300, 2000, 300)
		if _, err := records.publish(t.Context(), readerFlags{Servers: []string{proxy}}); err != nil {
			t.Fatal(err)
		}
		records.want(t, accepted, accepted, accepted, refused, accepted)
		var ids []string
		for _, d := range rc.Wait(t, 4) {
			var e struct{ ID string }
			_ = json.Unmarshal(d.Body, &e)
			ids = append(ids, e.ID)
		}
		if want := []string{"e0", "e1", "e2", "e4"}; !slices.Equal(ids, want) {
			t.Errorf("got %v, want %v", ids, want)
		}
	})
}

func TestEventIsNotRefusedForTheSchemaChecksOfOthers(t *testing.T) {
	const sentence = "send fewer events in a batch or simplify the schema"
	for name, change := range map[string][2]string{
		"another message": {sentence, "try less"},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				changed := 0
				proxy := proxyTo(t, n, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
					r.Header.Del("Accept-Encoding")
					response := httptest.NewRecorder()
					node.ServeHTTP(response, r)
					changed += strings.Count(response.Body.String(), change[0])
					w.Header().Set("Content-Type", "application/json")
					w.WriteHeader(response.Code)
					fmt.Fprint(w, strings.ReplaceAll(response.Body.String(), change[0], change[1]))
				})

				records := costlyRecords(t, n)
				ctx, cancel := context.WithTimeout(t.Context(), servertest.Timeout)
				defer cancel()
				if log, err := records.publish(ctx, readerFlags{Servers: []string{proxy}}); err != nil || changed == 0 {
					t.Fatalf("%d changed errors: %v\n%s", changed, err, log)
				}
				records.want(t, slices.Repeat([]outcome{accepted}, 14)...)
			})
		})
	}
}

// costlyRecords returns 13 records whose checks each take about a tenth of the time that a batch has for schemas. A
// cheap record follows, with the ordering key of the last of them.
func costlyRecords(t *testing.T, n *servertest.Node) list {
	definitions := `"d0":{}`
	for i := range 10 {
		definitions += fmt.Sprintf(`,"d%d":{"allOf":[{"$ref":"#/$defs/d%d"},{"$ref":"#/$defs/d%[2]d"}]}`, i+1, i)
	}
	n.Must(t, 200, "PUT", "/api/event-types/order.slow",
		`{"schema":{"properties":{"items":{"items":{"$ref":"#/$defs/d10"}}},"$defs":{`+definitions+`}}}`)

	records := listOf(make([]int, 14)...)
	for _, r := range records[:13] {
		r.event.Event = "order.slow"
		r.event.Data = json.RawMessage(`{"items":[0` + strings.Repeat(",0", 31) + `]}`)
	}
	records[12].event.OrderingKey = "shared"
	records[13].event.OrderingKey = "shared"
	return records
}

func TestLargeBatchKeepsTheOrderOfEachKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		n.Subscribe(t, rc.URL, `,"ordered":true`)
		const keys = 7
		records := listOf(make([]int, maxRecords)...)
		for i, r := range records {
			r.event.OrderingKey, r.event.Data = fmt.Sprint(i%keys), json.RawMessage(fmt.Sprintf(`{"n":%d}`, i))
		}
		if _, err := records.publish(t.Context(), readerFlags{Servers: []string{n.URL}}); err != nil {
			t.Fatal(err)
		}
		var seen [keys]int
		for _, d := range rc.Wait(t, maxRecords) {
			var e struct{ Data struct{ N int } }
			_ = json.Unmarshal(d.Body, &e)
			if e.Data.N/keys != seen[e.Data.N%keys] {
				t.Fatalf("event %d is out of order", e.Data.N)
			}
			seen[e.Data.N%keys]++
		}
	})
}

// Whatever its data is, a record affects no other one of its request.
func TestMalformedDataIsRefusedAlone(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		nested := func(n int) string { return strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) }
		for i, data := range []string{
			``, `[1]`, `{"a":1.}`, `{"a":[}}`, `{"a":[1,{]}}`, `{"a":"`, "{\"a\":\"\xff\"}", "{\"a\":\"\n\"}", `{"a":"\x"}`, `{},"customer":"other"`,
			`{}},{"event":"order.created","data":{}`, nested(512), nested(513), nested(5000),
		} {
			records := listOf(1, 1, 1)
			records[1].event.Data = json.RawMessage(data)
			if _, err := records.publish(t.Context(), readerFlags{Servers: []string{n.URL}}); err != nil {
				t.Fatalf("%.40q: %v", data, err)
			}
			other := map[bool]outcome{true: accepted, false: duplicate}[i == 0]
			records.want(t, other, refused, other)
		}
	})
}

func TestStoppedReaderFinishesItsBatch(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		proxy := proxyTo(t, servertest.Start(t), func(w http.ResponseWriter, r *http.Request, node http.Handler) {
			stop()
			node.ServeHTTP(w, r)
		})
		records := listOf(1)
		if _, err := records.publish(ctx, readerFlags{Servers: []string{proxy}}); err != nil {
			t.Fatal(err)
		}
		records.want(t, accepted)
	})
}

// empty is a source without records.
type empty struct{ list }

func (empty) read(ctx context.Context) ([]*record, error) {
	sleep.For(ctx, pollInterval)
	return nil, nil
}

func TestReaderNeedsOnlyTheRoleSend(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var admin, sender servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"admin","role":"admin"}`).Into(t, &admin)
		n.Must(t, 201, "POST", "/api/keys", `{"name":"reader","role":"send"}`, admin.Header()).Into(t, &sender)

		f := readerFlags{Servers: []string{n.URL}, APIKey: sender.Key}
		records := listOf(1)
		if _, err := records.publish(t.Context(), f); err != nil {
			t.Fatal(err)
		}
		records.want(t, accepted)
	})
}

func TestWrongKeyOrTenantEndsTheReaderAndRefusesNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var admin, reader servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"admin","role":"admin"}`).Into(t, &admin)
		n.Must(t, 201, "POST", "/api/keys", `{"name":"reader","role":"read"}`, admin.Header()).Into(t, &reader)
		for remedy, f := range map[string]readerFlags{
			"EDGERELAY_API_KEY": {}, "the role send": {APIKey: reader.Key}, "--tenant": {APIKey: admin.Key, Tenant: "nobody"},
		} {
			f.Servers = []string{n.URL}
			records := listOf(1)
			for _, s := range []source{records, empty{}} {
				ctx, cancel := context.WithTimeout(t.Context(), servertest.Timeout)
				if _, err := f.run(ctx, s, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), remedy) {
					t.Errorf("%T: %v, want an error with %q", s, err, remedy)
				}
				cancel()
			}
			records.want(t, waiting)
		}
	})
}

func TestLogDoesNotEndWithARecoveryWhileASideFails(t *testing.T) {
	var log strings.Builder
	l := &loop{log: slog.New(slog.NewTextHandler(&log, nil)), metrics: newMetrics(list{})}
	for range 10 {
		_ = l.note(&l.sourceSide, nil)
		_ = l.note(&l.sourceSide, io.ErrClosedPipe)
	}

	lines := slices.Collect(strings.Lines(log.String()))
	if len(lines) != 3 || !strings.Contains(lines[2], "waiting for") {
		t.Errorf("the log is\n%s", &log)
	}
}
