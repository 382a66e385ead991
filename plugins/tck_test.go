package plugins

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/omnisales/edgerelay/plugins/tck"
	"github.com/omnisales/edgerelay/relay"
)

var guestFlag = flag.String("guest", "", "a module that TestGuestsConform is to check, in place of those of this repository")

// tckHost adapts a host to the conformance tests.
type tckHost struct{ *testHost }

func (h tckHost) Run(module, config []byte, in *relay.ChainInput) (*relay.ChainResult, error) {
	return h.RunChain(module, []relay.ChainEntry{{Config: config, OnError: relay.OnErrorRetry}}, in)
}

func (h tckHost) RunChain(module []byte, uses []relay.ChainEntry, in *relay.ChainInput) (*relay.ChainResult, error) {
	l := h.add("guest", module, "")
	if err := h.Prepare(h.tb.Context(), l.Plugin); err != nil {
		return nil, err
	}
	var chain []relay.ResolvedPlugin
	for _, use := range uses {
		chain = append(chain, relay.ResolvedPlugin{Plugin: l.Plugin, Use: use})
	}
	var out relay.ChainResult
	h.Host.Run(chain, in, &out)
	return &out, nil
}

func TestHostConforms(t *testing.T) {
	t.Parallel()
	for _, fault := range tck.CheckHost(tckHost{openHost(t)}, guest(t, "probe")) {
		t.Error(fault)
	}
}

func TestHostConformsForRequests(t *testing.T) {
	t.Parallel()
	for _, fault := range tck.CheckRequests(tckHost{openHost(t)}, guest(t, "request_probe")) {
		t.Error(fault)
	}
}

func TestGuestThatReadsTheAttemptTimeConforms(t *testing.T) {
	t.Parallel()
	for _, fault := range tck.CheckGuest(tckHost{openHost(t)}, guest(t, "request_probe"), `{"do":"attempt"}`) {
		t.Error(fault)
	}
}

func TestGuestsConform(t *testing.T) {
	t.Parallel()
	files := []string{*guestFlag}
	if *guestFlag == "" {
		files, _ = filepath.Glob("../testdata/plugins/*.wasm")
		embedded, _ := filepath.Glob("examples/*.wasm")
		files = append(files, embedded...)
	}
	modules := map[string][]byte{}
	for _, file := range files {
		module, err := os.ReadFile(file)
		must(t, err)
		modules[filepath.Base(file)] = module
	}
	if *guestFlag == "" {
		modules["set_field in JavaScript"] = guest(t, "set_field_js")
	}
	for name, module := range modules {
		if raced && len(module) > 1<<20 {
			continue
		}
		t.Run(name, func(t *testing.T) { checkConforms(t, module) })
	}
}

func checkConforms(t *testing.T, module []byte) {
	for _, fault := range tck.CheckGuest(tckHost{openHost(t)}, module, `{"a":1}`) {
		t.Error(fault)
	}
}
