package plugins

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// probes returns a chain of probes that do what their configs say.
func (th *testHost) probes(onError string, configs ...string) (chain []relay.ResolvedPlugin) {
	for i, config := range configs {
		l := th.add(fmt.Sprintf("probe%d", i+1), guest(th.tb, "probe"), config)
		l.Use.OnError = onError
		chain = append(chain, l)
	}
	return chain
}

const (
	outputs = `{"do":"output","text":"[1, 2.0]"}`
	drops   = `{"code":2,"do":"return","reason":"small"}`
	fails   = `{"code":3,"do":"return","reason":"no customer"}`
	echoes  = `{"code":0,"do":"return"}`
	traps   = `{"do":"trap"}`
)

func TestChainAppliesEachPluginInOrder(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	body := string(event("evt_1", `{"a":1}`).Body)
	for _, c := range []struct {
		about   string
		onError string
		configs []string
		want    string // action, then body or reason, then the decisions
	}{
		{"no plugins", "", nil, "deliver " + body},
		{"unchanged", "", []string{echoes}, "deliver " + body + " unchanged"},
		{"output", "", []string{outputs}, "deliver [1,2] output"},
		{"each on the one before's output", "", []string{outputs, echoes, `{"args":[0,0],"do":"call","import":"input"}`}, `deliver {"returned":5} output unchanged output`},
		{"three outputs", "", []string{outputs, `{"do":"output","text":"\"b\""}`, `{"do":"output","text":"{}"}`}, "deliver {} output output output"},
		{"drop ends the chain", "", []string{outputs, drops, echoes}, "drop probe2@1: small output drop"},
		{"drop without a reason", "", []string{`{"code":2,"do":"return"}`}, "drop probe1@1: dropped, without a reason drop"},
		{"an error without a reason", relay.OnErrorRetry, []string{`{"code":3,"do":"return"}`}, "fail probe1@1: failed, without a reason error"},
		{"retry", relay.OnErrorRetry, []string{outputs, fails, echoes}, "fail probe2@1: no customer output error"},
		{"retry a trap", relay.OnErrorRetry, []string{traps, echoes}, "fail probe1@1: trapped: unreachable error!"},
		{"drop on an error", relay.OnErrorDrop, []string{outputs, fails, echoes}, "drop probe2@1: no customer output error"},
		{"drop on a trap", relay.OnErrorDrop, []string{traps}, "drop probe1@1: trapped: unreachable error!"},
		{"deliver original: the body goes on", relay.OnErrorDeliverOriginal, []string{fails, outputs}, "deliver [1,2] error output"},
		{"deliver original: what earlier plugins made stays", relay.OnErrorDeliverOriginal, []string{outputs, traps}, "deliver [1,2] output error!"},
		{"deliver original: all of it", relay.OnErrorDeliverOriginal, []string{`{"do":"output","text":"{"}`}, "deliver " + body + " error"},
		{"an answer that is none", relay.OnErrorRetry, []string{`{"code":7,"do":"return"}`}, "fail probe1@1: transform returned 7: it is 0 to 3 error"},
		{"no output", relay.OnErrorRetry, []string{`{"code":1,"do":"return"}`}, "fail probe1@1: transform returned 1, deliver the output, and there is none error"},
		{"too much output", relay.OnErrorRetry, []string{`{"do":"bulk","size":98305}`}, "fail probe1@1: its output of 98305 bytes is over the limit of 98304 (see --max-event-bytes) error"},
		{"output that is not JSON", relay.OnErrorRetry, []string{`{"do":"output","text":"[1,]"}`}, "fail probe1@1: its output is not valid JSON: remove the trailing comma (in [1], at byte 3) error"},
		{"more memory than it may have", relay.OnErrorRetry, []string{`{"do":"bulk","size":99000000}`}, "fail probe1@1: out of memory (the limit is 32 MB, see --plugin-memory-bytes) error!"},
		{"a call that never ends", relay.OnErrorRetry, []string{`{"do":"recurse"}`}, "fail probe1@1: nested its calls too deeply (the limit is 24 MB of stack) error!"},
		{"a pointer outside", relay.OnErrorRetry, []string{`{"args":[131072,1],"do":"call","import":"fail"}`}, "fail probe1@1: trapped: fail was given bytes 131072 to 131073 of a memory of 131072 error!"},
	} {
		t.Run(c.about, func(t *testing.T) {
			var out relay.ChainResult
			h.Run(h.probes(c.onError, c.configs...), event("evt_1", `{"a":1}`), &out)
			if got := show(&out); got != c.want {
				t.Errorf("%s\nnot %s", got, c.want)
			}
		})
	}
}

