package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/sdk/client"
)

type svixPage[T any] struct {
	Data     optional[[]T] `json:"data"`
	Iterator string        `json:"iterator"`
	Done     bool          `json:"done"`
}

func (p svixPage[T]) rows() (optional[[]T], string, bool) { return p.Data, p.Iterator, p.Done }

type svixApplication struct {
	ID           string   `json:"id"`
	UID          string   `json:"uid"`
	RateLimit    int      `json:"rateLimit"`
	ThrottleRate int      `json:"throttleRate"` // the newer name
	_            struct{} `harmless:"name,metadata,createdAt,updatedAt"`
}

type svixEndpoint struct {
	ID           string             `json:"id"`
	UID          string             `json:"uid"`
	URL          string             `json:"url"`
	Description  string             `json:"description"`
	Disabled     bool               `json:"disabled"`
	EventTypes   optional[[]string] `json:"eventTypes"`  // null: all
	FilterTypes  optional[[]string] `json:"filterTypes"` // the older name
	Channels     []string           `json:"channels"`
	RateLimit    int                `json:"rateLimit"`
	ThrottleRate int                `json:"throttleRate"`
	Metadata     map[string]any     `json:"metadata"`
	_            struct{}           `harmless:"version,createdAt,updatedAt"`
}

type svixType struct {
	Name        string                     `json:"name"`
	Description string                     `json:"description"`
	Archived    bool                       `json:"archived"`
	Schemas     map[string]json.RawMessage `json:"schemas"` // by version
}

// SvixURL returns the address of Svix's API for a token, which ends with its region.
func SvixURL(token string) string {
	region := token[strings.LastIndexByte(token, '.')+1:]
	if slices.Contains([]string{"us", "eu", "in", "ca", "au"}, region) {
		return "https://api." + region + ".svix.com"
	}
	return "https://api.svix.com"
}

const svixLimit = "250" // rows of a page

// ReadSvix reads the event types, applications and endpoints of a Svix environment.
func ReadSvix(ctx context.Context, s *Source) (*Account, error) {
	s.URL = withoutSuffix(s.URL, "/api/v1")
	types, err := readPages[svixType, svixPage[svixType]](ctx, s, "/api/v1/event-type", url.Values{"limit": {svixLimit}, "with_content": {"true"}}, "iterator")
	if err != nil {
		return nil, err
	}
	applications, err := readPages[checked[svixApplication], svixPage[checked[svixApplication]]](ctx, s, "/api/v1/app", url.Values{"limit": {svixLimit}}, "iterator")
	if err != nil {
		return nil, err
	}
	a := &Account{System: "svix", Types: svixTypes(types)}
	a.Webhooks, err = collect(ctx, applications, s.svixWebhooks)
	return a, err
}

// ReadSvixExport reads the file that Svix exports for an environment. It has event types, but no endpoints.
func ReadSvixExport(file []byte) (*Account, error) {
	var export struct {
		Types []svixType `json:"eventTypes"`
	}
	if err := json.Unmarshal(file, &export); err != nil {
		return nil, err
	}
	if export.Types == nil {
		return nil, errors.New(`has no "eventTypes": give the file that Svix exports for an environment`)
	}
	return &Account{System: "svix", Types: svixTypes(export.Types)}, nil
}

func svixTypes(list []svixType) (types []Type) {
	for _, t := range list {
		if t.Archived {
			continue // nobody can publish it
		}
		newest := Type{Name: t.Name, Description: t.Description}
		if len(t.Schemas) > 0 {
			newest.Schema = t.Schemas[slices.MaxFunc(slices.Collect(maps.Keys(t.Schemas)), compareVersions)]
		}
		types = append(types, newest)
	}
	return types
}

// compareVersions compares versions of a schema, which are numbers.
func compareVersions(a, b string) int {
	x, _ := strconv.Atoi(a)
	y, _ := strconv.Atoi(b)
	return x - y
}

func (s *Source) svixWebhooks(ctx context.Context, app checked[svixApplication]) (webhooks []*Webhook, err error) {
	path := "/api/v1/app/" + url.PathEscape(app.value.ID) + "/endpoint"
	endpoints, err := readPages[checked[svixEndpoint], svixPage[checked[svixEndpoint]]](ctx, s, path, url.Values{"limit": {svixLimit}}, "iterator")
	if err != nil {
		return nil, err
	}
	for _, e := range endpoints {
		w := e.value.webhook(&app.value)
		w.gaps = slices.Concat(w.gaps, e.gaps, within("application", app.gaps))
		if err := s.svixDetails(ctx, path+"/"+url.PathEscape(w.ID), w); err != nil {
			return nil, err
		}
		webhooks = append(webhooks, w)
		s.webhooks.Add(1)
	}
	return webhooks, nil
}

