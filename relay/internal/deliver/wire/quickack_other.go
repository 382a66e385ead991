//go:build !linux

package wire

// acknowledge does nothing, because only Linux has this option.
func (c *conn) acknowledge() {}
