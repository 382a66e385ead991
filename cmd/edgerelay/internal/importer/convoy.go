package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

// convoyAnswer is the envelope of every answer.
type convoyAnswer[T any] struct {
	Data T `json:"data"`
}

type convoyPage[T any] convoyAnswer[struct {
	Content    optional[[]T] `json:"content"`
	Pagination struct {
		HasNext *bool  `json:"has_next_page"`
		Next    string `json:"next_page_cursor"`
	} `json:"pagination"`
}]

func (p convoyPage[T]) rows() (optional[[]T], string, bool) {
	at := p.Data.Pagination
	return p.Data.Content, at.Next, at.HasNext != nil && !*at.HasNext
}

type convoyEndpoint struct {
	UID               string  `json:"uid" need:""`
	Name              string  `json:"name"`
	Title             string  `json:"title"` // the older name of name
	URL               string  `json:"url"`
	TargetURL         string  `json:"target_url"` // the older name of url
	OwnerID           string  `json:"owner_id"`
	Description       string  `json:"description"`
	Status            string  `json:"status" need:"" values:"active,inactive,paused"`
	HTTPTimeout       seconds `json:"http_timeout"`
	RateLimit         float64 `json:"rate_limit"`
	RateLimitDuration seconds `json:"rate_limit_duration"`
	ContentType       string  `json:"content_type"`
	SupportEmail      string  `json:"support_email"`
	SlackURL          string  `json:"slack_webhook_url"`
	TeamsURL          string  `json:"teams_webhook_url"`

	AdvancedSignatures bool                 `json:"advanced_signatures"`
	Secrets            []convoySecret       `json:"secrets"`
	Authentication     convoyAuthentication `json:"authentication"`
	ClientCertificate  json.RawMessage      `json:"mtls_client_cert"`

	_ struct{} `harmless:"project_id,created_at,updated_at,events,cb_state"`
	_ struct{} `harmless:"failure_rate,period_failure_rate,success_count,failure_count,retry_count"`
}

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
	endpoints, err := readPages[checked[convoyEndpoint], convoyPage[checked[convoyEndpoint]]](ctx, s, path+"/endpoints", url.Values{"perPage": {"100"}}, "next_page_cursor")
	if err != nil {
		return nil, err
	}
	subscriptions, err := readPages[checked[convoySubscription], convoyPage[checked[convoySubscription]]](ctx, s, path+"/subscriptions", url.Values{"perPage": {"100"}}, "next_page_cursor")
	if err != nil {
		return nil, err
	}
	err = each(ctx, subscriptions, func(ctx context.Context, i int, _ checked[convoySubscription]) error {
		s.webhooks.Add(1)
		return s.convoyRows(ctx, path, &subscriptions[i])
	})
	if err != nil {
		return nil, err
	}
	ofEndpoint := map[string][]checked[convoySubscription]{}
	for _, b := range subscriptions {
		if uid := cmp.Or(b.value.Endpoint.UID, b.value.EndpointID); b.value.Type != "cli" {
			ofEndpoint[uid] = append(ofEndpoint[uid], b)
		}
	}
	var projectGaps []gap
	project, err := getChecked[struct {
		Data convoyProject `json:"data" need:""`
		_    struct{}      `harmless:"status,message"`
	}](ctx, s, path, "project", &projectGaps)
	if err != nil {
		return nil, err
	}
	a := &Account{System: "convoy", Types: types}
	for _, e := range endpoints {
		w := e.value.webhook(ofEndpoint[e.value.UID])
		w.gaps = slices.Concat(w.gaps, e.gaps, projectGaps)
		project.Data.sign(w, &e.value)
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

// plainSchema returns a schema that may be in base64, or nil if there is none. It also returns one that it can't read,
// so that the report names it.
func plainSchema(raw json.RawMessage) json.RawMessage {
	var decoded []byte
	if json.Unmarshal(raw, &decoded) == nil {
		raw = decoded
	}

	var members map[string]json.RawMessage
	if len(raw) == 0 || json.Unmarshal(raw, &members) == nil && len(members) == 0 {
		return nil
	}
	return raw
}

// urlTemplate matches a part of a URL that Convoy fills in for each event, such as {reference}.
var urlTemplate = regexp.MustCompile(`(?i)(\{|%7B)[\w.-]+(\}|%7D)`)

func (e *convoyEndpoint) webhook(subscriptions []checked[convoySubscription]) *Webhook {
	w := &Webhook{ID: e.UID, Customer: e.OwnerID, Name: cmp.Or(e.Name, e.Title), Fields: client.WebhookFields{
		URL: cmp.Or(e.URL, e.TargetURL), Description: &e.Description, TimeoutSeconds: min(int(e.HTTPTimeout), maxTimeout)}}
	if e.OwnerID == "" {
		w.Customer = e.UID
		w.leaveOut("publish events for this webhook with Convoy's uid as the customer", "there is no owner_id")
	}
	switch e.Status {
	case "inactive":
		w.Fields.IsActive = new(false)
	case "paused":
		w.Fields.Paused = new(true)
		w.leaveOut("a paused webhook keeps events and sends them later; to drop them, "+doUpdate+"--no-paused --no-active",
			"Convoy drops the events of a paused endpoint")
	}
	if e.HTTPTimeout > maxTimeout {
		w.leaveOut("make sure that the receiver answers within 120 seconds", "timeout of %.0f seconds", e.HTTPTimeout)
	}
	w.limitRate(e.RateLimit/max(1, float64(e.RateLimitDuration)), int(e.RateLimit)) // Convoy allows all of them at once
	e.Authentication.apply(w)
	if len(subscriptions) == 0 {
		w.Refused = "it has no subscription, so it gets no events"
	}
	for _, b := range subscriptions {
		b.value.subscribe(w, len(subscriptions) == 1)
		w.gaps = append(w.gaps, within("subscription", b.gaps)...)
	}
	if part := urlTemplate.FindString(w.Fields.URL); part != "" {
		w.switchOff("write a plugin that calls ctx.setPath, and "+doUpdate+"--url URL --plugin NAME", "template %s in the URL", part)
	}
	if !isEmpty(e.ClientCertificate) {
		w.switchOff(doCert, "client certificate")
	}
	if e.ContentType != "" && e.ContentType != "application/json" {
		w.switchOff("write a plugin that calls ctx.raw, and "+doUpdate+"--plugin NAME", "content type %s", e.ContentType)
	}
	if e.SupportEmail != "" || e.SlackURL != "" || e.TeamsURL != "" {
		w.leaveOut("create a webhook for the event types webhook.* and delivery.*", "notifications by email, Slack or Teams")
	}
	return w
}
