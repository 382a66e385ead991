package plugins

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/relay"
)

// script returns the module of a script.
func script(tb testing.TB, source string) []byte {
	tb.Helper()
	longtest.Skip(tb) // compiling the engine takes long with the race detector
	module, err := javascript.Pack([]byte(source))
	must(tb, err)
	return module
}

// transform returns the module of a script whose transform function has the given body.
func transform(tb testing.TB, body string) []byte {
	tb.Helper()
	return script(tb, "export default async function transform(event, ctx) {\n"+body+"\n}")
}

// runModule runs a module once.
func (th *testHost) runModule(module []byte, config string, in *relay.ChainInput) *relay.ChainResult {
	th.tb.Helper()
	var out relay.ChainResult
	in.CaptureSteps = true
	th.Run([]relay.ResolvedPlugin{th.add(hashOf(module), module, config)}, in, &out)
	if len(out.Steps) != 1 {
		th.tb.Fatalf("%d steps: %s", len(out.Steps), out.Reason)
	}
	return &out
}

const data = `{"total":1234.5,"id":12345678901234567890,"ratio":0.12345678901234567890,"email":"ada@example.com"}`

func TestScriptsChangeTheBody(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for body, want := range map[string]string{
		`event.data = {a: 1}`: `{"id":"evt_1","event":"order.created","created_at":"2025-11-24T10:30:00Z","data":{"a":1}}`,
		`return {text: 'sold for ' + event.data.total.toLocaleString('en-US', {style: 'currency', currency: 'EUR'})}`:   `{"text":"sold for €1,234.50"}`,
		`return [await Promise.resolve(1), new Date().toISOString(), new Date().toLocaleDateString()]`:                  `[1,"2025-11-24T10:30:00.000Z","11/24/2025"]`,
		`return [event.data.id, event.data.ratio, ctx.config.big, ` + "`${event.data.id}`" + `, event.data.id + 1n]`:    `[12345678901234567890,0.12345678901234567890,98765432109876543210,"12345678901234567890",12345678901234567891]`,
		`return [ctx.id, ctx.event, ctx.createdAt, ctx.webhook.name, ctx.store, ctx.version, ctx.config.key]`:           `["evt_1","order.created","2025-11-24T10:30:00Z","Orders","default",1,"value"]`,
		`return [ctx.header('X-Static'), ctx.header('X-Other') ?? 'none']`:                                              `["s","none"]`,
		`const copy = structuredClone({a: [new Date()], b: new Set([1])}); return [copy.a[0].getTime(), copy.b.has(1)]`: `[1763980200000,true]`,
		`return ['T10:30:00,5Z', 'T10:30:00+01', ' 10:30 CEST'].map(time => new Date('2025-01-16' + time))`:             `["2025-01-16T10:30:00.500Z","2025-01-16T09:30:00.000Z","2025-01-16T08:30:00.000Z"]`,
		`return structuredClone(event.data)`: data,
		`return [new Date(0).toLocaleTimeString('en-US', {hour12: false}), new Date(432e5).toLocaleTimeString('en-GB', {hour12: true})]`: `["00:00:00","12:00:00 pm"]`,
		`return new Intl.DateTimeFormat('de', {timeStyle: 'short', timeZone: 'Asia/Tokyo'}).format(event.created_at)`:                    `"19:30"`,
		`return event.data.email.replace(/(?<=^.).*(?=@)/, '***')`:                                                                       `"a***@example.com"`,
	} {
		out := h.runModule(transform(t, body), `{"key":"value","big":98765432109876543210}`, event("evt_1", data))
		if string(out.Body) != want {
			t.Errorf("%s\n got %s %s\nwant %s", body, out.Body, out.Reason, want)
		}
	}
}

// Node.js lacks weekInfo and minimalDays, and ignores these hour cycles, so it can't be the reference here.
func TestScriptsGetWeekRulesAndHourCycles(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for expression, want := range map[string]string{
		`new Intl.Locale('en-US').weekInfo`:                        `{"firstDay":7,"weekend":[6,7],"minimalDays":1}`,
		`new Intl.Locale('de').getWeekInfo()`:                      `{"firstDay":1,"weekend":[6,7],"minimalDays":4}`,
		`new Date(0).toLocaleTimeString('en', {hourCycle: 'h11'})`: `"0:00:00 AM"`,
		`new Date(0).toLocaleTimeString('en', {hourCycle: 'h24'})`: `"24:00:00"`,
	} {
		out := h.runModule(transform(t, "return "+expression), "", event("evt_1", data))
		if string(out.Body) != want {
			t.Errorf("%s is %s %s, want %s", expression, out.Body, out.Reason, want)
		}
	}
}