func show(out *relay.ChainResult) string {
	s := [...]string{"deliver ", "drop ", "fail "}[out.Verdict] + string(out.Body)
	reason, _, _ := strings.Cut(out.Reason, ", in ") // without the name of the function
	s += reason
	for _, step := range out.Steps {
		s += " " + step.Decision
		if step.Crashed {
			s += "!"
		}
	}
	return s
}

// The result of a chain may be reused for other webhooks, unless a plugin has failed or has read data of its own
// webhook.
func TestResultIsReusableWithoutWebhookData(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	var out relay.ChainResult
	for config, want := range map[string]bool{
		`{"do":"output","text":"1"}`: true, `{"do":"return","code":0}`: true, `{"do":"return","code":2}`: true, `{"do":"log"}`: true,
		`{"do":"get","import":"meta","key":"event.id"}`: true, `{"do":"get","import":"meta","key":"store"}`: true, `{"do":"get","import":"config","key":"do"}`: true,
		`{"do":"get","import":"meta","key":"webhook.id"}`: false, `{"do":"get","import":"meta","key":"webhook.name"}`: false, `{"do":"get","import":"header_get","key":"X-None"}`: false,
		`{"do":"world"}`: false, `{"do":"return","code":3}`: false,
	} {
		chain := h.probes(relay.OnErrorDeliverOriginal, config, `{"do":"log"}`)
		if h.Run(chain, event("evt_1", `{"a":1}`), &out); out.Reusable != want {
			t.Errorf("%s: shared %t", config, out.Reusable)
		}
	}
	if h.Run([]relay.ResolvedPlugin{{Use: relay.ChainEntry{Name: "gone"}}}, event("evt_1", `{"a":1}`), &out); out.Reusable {
		t.Error("the result of a chain that cannot run is reusable")
	}
}

// A failure of the node says nothing about the plugin. So the attempt is retried, and on_error only applies to the last
// one.
func TestFailureOfTheNodeIsRetried(t *testing.T) {
	t.Parallel()
	now := time.Unix(1, 0)
	slow := openHost(t, func(o *Options) {
		o.Now = func() time.Time { now = now.Add(time.Second / 2); return now }
	})
	gone := openHost(t, func(o *Options) {
		o.Module = func(string) ([]byte, error) { return nil, fmt.Errorf("the disk is gone") }
	})
	wall := "probe1@1: ran for too long: it may loop without end, or the node is busy (the limit is 1s, see --plugin-fuel)"
	missing := "probe1@1: cannot be run on this node: read module " + hashOf(guest(t, "probe")) + ": the disk is gone"
	for _, c := range []struct {
		h       *testHost
		onError string
		last    bool
		want    string
	}{
		{slow, relay.OnErrorRetry, false, "fail " + wall + " error"},
		{slow, relay.OnErrorDrop, false, "fail " + wall + " error"},
		{slow, relay.OnErrorDeliverOriginal, false, "fail " + wall + " error"},
		{slow, relay.OnErrorRetry, true, "fail " + wall + " error"},
		{slow, relay.OnErrorDrop, true, "drop " + wall + " error"},
		{slow, relay.OnErrorDeliverOriginal, true, "deliver " + string(event("e", "{}").Body) + " error"},
		{gone, relay.OnErrorDrop, false, "fail " + missing + " error"},
		{gone, relay.OnErrorDrop, true, "drop " + missing + " error"},
	} {
		in := event("e", "{}")
		in.LastAttempt = c.last
		var out relay.ChainResult
		c.h.Run(c.h.probes(c.onError, `{"do":"spin"}`), in, &out)
		if got := show(&out); got != c.want {
			t.Errorf("%s, last %v: %s\nnot %s", c.onError, c.last, got, c.want)
		}
	}
}

