//go:build !linux

package web

import "net"

type clientWatcher struct {
	conn     net.Conn
	protocol string
}

func (*clientWatcher) left() bool { return false }