func (e *svixEndpoint) webhook(app *svixApplication) *Webhook {
	w := &Webhook{
		ID:       e.ID,
		Customer: cmp.Or(app.UID, app.ID),
		Name:     e.Description,
		Fields:   client.WebhookFields{URL: e.URL, Channels: e.Channels},
	}
	e.subscribe(w)
	if e.Disabled {
		w.Fields.IsActive = new(false)
	}
	w.limitRate(float64(max(e.RateLimit, e.ThrottleRate)), 0)
	if rate := max(app.RateLimit, app.ThrottleRate); rate > 0 {
		w.leaveOut(doUpdate+"--rate-limit N for each webhook", "rate limit of the application, %d per second for all its endpoints", rate)
	}
	if e.UID != "" {
		w.leaveOut("use the webhook's id where your code uses the uid", "uid %s", e.UID)
	}
	if len(e.Metadata) > 0 {
		w.leaveOut(doMetadata, "metadata")
	}
	return w
}

func (e *svixEndpoint) subscribe(w *Webhook) {
	types, older := e.EventTypes, e.FilterTypes
	same := (types.value == nil) == (older.value == nil) &&
		slices.Equal(slices.Sorted(slices.Values(types.value)), slices.Sorted(slices.Values(older.value)))
	if types.present && older.present && !same {
		w.gaps = append(w.gaps, gap{"filterTypes", "differs from eventTypes"})
	}
	if !types.present {
		types = older
	}
	switch {
	case !types.present:
		w.eventsUnknown("eventTypes")
	case types.value == nil:
		w.addEvents("*")
	default:
		w.addEvents(types.value...)
	}
}

// svixKeyPair matches the public or private part of an Ed25519 key.
var svixKeyPair = regexp.MustCompile(`^wh[ps]k\d*_`)

// svixDetails reads what the list of endpoints does not have.
func (s *Source) svixDetails(ctx context.Context, path string, w *Webhook) error {
	secret, err := getChecked[struct {
		Key string `json:"key"`
	}](ctx, s, path+"/secret", "secret", &w.gaps)
	if err != nil {
		return err
	}
	if svixKeyPair.MatchString(secret.Key) {
		w.switchOff(doUpdate+"--signing v1,v1a and give the receiver the public_key that it shows", "Ed25519 key, which can't be imported")
	} else {
		w.sign(client.Signature{Preset: "svix"}, secret.Key)
	}
	headers, err := getChecked[struct {
		Headers   map[string]string `json:"headers"`
		Sensitive []string          `json:"sensitive"` // names whose values are never returned
	}](ctx, s, path+"/headers", "headers", &w.gaps)
	if err != nil {
		return err
	}
	w.setHeaders(headers.Headers)
	for _, name := range headers.Sensitive {
		w.withholdHeader(name)
	}
	var transformation checked[struct { // Svix's open-source server has none
		Code    string   `json:"code"`
		Enabled *bool    `json:"enabled"`
		_       struct{} `harmless:"variables,updatedAt"`
	}]
	if _, err := s.getPart(ctx, path+"/transformation", "transformation", &transformation, &w.gaps); err != nil {
		return err
	}
	w.gaps = append(w.gaps, within("transformation", transformation.gaps)...)
	if t := transformation.value; t.Code != "" && (t.Enabled == nil || *t.Enabled) {
		w.block(doPlugin, "transformation")
	}
	return s.svixCredentials(ctx, path, w)
}

// svixCredentials notes OAuth and certificates. Only the hosted Svix has them, and it does not return their secrets.
func (s *Source) svixCredentials(ctx context.Context, path string, w *Webhook) error {
	for _, c := range []struct{ name, about, toDo string }{
		{"oauth", "OAuth 2 authentication", doOAuth},
		{"mtls", "client certificate", doCert},
	} {
		var answer map[string]any
		found, err := s.getPart(ctx, path+"/"+c.name+"-config", c.name, &answer, &w.gaps)
		if !found && err == nil {
			_, err = s.getPart(ctx, path+"/"+c.name, c.name, &answer, &w.gaps)
		}
		if err != nil {
			return err
		}
		if answer != nil && answer["enabled"] != false {
			w.switchOff(c.toDo, "%s", c.about)
		}
	}
	var ca json.RawMessage
	_, err := s.getPart(ctx, path+"/ca", "ca", &ca, &w.gaps)
	if !isEmpty(ca) {
		w.switchOff(doUpdate+"--ca FILE", "certificate authority of the receiver")
	}
	return err
}