// Some publishers write more digits than a double has. Scripts can calculate with such numbers all the same.
func TestScriptsCalculateWithLongFractions(t *testing.T) {
	t.Parallel()
	const data = `{"price":99.989999999999995,"ratio":0.12345678901234567890}`
	script := transform(t, "const {price, ratio} = event.data; return [price, typeof price, price * 100, ratio, ratio + 1, `${ratio}`]")
	out := openHost(t).runModule(script, "", event("evt_1", data))
	if want := `[99.99,"number",9999,0.12345678901234567890,1.1234567890123457,"0.12345678901234567890"]`; string(out.Body) != want {
		t.Errorf("got %s %s\nwant %s", out.Body, out.Reason, want)
	}
}

// A number has the same type and digits in the event, in the configuration and in the script's own JSON.
func TestScriptsKeepLongNumbers(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	module := transform(t, `const text = ctx.config.text
return [event.data, ctx.config.n, JSON.parse(text), JSON.parse(text, (key, value) => value), structuredClone(event.data),
  JSON.parse(JSON.stringify([event.data], (key, value) => value, 2))[0]].map(n => typeof n + ' ' + String(n) + ' ' + JSON.stringify(n))`)
	for number, kind := range map[string]string{
		"9007199254740991": "number", "9007199254740992": "number", "-9007199254740992": "number",
		"9007199254740993": "bigint", "9007199254740994": "bigint", "-9007199254740994": "bigint",
		"-12345678901234567891": "bigint", "820982911946154500": "bigint",
		"10000000000000000": "bigint", "1000000000000000000000": "bigint",
		strings.Repeat("9", 400): "bigint", "1e+21": "number", "1.5e-300": "number", "0.30000000000000004": "number",
		"1234567890123456.78": "object", "1.000000000000000001": "object", "1e+400": "object", "1e-400": "object",
	} {
		out := h.runModule(module, `{"n":`+number+`,"text":"`+number+`"}`, event("evt_1", number))
		want := `"` + kind + " " + number + " " + number + `"`
		if string(out.Body) != "["+strings.Repeat(want+",", 5)+want+"]" {
			t.Errorf("got %s %s\nwant %s", out.Body, out.Reason, want)
		}
	}
}

func TestScriptsDecide(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for body, want := range map[string]string{
		`if (event.data.total > 1000) ctx.drop('too large')`: "drop too large",
		`throw new Error('no')`:                              "error Error: no at transform.js:2:",
		"\n\nevent.missing.field = 1":                        "error TypeError: cannot set property 'field' of undefined at transform.js:4:",
		`return event.data.total > 1000`:                     "error transform returned true or false: return the event, or call ctx.drop(reason)",
		`return event.data.total < 1000 && event`:            "error transform returned true or false",
		`console.log('\ud83d'); ctx.drop('\ud83d')`:          "drop \ufffd",
		`throw 'text'`:                                       "error the script threw text",
		`return null`:                                        "error TypeError: transform returned null: return the event, or call ctx.drop(reason)",
		`await fetch('https://example.com')`:                 "error ReferenceError: fetch is not defined: a script has no network at transform.js:2:",
		`structuredClone(() => 1)`:                           "error TypeError: a value of type Function can't be cloned at transform.js:2:",
		`return () => 1`:                                     "error transform returned a value that JSON can't represent",
		`await new Promise(() => {})`:                        "error the promise never settles: a script has no timers and no network",
		`ctx.setHeader('Host', 'x')`:                         "error TypeError: the header Host can't be set",
		`return (5).toLocaleString('ar-EG')`:                 "error RangeError: the locale ar-EG is not available in scripts",
		`return new Intl.ListFormat()`:                       "error RangeError: Intl.ListFormat is not available",
		`await import('lodash')`:                             "error ReferenceError: could not load module 'lodash': a script is one file, so bundle it",
	} {
		step := h.runModule(transform(t, body), "", event("evt_1", data)).Steps[0]
		if got := step.Decision + " " + step.Reason; !strings.HasPrefix(got, want) || step.Crashed {
			t.Errorf("%s\n got %s\nwant %s", body, got, want)
		}
	}
}

func TestScriptsLogAndSetHeaders(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	out := h.runModule(transform(t, `console.log('order', event.data.id, {a: [1]}, undefined); console.warn(new Error('odd')); ctx.setHeader('X-Total', event.data.total)`), "", event("evt_1", data))
	logs, err := json.Marshal(out.Steps[0].Logs)
	must(t, err)
	if !strings.Contains(string(logs), `[{"level":"info","message":"order 12345678901234567890 {\"a\":[1]} undefined"},{"level":"warn","message":"Error: odd at transform.js:2:`) ||
		len(out.Headers) != 1 || out.Headers[0] != [2]string{"X-Total", "1234.5"} {
		t.Errorf("%s %v", logs, out.Headers)
	}
}

