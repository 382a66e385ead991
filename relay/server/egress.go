package server

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker/kafka"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker/rabbitmq"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// egressMistakes returns the mistakes in the flags for reaching receivers.
func (c *Config) egressMistakes() []flagMistake {
	_, noProxy := wire.ParseProxy(c.EgressProxy)
	all := []flagMistake{
		{c.EgressProxy != "" && noProxy != nil, fmt.Sprintf("--egress-proxy %v", noProxy)},
		{c.EgressResolves && c.EgressProxy == "", "--egress-proxy-resolves needs --egress-proxy: the proxy that resolves host names"},
	}
	for _, server := range c.DNSServer {
		host, port, err := net.SplitHostPort(server)
		number, portErr := strconv.ParseUint(port, 10, 16)
		wrong := err != nil || host == "" || strings.TrimSpace(host) != host || portErr != nil || number == 0
		all = append(all, flagMistake{wrong, fmt.Sprintf("--dns-server must be host:port,… such as 10.0.0.2:53,10.0.0.3:53, not %q", server)})
	}
	return all
}

// newClient returns the HTTP client for deliveries.
func (n *Node) newClient() (*wire.Client, error) {
	o := wire.Options{
		Policy:   n.policy(),
		MaxIdle:  n.files.idle + n.files.attempts,
		MaxOpen:  n.files.idle + n.files.attempts,
		Sessions: 4 * max(n.files.attempts, minAttempts),
		Time:     n.clock.Now,
		Resolver: n.resolver(),
		Dial:     n.machine.Dial,

		RSAKeyExchange: n.config.AllowRSAKeyExchange,
	}
	if n.config.EgressProxy != "" {
		var err error
		if o.Proxy, err = wire.ParseProxy(n.config.EgressProxy); err != nil {
			return nil, err
		}
	}
	return wire.New(o), nil
}

// resolver returns a resolver for the hosts of webhooks.
func (n *Node) resolver() destination.Resolver {
	if n.machine.Resolver != nil {
		return n.machine.Resolver
	}
	return wire.NewTTLResolver(n.config.DNSServer...)
}

// newBrokerPool returns the pool for all kinds of broker.
func newBrokerPool() *broker.Pool {
	return broker.NewPool(map[*destination.Kind]broker.Open{
		destination.Kafka:    kafka.Open,
		destination.RabbitMQ: new(rabbitmq.Limits).Open,
	})
}

// policy returns the addresses to which deliveries may go. Without --allow-destinations, loopback addresses are allowed
// only while nobody outside this machine can create webhooks.
func (n *Node) policy() destination.Policy {
	allow := func() []netip.Prefix { return n.live.Load().AllowDestinations.ranges }
	return destination.Policy{
		Allow:          allow,
		AllowCustomers: func() []netip.Prefix { return n.live.Load().AllowCustomerDestinations.ranges },
		AllowLoopback:  func() bool { return len(allow()) == 0 && n.authenticator.IsOpen() },
		ProxyResolves:  n.config.EgressResolves,
	}
}
