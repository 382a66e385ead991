package kafka

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// maxResponse limits a broker's responses, in bytes. The largest lists the partitions of the topic.
const maxResponse = 4 << 20

// options returns the options of a producer.
func options(s *broker.Settings, c *client) []kgo.Opt {
	var seeds []string
	for _, host := range s.Hosts {
		seeds = append(seeds, host.Addr)
	}

	all := []kgo.Opt{
		kgo.SeedBrokers(seeds...),
		kgo.Dialer(dialer(s, seeds, &c.producing)),
		kgo.WithHooks(c),
		kgo.ClientID("edgerelay"),
		kgo.DisableClientMetrics(),
		kgo.BrokerMaxReadBytes(maxResponse),
		kgo.FetchMaxBytes(maxResponse), // nothing is fetched, but the client compares the two

		kgo.RequiredAcks(kgo.AllISRAcks()),
		// The producer is idempotent, so a broker drops a copy of a record that it already has. After giving a record
		// up, the producer starts a new epoch, and the broker drops what the network still delivers of the old one.
		kgo.AllowIdempotentProduceCancellation(),
		// An idempotent producer has up to five requests in flight. Without a wait, their batches are small and costly.
		kgo.ProducerLinger(2 * time.Millisecond),
		kgo.ProducerBatchCompression(kgo.NoCompression()), // some services take none, and a topic can set its own

		// One retry makes the client look for a new leader. Further ones are left to the pool, which keeps the cause.
		kgo.RecordRetries(1),
		kgo.UnknownTopicRetries(0),
		kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.RequestTimeoutOverhead(s.HostTimeout),
		kgo.RequestRetries(len(seeds) + 2), // each goes to another broker
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }),
	}
	if login := mechanism(s); login != nil {
		all = append(all, kgo.SASL(login))
	}
	return all
}

// dialer returns the function that connects to the URL's hosts, and to those that the brokers name.
func dialer(s *broker.Settings, seeds []string, p *producing) func(context.Context, string, string) (net.Conn, error) {
	return func(_ context.Context, _, address string) (net.Conn, error) {
		failed := func(err relay.AttemptError) (net.Conn, error) {
			if !slices.Contains(seeds, address) {
				err.Detail += ", for " + address + " from Kafka's advertised.listeners"
				if err.Code == relay.AttemptConnectionRefused {
					err.Code = relay.AttemptConnectionFailed // lists show the detail of this one
				}
			}
			// With this type of error, the client goes on to the next broker.
			return nil, &net.OpError{Op: "dial", Err: &broker.Error{AttemptError: *wire.Shorten(err)}}
		}

		withoutRootDot := strings.Replace(address, ".:", ":", 1)
		host, invalid := destination.ParseHost(withoutRootDot, "", s.Hosts[0].TLS)
		if invalid != nil {
			return failed(relay.AttemptError{Code: relay.AttemptDNS, Detail: "the address is not valid"})
		}

		conn, err := s.Dial(host)
		if err != nil {
			return failed(*err)
		}
		return leasedConn{conn, p}, nil
	}
}

// mechanism returns the webhook's login, or nil if it has none.
func mechanism(s *broker.Settings) sasl.Mechanism {
	a := s.Webhook.Auth

	switch {
	case a == nil:
		return nil
	case s.Token != nil:
		return oauthMechanism(s)
	case a.Mechanism == relay.SASLScram256:
		return scram.Auth{User: a.User, Pass: s.Password}.AsSha256Mechanism()
	case a.Mechanism == relay.SASLScram512:
		return scram.Auth{User: a.User, Pass: s.Password}.AsSha512Mechanism()
	}
	return plain.Auth{User: a.User, Pass: s.Password}.AsMechanism()
}

func oauthMechanism(s *broker.Settings) sasl.Mechanism {
	extensions := map[string]string{}
	for name := range s.Query {
		extensions[strings.TrimPrefix(name, "extension_")] = s.Query.Get(name)
	}

	return oauth.Oauth(func(context.Context) (oauth.Auth, error) {
		token, err := s.Token(time.Now().Add(s.Webhook.Timeout()))
		if err != nil {
			return oauth.Auth{}, &broker.Error{AttemptError: *err}
		}
		return oauth.Auth{Token: token, Extensions: extensions}, nil
	})
}
