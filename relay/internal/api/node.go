package api

import (
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/valyala/fasthttp/fasthttpadaptor"

	"github.com/omnisales/edgerelay/relay"
)

// nodeHandler serves the health checks and the metrics of this node.
type nodeHandler struct{ *request }

func (h nodeHandler) healthy() error {
	return h.succeed(200, map[string]string{"status": "ok"})
}

func (h nodeHandler) ready() error {
	if err := h.opt.Health.FullyReplicated(); err != nil {
		return &relay.Error{Code: relay.CodeUnavailable, Message: err.Error(), RetryAfter: 1}
	}
	return h.succeed(200, map[string]string{"status": "ready"})
}

func (h nodeHandler) metrics() error {
	var only *relay.Tenant
	if !h.principal.Role.OfCluster() {
		only = &h.principal.Tenant
	}
	fasthttpadaptor.NewFastHTTPHandler(promhttp.HandlerFor(h.opt.Metrics(only), promhttp.HandlerOpts{}))(h.RequestCtx)
	return nil
}
