package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// inboundFlags let providers reach inbound endpoints without reaching the API.
type inboundFlags struct {
	InboundAddr string `placeholder:"HOST:PORT" help:"Second address that serves only inbound endpoints, so that the API need not be public. It uses --tls-cert too."`
	InboundURL  string `name:"inbound-url" placeholder:"URL" help:"Address under which providers reach inbound endpoints, such as https://in.example.com. Their URLs begin with it. Default: --inbound-addr, else the address of the API."`
}

func (f *inboundFlags) mistakes() []flagMistake {
	return []flagMistake{
		{f.InboundAddr != "" && !hasPort(f.InboundAddr), "--inbound-addr must be host:port, such as 0.0.0.0:8081"},
		{
			badHTTPURL(f.InboundURL) || strings.ContainsAny(f.InboundURL, "?#@"),
			"--inbound-url must be a URL without a user or a query, such as https://in.example.com",
		},
	}
}

// listenInbound opens --inbound-addr. Connections wait in its queue until the API is served.
func (n *Node) listenInbound(context.Context) error {
	if n.config.InboundAddr == "" {
		return nil
	}

	l, err := n.machine.Listen("tcp", n.config.InboundAddr)
	if err != nil {
		return fmt.Errorf("listen on --inbound-addr: %w", err)
	}
	n.onStop(func() { l.Close() })

	n.inboundListener = l
	if secure := n.certificates.apiTLS(); secure != nil {
		n.inboundListener = tls.NewListener(l, secure)
	}
	return nil
}

func (n *Node) serveInbound(context.Context) error {
	if n.inboundListener == nil {
		return nil
	}

	n.log.Info("serving inbound endpoints", "url", n.config.url(n.inboundListener))
	go func() {
		err := n.api.ServeInbound(n.inboundListener, n.files.inbound)
		n.fail(fmt.Errorf("serve --inbound-addr: %w", cmp.Or(err, net.ErrClosed))) // no effect after Stop
	}()
	return nil
}

func (n *Node) inboundOptions() inbounds.Options {
	opt := inbounds.Options{
		Endpoints: n.replicas.Metadata.Inbound,
		Requests:  n.replicas.Metadata.InboundRequests,
		URL:       n.config.InboundURL,
		Cores:     n.cores,
		Plugins:   n.plugins,
	}
	if n.inboundListener != nil {
		opt.Address = n.inboundListener.Addr().String()
	}
	return opt
}

// collectInbound sends the metrics of a tenant's inbound endpoints, or those of all tenants if only is nil.
func (n *Node) collectInbound(ch chan<- prometheus.Metric, only *relay.Tenant) {
	requests := newSender(ch, prometheus.CounterValue,
		desc("inbound_requests_total", "Requests to an inbound endpoint.", "store", "inbound", "result"))

	for _, e := range n.replicas.Metadata.Inbound.All() {
		if only != nil && e.Tenant != only.Ordinal {
			continue
		}

		counts := e.Counts()
		for _, result := range inbound.Results {
			requests(float64(counts[result]), n.keys.TenantName(e.Tenant), e.Name, string(result))
		}
	}
}
