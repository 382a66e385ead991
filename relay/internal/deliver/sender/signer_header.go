package sender

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// appendHeader appends all header lines of a request. During a secret rotation, it signs with both secrets.
func (s *signer) appendHeader(b []byte, m *Message) []byte {
	at := m.Time.Unix()
	b = s.appendHeaders(append(b, s.fixedLines...), m.Method, m.Headers)
	b = numberHeader(b, s.names.timestamp, at)
	secret, next := s.secret, s.next
	if next != nil && at >= s.webhook.RotationEnds {
		secret, next = next, nil
	}
	b = s.appendHexSignatures(b, m, secret, next)
	b = headerLine(b, "webhook-id", m.EventID)
	b = numberHeader(b, "webhook-timestamp", at)
	b = s.appendStandardSignatures(b, m, secret, next)
	b = headerLine(b, s.names.event, m.EventType)
	b = append(append(b, s.names.delivery...), ": "...)
	b = relay.AppendDeliveryID(b, s.webhook.Tenant, m.OrderingKey, m.EventID, s.webhook.Ordinal)
	b = append(b, "\r\n"...)
	b = numberHeader(b, s.names.attempt, int64(m.Attempt))
	if m.BatchSize > 0 {
		b = numberHeader(b, s.names.batchSize, int64(m.BatchSize))
	}
	if m.Test {
		b = headerLine(b, s.names.test, "true")
	}
	if s.added != nil {
		b = s.added.append(b, m, at, s.webhook.RotationEnds)
	}
	return s.appendTrace(b, m)
}

// appendHexSignatures appends the signatures of OmniSales. next may be nil.
func (s *signer) appendHexSignatures(b []byte, m *Message, secret, next *webhook.Secret) []byte {
	if s.webhook.SignatureHeaders == relay.OnlyStandard {
		return b
	}

	b = append(append(b, s.names.signature...), ": "...)
	b = append(secret.AppendHex(b, m.Body), "\r\n"...)
	if next != nil {
		b = append(append(b, s.names.nextSignature...), ": "...)
		b = append(next.AppendHex(b, m.Body), "\r\n"...)
	}
	return b
}

// appendStandardSignatures appends the header webhook-signature, if it has any signature. next may be nil.
func (s *signer) appendStandardSignatures(b []byte, m *Message, secret, next *webhook.Secret) []byte {
	withHMAC := s.webhook.SignatureHeaders != relay.OnlyOmniSales
	if !withHMAC && s.key == nil {
		return b
	}

	at := m.Time.Unix()
	b = append(b, "webhook-signature:"...)
	if withHMAC {
		b = secret.AppendV1(append(b, ' '), m.EventID, at, m.Body)
	}
	if withHMAC && next != nil {
		b = next.AppendV1(append(b, ' '), m.EventID, at, m.Body)
	}
	if s.key != nil {
		b = s.key.AppendV1a(append(b, ' '), m.EventID, at, m.Body)
	}
	return append(b, "\r\n"...)
}

// appendHeaders appends the headers that plugins can replace, and those that plugins have set. A request
// without a body has a Content-Type only if a plugin has set one.
func (s *signer) appendHeaders(b []byte, method string, plugins [][2]string) []byte {
	hasBody := method != relay.MethodGet
	if len(plugins) == 0 && hasBody {
		return append(b, s.headerLines...)
	}

	plugins = s.removeReserved(plugins)
	for _, usual := range s.headers {
		if !hasHeader(plugins, usual[0]) && (hasBody || !render.IsContentType(usual)) {
			b = headerLine(b, usual[0], usual[1])
		}
	}
	return appendLines(b, plugins)
}

// appendTrace appends the headers of the event's trace, unless the webhook or a plugin sets its own.
func (s *signer) appendTrace(b []byte, m *Message) []byte {
	if m.Trace == nil || hasHeader(s.ownHeaders, "traceparent") || hasHeader(m.Headers, "traceparent") {
		return b
	}
	b = append(m.Trace.AppendParent(append(b, "traceparent: "...)), "\r\n"...)
	if m.Trace.State == "" || hasHeader(s.ownHeaders, "tracestate") || hasHeader(m.Headers, "tracestate") {
		return b
	}
	return headerLine(b, "tracestate", m.Trace.State)
}

func hasHeader(headers [][2]string, name string) bool {
	return slices.ContainsFunc(headers, func(header [2]string) bool { return strings.EqualFold(header[0], name) })
}

func headerLine(b []byte, name, value string) []byte {
	b = append(append(b, name...), ": "...)
	return append(append(b, value...), "\r\n"...)
}

func numberHeader(b []byte, name string, n int64) []byte {
	b = append(append(b, name...), ": "...)
	return append(strconv.AppendInt(b, n, 10), "\r\n"...)
}

func appendLines(b []byte, headers [][2]string) []byte {
	for _, header := range headers {
		b = headerLine(b, header[0], header[1])
	}
	return b
}

// headerNames are the names of the headers that start with the prefix from the tenant's settings.
type headerNames struct {
	id, timestamp, signature, nextSignature, event, delivery, attempt, batchSize, test string
}

var defaultNames = newHeaderNames(relay.DefaultHeaderPrefix)

func newHeaderNames(prefix string) *headerNames {
	return &headerNames{
		id:            prefix + "ID",
		timestamp:     prefix + "Timestamp",
		signature:     prefix + "Signature",
		nextSignature: prefix + "Signature-Next",
		event:         prefix + "Event",
		delivery:      prefix + "Delivery",
		attempt:       prefix + "Attempt",
		batchSize:     prefix + "Batch-Size",
		test:          prefix + "Test",
	}
}

// namesOf returns the names for a tenant. Tenants without a prefix of their own share them.
func namesOf(s *relay.Settings) *headerNames {
	if cmp.Or(s.HeaderPrefix, relay.DefaultHeaderPrefix) == relay.DefaultHeaderPrefix {
		return defaultNames
	}
	return newHeaderNames(s.HeaderPrefix)
}
