package metadata

import "github.com/omnisales/edgerelay/relay"

// PrefetchTimeout is for the tests.
const PrefetchTimeout = prefetchTimeout

// SetPlacement makes this node believe that another placement is current.
func (m *Members) SetPlacement(p *relay.Placement) { m.current.Store(p) }
