package child

import (
	"bytes"
	"net"
	"time"
)

// maxDelayedReads limits the data on its way in one direction of a connection. Beyond it, the sender has to wait.
const maxDelayedReads = 256

// serveDelayed connects each client of l to target, with a delay in each direction. It returns when l is closed.
func serveDelayed(l net.Listener, target string, delay time.Duration) {
	for {
		caller, err := l.Accept()
		if err != nil {
			return
		}

		node, err := net.Dial("tcp", target)
		if err != nil {
			caller.Close()
			continue
		}

		go copyDelayed(node, caller, delay)
		go copyDelayed(caller, node, delay)
	}
}

// copyDelayed copies until src ends, and then closes dst. It keeps reading while data waits, so delays don't add up.
func copyDelayed(dst, src net.Conn, delay time.Duration) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	waiting := make(chan chunk, maxDelayedReads)
	defer close(waiting)

	go func() {
		defer dst.Close()
		for c := range waiting {
			time.Sleep(time.Until(c.due))
			if _, err := dst.Write(c.data); err != nil {
				src.Close()
			}
		}
	}()

	buffer := make([]byte, 64<<10)
	for {
		n, err := src.Read(buffer)
		if err != nil {
			return
		}
		waiting <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
	}
}
