package problems

import (
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

type refusedJSON struct {
	Count   int          `json:"count"`
	Reasons []reasonJSON `json:"reasons"`
}

type reasonJSON struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Count   int    `json:"count"`
	Since   any    `json:"since"`
	LastAt  any    `json:"last_at"`
}

func (h Handler) newRefusedJSON() (refusedJSON, error) {
	h.Refused.Collect()
	all, err := h.RefusedOf(h.Tenant, h.Principal.Role.OfCluster())

	s := refusedJSON{Reasons: []reasonJSON{}}
	for _, r := range all {
		s.Count += r.Count
		s.Reasons = append(s.Reasons,
			reasonJSON{r.Reason, attention.DescribeRefused(r), r.Count, web.TimeOfMS(r.Since), web.TimeOfMS(r.Last)})
	}
	return s, err
}

// GetRefused serves GET /api/refused-events.
func (h Handler) GetRefused() error { return h.Result(h.newRefusedJSON()) }

// DismissRefused serves DELETE /api/refused-events.
func (h Handler) DismissRefused() error {
	refused, err := h.newRefusedJSON()
	if err != nil {
		return err
	}

	err = h.Judge.DismissRefused(h.Audited(h.Principal.Tenant.Name), h.Tenant, h.Principal.Role.OfCluster())
	return h.Result(map[string]int{"dismissed": refused.Count}, err)
}