func TestBrokenScriptsAreRefused(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for source, want := range map[string]string{
		"export default function (event) {\n  return event.\n}": "SyntaxError: expecting field name at transform.js:3",
		"const transform = event => event":                      "TypeError: transform.js must contain export default function transform(event, ctx)",
		"import _ from 'lodash'\nexport default event => event": "ReferenceError: could not load module 'lodash': a script is one file",
		"module.exports = event => event":                       "ReferenceError: module is not defined: write export default function transform(event, ctx) instead at transform.js:1",
		"exports.handler = event => event":                      "ReferenceError: exports is not defined: write export default",
		"addHandler('transform', request => request)":           "ReferenceError: addHandler is not defined: write export default",
		"throw new Error('at the start')":                       "Error: at the start at transform.js:1",
		"for (;;) {}":                                           "the module did not start: it used up its budget of fuel while loading; make it smaller",
		"await new Promise(() => {})":                           "the promise never settles",
	} {
		_, err := h.Inspect(t.Context(), 1, script(t, source), event("evt_1", data))
		if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeInvalid || e.Field != "module" || !strings.HasPrefix(e.Message, want) {
			t.Errorf("%s\n got %v\nwant %s", source, err, want)
		}
	}
}

// Any event can pass through a script unchanged.
func TestScriptsKeepTheData(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for _, data := range []string{
		`{}`, `[]`, `""`, `0`, `null`, `[true,false,null,[],{}]`,
		`{"10":1,"20":2,"a":{"b":{"c":[{"d":-1.5}]}},"":0,"__proto__":{"x":1},"constructor":"text","toString":null}`,
		`[1,-1,999999999,-99999999,1234567890,2147483648,123456789012345,9007199254740991,9007199254740993,1e+21,1e-7,0.000001,0.1,0.30000000000000004,52.520006599999994,-0.5]`,
		`[18446744073709551616,0.12345678901234567890123]`,
		`{"Ã©":1,"é":2,"日本":"語 😀 \\ \" \n\t\r\b\f / \u0001 \u001f"}`,
		`"\ud800"`,
		strings.Repeat("[", 500) + `"x"` + strings.Repeat("]", 500),
	} {
		in := event("evt_1", data)
		if out := h.runModule(transform(t, `/* "Ã©" */ return event`), "", in); !bytes.Equal(out.Body, in.Body) {
			t.Errorf("%s\nbecame %s %s", in.Body, out.Body, out.Reason)
		}
	}
}

// A script starts each call as it was loaded, whatever an earlier call has changed.
func TestScriptsKeepNothingBetweenCalls(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	module := script(t, `let calls = 0
export default () => {
  const result = [++calls, [].stolen, {}.stolen, globalThis.kept, Math.random(), Math.random(), new Set([3, 1]).size]
  Array.prototype.stolen = Object.prototype.stolen = globalThis.kept = 'data of another event'
  JSON.stringify = Map.prototype.get = null
  return result
}`)
	var first, other []byte
	for i := range 20 {
		out := h.runModule(module, "", event("evt_1", data))
		if first == nil {
			first = bytes.Clone(out.Body)
		}
		if !bytes.Equal(out.Body, first) || !strings.HasPrefix(string(first), "[1,null,null,null,0.") {
			t.Fatalf("call %d returned %s %s, the first %s", i, out.Body, out.Reason, first)
		}
		other = bytes.Clone(h.runModule(module, "", event("evt_2", data)).Body)
	}
	if bytes.Equal(first, other) {
		t.Errorf("two events got the same random numbers: %s", first)
	}
	if again := openHost(t).runModule(module, "", event("evt_1", data)); !bytes.Equal(again.Body, first) {
		t.Errorf("another node returned %s, not %s", again.Body, first)
	}
}

func TestHostileScriptsEnd(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for body, want := range map[string]string{
		`for (;;) {}`:              endsFuel,
		`const f = () => f(); f()`: "RangeError: Maximum call stack size exceeded",
		`const f = () => { try { f() } finally { f() } }; f()`:             endsFuel,
		`const all = []; for (;;) all.push(new Uint8Array(1e6))`:           "InternalError: out of memory",
		`return 'x'.repeat(200_000)`:                                       "its output of 200002 bytes is over the limit",
		`return /^(a+)+$/.test('a'.repeat(40) + 'b')`:                      endsFuel,
		`let a = []; for (let i = 0; i < 2000; i++) a = [a]; return a`:     "its output is nested deeper than 512 levels",
		`for (;;) console.log('x'.repeat(1000))`:                           endsFuel,
		`const p = () => Promise.resolve().then(p); await p()`:             endsFuel,
		`let a = {}; for (let i = 0; i < 99; i++) a = {a, b: a}; return a`: endsFuel,
		`return new Array(2 ** 32 - 1)`:                                    "InternalError: out of memory",
	} {
		out := h.runModule(transform(t, body), "", event("evt_1", data))
		if out.Verdict != relay.ChainFail || !strings.Contains(out.Reason, want) {
			t.Errorf("%s\n got %s %s\nwant %s", body, out.Reason, out.Body[:min(100, len(out.Body))], want)
		}
	}
	if out := h.runModule(transform(t, `event.data = 1`), "", event("evt_1", data)); out.Verdict != relay.ChainDeliver {
		t.Errorf("afterwards: %s", out.Reason)
	}
}

