package plugins

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

var (
	otherEngine = flag.String("engine", "", "an engine.wasm whose results the tests of JSON compare too")
	jsonEvents  = flag.Int("json-events", 6, "the number of generated events in the tests of JSON")
	jsonSeed    = flag.Uint64("json-seed", 1, "the seed of these events")
)

// jsonScripts runs the lines of testdata/json_scripts.txt in several ways that must give the same result.
type jsonScripts struct {
	host   *testHost
	lines  []string
	list   string // a JavaScript array of their functions
	native []byte // the module that relies on the engine's reader and writer
	plain  []byte // the module that uses JSON.parse and JSON.stringify
	other  []byte // native for the engine of the flag, or nil
}

// runPlain is a JavaScript function that runs a script with JSON.parse and JSON.stringify. With three arguments,
// JSON.stringify doesn't use the engine's writer.
const runPlain = `(script, body, config) => {
  const {parse, stringify} = JSON, event = parse(body), configs = [parse(config), parse(config), parse(config)]
  return stringify(script(event, {get config() { return configs.pop() }}) ?? event, null, '')
}`

func loadJSONScripts(tb testing.TB) *jsonScripts {
	s := &jsonScripts{host: openHost(tb), lines: readExpressions(tb, "testdata/json_scripts.txt"), list: "["}
	for _, line := range s.lines {
		s.list += "(event, ctx) => { 'use strict'; " +
			"if ('use_item' in event.data) event.data = event.data.items[event.data.use_item]; " +
			"const d = event.data, keys = Object.keys(d), " +
			"first = keys[0] ?? 'a', last = keys.at(-1) ?? 'a'\n" + line + "\n},\n"
	}
	s.list += "]"
	start := "const scripts = " + s.list + "\nexport default (event, ctx) => "
	s.native = script(tb, start+"scripts[ctx.id](event, ctx)")
	s.plain = script(tb, start+"ctx.raw('text/plain', ("+runPlain+")(scripts[ctx.id], ...event.data))")
	if *otherEngine != "" {
		engine, err := os.ReadFile(*otherEngine)
		must(tb, err)
		s.host.add("engine", engine, "")
		sum, otherSum := javascript.EngineSum(), sha256.Sum256(engine)
		s.other = bytes.Replace(s.native, sum[:], otherSum[:], 1)
	}
	return s
}

// run returns the canonical output of a line in a module, or the name of its error.
func (s *jsonScripts) run(module []byte, line int, config, data string) string {
	out := s.host.runModule(module, config, event(strconv.Itoa(line), data))
	if out.Verdict != relay.ChainDeliver {
		name, _, _ := strings.Cut(out.Steps[0].Reason, ":")
		return name
	}
	return canonicalResult(string(out.Body))
}

// canonicalResult returns the canonical form of JSON. It leaves the name of an error as it is.
func canonicalResult(result string) string {
	if text, _, err := canonical.Append(nil, []byte(result)); err == nil {
		return string(text)
	}
	return result
}

// exceedsLimit reports whether the host has refused an output as too large or too deep.
func exceedsLimit(result string) bool {
	return strings.HasPrefix(result, "its output of") || strings.HasPrefix(result, "its output is nested deeper")
}

// agrees reports whether a result is the expected one. The host may refuse an output, unless the expected one is well
// within its limits.
func (s *jsonScripts) agrees(got, want string) bool {
	if !exceedsLimit(got) {
		return got == want
	}

	_, _, err := canonical.Append(nil, []byte(want))
	return err != nil || len(want) > s.host.maxOutput/2
}

// jsonInputs returns the body and the configuration with which a line gets some data.
func jsonInputs(line int, data string) []string {
	return []string{string(event(strconv.Itoa(line), data).Body), `{"status":"seen","copy":` + data + `}`}
}

