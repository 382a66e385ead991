package plugins

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// Each guest takes method, path and content type from the webhook's headers. Its raw body is the event's digest, its
// HMAC, and the attempt's time.
func TestSDKsShapeTheRequest(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	modules := map[string][]byte{"C": guest(t, "request"), "AssemblyScript": guest(t, "request_as"), "Rust": guest(t, "request_rs")}
	checkShapedRequests(t, modules)
}

func checkShapedRequests(t *testing.T, modules map[string][]byte) {
	in := event("e", `{"name":"Zoë"}`)
	in.AttemptAt = 1_763_980_260_123
	in.OrderingKey = "key"
	in.Customer = "green"
	in.Channels = []string{"eu", "b2b"}
	sum, mac := sha256.Sum256(in.Body), hmac.New(sha256.New, []byte("key"))
	mac.Write(in.Body)
	want := binary.LittleEndian.AppendUint64(mac.Sum(sum[:]), uint64(in.AttemptAt))
	for language, module := range modules {
		t.Run(language, func(t *testing.T) {
			h := tckHost{openHost(t)}
			run := func(method, path, contentType string) *relay.ChainResult {
				in.Headers = [][2]string{{"Method", method}, {"Path", path}, {"Type", contentType}}
				r, err := h.Run(module, nil, in)
				must(t, err)
				return r
			}
			r := run("put", "/ü?v=2", "image/png")
			if r.Method != "PUT" || r.Path != "/%C3%BC?v=2" || r.ContentType != "image/png" || !bytes.Equal(r.Body, want) {
				t.Errorf("%+v", r)
			}
			for refused, r := range map[string]*relay.ChainResult{
				"method":       run("HEAD", "/a", "image/png"),
				"path":         run("PUT", "/..", "image/png"),
				"content type": run("PUT", "/a", "png"),
			} {
				if r.Verdict != relay.ChainFail || r.Steps[0].Crashed || !strings.Contains(r.Reason, refused) {
					t.Errorf("a refused %s: %+v", refused, r)
				}
			}

			in.Headers = [][2]string{{"Meta", "1"}}
			r, err := h.Run(module, nil, in)
			must(t, err)
			if string(r.Body) != "eu,b2b" {
				t.Errorf("the channels are %q %s", r.Body, r.Reason)
			}
		})
	}
}

// A module that imports a function can't run on nodes that lack it.
func TestSDKsImportOnlyWhatPluginsCall(t *testing.T) {
	t.Parallel()
	checkImports(t, "set_field", "set_field_as", "redact", "probe", "request")
}

func checkImports(t *testing.T, guests ...string) {
	h := openHost(t)
	for _, name := range guests {
		p, err := h.program(guest(t, name))
		must(t, err)
		if hasLaterImports(p.module) != (name == "request") {
			t.Errorf("%s imports %v", name, p.module.Imports)
		}
	}
}

// Rust's config_text returns every string as it was before it became JSON.
func FuzzConfigTextInRust(f *testing.F) {
	f.Add("")
	for c := range rune(128) {
		f.Add(string([]rune{c, 'ü', '\\', c, '😀', c}))
	}

	h := openHost(f)
	plugin := h.add("text", guest(f, "request_rs"), "")
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ToValidUTF8(text[:min(len(text), 1000)], "")
		config, err := json.Marshal(map[string]string{"text": text})
		must(t, err)

		var out relay.ChainResult
		plugin.Use.Config = config
		h.Run([]relay.ResolvedPlugin{plugin}, event("e", "{}"), &out)
		if out.Reason != "" || string(out.Body) != text {
			t.Errorf("%s gives %q %s", config, out.Body, out.Reason)
		}
	})
}
