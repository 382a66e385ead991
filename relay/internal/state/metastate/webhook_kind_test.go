package metastate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// An older node would misread the URL, and fail every delivery.
func TestURLOfABrokerNeedsItsFormat(t *testing.T) {
	for url, want := range map[string]state.Needs{
		"https://shop.example/":         {Format: state.FirstFormat},
		"mailto:a@b.example":            {Format: state.FirstFormat},
		"kafka+ssl://broker/orders":     {Format: state.FirstFormat},
		"amqp://rabbit/%2F/***":         {Format: state.FirstFormat},
		"amqp://rabbit/%2F/orders/erp":  {Format: state.Format12, Field: "url"},
		"amqp://rabbit/%2F/amq.default": {Format: state.Format12, Field: "url"},
	} {
		command, err := (&PutWebhook{Webhook: &relay.Webhook{Tenant: 1, ID: "w1", URL: url}}).Encode()
		if err != nil {
			t.Fatal(err)
		}

		_, needs, err := Check(command, state.MinFormat)
		if err != nil || needs != want {
			t.Errorf("%s needs %+v: %v", url, needs, err)
		}
	}
}
