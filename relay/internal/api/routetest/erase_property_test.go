package routetest_test

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The addresses repeat themselves, so that compressed files don't have their plain bytes.
var (
	erasedAddress = strings.Repeat("anna", 12) + "@example.com"
	keptAddress   = strings.Repeat("bert", 12) + "@example.com"
)

// addressPlaces are the data of events. Only the first has the address in a reference.
var addressPlaces = []string{
	`{"email":"%s"}`, `{"gifts":[{"for":"%s"}]}`, `{"note":"Ask <%s>."}`, `{"consents":{"%s":true}}`,
}

// quotingWebhooks are the settings of webhooks that copy events into responses, errors and plugin logs.
var quotingWebhooks = []string{
	``,
	`,"ordered":true`,
	`,"batch":{}`,
	`,"batch":{"item_success":"body.items[index].ok"}`,
	`,"batch":{"item_success":"!body.errors.exists(e, item.id in e.ids)"}`,
	`,"plugins":[{"name":"logs"}]`,
	`,"plugins":[{"name":"throws"}]`,
	`,"plugins":[{"name":"throws","on_error":"drop"}]`,
}

// quotingShop is a node whose receivers and plugins quote all that they get.
type quotingShop struct {
	*servertest.Node
	t        *testing.T
	random   *rand.Rand
	dir      string
	accepts  atomic.Bool         // read by the receiver
	webhooks []string            // their paths
	events   map[string][]string // ids by address
}

func startQuotingShop(t *testing.T, seed uint64) *quotingShop {
	s := &quotingShop{t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), events: map[string][]string{}}
	s.Node = servertest.StartOnDisk(t, s.dir, "--log-level", "debug")
	pushScript(t, s.Node, "logs", "export default e => { console.log(JSON.stringify(e.data)); return e }")
	pushScript(t, s.Node, "throws", "export default e => { throw Error(JSON.stringify(e.data)) }")

	receiver := servertest.NewServer(t, http.HandlerFunc(s.receive))
	for _, settings := range quotingWebhooks {
		w := s.Subscribe(t, receiver.URL, `,"auto_replay":false,"max_retries":1`+settings)
		s.webhooks = append(s.webhooks, "/api/webhooks/"+w.ID)
	}

	s.Subscribe(t, receiver.URL, `,"paused":true`)
	s.Must(t, 201, "POST", "/api/webhooks", `{"name":"alerts","url":"`+servertest.Respond(t, 200, "")+`","events":["delivery.dead"]}`)
	return s
}

func (s *quotingShop) receive(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	body, _ := io.ReadAll(r.Body)
	ok := s.accepts.Load()

	var batch []object
	if json.Unmarshal(body, &batch) != nil {
		if !ok {
			w.WriteHeader(422)
		}
		_, _ = w.Write(body)
		return
	}

	var items []object
	refused := []any{}
	for _, event := range batch {
		items = append(items, object{"ok": ok, "data": event["data"]})
		if !ok {
			refused = append(refused, event["id"])
		}
	}
	_ = json.NewEncoder(w).Encode(object{"items": items, "errors": []object{{"about": items, "ids": refused}}})
}

// publish publishes an event of each shopper at once, so that they share batches.
func (s *quotingShop) publish(withOrderingKey bool) {
	for _, address := range []string{erasedAddress, keptAddress} {
		id := fmt.Sprint("e", s.random.Uint32())
		data := fmt.Sprintf(addressPlaces[s.random.IntN(len(addressPlaces))], address)
		event := fmt.Sprintf(`"id":%q,"event":"order.created","data":%s`, id, data)
		if withOrderingKey {
			event += fmt.Sprintf(`,"ordering_key":%q`, address)
		}

		s.Must(s.t, 202, "POST", "/api/events", "{"+event+"}", "Idempotency-Key: "+id)
		s.events[address] = append(s.events[address], id)
	}
	s.settle()
}

// sendAgain replays or resends to most webhooks.
func (s *quotingShop) sendAgain() {
	for _, path := range s.webhooks {
		switch s.random.IntN(4) {
		case 0:
			s.Must(s.t, 200, "POST", path+"/resend", `{"since":0}`)
		case 1, 2:
			s.Must(s.t, 200, "POST", path+"/replay", `{"all":true}`)
		}
	}
	s.settle()
}

