package tck

import (
	_ "embed"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
)

// ChainHost is a Host that can also run a module several times in a chain, once for each entry.
type ChainHost interface {
	Host
	RunChain(module []byte, chain []relay.ChainEntry, in *relay.ChainInput) (*relay.ChainResult, error)
}

//go:embed request_cases.json
var requestCases []byte

// CheckRequests tests the imports output_raw, method_set, path_set, hash, hmac and attempt_at of a host with
// testdata/plugins/request_probe.wasm, and returns the faults.
func CheckRequests(h ChainHost, probe []byte) (faults []string) {
	c := &checker{host: h, module: probe}
	c.checkFile(requestCases)
	const (
		put            = `["method_set","PUT"],["path_set","/a?b"]`
		patch          = `["method_set","PATCH"],["path_set","/c"]`
		raw            = `["output_raw","text/plain","hello"]`
		retry, proceed = relay.OnErrorRetry, relay.OnErrorDeliverOriginal
	)
	for _, one := range []struct {
		about         string
		first, second relay.ChainEntry
		want          string // method, path, content type and body
	}{
		{"a later plugin keeps method and path", link(put, 0, retry), link(raw, 1, retry), "PUT|/a?b|text/plain|hello"},
		{"a later plugin replaces method and path", link(put, 0, retry), link(patch, 0, retry), "PATCH|/c||1"},
		{"an empty path replaces a path", link(put, 0, retry), link(`["path_set",""]`, 0, retry), "PUT|||1"},
		{"an error undoes its changes", link(put, 0, retry), link(patch+","+raw, 3, proceed), "PUT|/a?b||1"},
		{"a trap undoes its changes", link(put, 0, retry), link(patch+`,["trap"]`, 0, proceed), "PUT|/a?b||1"},
		{"a raw body that is not last is an error", link(raw, 1, retry), link(put, 0, retry), "failed"},
		{"a raw body that is not last is undone", link(put+","+raw, 1, proceed), link("", 0, retry), "|||1"},
	} {
		in, _, _ := (&Case{Body: []byte("1")}).Input()
		r, err := h.RunChain(probe, []relay.ChainEntry{one.first, one.second}, in)
		if err != nil {
			c.fault("%s: %v", one.about, err)
			continue
		}
		got := fmt.Sprintf("%s|%s|%s|%s", r.Method, r.Path, r.ContentType, r.Body)
		if r.Verdict == relay.ChainFail {
			got = "failed"
		}
		if got != one.want {
			c.fault("%s: the request is %s, expected %s", one.about, got, one.want)
		}
	}
	return c.faults
}

// link returns a use of the probe that takes the steps and returns code.
func link(steps string, code int, onError string) relay.ChainEntry {
	return relay.ChainEntry{Config: fmt.Appendf(nil, `{"do":"request","code":%d,"steps":[%s]}`, code, steps), OnError: onError}
}
