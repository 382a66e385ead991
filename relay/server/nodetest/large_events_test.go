package nodetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestEventOfOneMiBIsDeliveredFromEveryNode(t *testing.T) {
	longtest.Skip(t)

	const variant = `{"sku":"shirt","title":"<b>Größe</b> 日本語","options":["M","Blue"],"price":"19.99","grams":200}`
	data := `{"variants":[` + strings.Repeat(variant+",", 1<<20/len(variant+",")-3) + `{"sku":"last"}]}`

	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		receiver := servertest.Receive(t, servertest.OK)
		c.Node(0).Subscribe(t, receiver.URL, `,"filter":"data.variants.exists(v, v.sku == 'last')"`)

		for i := range 3 { // with one ordering key, two of the nodes have to forward
			event := fmt.Sprintf(`{"id":"e%d","event":"order.created","ordering_key":"k","data":%s}`, i, data)
			c.Node(i).Must(t, 202, "POST", "/api/events", event)
		}

		for _, delivery := range receiver.Wait(t, 3) {
			if !strings.HasSuffix(string(delivery.Body), data+"}") {
				t.Errorf("a body of %d bytes does not have the data", len(delivery.Body))
			}
		}
	})
}
