package deliver

import (
	"context"
	"net/http"
	"runtime"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// compilingScript is a script whose plugin "cold" can't run until compiled is closed.
type compilingScript struct {
	script
	compiled <-chan struct{}
}

func (s compilingScript) Prepared(p *relay.Plugin) bool { return p.Name != "cold" }

func (s compilingScript) Prepare(context.Context, *relay.Plugin) error {
	<-s.compiled
	return nil
}

func TestCompilationDelaysOnlyTheWebhooksThatNeedIt(t *testing.T) {
	s := newTestNode(t)
	compiling, finish := context.WithCancel(t.Context())
	defer finish()

	s.engine.opt.Plugins = compilingScript{s.plugins, compiling.Done()}
	s.plugins["warm"] = unchanged
	s.plugins["cold"] = func(*relay.ChainInput, []byte) relay.ChainResult {
		<-compiling.Done()
		return relay.ChainResult{}
	}

	rc := newReceiver(t, func(http.ResponseWriter, *http.Request, []byte, int) {})
	publishWith := func(plugin string) string {
		w := s.subscribe(rc.URL, nil)
		s.attach(w, plugin)
		return s.publish(1, w)[0]
	}

	var cold []string
	for range runtime.GOMAXPROCS(0) { // enough to take all slots
		cold = append(cold, publishWith("cold"))
	}
	s.eventually(func() bool {
		running, waiting := s.engine.chains.Stats()
		return running+waiting == len(cold)
	})
	s.awaitState(publishWith("warm"), relay.Succeeded)

	finish()
	for _, id := range cold {
		s.awaitState(id, relay.Succeeded)
	}
}
