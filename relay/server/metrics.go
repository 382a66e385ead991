package server

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/omnisales/edgerelay/plugins"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// metrics returns the node's Prometheus metrics. What belongs to a store is private to it, so a store gets only the metrics
// of its own webhooks and plugins.
func (n *Node) metrics() func(*relay.Tenant) prometheus.Gatherer {
	r := prometheus.NewRegistry()
	r.MustRegister(n.eventMetrics.all()...)
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		collector(n.collect),
		collector(func(ch chan<- prometheus.Metric) { collectProblems(ch, n.replicas.Cluster.Problems()) }),
		collector(func(ch chan<- prometheus.Metric) { collectCertificates(ch, n.replicas.Cluster.Certificates()) }))
	return func(only *relay.Tenant) prometheus.Gatherer {
		own := prometheus.NewRegistry()
		own.MustRegister(collector(func(ch chan<- prometheus.Metric) {
			n.collectExpiries(ch, only)
			collectPlugins(ch, n.plugins, n.keys, only)
			collectWorst(ch, n.replicas.Partitions, n.webhooks, n.keys, only)
			n.collectInbound(ch, only)
			n.collectAttention(ch, only)
		}))
		return prometheus.Gatherers{r, own}
	}
}

// collector sends the current values of metrics. It implements prometheus.Collector.
type collector func(ch chan<- prometheus.Metric)

// Describe sends nothing, because some metrics exist only at times, such as those of plugins.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect sends the current values.
func (c collector) Collect(ch chan<- prometheus.Metric) { c(ch) }

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("edgerelay_"+name, help, labels, nil)
}

// sendValue sends one value of a metric, with the values of its labels.
type sendValue func(v float64, labels ...string)

