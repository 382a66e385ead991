package destination

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

const uuid = "8a6b0804-bd4c-4f8e-9d10-1f2e3d4c5b6a"

func dataMasker(w relay.Webhook) Masker {
	return NewDataMasker(&w, func(_ string, s relay.Sealed) ([]byte, error) { return s.Ciphertext, nil })
}

func TestDataLosesOnlyValuesWithTheNameOfACredential(t *testing.T) {
	for want, names := range map[string][]string{
		Mask: {
			"Authorization", "X-Auth-Token", "X-Shopify-Access-Token", "api_key", "apiKey", "apikey", "key", "code",
			"Ocp-Apim-Subscription-Key", "clientSecret", "password", "Cookie", "sig", "consumer_key",
		},
		uuid: {
			"warehouse_id", "location", "X-Shop-Domain", "X-Request-Id", "Idempotency-Key", "assignee", "consignee",
			"sort_key", "author", "passenger", "coupon_code", "keyword",
		},
	} {
		for _, name := range names {
			config := []byte(`{"` + name + `":"` + uuid + `"}`)
			header := map[string]relay.Sealed{name: {Ciphertext: []byte(uuid)}}

			for place, m := range map[string]Masker{
				"query":           dataMasker(relay.Webhook{URL: "https://a.test/?" + name + "=" + uuid}),
				"header":          dataMasker(relay.Webhook{Headers: header}),
				"config":          dataMasker(relay.Webhook{Plugins: []relay.ChainEntry{{Config: config}}}),
				"plugin's query":  Masker{}.With(RequestCredentials("/a?"+name+"="+uuid, nil, nil)...),
				"plugin's header": Masker{}.With(RequestCredentials("", [][2]string{{name, uuid}}, nil)...),
			} {
				if got := m.Text(uuid); got != want {
					t.Errorf("%s in a %s: the value is %s, want %s", name, place, got, want)
				}
			}
		}
	}
}

func TestDataKeepsAnIDThatIsInTheURL(t *testing.T) {
	m := dataMasker(relay.Webhook{URL: "https://a.test/hooks/" + uuid})
	if got, want := m.Text(uuid+" POST /hooks/"+uuid), uuid+" POST /hooks"+Mask; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestValueFromTheEventIsNoCredential(t *testing.T) {
	event := []byte(`{"data":{"email":"john.smith1985@example.com"}}`)
	const path = "/john.smith1985%40example.com?key=john.smith1985%40example.com"
	if got := RequestCredentials(path, nil, event); len(got) > 0 {
		t.Errorf("the credentials are %q", got)
	}
}
