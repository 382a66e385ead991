package web

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// A handler compares If-Match with the tag of the object that it has read. The metadata group then refuses the command
// unless the object still has the version that was read. So only one of several requests with a tag succeeds.

// CodePrecondition is the error code of a request whose If-Match is not satisfied.
const CodePrecondition = "precondition_failed"

var errPrecondition = &relay.Error{
	Code:  CodePrecondition,
	Field: "If-Match",
	Message: "the resource was changed or deleted since it was read, so If-Match is not its current ETag; " +
		"read it again, then repeat your change",
}

// ETag identifies a version of an object, and includes the quotes. An object that doesn't exist has the tag "".
type ETag string

func newETag(parts ...any) ETag {
	h := sha256.New()
	_ = json.NewEncoder(h).Encode(parts) // all parts are stored as JSON
	return ETag(fmt.Sprintf(`"%x"`, h.Sum(nil)[:12]))
}

// WebhookTag returns the tag of a webhook. The hash includes the encrypted signing secret, which no client knows, so
// the tag can't confirm a guess of a masked value.
func WebhookTag(w *relay.Webhook) ETag {
	if w.LoginID() == "" {
		return newETag(w.ID, w.Secret, w.Version)
	}

	// Deliveries refresh the tokens of a login, which raises the version without changing a setting.
	settings := *w
	settings.Version = 0
	settings.Auth = new(*w.Auth)
	settings.Auth.Login = nil
	return newETag(settings)
}

// SettingsTag returns the tag of a tenant and its settings.
func SettingsTag(tenant uint32, s *relay.Settings) ETag {
	return newETag("settings", tenant, s.Version)
}

// InboundTag returns the tag of an inbound endpoint.
func InboundTag(in *relay.Inbound) ETag { return newETag(in.ID, in.Version) }

// TypeTag returns the tag of an event type.
func TypeTag(t *catalogue.Type) ETag { return newETag(t.Name, t.Version) }

// PluginTag returns the tag of a plugin's version, which may be nil.
func PluginTag(p *relay.Plugin) ETag {
	if p == nil {
		return ""
	}
	return newETag(p.Name, p.Version, p.SHA256)
}

// SetETag sets the tag of the object in a successful response.
func (r *Request) SetETag(tag ETag) { r.Response.Header.Set("ETag", string(tag)) }

// CheckIfMatch returns an error if the request has an If-Match that the current tag doesn't satisfy.
func (r *Request) CheckIfMatch(current ETag) error {
	listed := r.ifMatch()
	matches := slices.Contains(listed, "*") || slices.Contains(listed, current)
	if listed == nil || current != "" && matches {
		return nil
	}
	return errPrecondition
}

// IsConditional reports whether the request is only for certain versions of its object.
func (r *Request) IsConditional() bool {
	listed := r.ifMatch()
	return listed != nil && !slices.Contains(listed, "*")
}

// AtVersion binds a conditional deletion or upload to the version that has passed CheckIfMatch.
func (r *Request) AtVersion(ctx context.Context, version uint64) context.Context {
	if !r.IsConditional() {
		return ctx
	}
	return metastate.WithIfVersion(ctx, version)
}

// ShouldRepeat reports whether to apply a change again, because another has overtaken it. The changes of the metadata
// leader's own node always win, so a change may have to wait for a whole burst.
func ShouldRepeat(err error, tries int) bool { return metastate.IsOutdated(err) && tries < 200 }

// asPrecondition replaces the error of a conditional request that another change has overtaken.
func (r *Request) asPrecondition(err error) error {
	if metastate.IsOutdated(err) && r.IsConditional() {
		return errPrecondition
	}
	return err
}

// ifMatch returns the members of all If-Match headers, or nil if there is no such header.
//
// Proxies that compress a response mark its tag: nginx with the prefix W/, Apache and Caddy with a suffix such as
// -gzip. The version is the same, so these marks are ignored, although RFC 9110 asks for a strong comparison.
func (r *Request) ifMatch() (listed []ETag) {
	for _, header := range r.Header().PeekAll("If-Match") {
		if strings.TrimSpace(string(header)) == "*" {
			listed = append(listed, "*")
			continue
		}

		for member := range strings.SplitSeq(string(header), ",") {
			strong := strings.TrimPrefix(strings.TrimSpace(member), "W/")
			hash, _, _ := strings.Cut(strings.Trim(strong, `"`), "-")
			listed = append(listed, ETag(`"`+hash+`"`))
		}
	}
	return listed
}