func (s *quotingShop) settle() {
	for _, path := range s.webhooks {
		servertest.Eventually(s.t, "the deliveries of "+path, func() bool {
			return s.Must(s.t, 200, "GET", path+"/stats", "").Object(s.t)["pending"] == 0.0
		})
	}
}

// placesWith returns the routes and files that have an address, and "backup" if a new backup has it.
func (s *quotingShop) placesWith(address string) []string {
	paths := []string{
		"/api/events", "/api/webhooks", "/api/failures", "/api/failures/causes", "/api/jobs", "/api/outages",
		"/api/problems", "/api/attention", "/api/audit",
	}
	for _, id := range slices.Concat(s.events[erasedAddress], s.events[keptAddress]) {
		paths = append(paths, "/api/events/"+id)
	}
	for _, w := range s.webhooks {
		paths = append(paths, w, w+"/stats", w+"/logs?limit=100", w+"/replay", w+"/replay?status=replayed", w+"/unsent")
	}

	places := slices.DeleteFunc(paths, func(path string) bool {
		return !strings.Contains(s.Must(s.t, 200, "GET", path, "").Raw, address)
	})
	if strings.Contains(s.BackupContent(s.t, keptAddress), address) {
		places = append(places, "backup")
	}
	if strings.Contains(s.Log(), address) {
		places = append(places, "the node's log")
	}
	return append(places, grep(s.dir, address)...)
}

// wantEverywhere fails unless the search finds an address in each kind of place. So the search is not blind.
func (s *quotingShop) wantEverywhere(address string) {
	s.t.Helper()
	places := strings.Join(s.placesWith(address), " ")
	for _, kind := range []string{"/api/events/", "/logs", "/replay", "backup", ".sst"} {
		if !strings.Contains(places, kind) {
			s.t.Fatalf("%s is not found in %s, only in %s", address, kind, places)
		}
	}
}

func TestErasedAddressIsNowhere(t *testing.T) {
	for seed := range uint64(4) {
		byID := seed%2 == 0
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				s := startQuotingShop(t, seed)
				for range 3 {
					s.accepts.Store(s.random.IntN(4) == 0)
					s.publish(!byID && s.random.IntN(2) == 0) // an erasure by id keeps the ordering key
					s.accepts.Store(s.random.IntN(4) != 0)
					s.sendAgain()
				}

				// Any erasure flushes the database, which puts the address into table files.
				s.Must(t, 200, "DELETE", "/api/events/"+s.PublishOrder(t)+"/data", "")
				s.wantEverywhere(erasedAddress)

				if byID {
					for _, id := range s.events[erasedAddress] {
						s.Must(t, 200, "DELETE", "/api/events/"+id+"/data", "")
					}
				} else {
					s.Must(t, 200, "POST", "/api/events/erase", `{"anywhere":true,"ref":"`+erasedAddress+`"}`)
				}

				if places := s.placesWith(erasedAddress); len(places) > 0 {
					t.Errorf("the address is still in %v", places)
				}
				s.wantEverywhere(keptAddress)
			})
		})
	}
}

func TestErasureAnywhereStaysInItsTenant(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		for _, key := range []string{mine, theirs} {
			n.Must(t, 200, "PUT", "/api/event-types/plain", `{}`, key)
			publishWithEmail(t, n, "same", "plain", strings.ToUpper(shopper), key)
			publishWithEmail(t, n, "longer", "plain", "x"+shopper, key)
		}

		const want = `{"dry_run":false,"events":1,"by_event":{"plain":1},"by_field":{},` +
			`"types_without_references":[],"next_cursor":null}`
		for _, key := range []string{mine, theirs} {
			r := n.Must(t, 200, "POST", "/api/events/erase", `{"anywhere":true,"ref":"`+shopper+`"}`, key)
			if string(r.Body.Data) != want {
				t.Errorf("got %s", r.Raw)
			}
		}
	})
}
