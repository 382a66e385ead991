// Package live admits live streams of events and attempts, and encodes their messages. Package stream sends them.
package live

import (
	"bytes"
	"net"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/stream"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Service has what the handlers need besides the request.
type Service struct {
	Streams       Streams
	Health        Health
	Authenticator *access.Authenticator
}

// Health reports the state of the node. reconcile.Status implements it.
type Health interface {
	// Ready returns the reason why the node cannot handle requests, or nil.
	Ready() error
}

// Handler serves live streams of events and attempts.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// Streams sends events and attempts to clients as they happen. stream.Hub implements it.
type Streams interface {
	// Subscribe admits a stream. serve writes head and then the stream until it ends.
	Subscribe(q stream.Request) (serve func(conn net.Conn, head []byte), err error)
}

// Subscribe hands the connection over to the stream, without the timeouts and buffers of a request.
func (h Handler) Subscribe() error {
	q, err := h.readRequest()
	if err != nil {
		return err
	}
	if err := h.Health.Ready(); err != nil { // an outdated node would repeat messages
		return relay.TryAgain(1, err.Error())
	}
	var serve func(net.Conn, []byte)
	if !h.IsHead() {
		if serve, err = h.Streams.Subscribe(q); err != nil {
			if e, ok := relay.AsError(err); ok && e.Field != "" && len(h.Header().Peek(e.Field)) == 0 {
				err = relay.InvalidBecause("last_event_id", strings.Replace(e.Message, e.Field, "last_event_id", 1)) // the id came from the query parameter
			}
			return err
		}
	}
	header := &h.Response.Header
	header.SetContentType("text/event-stream")
	header.Set("Cache-Control", "no-store")
	header.Set("X-Accel-Buffering", "no")
	header.SetConnectionClose() // the end of the connection ends the body
	if serve == nil {
		return nil
	}
	head := bytes.Clone(header.Header())
	h.HijackSetNoResponse(true)
	h.Hijack(func(c net.Conn) { serve(web.RawConn(c), head) })
	return nil
}

// maxSilence is how long a stream continues on a node that is not ready. A node that has lost its connection to the
// cluster doesn't get the events of other nodes, and doesn't know whether a key was revoked. Elections are shorter.
const maxSilence = 20 * time.Second

func (h Handler) readRequest() (q stream.Request, err error) {
	args := h.QueryArgs()

	// These values are copied, because the request ends before the stream.
	auth := h.Access()
	service := h.Service
	clock := h.Node.Now

	lastReady := clock()
	q = stream.Request{Tenant: h.Tenant, After: string(h.Header().Peek("Last-Event-ID")), Allowed: func() bool {
		now := clock()
		if service.Health.Ready() == nil {
			lastReady = now
		} else if now.Sub(lastReady) > maxSilence {
			return false
		}
		auth.Now = now.Unix()
		p, err := service.Authenticator.Authenticate(auth)
		return err == nil && p.Role.Allows(relay.RoleRead) && p.Tenant.Ordinal == q.Tenant
	}}
	if q.After == "" { // the header is newer, because a client that reconnects keeps the URL
		q.After = string(args.Peek("last_event_id"))
	}
	switch kind := string(args.Peek("kind")); kind {
	case "":
	case stream.KindEvent.String():
		q.Kind = stream.KindEvent
	case stream.KindAttempt.String():
		q.Kind = stream.KindAttempt
	default:
		return q, relay.Invalid("kind", "must be event or attempt")
	}
	if pattern := string(args.Peek("event")); pattern != "" {
		covers := func(name string) bool { return catalogue.PatternMatches(pattern, name) }
		if types := eventtypes.Of(h.Request); !types.Covered(pattern) && !types.Expected(pattern) {
			return q, types.UnknownPattern("event", pattern)
		}
		q.Type = covers
	}
	q.Webhook, err = h.WebhookArg()
	return q, err
}
