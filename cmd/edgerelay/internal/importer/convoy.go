package importer

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

// convoyAnswer is the envelope of every answer.
type convoyAnswer[T any] struct {
	Data T `json:"data"`
}

type convoyPage[T any] convoyAnswer[struct {
	Content    []T `json:"content"`
	Pagination struct {
		HasNext bool   `json:"has_next_page"`
		Next    string `json:"next_page_cursor"`
	} `json:"pagination"`
}]

func (p convoyPage[T]) rows() ([]T, string) {
	if !p.Data.Pagination.HasNext {
		return p.Data.Content, ""
	}
	return p.Data.Content, p.Data.Pagination.Next
}

type convoyEndpoint struct {
	UID               string  `json:"uid"`
	Name              string  `json:"name"`
	Title             string  `json:"title"` // the older name of name
	URL               string  `json:"url"`
	TargetURL         string  `json:"target_url"` // the older name of url
	OwnerID           string  `json:"owner_id"`
	Description       string  `json:"description"`
	Status            string  `json:"status"` // active inactive pending paused
	HTTPTimeout       seconds `json:"http_timeout"`
	RateLimit         float64 `json:"rate_limit"`
	RateLimitDuration seconds `json:"rate_limit_duration"`
	ContentType       string  `json:"content_type"`
	SupportEmail      string  `json:"support_email"`
	SlackURL          string  `json:"slack_webhook_url"`

	AdvancedSignatures bool                  `json:"advanced_signatures"`
	Secrets            []convoySecret        `json:"secrets"`
	Authentication     *convoyAuthentication `json:"authentication"`
	ClientCertificate  *struct{}             `json:"mtls_client_cert"`
}

type convoySecret struct {
	Value     string     `json:"value"`
	ExpiresAt *time.Time `json:"expires_at"`
	DeletedAt *time.Time `json:"deleted_at"`
}

type convoyAuthentication struct {
	Type   string `json:"type"` // api_key basic_auth oauth2
	APIKey struct {
		Name  string `json:"header_name"`
		Value string `json:"header_value"`
	} `json:"api_key"`
	Basic struct {
		Username string `json:"username"`
		Password string `json:"password"`
	} `json:"basic_auth"`
	OAuth2 struct {
		URL      string `json:"url"`
		ClientID string `json:"client_id"`
		Secret   string `json:"client_secret"` // "" if the client signs its token requests
		Scope    string `json:"scope"`
		Audience string `json:"audience"`
	} `json:"oauth2"`
}

type convoySubscription struct {
	UID      string `json:"uid"`
	Type     string `json:"type"` // api, or cli for a developer's machine
	Function string `json:"function"`
	Endpoint struct {
		UID string `json:"uid"`
	} `json:"endpoint_metadata"`
	Filter struct {
		EventTypes []string     `json:"event_types"`
		Filter     convoyFilter `json:"filter"`
	} `json:"filter_config"`
	filters []convoyFilter // by event type, which newer versions have
}

type convoyFilter struct {
	EventType string         `json:"event_type,omitempty"`
	Body      map[string]any `json:"body,omitempty"`
	Headers   map[string]any `json:"headers,omitempty"`
	Query     map[string]any `json:"query,omitempty"`
	Path      map[string]any `json:"path,omitempty"`
}

func (f *convoyFilter) empty() bool { return len(f.Body)+len(f.Headers)+len(f.Query)+len(f.Path) == 0 }

type convoyType struct {
	Name         string          `json:"name"`
	Description  string          `json:"description"`
	DeprecatedAt *time.Time      `json:"deprecated_at"`
	Schema       json.RawMessage `json:"json_schema"`
}

