package plugins

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

const failingFunction = "const fail = async (why = 'lost') => { throw new Error(why) }\n"

func TestUnhandledRejectionsFailTheCall(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for _, function := range []string{
		`e => { [1].forEach(async () => { throw new Error('lost') }) }`,
		`async e => { [1].forEach(async () => { for (let i = 0; i < 50; i++) await i; await fail() }) }`,
		`e => { Promise.resolve().then(() => fail()); return {other: 1} }`,
		`e => { fail().finally(() => {}) }`,
		`e => { const p = fail(); p.catch(() => {}); p.then(() => {}) }`,
		`e => { const p = fail('handled'); fail(); fail('later'); p.catch(() => {}) }`,
		`e => { queueMicrotask(() => { throw new Error('lost') }) }`,
		`e => { (async function* () { await fail() })().next() }`,
		`e => new Promise(async resolve => resolve(await fail()))`,
		`e => ({toJSON() { Promise.resolve().then(() => fail()); return 1 }})`,
		`(e, ctx) => { fail(); return ctx.drop() }`,
		`(e, ctx) => { fail(); return ctx.raw('text/plain', 'a') }`,
	} {
		out := h.runModule(script(t, failingFunction+"export default "+function), "", event("evt_1", data))

		step := out.Steps[0]
		if out.Verdict != relay.ChainFail || step.Crashed || !strings.HasPrefix(step.Reason, "Error: lost at transform.js:") {
			t.Errorf("%s\n got %s %s", function, step.Decision, step.Reason)
		}
	}
}

func TestHandledRejectionsDoNotFailTheCall(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for _, body := range []string{
		`new Promise((_, reject) => reject(42)).catch(() => {})`,
		`const p = fail(); await 1; await 2; try { await p } catch {}`,
		`const p = fail(); (async () => { for (let i = 0; i < 50; i++) await i; p.catch(() => {}) })()`,
		`const p = fail(); await Promise.resolve().then(() => p).catch(() => {})`,
		`await Promise.allSettled(Array.from({length: 2000}, () => fail()))`,
		`await Promise.all([fail(), fail()]).catch(() => {})`,
		`await Promise.any([fail(), 1]); await Promise.race([1, fail()])`,
		`try { for await (const x of [fail()]); } catch {}`,
		`try { for await (const x of (async function* () { yield fail() })()); } catch {}`,
		`await Array.fromAsync([fail()]).catch(() => {})`,
		`await import('optional').catch(() => {})`,
		`new Promise(() => {})`,
	} {
		out := h.runModule(transform(t, failingFunction+body+"\nreturn 1"), "", event("evt_1", data))
		if string(out.Body) != "1" {
			t.Errorf("%s\n got %s", body, out.Reason)
		}
	}
}

func TestCallbacksFinishWithinTheirCall(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	module := script(t, `export default (event, ctx) => {
  event.data.forEach(async person => {
    await crypto.subtle.digest('SHA-256', new Uint8Array(1))
    if (person.hidden) ctx.drop()
    delete person.email
  })
}`)

	for _, c := range []struct{ data, want string }{
		{`[null,null]`, relay.DecisionError},
		{`[{"email":"a"}]`, relay.DecisionOutput},
		{`[{"hidden":true}]`, relay.DecisionDrop},
		{`[{"email":"a"}]`, relay.DecisionOutput},
	} {
		out := h.runModule(module, "", event("evt_1", c.data))
		if out.Steps[0].Decision != c.want || strings.Contains(string(out.Body), "email") {
			t.Errorf("%s: %s %s %s", c.data, out.Steps[0].Decision, out.Reason, out.Body)
		}
	}
}

func TestUnhandledRejectionAtTheStartRefusesTheScript(t *testing.T) {
	t.Parallel()
	module := script(t, failingFunction+"Promise.resolve().then(fail); export default e => e")

	_, err := openHost(t).Inspect(t.Context(), 1, module, event("evt_1", data))
	if err == nil || !strings.Contains(err.Error(), "Error: lost at transform.js:1:") {
		t.Error(err)
	}
}

func TestErrorsShowTheirStackAndCause(t *testing.T) {
	t.Parallel()
	module := transform(t, `function inner() { throw new RangeError('low') }
try { [1].map(inner) } catch (cause) {
  throw new Error('high', {cause})
}`)
	const want = "Error: high at transform.js:4 (transform); " +
		"caused by RangeError: low at transform.js:2 (inner), from transform.js:3 (transform)"

	reason := openHost(t).runModule(module, "", event("evt_1", data)).Steps[0].Reason
	if withoutColumns := regexp.MustCompile(`:\d+ `).ReplaceAllString(reason, " "); withoutColumns != want {
		t.Error(reason)
	}
}

func TestStackOfALongErrorIsLogged(t *testing.T) {
	t.Parallel()
	const depth = 50
	body := "function f0() { throw new Error('long '.repeat(2000)) }\n"
	for i := range depth {
		body += fmt.Sprintf("function f%d() { f%d() }\n", i+1, i)
	}

	out := openHost(t).runModule(transform(t, body+fmt.Sprintf("f%d()", depth)), "", event("evt_1", data))
	logs := fmt.Sprint(out.Steps[0].Logs)
	if strings.Count(logs, " (f") != depth+1 || !strings.Contains(logs, "(transform)") {
		t.Error(logs)
	}
}

func TestStackReplacesTheEndOfAFullLog(t *testing.T) {
	t.Parallel()
	module := transform(t, `for (let i = 0; i < 20; i++) console.log(i); throw new Error('long '.repeat(2000))`)

	logs := openHost(t).runModule(module, "", event("evt_1", data)).Steps[0].Logs
	if len(logs) != maxLogs || logs[0].Message != "0" || !strings.Contains(logs[maxLogs-1].Message, "(transform)") {
		t.Error(logs)
	}
}

func TestConsoleFormatsValues(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for arguments, want := range map[string]string{
		`new Map([['a', 1n]]), {tags: new Set(['b']), none: {}}`: `[["a",1]] {"tags":["b"],"none":{}}`,
		`'%s has %d, %i%% %j', '%s', event.data.id, 2.5, 'a', 7`: `%s has 12345678901234567890, 2% "a" 7`,
		`'%s and %s', 1`: `1 and %s`,
		`'100%% %s'`:     `100%% %s`,
	} {
		step := h.runModule(transform(t, "console.log("+arguments+")"), "", event("evt_1", data)).Steps[0]
		if len(step.Logs) != 1 || step.Logs[0].Message != want {
			t.Errorf("%s\n got %v %s", arguments, step.Logs, step.Reason)
		}
	}
}
