package deliver

import (
	"fmt"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func returning(r relay.ChainResult) func(*relay.ChainInput, []byte) relay.ChainResult {
	return func(*relay.ChainInput, []byte) relay.ChainResult { return r }
}

func TestMethodOfThePluginReplacesThatOfTheWebhook(t *testing.T) {
	s := newTestNode(t)
	methods := make(chan string, 1)
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, _ []byte, _ int) { methods <- r.Method })
	s.plugins["same"], s.plugins["delete"] = unchanged, returning(relay.ChainResult{Method: "DELETE"})
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Method = "PATCH" })
	for want, chain := range map[string][][]string{"PATCH": {nil, {"same"}}, "DELETE": {{"delete"}}} {
		for _, names := range chain {
			s.attach(w, names...)
			s.publish(1, w)
			if got := <-methods; got != want {
				t.Errorf("with %v: %s, want %s", names, got, want)
			}
		}
	}
}

func TestSharedResultIsAddedToEachWebhooksURL(t *testing.T) {
	s := newTestNode(t)
	requests := make(chan string, 2)
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) {
		requests <- fmt.Sprintf("%s %s %s %s", r.Method, r.RequestURI, r.Header["Content-Type"], body)
	})
	s.plugins["xml"] = returning(relay.ChainResult{
		Body: []byte("<a/>"), ContentType: "text/xml", Method: "PUT", Path: "/7?v=2", Reusable: true,
		Headers: [][2]string{{"content-type", "text/plain"}},
	})
	plain := s.subscribe(rc.URL+"/a/", nil)
	slack := s.subscribe(rc.URL+"/b?k=1", func(w *relay.Webhook) { w.Format = "slack" })
	s.attach(plain, "xml")
	s.attach(slack, "xml")
	for range 3 { // a lane's first delivery always runs its chain
		s.publish(1, plain, slack)
		a, b := <-requests, <-requests
		if min(a, b) != "PUT /a/7?v=2 [text/xml] <a/>" || max(a, b) != "PUT /b/7?k=1&v=2 [text/xml] <a/>" {
			t.Errorf("received %q and %q", a, b)
		}
	}
}

func TestMailRefusesWhatOnlyHTTPHas(t *testing.T) {
	s := newTestNode(t)
	w := s.subscribe("mailto:ops@example.com", nil)
	for _, c := range []struct {
		result relay.ChainResult
		want   string
	}{
		{relay.ChainResult{Method: "PUT"}, "plugin: shape@1: a plugin set a method or a path"},
		{relay.ChainResult{Path: "/7"}, "plugin: shape@1: a plugin set a method or a path"},
		{relay.ChainResult{ContentType: "text/html"}, "plugin: shape@1: a raw body for a mailto: URL must be"},
		{relay.ChainResult{ContentType: "text/plain", Body: []byte{0xff}}, "plugin: shape@1: a raw body"},
		{relay.ChainResult{ContentType: "Text/Plain; charset=utf-8"}, "mail: this node has no mail server"},
	} {
		s.plugins["shape"] = returning(c.result)
		s.attach(w, "shape")
		o, _, err := s.engine.Test(t.Context(), s.Registry.Webhook(w.Ordinal), "order.created", "evt_1", []byte(`{}`))
		if err != nil || !strings.HasPrefix(o.Error, c.want) {
			t.Errorf("%+v: %+v %v", c.result, o, err)
		}
	}
}

// The chain's first run ends late, as if its result had waited for a worker.
func TestAttemptHasTheTimeThatItsChainRead(t *testing.T) {
	for _, wait := range []time.Duration{time.Second, time.Minute} {
		s := newTestNode(t)
		s.plugins["stamp"] = func(in *relay.ChainInput, _ []byte) relay.ChainResult {
			s.clockOffset.Store(int64(wait))
			return relay.ChainResult{Body: strconv.AppendInt(nil, in.AttemptAt, 10), UsesAttemptAt: true}
		}
		requests := make(chan string, 1)
		rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) {
			requests <- r.Header.Get("webhook-timestamp") + " " + string(body)
		})
		w := s.subscribe(rc.URL, nil)
		s.attach(w, "stamp")
		oldest := s.now().Add(wait - maxChainAge).UnixMilli()
		s.awaitState(s.publish(1, w)[0], relay.Succeeded)
		attempts, _ := s.log(w)
		at := attempts[0].StartedAt
		if got := <-requests; got != fmt.Sprint(at/1000, at) || at < oldest {
			t.Errorf("after %v: received %s, recorded %d, want at least %d", wait, got, at, oldest)
		}
	}
}

// Every result of this chain is too old when it ends.
func TestSlowChainThatReadsTheTimeRunsTwiceInItsOwnSlot(t *testing.T) {
	s := newTestNode(t)
	var calls, most atomic.Int64
	s.plugins["slow"] = func(*relay.ChainInput, []byte) relay.ChainResult {
		calls.Add(1)
		s.clockOffset.Add(int64(2 * maxChainAge))
		for range 1000 { // lets workers take earlier results
			runtime.Gosched()
			if running, _ := s.engine.chains.Stats(); running > 1 {
				most.Store(int64(running))
			}
		}
		return relay.ChainResult{UsesAttemptAt: true, Steps: []relay.PluginStep{{Fuel: 1e9}}}
	}
	w := s.subscribe(newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) {}).URL, nil)
	s.attach(w, "slow")
	for _, e := range s.publish(8, w) {
		s.awaitState(e, relay.Succeeded)
	}
	if calls.Load() != 16 || most.Load() > 0 {
		t.Errorf("%d calls, want 16; %d of them ran at once", calls.Load(), most.Load())
	}
}
