package eventtypes

import (
	"math"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Limits of samples, in bytes. Every node keeps them in memory, and lists of types contain them, so only a few of a
// tenant's samples may be large.
const (
	maxSample       = 1 << 20
	smallSample     = 64 << 10
	maxLargeSamples = 8 << 20
)

// CheckSampleFits returns an error if t has a large sample for which its tenant has no room.
func CheckSampleFits(r *web.Request, t *relay.EventType) error {
	total := len(t.Sample)
	if total <= smallSample {
		return nil
	}

	for _, other := range r.Node.Types.List(r.Tenant, "", math.MaxInt) {
		if other.Name != t.Name && len(other.Sample) > smallSample {
			total += len(other.Sample)
		}
	}

	if total > maxLargeSamples {
		return relay.Invalid("sample", "does not fit, because the samples above 64 KiB may have 8 MiB together; "+
			"shorten it, or the sample of another type")
	}
	return nil
}
