// Package web has what the handlers of all resources share: the request with its parameters and body, the format of
// responses, and paging.
package web

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/budget"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Node is the part of a node that every resource may use: the stored data for reading, and the audit log. A resource
// gets the means to change something through its own Service.
type Node struct {
	MaxEventBytes int

	Bodies     *budget.Budget
	Registry   *registry.Registry
	Deleted    DeletedWebhooks
	Types      *catalogue.Types
	Inbound    *inbound.Endpoints
	KeyStore   *access.KeyStore
	Keyring    *access.Keyring
	Partitions query.Cluster
	Audit      AuditRecorder
	Refusals   *share.Refusals      // nil: they are not reported
	Retention  func() time.Duration // may change at any time
	Now        func() time.Time
	Random     io.Reader
	PublicURL  string // address under which people reach the node; "": unknown
	// TrustedProxies has the networks whose X-Forwarded-For header counts.
	TrustedProxies []netip.Prefix
}

// AuditRecorder writes to the audit log. metadata.Changes implements it.
type AuditRecorder interface {
	// RecordAudit stores the audit record that the context has.
	RecordAudit(ctx context.Context) error
}

// Request is a request that package api has admitted. Its methods are those that all resources need.
type Request struct {
	*fasthttp.RequestCtx
	Node         *Node
	Route        Route
	Began        time.Time // when its handling began; unlike Time, that of the API excludes the upload
	RequestID    string    // the X-Request-Id
	Principal    access.Principal
	Tenant       uint32
	TenantNamed  bool          // the request names a tenant
	PathID       string        // the value of {id} in the path
	PathName     string        // the value of {name} in the path
	SeededRandom *rand.ChaCha8 // set if there is an Idempotency-Key

	// The handler sets these fields for the log, the metrics and the trace.
	ErrorCode string                                      // error code of the response
	Cause     error                                       // reason for a 5xx response, which is only logged
	Published int                                         // events that it published, without duplicates
	EndSpan   func(status int, code string, accepted int) // of a publish; nil: it has no span

	sender budget.Sender
	claim  *budget.Claim // nil: the body has needed none yet
	plain  []byte        // the decompressed body

	deleted map[string]*DeletedWebhookJSON // by id; many events of a page name the same webhook
}

// Route is what a handler knows about the route of its request.
type Route struct {
	Path       string   // with {id} and {name}
	MaxBody    int      // in bytes; 0: no body
	MediaTypes []string // accepted types of the body
	Action     string   // name in the audit log, if the request changes something
}

// Header returns the headers of the request.
func (r *Request) Header() *fasthttp.RequestHeader { return &r.Request.Header }

// Owner returns whose shares the request uses.
func (r *Request) Owner() relay.Owner {
	return relay.Owner{Tenant: r.Tenant, Customer: r.Principal.Customer}
}

// SeesSecrets reports whether the request's key may read the secrets of webhooks.
func (r *Request) SeesSecrets() bool { return r.Principal.Role.Allows(relay.RoleManage) }

// ShownError returns an attempt's error as the sender may see it.
func (r *Request) ShownError(err string) string {
	if r.Principal.Customer != "" {
		return relay.ParseAttemptError(err).ForCustomer().String()
	}
	return err
}

// ShownURL returns a webhook's URL as the request's key may see it.
func (r *Request) ShownURL(w *relay.Webhook) string {
	if r.SeesSecrets() {
		return w.URL
	}
	return destination.MaskURL(w.URL)
}

// AllWebhooks yields the tenant's webhooks. It reads them in pages, so that changes don't have to wait.
func (r *Request) AllWebhooks(yield func(*relay.Webhook) bool) {
	for before := uint32(0); ; {
		page := r.Node.Registry.List(r.Tenant, before, 1000)
		for _, w := range page {
			if before = w.Ordinal; !yield(w) {
				return
			}
		}
		if len(page) < 1000 {
			return
		}
	}
}

// Random returns the source of the request's random ids and secrets.
func (r *Request) Random() io.Reader {
	if r.SeededRandom != nil {
		return r.SeededRandom
	}
	return r.Node.Random
}

// RandomBytes returns n bytes of a source that never fails, as crypto/rand.Reader and ChaCha8.
func RandomBytes(from io.Reader, n int) []byte {
	b := make([]byte, n)
	if _, err := io.ReadFull(from, b); err != nil {
		panic(fmt.Errorf("read randomness: %w", err))
	}
	return b
}

// BaseURL returns the address under which people reach the node, or else the one under which the client did.
func (r *Request) BaseURL() string {
	if r.Node.PublicURL != "" {
		return strings.TrimRight(r.Node.PublicURL, "/")
	}
	scheme := "http"
	if r.UsesTLS() || strings.EqualFold(string(r.Header().Peek("X-Forwarded-Proto")), "https") {
		scheme = "https"
	}
	return scheme + "://" + string(r.Host())
}
