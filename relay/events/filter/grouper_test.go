package filter

import (
	"strings"
	"testing"
)

func TestGrouperNamesTheGroupOfAnEvent(t *testing.T) {
	data := `{"id":820982911946154508,"items":[{"sku":"a"}],"long":"` + strings.Repeat("€", 100) +
		`","none":null,"shop":"a.example","total":12.5}`

	for source, want := range map[string]string{
		`event`:                     "order.created",
		`customer`:                  "cus_1",
		`data.shop`:                 "a.example",
		`data.shop + "/" + event`:   "a.example/order.created",
		`data.items[0].sku`:         "a",
		`data.id`:                   "820982911946154508",
		`data.total`:                "12.5",
		`event.startsWith("order")`: "true",
		`data.long`:                 strings.Repeat("€", 85),
		`data.missing`:              "",
		`data.none`:                 "",
		`data.items`:                "",
	} {
		g, err := CompileGrouper(source)
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		if got := g.Name(NewGroupedEvent("order.created", "cus_1", []byte(data))); got != want {
			t.Errorf("%s is %q, want %q", source, got, want)
		}
		if got := g.Name(NewGroupedEvent("order.created", "cus_1", nil)); g.ReadsData() && got != "" {
			t.Errorf("%s is %q for an event whose data was erased", source, got)
		}
	}
}

func TestGrouperMustReturnAName(t *testing.T) {
	for source, want := range map[string]string{
		`data`:        "must return a text",
		`[event]`:     "must return a text",
		`shop_domain`: "such as data.shop_domain",
	} {
		if _, err := CompileGrouper(source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", source, err, want)
		}
	}
}