// compare checks the result of a line against JSON.parse and JSON.stringify, and against the other engine.
func (s *jsonScripts) compare(t *testing.T, line int, data string) {
	t.Helper()
	inputs := jsonInputs(line, data)
	got := s.run(s.native, line, inputs[1], data)
	quoted := fmt.Sprintf("[%s,%s]", canonical.AppendString(nil, inputs[0]), canonical.AppendString(nil, inputs[1]))
	if want := s.run(s.plain, line, "", quoted); !s.agrees(got, want) {
		t.Errorf("%s\nwith %s\n got %s\nwant %s", s.lines[line], data, got, want)
	}
	if s.other == nil || exceedsLimit(got) {
		return
	}
	if want := s.run(s.other, line, inputs[1], data); got != want {
		t.Errorf("%s\nwith %s\n got %s\nwant %s\nof the other engine", s.lines[line], data, got, want)
	}
}

func TestScriptsGetTheResultsOfParseAndStringify(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	s := loadJSONScripts(t)
	for _, data := range generateData(t, true) {
		for line := range s.lines {
			s.compare(t, line, data)
		}
	}
}

// Node.js rounds long numbers, so these events have none.
func TestScriptsReadAndWriteJSONLikeNode(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	s, events := loadJSONScripts(t), generateData(t, false)
	var inputs [][]string // each line with each event
	for _, data := range events {
		for line := range s.lines {
			inputs = append(inputs, jsonInputs(line, data))
		}
	}
	// Each run gets new built-ins. A clone must belong to them too.
	source, err := json.Marshal("const structuredClone = v => JSON.parse(JSON.stringify(v)), scripts = " + s.list +
		", run = " + runPlain + "\ntry { run(scripts[i % scripts.length], ...input) } catch (error) { error.name }")
	must(t, err)
	list, err := json.Marshal(inputs)
	must(t, err)
	var results []string
	runNode(t, fmt.Sprintf("import {Script} from 'node:vm'\nconst script = new Script(%s)\n"+
		"console.log(JSON.stringify(%s.map((input, i) => script.runInNewContext({input, i, URL}))))", source, list), &results)
	for i, input := range inputs {
		line, data := i%len(s.lines), events[i/len(s.lines)]
		got, want := s.run(s.native, line, input[1], data), canonicalResult(results[i])
		if !s.agrees(got, want) {
			t.Errorf("%s\nwith %s\n    got %s\nNode.js %s", s.lines[line], data, got, want)
		}
	}
}

// Fuel is the same on every machine, so it shows whether the engine has done needless work.
func TestScriptsPayOnlyForTheMembersThatTheyUse(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	fuel := func(body, data string) int64 {
		return h.runModule(transform(t, body), "", event("evt_1", data)).Steps[0].Fuel
	}
	const change = "event.data.status = 'seen';"
	small := fuel(change, kilobyte)
	if all := fuel(change+"event.data.items", kilobyte); all < small*3/2 {
		t.Errorf("a call uses %d fuel, and only %d if it reads the items", small, all)
	}
	for name, used := range map[string]int64{
		"a long id":       fuel(change, strings.Replace(kilobyte, "12.5", "12345678901234567890", 1)),
		"a long fraction": fuel(change, strings.Replace(kilobyte, "12.5", "99.989999999999995", 1)),
		"a Date":          fuel(change+"event.data.at = new Date()", kilobyte),
	} {
		if used > small*3/2 {
			t.Errorf("a call uses %d fuel, but %d with %s", small, used, name)
		}
	}
}

func TestStringifyCopiesUnusedMembers(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	fuel := func(call string) int64 {
		return h.runModule(transform(t, "return "+call+".length"), "", event("evt_1", kilobyte)).Steps[0].Fuel
	}

	copied := fuel("JSON.stringify(event)")
	rewritten := fuel("JSON.stringify(event, null, '')")
	if copied > rewritten/3 {
		t.Errorf("JSON.stringify uses %d fuel, and %d if it reads all members", copied, rewritten)
	}
}