func TestTimeoutIsACrashOnlyAfterExtraTime(t *testing.T) {
	t.Parallel()
	now := time.Unix(1, 0)
	slow := openHost(t, func(o *Options) {
		o.Now = func() time.Time { now = now.Add(time.Second / 2); return now }
	})

	fuel := int64(0)
	for _, extra := range []bool{false, true} {
		in := event("e", "{}")
		in.ExtraTime = extra
		var out relay.ChainResult
		slow.Run(slow.probes(relay.OnErrorDrop, `{"do":"spin"}`), in, &out)

		step := out.Steps[0]
		if !step.NodeFailed || step.Crashed != extra || step.Fuel <= fuel || out.Verdict != relay.ChainFail {
			t.Errorf("extra time %v: %s, %+v", extra, show(&out), step)
		}
		fuel = step.Fuel
	}
}

// An event may refer to a version that was deleted since.
func TestDeletedVersionFailsTheAttempt(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	var out relay.ChainResult
	h.Run([]relay.ResolvedPlugin{{Use: relay.ChainEntry{Name: "redact@3", OnError: relay.OnErrorDrop}}}, event("e", "{}"), &out)
	if want := "fail redact@3: there is no such version any more: push it again, or take it out of the webhook's plugins"; show(&out) != want {
		t.Error(show(&out))
	}
}

func TestPluginsReplaceEarlierHeaders(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	set := func(name, value string) string {
		return fmt.Sprintf(`{"do":"header","name":%q,"value":%q}`, name, value)
	}
	get := `{"do":"get","import":"header_get","key":"x-static"}`
	for _, c := range []struct {
		about   string
		onError string
		configs []string
		body    string
		want    [][2]string
	}{
		{"static ones are read", "", []string{get}, `"s"`, nil},
		{"earlier plugins' win", "", []string{set("X-Static", "1"), get}, `"1"`, [][2]string{{"X-Static", "1"}}},
		{"the last wins, in one place", "", []string{set("A", "1"), set("B", "2"), set("a", "3")}, `{"returned":0}`, [][2]string{{"B", "2"}, {"a", "3"}}},
		{"those of a plugin that failed are taken back", relay.OnErrorDeliverOriginal, []string{set("A", "1"), `{"count":2,"do":"headers"}`, `{"do":"return","code":3}`}, "",
			[][2]string{{"A", "1"}, {"X-Probe-0", strings.Repeat("x", 1000)}, {"X-Probe-1", strings.Repeat("x", 1000)}}},
	} {
		t.Run(c.about, func(t *testing.T) {
			var out relay.ChainResult
			h.Run(h.probes(c.onError, c.configs...), event("e", "{}"), &out)
			if out.Verdict != relay.ChainDeliver || c.body != "" && string(out.Body) != c.body || !slices.Equal(out.Headers, c.want) {
				t.Errorf("%s %q", show(&out), out.Headers)
			}
		})
	}
	var out relay.ChainResult
	h.Run(h.probes("", `{"count":30,"do":"headers"}`, set("X-Probe-0", "new"), set("One-More", "1")), event("e", "{}"), &out)
	if len(out.Headers) != relay.MaxPluginHeaders || string(out.Body) != `{"returned":-1}` || !slices.Contains(out.Headers, [2]string{"X-Probe-0", "new"}) {
		t.Errorf("%d headers: %q, %s", len(out.Headers), out.Headers, out.Body)
	}
}

