package inbounds

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/url"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// SettingsJSON has the fields of an endpoint that users set. The API never returns the secret, only the mask.
type SettingsJSON struct {
	Name        string                  `json:"name"`
	Provider    string                  `json:"provider"`
	Secret      *string                 `json:"secret"`
	Signature   *webhooks.SignatureJSON `json:"signature"`
	TokenHeader *string                 `json:"token_header"`
	Topic       *string                 `json:"topic"`
	EventID     *string                 `json:"event_id"`
	OrderingKey *string                 `json:"ordering_key"`
	EventTime   *string                 `json:"event_time"`
	Plugin      *PluginJSON             `json:"plugin"`
}

// PluginJSON is the JSON of an endpoint's plugin.
type PluginJSON struct {
	Name    string          `json:"name"`
	Config  json.RawMessage `json:"config"`
	OnError string          `json:"on_error"`
}

// NewSettingsJSON returns the settings of an endpoint. The config of its plugin is masked.
func NewSettingsJSON(in *relay.Inbound) SettingsJSON {
	s := SettingsJSON{
		Name:        in.Name,
		Provider:    in.Provider,
		Signature:   webhooks.NewSignatureJSON(in.Signature),
		TokenHeader: web.OrNull(in.TokenHeader),
		Topic:       web.OrNull(in.Topic),
		EventID:     web.OrNull(in.EventID),
		OrderingKey: web.OrNull(in.OrderingKey),
		EventTime:   web.OrNull(in.EventTime),
	}
	if in.HasSecret() {
		s.Secret = new(secrets.Mask)
	}

	if in.Plugin != nil {
		s.Plugin = &PluginJSON{Name: in.Plugin.Name, OnError: onErrorOf(in.Plugin)}
		if in.Plugin.Config != nil {
			s.Plugin.Config = secrets.MaskedConfig
		}
	}
	return s
}

// RecordOf returns the fields of an endpoint for the audit log. in may be nil.
func RecordOf(in *relay.Inbound) audit.Record {
	if in == nil {
		return audit.Record{}
	}

	shown := audit.ValuesOf(NewSettingsJSON(in))
	if in.PreviousSecret != nil {
		shown[fieldExpiry] = relay.FormatTime(in.PreviousUntil)
	}

	values := maps.Clone(shown)
	if in.HasSecret() {
		values["secret"] = fmt.Sprint(in.Secret) // an unchanged secret keeps its ciphertext
	}
	if in.Plugin != nil && in.Plugin.Config != nil {
		values["plugin.config"] = fmt.Sprint(*in.Plugin.Config)
	}
	return audit.Record{Values: values, Shown: shown}
}

type endpointJSON struct {
	ID  string `json:"id"`
	URL string `json:"url"`
	SettingsJSON
	PreviousUntil *string      `json:"previous_secret_expires_at"`
	LastRequest   *requestJSON `json:"last_request"`
	KeptRequests  int          `json:"kept_requests"`
	CreatedAt     string       `json:"created_at"`
	UpdatedAt     string       `json:"updated_at"`
}

func (h Handler) newJSON(in *relay.Inbound, requests []inbound.Record, kept int) endpointJSON {
	e := endpointJSON{
		ID:           in.ID,
		URL:          h.baseURL() + Path + "/" + in.ID,
		SettingsJSON: NewSettingsJSON(in),
		KeptRequests: kept,
		CreatedAt:    relay.FormatTime(in.CreatedAt),
		UpdatedAt:    relay.FormatTime(in.UpdatedAt),
	}
	if h.Now().Unix() < in.PreviousUntil {
		e.PreviousUntil = web.TimeOrNull(in.PreviousUntil)
	}
	if config, _ := inbound.PluginConfig(in, h.Node.Keyring); config != nil && h.SeesSecrets() {
		e.Plugin.Config = config
	}
	if len(requests) > 0 {
		e.LastRequest = newRequestJSON(requests[0])
	}
	return e
}

// baseURL returns the address under which providers reach the node, as far as it is known.
func (h Handler) baseURL() string {
	if h.URL != "" {
		return strings.TrimRight(h.URL, "/")
	}
	if h.Address == "" {
		return h.BaseURL()
	}

	host, port, _ := net.SplitHostPort(h.Address)
	if net.ParseIP(host).IsUnspecified() {
		host = (&url.URL{Host: string(h.Host())}).Hostname()
	}
	if h.UsesTLS() { // both addresses have the same certificate
		return "https://" + net.JoinHostPort(host, port)
	}
	return "http://" + net.JoinHostPort(host, port)
}

type requestJSON struct {
	At       any            `json:"at"`
	Result   inbound.Result `json:"result"`
	Status   int            `json:"status"`
	Message  *string        `json:"message"`
	Warnings []string       `json:"warnings"`
	Event    *string        `json:"event"`
	EventID  *string        `json:"event_id"`
	Events   int            `json:"events"`
	Bytes    int            `json:"bytes"`
	Address  string         `json:"address"`
}

func newRequestJSON(r inbound.Record) *requestJSON {
	return &requestJSON{
		At:       web.TimeOfMS(r.At / 1000),
		Result:   r.Result,
		Status:   r.Status,
		Message:  web.OrNull(r.Message),
		Warnings: web.OrEmpty(r.Warnings),
		Event:    web.OrNull(r.Event),
		EventID:  web.OrNull(r.EventID),
		Events:   r.Events,
		Bytes:    r.Bytes,
		Address:  r.Address.String(),
	}
}
