package main

import (
	"bytes"
	"encoding/binary"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/sdk/webhook"
)

// A plugin chain's output is determined when the event is accepted. Every attempt and every replay as accepted sends
// the same bytes, even after kill -9, a new plugin version and a new configuration, and although the plugin asks for
// the time and for random numbers.
func TestSameBytesAlways(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	rc := receive(t, func(*http.Request) int { return 500 })
	pushed(t, n, "shape", "probe")
	w := subscribe(t, n, rc.URL, `,"max_retries":3,"retry":{"initial_delay_ms":200},"plugins":[{"name":"shape","config":{"do":"world"}}]`)
	path := "/api/webhooks/" + w.ID
	must(t, n, 202, "POST", "/api/events", `{"event":"order.created","data":{"status":"new"},"id":"e"}`)
	rc.wait(t, 1)
	n.Kill()
	n = startNode(t, dir)
	rc.wait(t, 2)
	must(t, n, 200, "PATCH", path, `{"plugins":[{"name":"shape","config":{"do":"output","text":"1"}}]}`)
	pushed(t, n, "shape", "set_field")
	dead := func() (letters []struct{ ID, Status string }) {
		eventually(t, "its death", func() bool {
			must(t, n, 200, "GET", path+"/replay", "").into(t, &letters)
			return len(letters) == 1 && letters[0].Status == "dead"
		})
		return letters
	}
	letter := dead()[0].ID
	accepted := len(rc.wait(t, 3)) + 3 // a kill may have caused a duplicate
	must(t, n, 200, "POST", path+"/replay", `{"failure_id":"`+letter+`","as_accepted":true}`)
	rc.wait(t, accepted)
	dead()
	must(t, n, 200, "POST", path+"/replay", `{"failure_id":"`+letter+`"}`)
	got := rc.wait(t, accepted+3)
	secret, err := webhook.ParseSecret(w.Secret)
	if err != nil {
		t.Fatal(err)
	}
	for i, d := range got {
		want := got[0].body
		if i >= accepted {
			want = []byte(`"status":"reviewed"`)
		}
		if v := (webhook.Verifier{Secrets: []*webhook.Secret{secret}}); v.Verify(d.header, d.body) != nil || !bytes.Contains(d.body, want) {
			t.Errorf("request %d: %s", i+1, d.body)
		}
	}
	if !bytes.Contains(got[0].body, []byte(`{"clock":[`)) || len(slices.CompactFunc(got, func(a, b delivery) bool { return bytes.Equal(a.body, b.body) })) != 2 {
		t.Errorf("the first was %s", got[0].body)
	}
}

// guest returns a module whose function transform has this body and this number of locals besides its parameter. salt
// makes the module different from others.
func guest(locals, salt int, body ...byte) string {
	sized := func(b []byte) []byte { return append(binary.AppendUvarint(nil, uint64(len(b))), b...) }
	code := append(binary.AppendUvarint([]byte{1}, uint64(locals)), 0x7f, 0x41)
	code = append(binary.AppendUvarint(code, uint64(salt)<<7|1), 0x1a) // a constant, dropped
	code = slices.Concat([]byte{2, 2, 0, 0x0b}, sized(slices.Concat(code, body, []byte{0x41, 0, 0x0b})))
	return "\x00asm\x01\x00\x00\x00" + "\x01\x09\x02\x60\x00\x00\x60\x01\x7f\x01\x7f" + "\x03\x03\x02\x00\x01" + "\x05\x03\x01\x00\x01" +
		"\x07\x29\x03\x06memory\x02\x00\x10edgerelay_abi_v1\x00\x00\x09transform\x00\x01" + "\x0a" + string(sized(code))
}

// A store's read key sees only the metrics of its own plugins.
func TestPluginMetrics(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), mayDeliver...)
	var root, blue madeKey
	must(t, n, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).into(t, &root)
	must(t, n, 201, "POST", "/api/stores", `{"name":"blue"}`, bearer(root))
	must(t, n, 201, "POST", "/api/keys", `{"name":"k","role":"read","store":"blue"}`, bearer(root)).into(t, &blue)
	pushed(t, n, "ours", "echo", bearer(root))
	pushed(t, n, "theirs", "echo", bearer(root), "Edgerelay-Store: blue")
	rc := receive(t, ok)
	for plugin, headers := range map[string][]string{"ours": {bearer(root)}, "theirs": {bearer(root), "Edgerelay-Store: blue"}} {
		must(t, n, 200, "POST", pluginsPath+"/"+plugin+"/test", "", headers...) // a dry run is not counted
		must(t, n, 201, "POST", "/api/webhooks", `{"name":"w","url":"`+rc.URL+`","events":["*"],"plugins":[{"name":"`+plugin+`"}]}`, headers...)
		must(t, n, 202, "POST", "/api/events", order, headers...)
	}
	rc.wait(t, 2)
	for key, want := range map[madeKey][2]bool{root: {true, true}, blue: {false, true}} {
		req, err := http.NewRequest("GET", n.URL+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		name, value, _ := strings.Cut(bearer(key), ": ")
		req.Header.Set(name, value)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		for i, series := range []string{`edgerelay_plugin_call_seconds_count{plugin="ours",store="default",version="1"} 1`, `edgerelay_plugin_call_seconds_count{plugin="theirs",store="blue",version="1"} 1`} {
			if strings.Contains(string(text), series+"\n") != want[i] {
				t.Errorf("key %s sees %s: %t", key.ID, series, !want[i])
			}
		}
	}
}
