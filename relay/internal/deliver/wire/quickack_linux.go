package wire

import "syscall"

// acknowledge makes the kernel acknowledge the response's header immediately. Many receivers write header and body
// separately, and do not send the body before the header is acknowledged (Nagle's algorithm). On a reused connection
// the kernel delays that by 40 ms.
func (c *conn) acknowledge() {
	if c.checker != nil {
		_ = c.checker.raw.Control(quickAck) // if this fails, the response only takes longer
	}
}

func quickAck(fd uintptr) {
	_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 1)
}