func TestHeadersOfAFailedPluginAreRemoved(t *testing.T) {
	var set headers
	if set.set([]byte("A"), []byte("1")) != nil || set.set([]byte("B"), []byte("1")) != nil {
		t.Fatal("refused")
	}
	set.commit()
	set.set([]byte("a"), []byte("2"))
	set.set([]byte("C"), []byte("2"))
	if v, _ := set.get([]byte("A"), nil); v != "2" || set.count() != 3 {
		t.Errorf("%q, %d names", v, set.count())
	}
	set.rollback()
	if want := [][2]string{{"A", "1"}, {"B", "1"}}; !slices.Equal(set.list, want) {
		t.Errorf("%q", set.list)
	}
}

func TestLogsAreLimited(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for _, c := range []struct {
		config string
		lines  int
		length int
	}{{`{"count":3,"do":"log","size":5}`, 3, 5}, {`{"count":99,"do":"log","size":1024}`, 16, 1024}, {`{"do":"log","size":1025}`, 1, 1024}} {
		var out relay.ChainResult
		h.Run(h.probes("", c.config), event("e", "{}"), &out)
		logs := out.Steps[0].Logs
		if len(logs) != c.lines || len(logs[0].Message) != c.length || logs[0].Level != "info" {
			t.Errorf("%s: %d lines, the first of %d bytes", c.config, len(logs), len(logs[0].Message))
		}
	}
}

func TestOutputOfEachStepIsCaptured(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	in := event("e", "{}")
	in.CaptureSteps = true
	var out relay.ChainResult
	h.Run(h.probes(relay.OnErrorDeliverOriginal, outputs, echoes, fails, `{"do":"output","text":"3"}`), in, &out)
	var got []string
	for _, s := range out.Steps {
		got = append(got, string(s.Output))
	}
	if want := []string{"[1,2]", "[1,2]", "[1,2]", "3"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestStrictNumbersRejectsInexactOutput(t *testing.T) {
	t.Parallel()
	config := `{"do":"output","text":"{\"n\":12345678901234567890}"}`
	for strict, want := range map[bool]string{
		false: `deliver {"n":12345678901234567890} output`,
		true:  "fail probe1@1: its output has a number that loses precision in JavaScript and other JSON parsers: n error",
	} {
		h := openHost(t, func(o *Options) { o.StrictNumbers = strict })
		var out relay.ChainResult
		h.Run(h.probes(relay.OnErrorRetry, config), event("e", "{}"), &out)
		if show(&out) != want {
			t.Error(show(&out))
		}
	}
}

// The memory of a result is reused without mixing old and new content. The input is not changed.
func TestResultMemoryIsReused(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	in := event("e", `{"long":"`+strings.Repeat("x", 500)+`"}`)
	before := string(in.Body)
	var out relay.ChainResult
	for range 3 {
		for _, c := range []struct{ config, want string }{
			{echoes, "deliver " + before + " unchanged"}, {outputs, "deliver [1,2] output"}, {drops, "drop probe1@1: small drop"},
			{`{"do":"log"}`, "deliver " + before + " unchanged"}, {fails, "fail probe1@1: no customer error"}, {outputs, "deliver [1,2] output"}, {echoes, "deliver " + before + " unchanged"},
		} {
			h.Run(h.probes(relay.OnErrorRetry, c.config), in, &out)
			if show(&out) != c.want || string(in.Body) != before {
				t.Fatalf("%s\nnot %s", show(&out), c.want)
			}
			if logs := len(out.Steps[0].Logs); (logs > 0) != strings.Contains(c.config, "log") {
				t.Fatalf("%s: %d log lines", c.config, logs)
			}
		}
	}
}

func TestDryRunStartsNoPluginAfterItsContextEnds(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	h := openHost(t, func(o *Options) {
		read := o.Module
		o.Module = func(sha string) ([]byte, error) {
			cancel() // the first plugin has started
			return read(sha)
		}
	})
	var out relay.ChainResult
	err := h.DryRun(ctx, 1, h.probes(relay.OnErrorRetry, echoes, echoes), event("evt_1", "{}"), &out)
	if err != context.Canceled || len(out.Steps) != 1 {
		t.Errorf("%v after %d steps", err, len(out.Steps))
	}
}
