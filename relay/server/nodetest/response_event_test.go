package nodetest_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// fetcher is a webhook for order.* whose responses become events of the type fetched, and a subscriber of these.
type fetcher struct {
	path     string
	requests atomic.Int64
	next     *servertest.Receiver
}

func newFetcher(t *testing.T, n *servertest.Node, settings string, respond http.HandlerFunc) *fetcher {
	f := &fetcher{next: servertest.Receive(t, servertest.OK)}
	partner := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.requests.Add(1)
		respond(w, r)
	}))

	n.Must(t, 200, "PUT", "/api/event-types/fetched", `{}`)
	f.path = "/api/webhooks/" + n.Subscribe(t, partner.URL, `,"response_event":"fetched"`+settings).ID
	n.Must(t, 201, "POST", "/api/webhooks", `{"name":"next","url":"`+f.next.URL+`","events":["fetched"]}`)
	return f
}

func answering(contentType, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", contentType)
		_, _ = io.WriteString(w, body)
	}
}

type responseEvent struct {
	ID   string
	Data struct {
		Status        int
		Body, Request json.RawMessage
	}
}

// response waits for the nth response event, from 1.
func (f *fetcher) response(t *testing.T, n int) (e responseEvent) {
	t.Helper()
	if err := json.Unmarshal(f.next.Wait(t, n)[n-1].Body, &e); err != nil {
		t.Fatal(err)
	}
	return e
}

func TestResponseBecomesAnEventThatIsLinkedToItsCause(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		f := newFetcher(t, n, "", answering("application/json", `{"id": 820982911946154508}`))
		n.Must(t, 202, "POST", "/api/events",
			`{"id":"o1","event":"order.created","ordering_key":"k","channels":["eu"],"customer":"c",
			"data":{"order_id":7}}`)

		first := f.response(t, 1)
		awaitText(t, n, "/api/events/"+first.ID, `"data":{"status":200,"body":{"id":820982911946154508},`+
			`"request":{"id":"o1","event":"order.created","data":{"order_id":7}}}`)
		awaitText(t, n, "/api/events/"+first.ID, `"ordering_key":"k","channels":["eu"],"customer":null`)
		awaitText(t, n, "/api/events/"+first.ID, `"response_to":"o1"`)
		awaitText(t, n, "/api/events?ref=7", first.ID)

		n.Must(t, 200, "POST", f.path+"/resend", `{"event_id":"o1"}`)
		second := f.response(t, 2)
		awaitText(t, n, "/api/events/o1", fmt.Sprintf(`"response_event_ids":[%q,%q]`, first.ID, second.ID))

		n.Must(t, 200, "POST", f.path+"/test", "")
		<-time.After(time.Minute)
		if log := n.Must(t, 200, "GET", f.path+"/logs", "").Raw; strings.Contains(log, "820982911946154508") {
			t.Errorf("the log has a copy of a response: %s", log)
		}
		if ids := n.Must(t, 200, "GET", "/api/events?event=fetched", "").IDs(t); len(ids) != 2 {
			t.Errorf("the events after a test are %v", ids)
		}
	})
}

func TestResponseIsReadLikeAnInboundRequest(t *testing.T) {
	var compressed bytes.Buffer
	zip := gzip.NewWriter(&compressed)
	_, _ = io.WriteString(zip, `{"a":1}`)
	_ = zip.Close()

	long := strings.Repeat("x", 500_000)
	tests := []struct{ contentType, encoding, body, want string }{
		{"application/json", "", `[1, 2]`, `[1,2]`},
		{"application/json", "", `{"body":1}`, `{"body":1}`},
		{"application/json", "", "", `{}`},
		{"application/json", "gzip", "", `{}`},
		{"application/json", "", "\ufeff{\"a\":1}", `{"a":1}`},
		{"application/json", "", `{"a":1,"a":2}`, `{"a":2}`},
		{"application/json", "", `{"a":`, `"{\"a\":"`},
		{"application/json; charset=utf-16le", "", "[\x001\x00]\x00", `[1]`},
		{"text/html", "", `{"a":1}`, `{"a":1}`},
		{"", "", "OK", `"OK"`},
		{"application/json", "gzip", compressed.String(), `{"a":1}`},
		{"text/xml; charset=iso-8859-1", "", "<a>\xe4</a>", `"<a>ä</a>"`},
		{"text/plain", "", long, `"` + long + `"`},
		{"application/x-www-form-urlencoded", "", "a=1&b=2", `{"a":"1","b":"2"}`},
		{"application/pdf", "", "\xff\x00", `{"body_base64":"/wA="}`},
	}

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var current atomic.Int64
		f := newFetcher(t, n, "", func(w http.ResponseWriter, r *http.Request) {
			test := tests[current.Load()]
			w.Header().Set("Content-Encoding", test.encoding)
			answering(test.contentType, test.body)(w, r)
		})

		for i, test := range tests {
			current.Store(int64(i))
			n.PublishOrder(t)
			if got := f.response(t, i+1).Data.Body; string(got) != test.want {
				t.Errorf("%s %.40q has become %.40s, want %.40s", test.contentType, test.body, got, test.want)
			}
		}
	})
}

