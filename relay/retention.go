package relay

// NodeRetention is how much data a node would keep by its own settings.
type NodeRetention struct {
	AgeMS int64 `json:"age_ms"`
	Bytes int64 `json:"bytes"`
	// Capacity is how many bytes its disk can hold if other nodes keep more. It is at least Bytes.
	Capacity int64 `json:"capacity"`
}
