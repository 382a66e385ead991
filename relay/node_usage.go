package relay

// NodeUsage describes how busy a node was in the last few seconds. The API shows it with the same JSON names.
type NodeUsage struct {
	CPU    *Utilization `json:"cpu_cores"`    // nil: unknown
	Memory *Utilization `json:"memory_bytes"` // resident; nil: unknown
	// EventsPerSecond counts the new events of the partitions that the node leads, whichever node got the request.
	EventsPerSecond     float64 `json:"events_per_second"`
	DeliveriesPerSecond float64 `json:"deliveries_per_second"` // successful ones
}

// Utilization is how much of a resource a process uses, and how much its container or machine allows.
type Utilization struct {
	Used  float64 `json:"used"`
	Limit float64 `json:"limit"`
}