func TestResponseEventHasNoCredentialsButAllOtherValues(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		script := `export default (e, ctx) => {
			ctx.setPath("/" + e.data.order_id + "?include=products&api_key=" + ctx.config.key);
			ctx.setHeader("X-Warehouse", ctx.config.warehouse);
		}`
		n.Must(t, 201, "POST", "/api/plugins?name=path", script, "Content-Type: text/javascript")

		const settings = `,"method":"GET","auth":{"type":"basic","username":"shop","password":"open-sesame"},
			"headers":{"X-Auth-Token":"correct-horse","X-Shop":"tea.example.com","X-Version":"2026-01-01"},
			"plugins":[{"name":"path","config":{"key":"battery-staple","warehouse":"Rotterdam"}}]`
		f := newFetcher(t, n, settings, func(w http.ResponseWriter, r *http.Request) {
			_, password, _ := r.BasicAuth()
			echo := []string{r.URL.RequestURI(), password}
			for _, name := range []string{"X-Auth-Token", "X-Shop", "X-Version", "X-Warehouse", "Webhook-Signature"} {
				echo = append(echo, r.Header.Get(name))
			}
			_, _ = io.WriteString(w, strings.Join(echo, " "))
		})
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{"order_id":"tr_WDqYK6vllg7pQx2m"}}`)

		want := `"/tr_WDqYK6vllg7pQx2m?include=products&api_key=*** *** *** ` +
			`tea.example.com 2026-01-01 Rotterdam v1,***"`
		if got := f.response(t, 1).Data.Body; string(got) != want {
			t.Errorf("the body is %s, want %s", got, want)
		}
	})
}

func TestUnusableResponseFailsWithoutAnotherRequest(t *testing.T) {
	for name, test := range map[string]struct{ body, cause string }{
		"too long":  {strings.Repeat("x", 2<<20), "the limit is 1 MiB"},
		"too large": {`{"total":"` + strings.Repeat("x", 5000) + `"}`, "more than --max-event-bytes (4096)"},
		"schema":    {`{"total":"many"}`, "the schema of the event type: body.total"},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t, "--max-event-bytes", "4096")
				f := newFetcher(t, n, "", answering("application/json", test.body))
				n.Must(t, 200, "PUT", "/api/event-types/fetched",
					`{"schema":{"properties":{"body":{"properties":{"total":{"type":"number"}}}}}}`)
				n.PublishOrder(t)

				awaitText(t, n, "/api/failures", test.cause)
				awaitText(t, n, f.path+"/logs", strings.ReplaceAll(test.body[:12], `"`, `\"`))
				awaitText(t, n, f.path+"/stats", `"succeeded":0`)

				<-time.After(10 * time.Minute)
				if got := f.requests.Load(); got != 1 {
					t.Errorf("%d requests", got)
				}
			})
		})
	}
}

func TestResponseThatBreaksOffIsRepeatedOnlyWithGet(t *testing.T) {
	for method, want := range map[string]string{"GET": `"status":"succeeded"`, "POST": "the response is incomplete"} {
		t.Run(method, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				var answered atomic.Bool
				newFetcher(t, n, `,"method":"`+method+`"`, func(w http.ResponseWriter, _ *http.Request) {
					if !answered.Swap(true) {
						w.Header().Set("Content-Length", "100")
					}
					_, _ = io.WriteString(w, "12")
				})

				id := n.PublishOrder(t)
				<-time.After(time.Minute)
				awaitText(t, n, "/api/events/"+id, want)
			})
		})
	}
}

