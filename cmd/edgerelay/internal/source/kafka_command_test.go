package source

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

func TestMistakesInKafkaFlags(t *testing.T) {
	for want, change := range map[string]func(*kafkaCmd){
		"--topic and --refused-topic take names": func(c *kafkaCmd) { c.Topics = []string{"orders.*"} },
		"--refused-topic must differ":            func(c *kafkaCmd) { c.RefusedTopic = "orders" },
		"--group must not be empty":              func(c *kafkaCmd) { c.Group = "" },
		"--event-from takes it from each record": func(c *kafkaCmd) { c.Event = "header:type" },
		"every event needs a type":               func(c *kafkaCmd) { c.EventFrom.kind = "none" },
	} {
		c := &kafkaCmd{Topics: []string{"orders"}, Group: "edgerelay"}
		change(c)
		if err := c.Run(t.Context(), nil); !userinput.IsMistake(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
	}
}