// ReadConvoy reads the event types, endpoints and subscriptions of a Convoy project.
func ReadConvoy(ctx context.Context, s *Source, id string) (*Account, error) {
	s.URL = withoutSuffix(s.URL, "/api/v1", "/api")
	path := "/api/v1/projects/" + url.PathEscape(id)
	types, err := s.convoyTypes(ctx, path+"/event-types")
	if err != nil {
		return nil, err
	}
	endpoints, err := readPages[convoyEndpoint, convoyPage[convoyEndpoint]](ctx, s, path+"/endpoints", url.Values{"perPage": {"100"}}, "next_page_cursor")
	if err != nil {
		return nil, err
	}
	subscriptions, err := readPages[convoySubscription, convoyPage[convoySubscription]](ctx, s, path+"/subscriptions", url.Values{"perPage": {"100"}}, "next_page_cursor")
	if err != nil {
		return nil, err
	}
	subscriptions, err = collect(ctx, subscriptions, func(ctx context.Context, b convoySubscription) ([]convoySubscription, error) {
		var filters convoyAnswer[[]convoyFilter]
		err := s.get(ctx, path+"/subscriptions/"+url.PathEscape(b.UID)+"/filters", nil, &filters)
		if hasStatus(err, http.StatusNotFound, http.StatusMethodNotAllowed) {
			err = nil // an older version
		}
		b.filters = filters.Data
		s.webhooks.Add(1)
		return []convoySubscription{b}, err
	})
	if err != nil {
		return nil, err
	}
	ofEndpoint := map[string][]convoySubscription{}
	for _, b := range subscriptions {
		if b.Type != "cli" {
			ofEndpoint[b.Endpoint.UID] = append(ofEndpoint[b.Endpoint.UID], b)
		}
	}
	var project convoyAnswer[struct {
		Config struct {
			Signature convoySignature `json:"signature"`
		} `json:"config"`
	}]
	err = s.get(ctx, path, nil, &project)
	if err != nil && !hasStatus(err, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed) {
		return nil, err // otherwise the key can't read the project, which probably signs as most do
	}
	a := &Account{System: "convoy", Types: types}
	for _, e := range endpoints {
		w := e.webhook(ofEndpoint[e.UID])
		w.sign(project.Data.Config.Signature.form(e.AdvancedSignatures), e.secret())
		a.Webhooks = append(a.Webhooks, w)
	}
	return a, nil
}

// convoyTypes reads the event types. Some versions put the list into an object.
func (s *Source) convoyTypes(ctx context.Context, path string) (types []Type, err error) {
	var answer convoyAnswer[json.RawMessage]
	if err := s.get(ctx, path, nil, &answer); err != nil {
		return nil, err
	}
	var list []convoyType
	if json.Unmarshal(answer.Data, &list) != nil {
		var in struct {
			Types []convoyType `json:"event_types"`
		}
		if err := json.Unmarshal(answer.Data, &in); err != nil {
			return nil, err
		}
		list = in.Types
	}
	for _, t := range list {
		if t.DeprecatedAt == nil && t.Name != "*" { // a project has the type * for all others
			types = append(types, Type{Name: t.Name, Description: t.Description, Schema: plainSchema(t.Schema)})
		}
	}
	return types, nil
}

