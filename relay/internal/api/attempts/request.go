package attempts

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/signature"
)

// pastRequest rebuilds the request of an attempt with the settings of that time. It leaves out the parts whose settings
// are not known. v may be nil. A deleted webhook has no URL.
func pastRequest(settings *relay.Settings, w *relay.Webhook, a *relay.Attempt, v *relay.AttemptDetails) *Exchange {
	past, known := w.AtAttempt(a)
	x := RequestOf(settings, past, a)
	x.webhook = past
	x.hash = a.Proof.RequestHash
	x.setRecorded(past, a, v)

	switch {
	case w.URL == "":
		x.omitSettings("the webhook was deleted")
	case !known:
		x.omitSettings("the webhook's settings of that time are not stored")
	case a.StartedAt < settings.HeadersChangedAt:
		x.omitTenantHeaders(settings)
	}
	return x
}

// omitSettings removes everything that follows from the webhook's settings.
func (e *Exchange) omitSettings(why string) {
	recorded := e.Body != nil && e.batch == nil // of a test
	if !recorded {
		e.Body = nil
		e.BodyEncoding = ""
		e.BodyBase64 = nil
		e.BodyMissing = why
	}

	e.Method = ""
	e.URL = ""
	e.URLMissing = why
	clear(e.Headers)
	e.HeadersMissing = why
}

// omitTenantHeaders removes the headers that follow from the tenant's settings.
func (e *Exchange) omitTenantHeaders(settings *relay.Settings) {
	if !destination.KindOf(e.webhook.URL).Signed {
		return
	}

	prefix := cmp.Or(settings.HeaderPrefix, relay.DefaultHeaderPrefix)
	names := []string{"User-Agent"}
	for _, name := range []string{"ID", "Timestamp", "Signature", "Event", "Delivery", "Attempt", "Batch-Size", "Test"} {
		names = append(names, prefix+name)
	}
	if e.webhook.Signature == nil {
		names = append(names, signatureHeaders(settings.SignatureOf(e.webhook))...)
	}

	for _, name := range names {
		delete(e.Headers, name)
	}
	e.HeadersMissing = "the settings user_agent, header_prefix or signature have changed since this attempt"
}

// omitTime removes the parts of a request that have the time at which it was sent.
func (e *Exchange) omitTime(settings *relay.Settings) {
	const why = "the batch was sent later than its plugins ran, and that time is not stored"

	delete(e.Headers, cmp.Or(settings.HeaderPrefix, relay.DefaultHeaderPrefix)+"Timestamp")
	delete(e.Headers, "webhook-timestamp")
	e.HeadersMissing = cmp.Or(e.HeadersMissing, why)
	if strings.Contains(e.batch.Path, "{time}") || strings.Contains(e.batch.Path, "{date}") {
		e.URL = ""
		e.URLMissing = why
	}
}

// signatureHeaders returns the names of an additional signature's headers. described may be nil.
func signatureHeaders(described *relay.Signature) []string {
	if described == nil {
		return nil
	}
	form, err := signature.Parse(described)
	if err != nil {
		return nil
	}
	return form.Headers()
}

// RequestOf builds the request of an attempt from a webhook, without the body and what plugins set. Secrets are masked.
func RequestOf(settings *relay.Settings, w *relay.Webhook, a *relay.Attempt) *Exchange {
	kind := destination.KindOf(w.URL)
	if !kind.Signed {
		to, _, _ := strings.Cut(destination.AfterScheme(w.URL), "?") // the query is masked
		headers := map[string]string{"Content-Type": render.ContentType(render.Text), "To": to}
		if m, err := destination.ParseMailto(to); err == nil {
			headers["To"] = strings.Join(m.To, ", ")
		}
		return &Exchange{URL: destination.MaskURL(w.URL), Headers: headers}
	}
	stamp, prefix := strconv.FormatInt(a.StartedAt/1000, 10), cmp.Or(settings.HeaderPrefix, relay.DefaultHeaderPrefix)
	x := &Exchange{URL: destination.MaskURL(w.URL), Headers: map[string]string{
		"User-Agent":         cmp.Or(settings.UserAgent, relay.DefaultUserAgent),
		prefix + "ID":        w.ID,
		prefix + "Timestamp": stamp,
		prefix + "Signature": secrets.Mask,
		"webhook-id":         a.EventID,
		"webhook-timestamp":  stamp,
		"webhook-signature":  secrets.Mask,
		prefix + "Event":     a.EventType,
		prefix + "Delivery":  relay.DeliveryID(w.Tenant, a.OrderingKey, a.EventID, w.Ordinal),
		prefix + "Attempt":   strconv.Itoa(a.Attempt),
	}}
	x.SetMethodAndType(w, cmp.Or(w.Method, "POST"), "")
	if !kind.Requests && a.OrderingKey != "" {
		x.Headers[destination.OrderingKeyHeader] = a.OrderingKey
	}
	switch {
	case w.SignatureHeaders == relay.OnlyStandard:
		delete(x.Headers, prefix+"Signature")
	case w.SignatureHeaders == relay.OnlyOmniSales && w.PublicKey == "":
		delete(x.Headers, "webhook-signature")
	}
	if b := a.Batch; b != nil {
		x.batch = cmp.Or(render.BatchOf(w), &relay.DefaultBatch)
		x.batchPath = render.BatchPath(x.batch, b.ID, time.UnixMilli(a.StartedAt))
		x.SetURL(x.URL)
		x.Headers["webhook-id"] = b.ID
		x.Headers[prefix+"Event"] = relay.BatchEventType
		x.Headers[prefix+"Delivery"] = relay.DeliveryID(w.Tenant, "", b.ID, w.Ordinal)
		if x.Headers[prefix+"Batch-Size"] = strconv.Itoa(b.Size); b.Shared() {
			delete(x.Headers, prefix+"Attempt") // it was the highest of all events
		}
	}
	for _, name := range signatureHeaders(settings.SignatureOf(w)) {
		x.Headers[name] = secrets.Mask
	}
	if kind.Requests { // a broker gets the login with the connection
		for _, name := range w.Auth.Headers() {
			x.Headers[name] = secrets.Mask
		}
	}
	for name := range w.Headers {
		x.Headers[name] = secrets.Mask
	}
	if a.Test {
		x.Headers[prefix+"Test"] = "true"
	}
	return x
}