// The results are texts, so the host doesn't make their escapes and numbers canonical.
func TestStringifyWritesTheSameTextWithoutIndentation(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	compare := transform(t, `const copied = JSON.stringify(event), rewritten = JSON.stringify(event, null, '')
		const written = JSON.stringify(event)
		return [copied, written].filter(text => text !== rewritten)`)

	for _, data := range generateData(t, true) {
		if out := h.runModule(compare, "", event("evt_1", data)); string(out.Body) != "[]" {
			t.Errorf("with %s\ngot %s %s", data, out.Body, out.Reason)
		}
	}
}

func TestScriptsReadLargeMapsOfSmallObjects(t *testing.T) {
	t.Parallel()
	var entries []string
	for i := range 40_000 {
		entries = append(entries, fmt.Sprintf(`"s%d":{"stock":{"n":2}}`, i))
	}
	sum := transform(t, `return Object.values(event.data).reduce((sum, entry) => sum + entry.stock.n, 0)`)
	out := openHost(t).runModule(sum, "", event("evt_1", "{"+strings.Join(entries, ",")+"}"))
	if string(out.Body) != "80000" {
		t.Errorf("got %s %s, want 80000", out.Body, out.Reason)
	}
}

// The engine reads the members after the first 1,024 at once. That limit is reached here at each level of an event.
func TestScriptsGetTheSameResultsAfterManyMembers(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	s := loadJSONScripts(t)
	for i, data := range generateData(t, true) {
		var many strings.Builder
		for n := range 1022 - i%12 {
			fmt.Fprintf(&many, `"k%d":1,`, n)
		}
		for line := i % 12; line < len(s.lines); line += 12 {
			s.compare(t, line, "{"+many.String()+`"last":`+data+"}")
		}
	}
}

// The output is much longer than the event, so its buffer grows in the middle of a text.
func TestScriptsWriteLongTextsWithEscapes(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	for _, special := range []string{`\"`, `\u0001`, `é`, `語`, `😀`, `\ud800`} {
		out := h.runModule(transform(t, `return event.data.repeat(3000) + 'a'.repeat(9000)`), "", event("evt_1", `"`+special+`"`))
		if want := `"` + strings.Repeat(special, 3000) + strings.Repeat("a", 9000) + `"`; string(out.Body) != want {
			t.Errorf("with %s, got %.50s %s", special, out.Body, out.Reason)
		}
	}
}

// A script must not continue without a member that there was no memory for.
func TestScriptsCrashIfAMemberDoesNotFitIntoMemory(t *testing.T) {
	t.Parallel()
	h := openHost(t, func(o *Options) { o.Limits.Memory = 10 << 20 })
	data := `{"items":[` + strings.Repeat("{},", 200_000) + `{}]}`
	step := h.runModule(transform(t, `try { event.data.items } catch {}`), "", event("evt_1", data)).Steps[0]
	if !step.Crashed || !strings.HasPrefix(step.Reason, "InternalError: out of memory (the limit") {
		t.Errorf("%s %s, crashed: %v", step.Decision, step.Reason, step.Crashed)
	}
}

func FuzzScriptJSON(f *testing.F) {
	s := loadJSONScripts(f)
	for i, data := range generateData(f, true) {
		f.Add([]byte(data), uint8(i))
	}
	f.Fuzz(func(t *testing.T, text []byte, line uint8) {
		data, _, err := canonical.Append(nil, text)
		if err != nil || len(data) > 4<<10 || bytes.Count(data, []byte("["))+bytes.Count(data, []byte("{")) > 200 {
			t.Skip("a script would run out of stack or fuel at another place in each way")
		}
		if data[0] != '{' {
			data = fmt.Appendf(nil, `{"a":%s}`, data)
		}
		s.host.tb = t
		s.compare(t, int(line)%len(s.lines), string(data))
	})
}

