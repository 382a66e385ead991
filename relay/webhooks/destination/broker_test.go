package destination

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"reflect"
	"strings"
	"testing"
)

var brokerURLs = map[string]string{
	"kafka://b1/orders":                            "[b1:9092] [orders] false",
	"KAFKA+SSL://B1,b2:1, [::1]:2/shop.orders_v-2": "[b1:9093 b2:1 [::1]:2] [shop.orders_v-2] true",
	"kafka+ssl://a:1,kafka+ssl://b:2/t":            "[a:1 b:2] [t] true",
	"kafka://a/t?extension_logicalCluster=lkc-1":   "[a:9092] [t] false",
	"amqp://rabbit/%2F/orders":                     "[rabbit:5672] [/ orders] false",
	"amqps://a,b//shop orders#1":                   "[a:5671 b:5671] [ shop orders#1] true",
	"amqp://rabbit/v/amq.default/erp%2Fin":         "[rabbit:5672] [v amq.default erp/in] false",

	"kafka:orders":                      "must start with kafka:// or kafka+ssl://",
	"kafka://b1:9092":                   "must end with a topic",
	"kafka://b1/a/b":                    "must end with a topic",
	"kafka://b1/orders\n":               "must end with a topic",
	"kafka:///orders":                   "has no host",
	"kafka://b1,/orders":                "has no host",
	"kafka://b1;b2/orders":              "invalid character",
	"kafka://b1:0/orders":               "invalid port",
	"kafka://0x7f.1/orders":             "unusual notation",
	"kafka://b1#x/orders":               "must have hosts as host:port",
	"kafka://b1/orders?sasl=plain":      "must have no parameters other than",
	"kafka://a,b,c,d,e,f,g,h,i,j,k/t":   "at most 10 hosts",
	"kafka://shop:hunter2@b1/orders":    "set auth",
	"kafka://shop:hun/ter2@b1/orders":   "set auth",
	"amqp://shop:hun/ter2@rabbit":       "set auth",
	"amqp://shop:hun?ter2@rabbit/v/x":   "set auth",
	"amqp://rabbit/orders":              "must end with the virtual host",
	"amqp://rabbit/vhost/":              "must end with the virtual host",
	"amqp://rabbit/v//erp":              "amq.default for the default",
	"amqp://rabbit/v/orders/":           "optionally a routing key",
	"amqp://rabbit/v/orders/a/b":        "optionally a routing key",
	"amqp://rabbit/v/orders?heartbeat=": "must have no parameters",
	"nats://broker/orders":              "must start with http",
}

func TestBrokerURLs(t *testing.T) {
	for raw, want := range brokerURLs {
		a, err := Parse(raw, false)
		got := fmt.Sprint(err)
		if err == nil {
			var hosts []string
			for _, host := range a.Hosts {
				hosts = append(hosts, host.Addr)
			}
			got = fmt.Sprint(hosts, a.Path, a.Hosts[0].TLS)
		}

		if !strings.Contains(got, want) || strings.Contains(got, "ter2") {
			t.Errorf("%q: got %s, want %s", raw, got, want)
		}
	}
}

func TestEveryNameOfAnExchangeCanBeWritten(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	name := func() string {
		letters := []rune("ab/%?#@+ ,:ü2F")
		random.Shuffle(len(letters), func(i, j int) { letters[i], letters[j] = letters[j], letters[i] })
		return string(letters[:1+random.IntN(len(letters))])
	}
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

	for range 1000 {
		want := []string{name(), name(), name()}
		a, err := Parse("amqp://rabbit/"+escape(want[0])+"/"+escape(want[1])+"/"+escape(want[2]), false)
		if err != nil || !reflect.DeepEqual(a.Path, want) {
			t.Fatalf("%q: %+v, %v", want, a, err)
		}
	}
}

func FuzzStoredURLMeansTheSame(f *testing.F) {
	for raw := range brokerURLs {
		f.Add(raw)
	}

	f.Fuzz(func(t *testing.T, raw string) {
		typed, err := Parse(raw, false)
		if err != nil {
			return
		}
		if stored, err := Parse(typed.Stored, false); !reflect.DeepEqual(stored, typed) {
			t.Errorf("%+v is read again as %+v, %v", typed, stored, err)
		}
	})
}
