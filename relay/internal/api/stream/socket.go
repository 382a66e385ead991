package stream

import "net"

// sendBuffer limits the data that the kernel buffers for a slow client. Without a limit it grows to megabytes per
// stream.
const sendBuffer = 128 << 10

func boundBuffer(conn net.Conn) {
	if c, ok := withoutTLS(conn).(*net.TCPConn); ok {
		_ = c.SetWriteBuffer(sendBuffer) // the stream works with any buffer size
	}
}

// reset closes the connection of a client that accepts no data. The kernel discards its buffered data immediately, and
// the client sees the end at its next read. After an orderly close it would not: nothing passes a full window, and the
// kernel gives up before the window opens.
func reset(conn net.Conn) {
	if c, ok := withoutTLS(conn).(*net.TCPConn); ok {
		_ = c.SetLinger(0) // if this fails, the connection ends later
		_ = c.Close()
	}
}

// withoutTLS returns the connection below TLS.
func withoutTLS(conn net.Conn) net.Conn {
	if c, ok := conn.(interface{ NetConn() net.Conn }); ok {
		return c.NetConn()
	}
	return conn
}
