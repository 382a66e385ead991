package plugins

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/plugins/javascript"
)

const memoryLimitText = "(the limit is 10 MB, see --plugin-memory-bytes)"

func smallLimits(o *Options) {
	o.Limits.Memory = 10 << 20
	o.Limits.Fuel = 100_000_000
	o.Now = func() time.Time { return time.Unix(1, 0) }
}

func TestErrorsOfScriptsNameTheLimit(t *testing.T) {
	t.Parallel()
	h := openHost(t, smallLimits)
	for body, want := range map[string]string{
		`new Uint8Array(200 << 20)`:            memoryLimitText,
		`for (;;) {}`:                          "the limit is 100000000, see --plugin-fuel",
		`const f = () => f(); f()`:             "900 nested calls",
		`return 'x'.repeat(1e5)`:               "98304 (see --max-event-bytes)",
		`ctx.raw('a/' + 'b'.repeat(255), '')`:  "at most 256 bytes",
		`ctx.setHeader('A', 'v'.repeat(4097))`: "limit of 4096 bytes",
		`ctx.setHeader('A'.repeat(101), 'v')`:  "name must have 1 to 100",
		`ctx.setHeader('A', '\n')`:             "line break",
		`ctx.setHeader('Host', 'v')`:           "Host can't be set, because its name is reserved",

		`for (let i = 0; i < 17; i++) ctx.setHeader('A' + i, 'v')`:        "limit of 16 headers",
		`try { ctx.setHeader('Host', 'v') } catch { throw Error('own') }`: "@1: Error: own at",
	} {
		if got := h.runModule(transform(t, body), "", event("evt_1", data)).Reason; !strings.Contains(got, want) {
			t.Errorf("%s\n got %s\nwant %s", body, got, want)
		}
	}
}

// The errors are the same for an upload, and on a node that loads the script for a delivery.
func TestErrorsOfLoadingNameTheLimit(t *testing.T) {
	t.Parallel()
	h := openHost(t, smallLimits)
	for source, want := range map[string]string{
		`new Uint8Array(200 << 20)`:                        memoryLimitText + " at table.js:1:23. The largest parts",
		`throw new InternalError('Invalid error message')`: "out of memory " + memoryLimitText,
		`1 = 2`:       "may have needed more " + memoryLimitText,
		`for (;;) {}`: "4 times 100000000, see --plugin-fuel). The largest parts",
	} {
		module := script(t, javascript.SourceComment("table.js", 1)+source+"\nexport default e => e")
		if _, err := h.Inspect(t.Context(), 1, module, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("upload of %.50s: %v", source, err)
		}
		if got := h.runModule(module, "", event("evt_1", data)).Reason; !strings.Contains(got, want) {
			t.Errorf("delivery with %.50s: %s", source, got)
		}
	}
}

func TestErrorsOfModulesNameTheLimit(t *testing.T) {
	t.Parallel()
	h := openHost(t, smallLimits)
	for config, want := range map[string]string{
		`{"fill":true}`:     "may have needed more " + memoryLimitText,
		`{"header":"Host"}`: "a header was refused, because its name is reserved",
		`{}`:                "a path may have at most 2048 bytes",
	} {
		in := event("evt_1", data)
		in.Headers = [][2]string{{"Method", "PUT"}, {"Path", strings.Repeat("/a", 1025)}}
		if got := h.runModule(guest(t, "request_rs"), config, in).Reason; !strings.Contains(got, want) {
			t.Errorf("%s\n got %s\nwant %s", config, got, want)
		}
	}
}
