//go:build e2e

package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/omnisales/edgerelay/plugins/examples"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

const lastStreamed = "last-streamed"

// faultSuite makes each kind of call through each fault, and compares what the client reports with what the node has.
type faultSuite struct {
	t       *testing.T
	node    *client.Client
	proxy   *faultyProxy
	refused string              // URL of a port that refuses connections
	cursor  string              // of the stream, before the events in whole
	whole   map[string][]string // the values of the calls that only read

	mu       sync.Mutex
	reported map[string]clientResult // by the mark of an event or the name of a webhook
}

func testNetworkFaults(t *testing.T, drivers map[string]clientDriver) {
	n := startNode(t, t.TempDir())
	s := &faultSuite{t: t, node: n.Client(), proxy: startFaultyProxy(t, n.URL), refused: refusingPort(t)}
	s.fill(apiOf(n))
	var all sync.WaitGroup
	for language, drive := range drivers {
		all.Go(func() { s.runFaults(language, drive) })
	}
	all.Wait()
	s.compareWithNode()
}

// fill stores what the reading calls read.
func (s *faultSuite) fill(api servertest.API) {
	s.reported = map[string]clientResult{}
	s.whole = map[string][]string{"download": {hex.EncodeToString(examples.SetField)}, "stream": {"a", "b", lastStreamed}}
	if _, err := s.node.PushPlugin(s.t.Context(), "plugin", examples.SetField, client.PushOptions{}); err != nil {
		s.t.Fatal(err)
	}
	for row, err := range s.node.ListEventTypes(s.t.Context()) {
		if err != nil {
			s.t.Fatal(err)
		}
		s.whole["list"] = append(s.whole["list"], row.Name)
	}
	stream := api.OpenStream(s.t, "")
	defer stream.Body.Close()
	for _, id := range append([]string{"first"}, s.whole["stream"]...) {
		api.Must(s.t, 202, "POST", "/api/events", `{"id":"`+id+`","event":"order.shipped","ordering_key":"k","data":{}}`)
	}
	s.cursor = stream.Expect("event first")[0].ID
}

func (s *faultSuite) runFaults(language string, drive clientDriver) {
	for _, call := range strings.Fields("publish batch collected create delete list download stream") {
		if language == "asyncio" && call == "collected" { // AsyncClient doesn't collect
			continue
		}
		for _, name := range append(slices.Sorted(maps.Keys(faults)), "refused") {
			f, title := faults[name], language+"."+call+"."+name
			if slices.Contains(strings.Fields(f.except), call) {
				continue
			}
			if f.harmless {
				s.run(drive, title, call, new(0), succeeds, name)
				continue
			}
			if call != "stream" || f.damage == nil { // a stream that has started never gives up
				s.run(drive, title+".alone", call, new(0), f.reported, name)
			}
			if f.permanent {
				continue
			}
			if f.hangs {
				s.run(drive, title, call, new(1), succeeds, name, "sound")
				continue
			}
			s.run(drive, title, call, nil, succeeds, name, "sound")
			faulty, sound := s.proxy.count(name+"/"+title, 0), s.proxy.count("sound/"+title, 0)
			if call == "publish" && sound == 2 && faulty > 1 {
				s.t.Errorf("%s: the second call did not start with the server that had answered", title)
			}
		}
	}
	// A proxy's 404 doesn't say what became of an earlier try.
	s.run(drive, language+".stored-then-404", "publish", new(1), fault{}.reported, "reset", "not-found")
	s.run(drive, language+".batch-then-404", "batch", new(1), fault{}.reported, "reset", "not-found")
	failed := func(r clientResult) bool { return r.Error != "" }
	s.run(drive, language+".lost-then-404", "delete", new(1), failed, "swallowed", "not-found")
	s.run(drive, language+".each-gets-a-try", "publish", new(1), succeeds, "refused", "cut", "bad-gateway", "sound")
}

func succeeds(r clientResult) bool { return r.Error == "" }

// reported reports whether r is the right result of a call that ends with this fault.
func (f fault) reported(r clientResult) bool {
	if f.redirects {
		return r.Error == "" || !r.Temporary && strings.Contains(r.Error, "/sound/")
	}
	return r.Error != "" && r.Temporary != f.permanent
}

