package metadata

import "github.com/omnisales/edgerelay/relay"

// PrefetchTimeout is for the tests.
const PrefetchTimeout = prefetchTimeout

// SetPlacement makes this node believe that another placement is current.
func (m *Members) SetPlacement(p *relay.Placement) { m.current.Store(p) }

// KnownFormat returns the newest format that all members have reported.
func (g *Group) KnownFormat() int { return g.knownFormat() }

// SetActiveFormat makes this node believe that another format is active.
func (g *Group) SetActiveFormat(format int) { g.usedFormat.Store(int64(format)) }