// generateData returns objects in canonical JSON.
func generateData(tb testing.TB, longNumbers bool) (all []string) {
	g := jsonGenerator{rand.New(rand.NewPCG(*jsonSeed, 0)), longNumbers}
	for range *jsonEvents {
		data, _, err := canonical.Append(nil, []byte(g.object(g.keys(12), 0)))
		must(tb, err)
		all = append(all, string(data))
	}
	return all
}

type jsonGenerator struct {
	*rand.Rand
	longNumbers bool
}

// The texts are written as in JSON, and separated by bars.
const (
	generatedKeys = `|a|b|id|sku|price|price_1|price_12|price_123|price_124|a_key_of_more_than_sixteen_bytes|0|7|10|01|-1|` +
		`1.5|2147483648|4294967294|4294967295|__proto__|constructor|toJSON|length|é|Ã©|日本|\"|\\|\n|a\u0000|\ud800|:,}`
	generatedTexts = `a|text|12345678|12345678901234567890|1e5|é|ÿ|語|😀|\"|\\|\\\"|/|\b\f\n\r\t|\u0000|\u001f|\u007f|` +
		`\ud800|\udfff|\u2028|{|}|[|]|,|:| |a text that is long enough to be copied in one piece, not in words`
	generatedNumbers = `0|1|-1|0.1|-0.5|12.5|99.99|0.000001|1e-7|1e21|2147483647|2147483648|-2147483648|-2147483649|` +
		`999999999999999|0.30000000000000004|9007199254740991|9007199254740992|-9007199254740992|1.7976931348623157e308`
	generatedLongNumbers = `9007199254740993|-9007199254740993|9007199254740994|10000000000000000|-99.989999999999995|` +
		`12345678901234567890.0|1.000000000000000001|0.1000000000000000055511151231257827|1e400|-1e-400|4.9e-324|` +
		`1.2345678901234567890e25|9007199254740992.5|1000000000000000000000000|0.10000000000000000100`
)

func (g jsonGenerator) pick(list string) string {
	items := strings.Split(list, "|")
	return items[g.IntN(len(items))]
}

func (g jsonGenerator) keys(most int) []string {
	keys := strings.Split(generatedKeys, "|")
	g.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	return keys[:g.IntN(most+1)]
}

func (g jsonGenerator) object(keys []string, depth int) string {
	var members []string
	for _, key := range keys {
		members = append(members, `"`+key+`":`+g.value(depth+1))
	}
	return "{" + strings.Join(members, ",") + "}"
}

func (g jsonGenerator) value(depth int) string {
	var parts []string
	switch kind := g.IntN(10); {
	case kind < 2 && depth < 6:
		return g.object(g.keys(4), depth)
	case kind == 2 && depth < 4: // objects with the same keys, or with the same first keys
		keys := g.keys(5)
		for range g.IntN(5) {
			parts = append(parts, g.object(keys[:len(keys)-g.IntN(len(keys)+1)*g.IntN(2)], depth+2))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case kind == 3 && depth < 6:
		for range g.IntN(4) {
			parts = append(parts, g.value(depth+1))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case kind < 6:
		for range g.IntN(5) {
			parts = append(parts, g.pick(generatedTexts))
		}
		return `"` + strings.Join(parts, "") + `"`
	case kind == 6:
		return g.pick("true|false|null")
	}
	return g.number()
}

func (g jsonGenerator) number() string {
	double := (g.Float64() - 0.5) * math.Pow10(g.IntN(24)-9)
	switch kind := g.IntN(6); {
	case kind == 0 && g.longNumbers:
		return g.pick(generatedLongNumbers)
	case kind == 1 && g.longNumbers:
		return strconv.FormatFloat(double*1e9, 'g', 15+g.IntN(10), 64)
	case kind == 2:
		return strconv.FormatFloat(double, 'g', -1, 64)
	case kind == 3:
		return strconv.FormatFloat(double, 'g', 1+g.IntN(15), 64)
	}
	return g.pick(generatedNumbers)
}