func newSender(ch chan<- prometheus.Metric, kind prometheus.ValueType, d *prometheus.Desc) sendValue {
	return func(v float64, labels ...string) { ch <- prometheus.MustNewConstMetric(d, kind, v, labels...) }
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// secondsSince returns the age of a time in unix ms, or 0 if the time is 0.
func secondsSince(at int64) float64 {
	if at == 0 {
		return 0
	}
	return max(0, time.Since(time.UnixMilli(at)).Seconds())
}

// collect sends the metrics of the node as a whole.
func (n *Node) collect(ch chan<- prometheus.Metric) {
	gauge := func(name, help string, labels ...string) sendValue {
		return newSender(ch, prometheus.GaugeValue, desc(name, help, labels...))
	}
	count := func(name, help string, labels ...string) sendValue {
		return newSender(ch, prometheus.CounterValue, desc(name, help, labels...))
	}
	gauge("build_info", "Always 1; the version is a label.", "version")(1, n.machine.Version)
	s := n.engine.Stats()
	attempts := count("attempts_total", "Attempts made.", "result")
	attempts(float64(s.Succeeded), "succeeded")
	attempts(float64(s.Failed), "failed")
	count("attempt_seconds_total", "Time spent in attempts.")(s.AttemptSeconds)
	count("deliveries_retried_total", "Failed attempts that were scheduled for a retry.")(float64(s.Retried))
	count("deliveries_dead_total", "Failed deliveries: they have used up their attempts.")(float64(s.Dead))
	deleted := count("failures_deleted_total", "Failed or skipped deliveries that were deleted without being resent.", "reason")
	for reason, failures := range n.replicas.Retention.DeletedFailures() {
		deleted(float64(failures), reason)
	}
	count("deliveries_filtered_total", "Deliveries that a plugin skipped.")(float64(s.Filtered))
	count("deliveries_superseded_total", "Deliveries that were skipped for a newer event.")(float64(s.Superseded))
	gauge("attempts_in_flight", "Attempts in flight. Each event of a batch counts.")(float64(s.InFlight))
	gauge("plugin_chains_running", "Plugin chains running.")(float64(s.ChainsRunning))
	gauge("plugin_chains_waiting", "Attempts that wait for a free slot to run their plugin chain.")(float64(s.Waiting))
	gauge("deliveries_queued", "Deliveries in memory that are ready and wait for their turn.")(float64(s.Queued))
	gauge("window_events", "Events held in memory for delivery.")(float64(s.WindowEvents))
	gauge("window_bytes", "Body bytes of the events held in memory for delivery.")(float64(s.WindowBytes))
	webhooks := gauge("webhooks", "Webhooks that this node delivers to, each in one state. held: paused, switched off or with a stopped plugin; backlog: some deliveries are on disk only.", "state")
	webhooks(float64(s.Webhooks.Delivering), "delivering")
	webhooks(float64(s.Webhooks.Held), "held")
	webhooks(float64(s.Webhooks.Backlog), "backlog")
	webhooks(float64(s.Webhooks.BreakerOpen), "breaker_open")
	breakers := gauge("breakers", "Webhooks owned by this node, by the state of their circuit breaker.", "state")
	breakers(float64(s.Breakers.Closed), "closed")
	breakers(float64(s.Breakers.Open), "open")
	breakers(float64(s.Breakers.HalfOpen), "half_open")
	listening := n.streams.Stats()
	gauge("streams_open", "Open event streams.")(float64(listening.Open))
	count("streams_dropped_total", "Event streams ended because their reader was too slow.")(float64(listening.Dropped))
	gauge("streams_ring_bytes", "Bytes of recent messages kept in memory for event streams.")(float64(listening.RingBytes))
	accepting := n.replicas.Partitions.Stats()
	gauge("publish_queue_bytes", "Bytes of publishes waiting to be committed by raft.")(float64(accepting.QueueBytes))
	gauge("publish_queue_stores", "Tenants with queued publishes.")(float64(accepting.QueueTenants))
	gauge("deliveries_pending", "Waiting deliveries of the partitions that this node leads, in memory or on disk.")(float64(accepting.Backlog))
	oldest := secondsSince(accepting.OldestPending)
	gauge("oldest_pending_seconds", "How long the oldest waiting delivery has been due, in the partitions that this node leads; 0: none is waiting.")(oldest)
	gauge("disk_free_bytes", "Free space on the disk of the data directory.")(float64(accepting.Disk.Free))
	gauge("disk_total_bytes", "Size of the disk of the data directory.")(float64(accepting.Disk.Total))
	limits := gauge("disk_limit_bytes", "With less free space than low, other nodes take over the node's partitions. With less than full, it accepts no events.", "limit")
	limits(float64(accepting.Disk.LowLimit), "low")
	limits(float64(accepting.Disk.FullLimit), "full")
	refused := count("publishes_refused_total", "Publishes refused with 429 or 503.", "reason")
	refused(float64(accepting.RefusedQueue), "queue")
	refused(float64(accepting.RefusedBacklog), "backlog")
	refused(float64(accepting.RefusedDisk), "disk")
	partitions := gauge("partitions", "Partitions of the cluster. Open ones accept events; closed ones only deliver what they hold.", "state")
	partitions(float64(accepting.ActivePartitions), "open")
	partitions(float64(accepting.Closed), "closed")

	missing := gauge("replicas_missing",
		"Replicas that are absent, unreachable or far behind, in the partitions that this node leads.", "state")
	ofOpen, ofClosed := n.replicas.Cluster.MissingReplicas()
	missing(float64(ofOpen), "open")
	missing(float64(ofClosed), "closed")

	offset := gauge("clock_offset_seconds", "How far a node's clock is ahead of the other nodes' clocks. Reported by the leader of the metadata group.", "node")
	for id, ahead := range n.replicas.Cluster.ClockOffsets() {
		offset(ahead.Seconds(), id)
	}
	storage := n.cluster.Metrics()
	disk := gauge("disk_bytes", "Size of a database on disk.", "database")
	disk(float64(storage.LogBytes), "log")
	disk(float64(storage.StateBytes), "state")
	if reach, err := n.replicas.Retention.Reach(); err == nil {
		history := gauge("history_seconds", "How far back the events on this node reach, with data or as ids.", "of")
		history(secondsSince(reach.DataSince), "data")
		history(secondsSince(reach.IDsSince), "ids")
	}
	gauge("compaction_debt_bytes", "Bytes that compaction still has to rewrite.")(float64(storage.CompactionDebt))
	count("flushes_total", "Flushes of the state to disk.")(float64(storage.Flushes))
	count("snapshots_sent_total", "Snapshots sent to other nodes.")(float64(storage.SnapshotsSent))
	gauge("deliveries_paused", "1 while all deliveries of the cluster are paused.")(oneIf(n.replicas.Metadata.Pauses().Paused()))
	if at, err := n.replicas.Cluster.LastBackup(); err == nil {
		gauge("last_backup_timestamp_seconds", "When the last verified and stored backup began; 0: there is none.")(float64(at))
	}
	connected := map[bool]float64{}
	for _, p := range n.cluster.Peers() {
		connected[p.Connected]++
	}
	gauge("meta_lease_held", "1 if this node holds a metadata lease; 0 means it rejects publishes.")(oneIf(n.replicas.Metadata.CheckLease() == nil))
	peers := gauge("peers", "Other nodes of the cluster, by whether this node is connected to them.", "state")
	peers(connected[true], "connected")
	peers(connected[false], "unreachable")
	leader := gauge("group_leader", "1 if this node leads the raft group (0 = metadata, n = partition n).", "group")
	applied := gauge("group_applied_index", "Last applied raft log index, by group (0 = metadata, n = partition n).", "group")
	term := gauge("group_term", "Current raft term, by group (0 = metadata, n = partition n).", "group")
	pending := gauge("group_pending_bytes", "Bytes of raft proposals not yet committed, by group (0 = metadata, n = partition n).", "group")
	lag := gauge("follower_lag_entries", "How many log entries a node is behind the leader of a raft group. Reported by the leader.", "group", "node")
	for _, g := range storage.Groups {
		id := strconv.Itoa(int(g.ID))
		leader(oneIf(g.Leader), id)
		applied(float64(g.Applied), id)
		term(float64(g.Term), id)
		pending(float64(g.PendingBytes), id)
		for follower, behind := range g.Lag {
			lag(float64(behind), id, follower)
		}
	}
}

// collectPlugins sends the metrics of plugins, either of one store or of all.
func collectPlugins(ch chan<- prometheus.Metric, modules *plugins.Host, keys *access.KeyStore, only *relay.Tenant) {
	labels := []string{"store", "plugin", "version"}
	calls := desc("plugin_call_seconds", "Duration of plugin calls.", labels...)
	failed := desc("plugin_errors_total", "Plugin calls that ended in an error.", labels...)
	memory := desc("plugin_memory_bytes", "Memory used by a plugin: its code and its instances.", labels...)
	for _, s := range modules.Stats() {
		if only != nil && only.Ordinal != s.Tenant {
			continue
		}
		values := []string{keys.TenantName(s.Tenant), s.Name, strconv.Itoa(s.Version)}
		buckets, below := map[float64]uint64{}, uint64(0)
		for i, bound := range relay.PluginLatencyBuckets {
			below += s.Buckets[i]
			buckets[bound] = below
		}
		ch <- prometheus.MustNewConstHistogram(calls, s.Calls, s.Seconds, buckets, values...)
		ch <- prometheus.MustNewConstMetric(failed, prometheus.CounterValue, float64(s.Errors), values...)
		ch <- prometheus.MustNewConstMetric(memory, prometheus.GaugeValue, float64(s.Memory), values...)
	}
}
