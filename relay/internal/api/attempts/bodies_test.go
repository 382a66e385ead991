package attempts

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

func TestRepeatedRunCountsOnlyIfItMakesTheSameRequest(t *testing.T) {
	step := relay.PluginStep{Name: "set", Version: 1, Decision: relay.DecisionOutput}
	first := relay.ChainResult{
		Verdict: relay.ChainDeliver,
		Steps:   []relay.PluginStep{step},
		Body:    []byte(`{"a":1}`),
		Headers: [][2]string{{"X-Key", "first"}},
	}
	w := &relay.Webhook{URL: "https://shop.example"}
	sent := render.NewRequest(w, nil, &first, "")

	const differs = "the request comes out differently"
	for name, c := range map[string]struct {
		change func(*relay.ChainResult)
		want   string
	}{
		"nothing":        {func(*relay.ChainResult) {}, ""},
		"a masked value": {func(r *relay.ChainResult) { r.Headers = [][2]string{{"X-Key", "second"}} }, ""},
		"a header":       {func(r *relay.ChainResult) { r.Headers = nil }, differs},
		"the body":       {func(r *relay.ChainResult) { r.Body = []byte(`{"a":2}`) }, differs},
		"the path":       {func(r *relay.ChainResult) { r.Path = "/2" }, differs},
		"the method":     {func(r *relay.ChainResult) { r.Method = "PUT" }, differs},
		"the type":       {func(r *relay.ChainResult) { r.ContentType = "text/plain" }, differs},
		"the verdict":    {func(r *relay.ChainResult) { r.Verdict = relay.ChainDrop }, "the plugins failed or skipped"},
		"the steps":      {func(r *relay.ChainResult) { r.Steps = nil }, "set@1 gave another result"},
	} {
		again := first
		c.change(&again)

		x := &Exchange{webhook: w, hash: sent.Hash()}
		got := differenceOf(x, &relay.AttemptDetails{Plugins: first.Steps}, &again, "")
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestBodyWithoutPluginsIsShownOnlyIfItIsCertain(t *testing.T) {
	e := &relay.Event{ID: "e", Type: "order.created", Data: []byte(`{}`)}
	plain := &relay.Webhook{URL: "https://shop.example"}
	slack := &relay.Webhook{URL: plain.URL, Format: render.Slack}
	sent := render.NewRequest(slack, e.AppendBody(nil), nil, "")

	for name, c := range map[string]struct {
		webhook *relay.Webhook
		attempt relay.Attempt
		missing string
	}{
		"the event itself": {plain, relay.Attempt{}, ""},
		"the same hash":    {slack, relay.Attempt{Proof: relay.Proof{RequestHash: sent.Hash()}}, ""},
		"another hash":     {slack, relay.Attempt{Proof: relay.Proof{RequestHash: 1}}, "comes out differently"},
		"no hash":          {slack, relay.Attempt{}, "cannot be verified"},
		"unknown settings": {plain, relay.Attempt{RequestVersion: 7}, "settings of that time"},
	} {
		c.attempt.StartedAt = 1000
		s := NewJSON(&relay.Settings{}, c.webhook, &c.attempt, nil)
		s.SetEventBody(e, "")

		if x := s.Request; (x.Body == nil) != (c.missing != "") || !strings.Contains(x.BodyMissing, c.missing) {
			t.Errorf("%s: %+v", name, x)
		}
	}
}