// plainSchema returns a schema that may be in base64, or nil if there is none.
func plainSchema(raw json.RawMessage) json.RawMessage {
	var encoded string
	if json.Unmarshal(raw, &encoded) == nil {
		raw, _ = base64.StdEncoding.DecodeString(encoded)
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(raw, &members) != nil || len(members) == 0 {
		return nil
	}
	return raw
}

func (e *convoyEndpoint) webhook(subscriptions []convoySubscription) *Webhook {
	w := &Webhook{ID: e.UID, Customer: e.OwnerID, Name: cmp.Or(e.Name, e.Title), Fields: client.WebhookFields{
		URL: cmp.Or(e.URL, e.TargetURL), Description: &e.Description, TimeoutSeconds: min(int(e.HTTPTimeout), 120)}}
	if e.OwnerID == "" {
		w.Customer = e.UID
		w.leaveOut("publish events for this webhook with Convoy's uid as the customer", "there is no owner_id")
	}
	switch e.Status {
	case "inactive":
		w.Fields.IsActive = new(false)
	case "paused":
		w.Fields.Paused = new(true)
	}
	if e.RateLimit > 0 {
		w.Fields.RateLimit = &client.RateLimit{PerSecond: e.RateLimit / max(1, float64(e.RateLimitDuration))}
	}
	e.authenticate(w)
	e.subscribe(w, subscriptions)
	if e.ClientCertificate != nil {
		w.leaveOut("run edgerelay webhooks update WEBHOOK --client-cert FILE --client-key FILE", "client certificate")
	}
	if e.ContentType != "" && e.ContentType != "application/json" {
		w.leaveOut("edgerelay sends JSON: change the receiver", "content type %s", e.ContentType)
	}
	if e.SupportEmail != "" || e.SlackURL != "" {
		w.leaveOut("create a webhook for the event types webhook.* and delivery.*", "notifications by email or Slack")
	}
	return w
}

func (e *convoyEndpoint) authenticate(w *Webhook) {
	a := e.Authentication
	if a == nil {
		return
	}
	switch a.Type {
	case "api_key":
		w.Fields.Headers = map[string]string{a.APIKey.Name: a.APIKey.Value}
	case "basic_auth":
		w.Fields.Auth = &client.Auth{Type: "basic", Username: a.Basic.Username, Password: a.Basic.Password}
	case "oauth2":
		if a.OAuth2.Secret == "" {
			w.leaveOut("get a client secret, then run edgerelay webhooks update WEBHOOK with the --oauth2 flags", "OAuth 2 authentication with a signing key")
			return
		}
		w.Fields.Auth = &client.Auth{
			Type: "oauth2", TokenURL: a.OAuth2.URL, ClientID: a.OAuth2.ClientID, ClientSecret: a.OAuth2.Secret,
			Scopes: strings.Fields(a.OAuth2.Scope), CredentialsIn: "body",
		}
		if a.OAuth2.Audience != "" {
			w.Fields.Auth.Parameters = map[string]string{"audience": a.OAuth2.Audience}
		}
	}
}

// secret returns the newest secret that is in use.
func (e *convoyEndpoint) secret() (value string) {
	for _, s := range e.Secrets {
		if s.ExpiresAt == nil && s.DeletedAt == nil {
			value = s.Value
		}
	}
	return value
}

// subscribe sets the event types of all the endpoint's subscriptions.
func (e *convoyEndpoint) subscribe(w *Webhook, subscriptions []convoySubscription) {
	if len(subscriptions) == 0 {
		w.Refused = "it has no subscription, so it gets no events"
		return
	}
	for _, b := range subscriptions {
		if len(b.Filter.EventTypes) == 0 {
			w.Fields.Events = append(w.Fields.Events, "*")
		}
		w.Fields.Events = append(w.Fields.Events, b.Filter.EventTypes...)
		if b.Function != "" {
			w.leaveOut(doPlugin, "function")
		}
		filters := slices.DeleteFunc(append(b.filters, b.Filter.Filter), func(f convoyFilter) bool { return f.empty() })
		if len(filters) > 0 {
			w.leaveOutFilter(filters, convoyCEL(filters))
		}
	}
}

// convoyCEL translates the filters of a subscription. Each is about one event type, or about all.
func convoyCEL(filters []convoyFilter) string {
	all := make([]string, len(filters))
	for i, f := range filters {
		cel := celOf("data", f.Body)
		if cel == "" || len(f.Headers)+len(f.Query)+len(f.Path) > 0 {
			return ""
		}
		if f.EventType != "" && f.EventType != "*" {
			cel = compare("(%s != %s", "event", typeName(f.EventType)) + " || " + cel + ")"
		}
		all[i] = cel
	}
	return strings.Join(all, " && ")
}
