package plugins

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// outlinedValue returns a value in which canonical.AppendOutline doesn't stop.
func (g jsonGenerator) outlinedValue() string {
	for {
		value, _, _ := canonical.Append(nil, []byte(g.value(3)))
		spans := canonical.AppendOutline(nil, fmt.Appendf(nil, `["enough text to be in an outline",%s]`, value))
		if len(spans) > 0 && spans[0].Start == 0 {
			return string(value)
		}
	}
}

// largeItems returns a list of objects whose members are lazy. Their keys are the same, or differ a little.
func (g jsonGenerator) largeItems(count int) string {
	keys := strings.Split(`a|b|id|price|price_1|__proto__|toJSON|length|é|\"|`, "|")
	g.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })

	var items []string
	for range count {
		members := []string{`"texts":["` + strings.Repeat("x", 128) + `"]`}
		for _, key := range keys[:4+g.IntN(2)*g.IntN(4)] {
			members = append(members, `"`+key+`":`+g.outlinedValue())
		}
		if g.IntN(4) == 0 {
			slices.Reverse(members)
		}
		items = append(items, "{"+strings.Join(members, ",")+"}")
	}
	return "[" + strings.Join(items, ",") + "]"
}

// The longest list has more members than may be lazy.
func TestScriptsGetTheSameResultsFromLazyItems(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	s := loadJSONScripts(t)
	g := jsonGenerator{Rand: rand.New(rand.NewPCG(*jsonSeed, 1))}

	for round := range *jsonEvents {
		count := []int{1, 5, 5, 220}[round%4]
		items := g.largeItems(count)
		for line := round % 2; line < len(s.lines); line += 2 {
			s.compare(t, line, fmt.Sprintf(`{"items":%s,"use_item":%d}`, items, g.IntN(count)))
			if count < 10 {
				s.compare(t, line, `{"items":`+items+"}")
			}
		}
	}
}

func TestScriptsPayOnlyForTheMembersOfItemsThatTheyUse(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	fuel := func(taxLines int) int64 {
		taxes := strings.Repeat(`{"title":"VAT","rate":0.19,"price":{"amount":"1.90"}},`, taxLines)
		items := strings.Repeat(`{"sku":"A-1","tax_lines":[`+taxes+`{}]},`, 10)
		out := h.runModule(transform(t, "return event.data.items.map(item => item.sku)"), "",
			event("evt_1", `{"items":[`+items+`{}]}`))
		return out.Steps[0].Fuel
	}

	if few, many := fuel(3), fuel(12); many > few*5/4 {
		t.Errorf("a call uses %d fuel, but %d if the members that it ignores are larger", few, many)
	}
}

// The limit is what the script needs if its items are not lazy. A long number at the start ends the outline.
func TestLazyItemsMakeNoScriptExceedItsLimit(t *testing.T) {
	t.Parallel()
	item := `{"a":1,"text":"` + strings.Repeat("x", 100) + `","inner":{"key":"` + strings.Repeat("y", 30) + `"}}`
	items := `"items":[` + strings.Repeat(item+",", 400) + item + "]}"
	const busy = "for (let i = 0; i < 300_000; i++);" // the engine's start needs a higher limit than the items
	copyAll := transform(t, busy+"return event.data.items.map(item => ({...item})).length")

	eager := openHost(t).runModule(copyAll, "", event("evt_1", `{"id":12345678901234567890,`+items)).Steps[0]
	h := openHost(t, func(o *Options) { o.Limits.Fuel = eager.Fuel })
	out := h.runModule(copyAll, "", event("evt_1", "{"+items))
	if string(out.Body) != "401" {
		t.Errorf("with a limit of %d: %s", eager.Fuel, out.Reason)
	}
}
