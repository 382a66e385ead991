package web

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// clientCheckInterval is how often the connection of a waiting client is checked.
const clientCheckInterval = 100 * time.Millisecond

// ClientContext returns a context that ends when the client disconnects, so that a request without a client does not
// hold up others in a queue. The caller must call stop before it responds.
func (r *Request) ClientContext() (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	client, done := clientWatcher{conn: RawConn(r.Conn()), protocol: string(r.Request.Header.Protocol())}, make(chan struct{})
	go func() {
		defer close(done)
		tick := time.NewTicker(clientCheckInterval)
		defer tick.Stop()
		for !client.left() {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
		}
		cancel()
	}()
	return ctx, func() {
		cancel()
		<-done
	}
}

// WhileConnected calls do with a context that ends when the client disconnects.
func (r *Request) WhileConnected(do func(ctx context.Context) error) error {
	ctx, stop := r.ClientContext()
	defer stop()
	err := do(ctx)
	if err != nil && ctx.Err() != nil {
		return ErrClientGone
	}
	return err
}

// ErrClientGone ends a request whose client has disconnected. It is not logged as an error, and nobody receives it.
var ErrClientGone = relay.Overloaded(1, "the client closed the connection before the plugin could run")