// setRecorded sets the parts of a request that the attempt's details have. v may be nil.
func (e *Exchange) setRecorded(w *relay.Webhook, a *relay.Attempt, v *relay.AttemptDetails) {
	if v == nil {
		return
	}
	e.SetMethodAndType(w, cmp.Or(v.Method, "POST"), v.ContentType)
	if a.Test {
		e.SetURL(destination.MaskURL(relay.JoinPath(w.URL, v.TestPath)))
		e.SetRequestBody(v.TestBody)
	}
}

// SetURL sets the URL of the request. In a batch, it appends the batch's path.
func (e *Exchange) SetURL(address string) { e.URL = relay.JoinPath(address, e.batchPath) }

// SetMethodAndType sets the method, and the Content-Type if that is not "", as far as the kind of destination has them.
func (e *Exchange) SetMethodAndType(w *relay.Webhook, method, contentType string) {
	kind := destination.KindOf(w.URL)
	if kind.Requests || kind.IsTombstone(method) {
		e.Method = method
	}

	switch {
	case !kind.Signed:
	case method == relay.MethodGet && contentType == "":
		delete(e.Headers, "Content-Type")
	default:
		e.Headers["Content-Type"] = cmp.Or(contentType, render.ContentTypeOf(w))
	}
}

// SetRequestBody sets the body of the request. In a batch, it becomes the only item.
func (e *Exchange) SetRequestBody(b []byte) {
	if e.batch != nil {
		b = render.Batch(e.batch, b)
	}
	if e.setBody(b); !utf8.Valid(b) {
		e.BodyBase64 = b
	}
}

// mismatch returns why a rebuilt request may differ from the one that was sent, or "" if it is the same.
func (e *Exchange) mismatch(rebuilt *render.Request) string {
	switch e.hash {
	case 0:
		return noHash
	case rebuilt.Hash():
		return ""
	}
	return "the request comes out differently now, for example because a setting that it used has changed"
}

const noHash = "the request cannot be verified: an older release sent it, or the details of the attempt were deleted"

// OmitPluginParts removes the parts of a request that plugins may have changed, unless the attempt's details have them.
// They are known only after the chain has run again. The URL remains that of the webhook. e and v may be nil.
func (e *Exchange) OmitPluginParts(v *relay.AttemptDetails, chain []relay.ResolvedPlugin) {
	mayChange := func(p relay.ResolvedPlugin) bool { return p.Plugin == nil || p.Plugin.LaterImports }
	if e == nil || len(chain) > 0 && !slices.ContainsFunc(chain, mayChange) {
		return
	}

	e.URLIncomplete = e.URL != ""
	if v == nil {
		e.Method = ""
		delete(e.Headers, "Content-Type")
	}
}

// showPluginParts adds the path and the headers that the webhook's chain of a revision has set.
//
// The values of the headers are masked, because plugins can read the webhook's own headers and may copy them. Customers
// don't see the names, which tell what the plugins do. The path is masked for keys that can't read plugin configs.
func showPluginParts(r *web.Request, x *Exchange, w *relay.Webhook, revision uint32, path string, headers [][2]string) {
	x.URLIncomplete = false
	x.SetURL(relay.JoinPath(destination.EncodeURL(r.ShownURL(x.webhook)), path))
	if path != "" && (!r.SeesSecrets() || r.Principal.Customer != "") {
		masker := secrets.NewMasker(r.Node.Keyring, w)
		for _, p := range r.Node.Registry.Chain(w.Ordinal, revision) {
			masker = masker.With(destination.ConfigValues(p.Use.Config)...)
		}
		x.SetURL(destination.MaskURL(relay.JoinPath(x.webhook.URL, masker.Path(path))))
	}

	for _, h := range headers {
		if r.Principal.Customer == "" && !render.IsContentType(h) {
			x.SetHeader(h[0], secrets.Mask)
		}
	}
}

// SetHeader replaces the header of that name, in any case.
func (e *Exchange) SetHeader(name, value string) {
	maps.DeleteFunc(e.Headers, func(other, _ string) bool { return strings.EqualFold(other, name) })
	e.Headers[name] = value
}