// A script that is still starting does not delay the others. The host reads the clock all the time while it runs.
func TestScriptsStartSideBySide(t *testing.T) {
	t.Parallel()
	var readings atomic.Int64
	var armed atomic.Bool
	starting, others := make(chan struct{}), make(chan struct{})
	h := openHost(t, func(o *Options) {
		o.Now = func() time.Time {
			n := readings.Add(1)
			if armed.Load() && n == 1000 {
				close(starting)
				<-others
			}
			return time.Unix(0, n)
		}
	})
	h.runModule(transform(t, `return 0`), "", event("evt_1", data))
	readings.Store(0)
	armed.Store(true)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		h.runModule(script(t, "for (let i = 0; i < 1e6; i++); export default () => 1"), "", event("evt_1", data))
	}()
	<-starting
	if out := h.runModule(transform(t, `return 2`), "", event("evt_1", data)); string(out.Body) != "2" {
		t.Errorf("beside a script that is starting: %s %s", out.Body, out.Reason)
	}
	close(others)
	<-ended
}

func TestHundredsOfCallsNest(t *testing.T) {
	t.Parallel()
	out := openHost(t).runModule(transform(t, `const depth = n => { try { return depth(n + 1) } catch { return n } }; return depth(0)`), "", event("evt_1", data))
	var depth int
	if err := json.Unmarshal(out.Body, &depth); err != nil || depth < 300 {
		t.Errorf("%d calls: %s", depth, out.Reason)
	}
}

// A version runs with the engine that it was made for, also after an upgrade.
func TestScriptsNameTheirEngine(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	module := transform(t, `return 1`)
	// The engine of another release: the same with another digest.
	engine := append(bytes.Clone(javascript.Engine()), 0, 2, 1, 'x')
	sum, digest := javascript.EngineSum(), sha256.Sum256(engine)
	module = bytes.Replace(module, sum[:], digest[:], 1)
	if _, err := h.Inspect(t.Context(), 1, module, event("evt_1", data)); err == nil || !strings.Contains(err.Error(), "upload the script itself") {
		t.Errorf("an upload for another engine: %v", err)
	}
	if out := h.runModule(module, "", event("evt_1", data)); out.Verdict != relay.ChainFail || !strings.Contains(out.Reason, "JavaScript engine") {
		t.Errorf("without the engine: %s", out.Reason)
	}
	h = openHost(t)
	h.add("engine", engine, "")
	if out := h.runModule(module, "", event("evt_1", data)); string(out.Body) != "1" {
		t.Errorf("with the engine: %s %s", out.Body, out.Reason)
	}
}

// A script that runs out of memory or stack crashes like any other plugin, so it can be quarantined.
func TestScriptsThatExceedLimitsCrash(t *testing.T) {
	t.Parallel()
	h := openHost(t, func(o *Options) { o.Limits.Memory = 10 << 20 })
	for source, want := range map[string]string{
		`export default () => { const a = []; for (;;) a.push(new Array(1e5).fill(1)) }`: "InternalError: out of memory",
		`export default () => 'x'.repeat(5e7)`:                                           "InternalError: out of memory",
		`let a; export default () => { for (;;) a = {a} }`:                               "InternalError: out of memory",
		`let a; export default async () => { await 1; for (;;) a = {a} }`:                "InternalError: out of memory",
		`export default () => { for (let s = 'x'; ;) s += s }`:                           "InternalError: string too long",
		`export default function f() { f() }`:                                            "RangeError: Maximum call stack size exceeded",
	} {
		step := h.runModule(script(t, source), "", event("evt_1", data)).Steps[0]
		if !step.Crashed || !strings.HasPrefix(step.Reason, want) {
			t.Errorf("%s\n got %s, crashed: %v\nwant %s", source, step.Reason, step.Crashed, want)
		}
	}
	for _, body := range []string{`throw null`, `const f = () => f(); try { f() } catch { throw Error('out of memory') }`} {
		step := h.runModule(transform(t, body), "", event("evt_1", data)).Steps[0]
		if step.Crashed || step.Decision != relay.DecisionError {
			t.Errorf("%s: %s %s, crashed: %v", body, step.Decision, step.Reason, step.Crashed)
		}
	}
}
