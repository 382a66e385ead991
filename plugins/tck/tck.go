// Package tck is the conformance test kit for plugins and their hosts, for version 1 of the plugin ABI.
//
// CheckHost tests a host. It runs testdata/plugins/probe.wasm, a guest whose config tells it what to do. The cases are
// in cases.json; some checks need several calls, such as those of determinism and isolation. A host in another language
// can use the same file, which has the format of `edgerelay plugins test --cases`.
//
// CheckRequests does the same for the imports that shape the request, with request_probe.wasm and request_cases.json.
//
// CheckGuest tests a guest: its result may only depend on the event, it must not see data of earlier events, and it
// must handle any input.
package tck

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// Host runs one plugin for one event. The Reason of the result must start with the plugin's name and version. Its only
// step describes what the plugin did.
type Host interface {
	Run(module, config []byte, in *relay.ChainInput) (*relay.ChainResult, error)
}

//go:embed cases.json
var hostCases []byte

// HostCases returns the cases that the probe must pass in every host.
func HostCases() ([]Case, error) { return ParseCases(hostCases) }

type checker struct {
	host   Host
	module []byte
	faults []string
}

func (c *checker) fault(format string, args ...any) {
	c.faults = append(c.faults, fmt.Sprintf(format, args...))
}

// run makes one call. It returns nil if the host has failed, which counts as a fault.
func (c *checker) run(about string, config []byte, in *relay.ChainInput) *Outcome {
	r, err := c.host.Run(c.module, config, in)
	if err != nil {
		c.fault("%s: %v", about, err)
		return nil
	}
	o := OutcomeOf(r)
	o.DurationUS = 0 // only the duration may differ between runs
	return o
}

// CheckHost tests a host with the probe and returns the faults.
func CheckHost(h Host, probe []byte) (faults []string) {
	c := &checker{host: h, module: probe}
	c.checkFile(hostCases)
	c.checkDeterminism()
	c.leftovers()
	return c.faults
}

func (c *checker) checkFile(text []byte) {
	cases, err := ParseCases(text)
	if err != nil {
		c.fault("%v", err)
	}
	for i := range cases {
		c.check(&cases[i])
	}
}

func (c *checker) check(one *Case) {
	in, config, err := one.Input()
	if err != nil {
		c.fault("%s: %v", one.About, err)
		return
	}
	if o := c.run(one.About, config, in); o != nil {
		faults, err := one.Faults(o)
		if err != nil {
			c.fault("%s: %v", one.About, err)
		}
		for _, f := range faults {
			c.fault("%s: %s", one.About, f)
		}
	}
}

// checkDeterminism checks that time and random numbers are the same for the same event and webhook, and different for
// others.
func (c *checker) checkDeterminism() {
	world := func(event, webhook string) string {
		in, _, _ := (&Case{}).Input()
		in.EventID, in.WebhookID = event, webhook
		o := c.run("world", []byte(`{"do":"world"}`), in)
		if o == nil {
			return ""
		}
		return string(o.Output)
	}
	first := world("evt_1", "w1")
	if again := world("evt_1", "w1"); again != first {
		c.fault("time and random numbers: %s, and again %s", first, again)
	}
	for _, other := range [...]string{world("evt_2", "w1"), world("evt_1", "w2")} {
		if other == first {
			c.fault("time and random numbers of another event or webhook are the same: %s", other)
		}
	}
}

// leftovers checks that no data of an event stays in memory or globals.
func (c *checker) leftovers() {
	secret, _, _ := (&Case{Data: json.RawMessage(`{"secret":"left-over-4711"}`)}).Input()
	plain, _, _ := (&Case{}).Input()
	for range 3 {
		c.run("an event with a secret", []byte(`{"do":"return","code":0}`), secret)
		c.run("an event that grows the memory", []byte(`{"do":"grow","pages":2}`), secret)
		c.run("an event that traps", []byte(`{"do":"trap"}`), secret)
		for config, want := range map[string]string{`{"do":"seek","text":"left-over-4711"}`: `{"found":0}`, `{"do":"keep"}`: `{"memory":0,"global":0}`} {
			if o := c.run("the next event", []byte(config), plain); o != nil && string(o.Output) != want {
				c.fault("the next event sees another's leftovers: %s gives %s, not %s", config, o.Output, want)
			}
		}
	}
}

// odd contains unusual bodies that an earlier plugin of a chain may produce.
var odd = []string{`null`, `true`, `0`, `-1e-7`, `""`, `"text"`, `[]`, `{}`, `[1,[2,[3]]]`, `{"data":null}`, `{"data":[]}`, `{"data":{}}`, `{"data":{"data":{}}}`,
	`{"":{"":[]}}`, `{"data":{"items":[null,0,"",[],{}]}}`, `"\ud83d\ude00 \udead \u0000"`, `12345678901234567890`, `1e400`,
	strings.Repeat("[", 512) + strings.Repeat("]", 512), strings.Repeat(`{"data":`, 511) + `{}` + strings.Repeat("}", 511),
	`"` + strings.Repeat("x", 90_000) + `"`, `[` + strings.Repeat(`{"a":1},`, 10_000) + `{}]`, `{"data":{"text":"` + strings.Repeat(`\"`, 40_000) + `"}}`}

// CheckGuest tests a guest in a host that is known to be correct, and returns the faults. Each case also runs with each
// of the given configs.
func CheckGuest(h Host, guest []byte, configs ...string) (faults []string) {
	c := &checker{host: h, module: guest}
	var cases []Case
	for _, t := range catalogue.New().List(0, "", 1000) {
		cases = append(cases, Case{About: "the sample of " + t.Name, Event: t.Name})
	}
	for _, body := range odd {
		cases = append(cases, Case{About: "the body " + body[:min(len(body), 40)], Body: json.RawMessage(body)})
	}
	for _, config := range append([]string{"", "{}"}, configs...) {
		c.guest(cases, config)
	}
	return c.faults
}

// guest runs all cases twice, the second time in reverse order.
func (c *checker) guest(cases []Case, config string) {
	first := make([]*Outcome, len(cases))
	for i := range cases {
		one := &cases[i]
		if config != "" {
			one.Config = json.RawMessage(config)
		}
		first[i] = c.answer(one)
	}
	for i := len(cases) - 1; i >= 0; i-- {
		if again := c.answer(&cases[i]); !reflect.DeepEqual(first[i], again) {
			before, _ := first[i].text()
			after, _ := again.text()
			c.fault("%s, config %s: %s, and after other events %s", cases[i].About, config, before, after)
		}
	}
}

func (c *checker) answer(one *Case) *Outcome {
	in, config, err := one.Input()
	if err != nil {
		c.fault("%s: %v", one.About, err)
		return nil
	}
	r, err := c.host.Run(c.module, config, in)
	if err != nil {
		c.fault("%s: %v", one.About, err)
		return nil
	}
	if r.Steps[0].Crashed {
		c.fault("%s, config %s: %s: return 3 with a reason", one.About, config, r.Reason)
	}
	o := OutcomeOf(r)
	o.DurationUS = 0
	return o
}
