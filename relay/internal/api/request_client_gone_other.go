//go:build !linux

package api

import "net"

type clientWatcher struct {
	conn     net.Conn
	protocol string
}

func (*clientWatcher) left() bool { return false }
