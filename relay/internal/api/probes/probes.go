// Package probes serves the health checks and the metrics of a node.
package probes

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/valyala/fasthttp/fasthttpadaptor"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Service has what the handlers need besides the request.
type Service struct {
	Health   Health
	Gatherer func(tenant *relay.Tenant) prometheus.Gatherer // metrics that a tenant may see, or all for nil
}

// Health reports the state of the node. reconcile.Status implements it.
type Health interface {
	// FullyReplicated returns an error while the node cannot handle requests, or could not stand in for
	// another node.
	FullyReplicated() error
}

// Handler serves the health checks and the metrics of this node.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// Healthy serves GET /healthz.
func (h Handler) Healthy() error {
	return h.Succeed(200, map[string]string{"status": "ok"})
}

// Ready serves GET /readyz.
func (h Handler) Ready() error {
	if err := h.Health.FullyReplicated(); err != nil {
		return relay.TryAgain(1, err.Error())
	}
	return h.Succeed(200, map[string]string{"status": "ready"})
}

// Metrics serves GET /metrics.
func (h Handler) Metrics() error {
	var only *relay.Tenant
	if !h.Principal.Role.OfCluster() {
		only = &h.Principal.Tenant
	}
	fasthttpadaptor.NewFastHTTPHandler(promhttp.HandlerFor(h.Gatherer(only), promhttp.HandlerOpts{}))(h.RequestCtx)
	return nil
}