// run makes a call with a server for each of the faults, and checks its results with right.
func (s *faultSuite) run(drive clientDriver, title, call string, retries *int, right func(clientResult) bool,
	with ...string) {
	c := clientCall{Call: call, Retries: retries, TimeoutMS: int(servertest.Timeout.Milliseconds())}
	if !faults[with[0]].hangs {
		s.check(drive, title, c, right, with)
		return
	}
	// The timeout that ends a hang also applies to the sound server, so a busy machine needs a longer one.
	for c.TimeoutMS = 50; ; c.TimeoutMS *= 3 {
		late := false
		s.check(drive, fmt.Sprint(title, ".", c.TimeoutMS), c, func(r clientResult) bool {
			excused := !right(r) && r.Temporary && c.TimeoutMS < 30_000
			late = late || excused
			return excused || right(r)
		}, with)
		if !late {
			return
		}
	}
}

func (s *faultSuite) check(drive clientDriver, title string, c clientCall, right func(clientResult) bool,
	with []string) {
	call := c.Call
	if c.Args = s.args(title, call); call == "publish" && c.Retries != nil { // a second call would start elsewhere
		c.Args = c.Args[:1]
	}
	var servers []string
	for _, name := range with {
		server := s.proxy.URL + "/" + name + "/" + url.PathEscape(title)
		if name == "refused" {
			server = s.refused
		}
		servers = append(servers, server)
	}
	c.Server = strings.Join(servers, ", ")
	results := drive(c)
	var values []string
	for _, r := range results {
		values = append(values, r.Value)
	}
	want, reads := s.whole[call]
	if reads && len(results) > 0 {
		results = results[len(results)-1:]
	}
	if len(results) == 0 || slices.ContainsFunc(results, func(r clientResult) bool { return !right(r) }) {
		s.t.Errorf("%s: %.300v", title, results)
		return
	}
	switch ok := succeeds(results[0]); {
	case reads && ok && !slices.Equal(values, want):
		s.t.Errorf("%s: read %.100q", title, values)
	case call == "delete" && ok:
		if _, err := s.node.GetWebhook(s.t.Context(), c.Args[0]); err == nil {
			s.t.Errorf("%s: the webhook is not deleted", title)
		}
	case !reads && call != "delete":
		s.mu.Lock()
		defer s.mu.Unlock()
		for i, r := range results {
			s.reported[c.Args[i]] = r
			if call != "create" && r.Temporary && r.ID == "" {
				s.t.Errorf("%s: the error has no id: %+v", title, r)
			}
		}
	}
}

func (s *faultSuite) args(title, call string) (args []string) {
	switch call {
	case "create":
		return []string{title, s.refused}
	case "delete":
		fields := client.WebhookFields{Name: title, URL: s.refused, Events: []string{"refund.*"}}
		w, err := s.node.CreateWebhook(s.t.Context(), fields)
		if err != nil {
			s.t.Error(err)
			return []string{title}
		}
		return []string{w.ID}
	case "download":
		return []string{"plugin"}
	case "stream":
		return []string{s.cursor}
	case "collected": // enough that some wait for others
		for i := range 6 {
			args = append(args, fmt.Sprint(title, "#", i+3))
		}
	}
	return append(args, title+"#1", title+"#2")
}

// compareWithNode checks that a success is stored exactly once, and that an error is stored at most with its id.
func (s *faultSuite) compareWithNode() {
	stored := map[string][]string{}
	for e, err := range s.node.ListEvents(s.t.Context(), client.EventFilter{}) {
		var data struct{ Mark string }
		if err != nil || json.Unmarshal(e.Data, &data) != nil {
			s.t.Fatal(e, err)
		}
		stored[data.Mark] = append(stored[data.Mark], e.ID)
	}
	for w, err := range s.node.ListWebhooks(s.t.Context()) {
		if err != nil {
			s.t.Fatal(err)
		}
		stored[w.Name] = append(stored[w.Name], w.ID)
	}
	for mark, r := range s.reported {
		ids, isEvent := stored[mark], strings.Contains(mark, "#")
		if succeeds(r) && !slices.Equal(ids, []string{r.Value}) ||
			!succeeds(r) && len(ids) > 0 && (len(ids) > 1 || !r.Temporary || isEvent && r.ID != ids[0]) {
			s.t.Errorf("%s: the client reported %+v, but the node has %q", mark, r, ids)
		}
	}
}

// refusingPort returns the URL of a port that is reserved, but on which nothing listens.
func refusingPort(t *testing.T) string {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(socket) })
	if err := syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	address, _ := syscall.Getsockname(socket)
	return fmt.Sprint("http://127.0.0.1:", address.(*syscall.SockaddrInet4).Port)
}
