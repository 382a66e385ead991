package eventtypes

import (
	"strings"

	"github.com/omnisales/edgerelay/relay/catalogue"
)

// isAutomatic reports whether an inbound endpoint would add a type with exactly this definition.
func (h Handler) isAutomatic(t *catalogue.Type) bool {
	if !h.Node.Inbound.MayPublish(h.Tenant, t.Name) {
		return false
	}

	name, _, _ := strings.Cut(t.Name, ".")
	endpoint := h.Node.Inbound.ByName(h.Tenant, name)
	if endpoint == nil { // it was just deleted
		return false
	}

	return endpoint.IsUnedited(t)
}