func TestCircleOfResponsesEndsWithAFailure(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		f := newFetcher(t, n, "", answering("application/json", "{}"))
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"back","url":"`+servertest.Respond(t, 200, "")+`",
			"events":["fetched"],"response_event":"order.updated"}`)
		n.PublishOrder(t)

		awaitText(t, n, "/api/failures", "circle: 8 responses in a row")
		<-time.After(10 * time.Minute)
		if got := f.requests.Load(); got != 4 {
			t.Errorf("one of two webhooks has made %d requests", got)
		}
	})
}

func TestRequestWaitsWhileItsResponseHasNoRoom(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		f := newFetcher(t, n, `,"paused":true`, answering("application/json", "{}"))
		id := n.PublishOrder(t)

		n.FillDisk()
		<-time.After(5 * time.Second)
		n.Must(t, 200, "PATCH", f.path, `{"paused":false}`)
		<-time.After(time.Minute)

		if requests := f.requests.Load(); requests != 0 {
			t.Errorf("%d requests", requests)
		}

		n.Restart() // with free space
		if request := f.response(t, 1).Data.Request; !bytes.Contains(request, []byte(id)) {
			t.Errorf("the response is to %s", request)
		}
	})
}

func TestSettingsThatDoNotFitResponsesOrGetAreRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "http://127.0.0.1:1/", "").ID
		const paid = `"response_event":"payment.received"`

		for change, want := range map[string]string{
			`"response_event":"payment.recieved"`:        `did you mean \"payment.received\"`,
			`"response_event":"order.updated"`:           "its own responses",
			`"response_event":"delivery.dead"`:           "reserved for system events",
			paid + `,"events":["*"]`:                     "its own responses",
			paid + `,"events":["delivery.*"]`:            "can't be used for system events",
			paid + `,"batch":{}`:                         "can't be used with batches",
			paid + `,"url":"kafka://127.0.0.1:1/orders"`: "use an HTTP URL",
			`"method":"GET","batch":{}`:                  "GET sends no body",
			`"method":"GET","format":"slack"`:            "GET sends no body",
		} {
			if got := n.Must(t, 400, "PATCH", path, "{"+change+"}").Raw; !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %q", change, got, want)
			}
		}
	})
}

func TestNoCustomerGetsOrSetsAResponse(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		f := newFetcher(t, n, "", answering("text/plain", "the purchase price"))
		own := servertest.Receive(t, servertest.OK)
		var webhook servertest.Created
		n.Must(t, 201, "POST", "/api/webhooks", `{"name":"c","url":"`+own.URL+`","events":["*"],"customer":"c"}`).
			Into(t, &webhook)

		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","customer":"c","data":{"order_id":7}}`)
		response := f.response(t, 1)
		<-time.After(time.Minute)
		n.Must(t, 200, "POST", "/api/webhooks/"+webhook.ID+"/resend", `{"since":1}`)
		<-time.After(time.Minute)
		for _, d := range own.Wait(t, 2) {
			if bytes.Contains(d.Body, []byte("price")) {
				t.Errorf("the customer has got %s", d.Body)
			}
		}

		var admin servertest.Key
		var link struct{ URL string }
		n.Must(t, 201, "POST", "/api/keys", `{"name":"admin","role":"admin"}`).Into(t, &admin)
		n.Must(t, 201, "POST", "/api/portal-links", `{"customer":"c"}`, admin.Header()).Into(t, &link)
		_, key, _ := strings.Cut(link.URL, "#")
		asCustomer := "Authorization: Bearer " + key

		for _, path := range []string{"/api/events", "/api/events?ref=7"} {
			if ids := n.Must(t, 200, "GET", path, "", asCustomer).IDs(t); len(ids) != 1 || ids[0] == response.ID {
				t.Errorf("%s shows the customer %v", path, ids)
			}
		}
		n.Must(t, 403, "GET", "/api/events/"+response.ID, "", asCustomer)
		n.Must(t, 400, "PATCH", "/api/webhooks/"+webhook.ID, `{"response_event":"fetched"}`, asCustomer)
	})
}

func TestGetHasNoBody(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/plugins?name=get", `export default (e, ctx) => { ctx.setMethod("GET") }`,
			"Content-Type: text/javascript")

		for _, settings := range []string{`,"method":"GET"`, `,"plugins":[{"name":"get"}]`} {
			receiver := servertest.Receive(t, func(r *http.Request) int {
				if r.Method != "GET" {
					return 405
				}
				return 200
			})
			path := "/api/webhooks/" + n.Subscribe(t, receiver.URL, settings).ID
			n.PublishOrder(t)

			got := receiver.Wait(t, 1)[0]
			if len(got.Body) > 0 || got.Header["Content-Type"] != nil || got.Header["Content-Length"] != nil {
				t.Errorf("%s: %v %s", settings, got.Header, got.Body)
			}
			awaitText(t, n, path+"/logs", `"response_code":200`)
			if log := n.Must(t, 200, "GET", path+"/logs", "").Raw; strings.Contains(log, "total") ||
				!strings.Contains(log, `"method":"GET"`) {
				t.Errorf("%s: the log has %s", settings, log)
			}
		}
	})
}
