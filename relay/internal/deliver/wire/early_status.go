package wire

import "time"

// longBody is the size in bytes above which a body may not fit into the socket buffers if the receiver does not read.
const longBody = 64 << 10

// readStatusEarly reads the status code while the request is still being sent, if sending takes more than a second. A
// receiver may respond without reading all of a long body and leave the connection open. Once the status code is read,
// sending must end within another second.
//
// The caller must call join after sending and before reading. resp.Status is then 0 if no status code was read.
func (e *exchange) readStatusEarly() (join func()) {
	done := make(chan struct{})
	timer := time.AfterFunc(maxRest, func() {
		defer close(done)
		// The caller's next read returns the same error.
		if e.readStatus() == nil {
			e.limitRest()
		}
	})
	return func() {
		if !timer.Stop() {
			<-done
		}
	}
}
