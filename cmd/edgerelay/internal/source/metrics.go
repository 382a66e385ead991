package source

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// The gauges that sources measure when they are scraped.
var (
	oldestAge = prometheus.NewDesc("edgerelay_source_oldest_age_seconds",
		"Age of the oldest row or record that waits to be published; 0 if there is none.", nil, nil)
	refusedRows = prometheus.NewDesc("edgerelay_source_refused_rows",
		"Rows in edgerelay_outbox_refused, counted up to 100,000.", nil, nil)
	active = prometheus.NewDesc("edgerelay_source_active", "1 if this reader reads the outbox, 0 if it is a standby.", nil, nil)
)

var losses = prometheus.NewDesc("edgerelay_source_losses_total",
	"Times that this reader has found Kafka records to be lost. Its log says where.", nil, nil)

func gauge(desc *prometheus.Desc, value float64) prometheus.Metric {
	return prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value)
}

// scrapeTimeout limits how long a scrape waits for the source. It is well below Prometheus's default timeout.
const scrapeTimeout = 3 * time.Second

// metrics has the metrics of a reader. It is a prometheus.Collector.
type metrics struct {
	source                       source
	events                       *prometheus.CounterVec
	accepted, duplicate, refused prometheus.Counter
	failing                      *prometheus.GaugeVec
}

func newMetrics(s source) *metrics {
	events := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "edgerelay_source_events_total",
		Help: "Events that this reader has published, by result: accepted, duplicate or refused.",
	}, []string{"result"})
	return &metrics{
		source:    s,
		events:    events,
		accepted:  events.WithLabelValues("accepted"),
		duplicate: events.WithLabelValues("duplicate"),
		refused:   events.WithLabelValues("refused"),
		failing: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "edgerelay_source_failing",
			Help: "1 if the last try to use the source or the cluster failed.",
		}, []string{"side"}),
	}
}

// Describe describes nothing, because the metrics depend on the source and on whether it answers.
func (m *metrics) Describe(chan<- *prometheus.Desc) {}

// Collect sends all metrics.
func (m *metrics) Collect(to chan<- prometheus.Metric) {
	m.events.Collect(to)
	m.failing.Collect(to)
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	m.source.collect(ctx, to)
}

// serve serves /metrics until stop is called.
func (m *metrics) serve(address string) (url string, stop func() error, err error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return "", nil, fmt.Errorf("--metrics-addr: %w; use a free address such as 127.0.0.1:9464", err)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(m, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	routes := http.NewServeMux()
	routes.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	server := &http.Server{Handler: routes, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(l) }() // ends with stop
	return "http://" + l.Addr().String() + "/metrics", server.Close, nil
}
