package api

import (
	"bytes"
	"net"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/registry"
)

// streamHandler serves live streams of events and attempts.
type streamHandler struct{ *request }

// Streams sends events and attempts to clients as they happen. stream.Hub implements it.
type Streams interface {
	// Subscribe admits a stream. serve writes head and then the stream until it ends.
	Subscribe(q relay.StreamRequest) (serve func(conn net.Conn, head []byte), err error)
}

// subscribe hands the connection over to the stream, without the timeouts and buffers of a request.
func (h streamHandler) subscribe() error {
	q, err := h.readRequest()
	if err != nil {
		return err
	}
	if err := h.opt.Health.Ready(); err != nil { // an outdated node would repeat messages
		return &relay.Error{Code: relay.CodeUnavailable, Message: err.Error(), RetryAfter: 1}
	}
	var serve func(net.Conn, []byte)
	if !h.IsHead() {
		if serve, err = h.opt.Streams.Subscribe(q); err != nil {
			if e, ok := relay.AsError(err); ok && e.Field != "" && len(h.Request.Header.Peek(e.Field)) == 0 {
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
	h.Hijack(func(c net.Conn) { serve(rawConn(c), head) })
	return nil
}

// rawConn returns the connection without the wrappers for HTTP requests.
func rawConn(c net.Conn) net.Conn {
	if hijacked, ok := c.(interface{ UnsafeConn() net.Conn }); ok {
		c = hijacked.UnsafeConn()
	}
	if d, ok := c.(*drainConn); ok {
		c = d.Conn
	}
	return c
}

// maxSilence is how long a stream continues on a node that is not ready. A node that has lost its connection to the
// cluster doesn't get the events of other nodes, and doesn't know whether a key was revoked. Elections are shorter.
const maxSilence = 20 * time.Second

func (h streamHandler) readRequest() (q relay.StreamRequest, err error) {
	args := h.QueryArgs()
	auth, opt, lastReady := h.access(), h.opt, h.opt.Now() // copied because the request ends before the stream
	q = relay.StreamRequest{Store: h.tenant, After: string(h.Request.Header.Peek("Last-Event-ID")), Allowed: func() bool {
		now := opt.Now()
		if opt.Health.Ready() == nil {
			lastReady = now
		} else if now.Sub(lastReady) > maxSilence {
			return false
		}
		auth.Now = now.Unix()
		p, err := opt.Authenticator.Authenticate(auth)
		return err == nil && p.Role.Allows(read) && p.Tenant.Ordinal == q.Store
	}}
	if q.After == "" { // the header is newer, because a client that reconnects keeps the URL
		q.After = string(args.Peek("last_event_id"))
	}
	switch kind := string(args.Peek("kind")); kind {
	case "":
	case relay.StreamEvent.String():
		q.Kind = relay.StreamEvent
	case relay.StreamAttempt.String():
		q.Kind = relay.StreamAttempt
	default:
		return q, relay.Invalid("kind", "must be event or attempt")
	}
	if pattern := string(args.Peek("event")); pattern != "" {
		covers := func(name string) bool { return catalogue.PatternMatches(pattern, name) }
		if !h.eventTypes().covered(pattern) {
			return q, h.eventTypes().unknownPattern("event", pattern)
		}
		q.Type = covers
	}
	q.Webhook, err = h.webhookArg()
	return q, err
}

// StreamEncoder encodes the messages of streams in the JSON format of this API. It implements stream.Encoder.
type StreamEncoder struct {
	Registry *registry.Registry
	KeyStore *access.KeyStore
	Keyring  *access.Keyring
	// DeletedWebhook returns the id of a deleted webhook.
	DeletedWebhook func(ordinal uint32) (id string, err error)
	PublicURL      string // see Options
}

// Event appends the JSON of an accepted event.
func (se StreamEncoder) Event(dst []byte, e *relay.Event) ([]byte, error) {
	s := newEventHeadJSON(e, len(e.Targets))
	s.ErasedAt = nil // a stream tells what happened when the event was accepted
	return appendJSON(dst, &s)
}

// Attempt appends the JSON of an attempt, as in the webhook's log.
func (se StreamEncoder) Attempt(dst []byte, r state.Reader, a *relay.Attempt, e *relay.Event) ([]byte, error) {
	w := se.Registry.Webhook(a.Webhook)
	if w == nil {
		id, err := se.DeletedWebhook(a.Webhook)
		if err != nil {
			return dst, err
		}
		w = &relay.Webhook{Ordinal: a.Webhook, ID: id}
		if e != nil {
			w.Store = e.Store
		}
	}
	v, err := loadDetails(r, a)
	if err != nil {
		return dst, err
	}
	if w.URL != "" {
		maskStored(se.Keyring, w, v)
	}
	s := newAttemptJSON(se.KeyStore.SettingsOf(w.Store), w, a, v)
	// If plugins changed the body, it is omitted: running the plugins again for every stream would be too expensive.
	switch revision, chained := chainOf(se.Registry, a, v, e); {
	case a.Test:
	case chained:
		s.Request.omitPluginParts(v, se.Registry.Chain(a.Webhook, revision))
	case e != nil && e.Data != nil:
		s.setRequestBody(render.Body(w, e.AppendBody(nil), se.PublicURL))
	}
	return appendJSON(dst, s)
}
