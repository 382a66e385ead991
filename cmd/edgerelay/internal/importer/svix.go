package importer

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/sdk/client"
)

type svixPage[T any] struct {
	Data     []T    `json:"data"`
	Iterator string `json:"iterator"`
	Done     bool   `json:"done"`
}

func (p svixPage[T]) rows() ([]T, string) {
	if p.Done {
		return p.Data, ""
	}
	return p.Data, p.Iterator
}

type svixApplication struct {
	ID           string `json:"id"`
	UID          string `json:"uid"`
	RateLimit    int    `json:"rateLimit"`
	ThrottleRate int    `json:"throttleRate"` // the newer name
}

type svixEndpoint struct {
	ID           string            `json:"id"`
	UID          string            `json:"uid"`
	URL          string            `json:"url"`
	Description  string            `json:"description"`
	Disabled     bool              `json:"disabled"`
	FilterTypes  []string          `json:"filterTypes"` // null: all
	Channels     []string          `json:"channels"`
	RateLimit    int               `json:"rateLimit"`
	ThrottleRate int               `json:"throttleRate"`
	Metadata     map[string]string `json:"metadata"`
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
	applications, err := readPages[svixApplication, svixPage[svixApplication]](ctx, s, "/api/v1/app", url.Values{"limit": {svixLimit}}, "iterator")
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

func (s *Source) svixWebhooks(ctx context.Context, app svixApplication) (webhooks []*Webhook, err error) {
	path := "/api/v1/app/" + url.PathEscape(app.ID) + "/endpoint"
	endpoints, err := readPages[svixEndpoint, svixPage[svixEndpoint]](ctx, s, path, url.Values{"limit": {svixLimit}}, "iterator")
	if err != nil {
		return nil, err
	}
	for _, e := range endpoints {
		w := e.webhook(&app)
		if err := s.svixDetails(ctx, path+"/"+url.PathEscape(e.ID), w); err != nil {
			return nil, err
		}
		webhooks = append(webhooks, w)
		s.webhooks.Add(1)
	}
	return webhooks, nil
}

func (e *svixEndpoint) webhook(app *svixApplication) *Webhook {
	w := &Webhook{ID: e.ID, Customer: app.ID, Name: e.Description, Fields: client.WebhookFields{URL: e.URL, Events: e.FilterTypes, Channels: e.Channels}}
	if app.UID != "" {
		w.Customer = app.UID
	}
	if len(e.FilterTypes) == 0 {
		w.Fields.Events = []string{"*"}
	}
	if e.Disabled {
		w.Fields.IsActive = new(false)
	}
	if rate := max(e.RateLimit, e.ThrottleRate); rate > 0 {
		w.Fields.RateLimit = &client.RateLimit{PerSecond: float64(rate)}
	}
	if rate := max(app.RateLimit, app.ThrottleRate); rate > 0 {
		w.leaveOut("run edgerelay webhooks update WEBHOOK --rate-limit N for each webhook", "rate limit of the application, %d per second for all its endpoints", rate)
	}
	if e.UID != "" {
		w.leaveOut("use the webhook's id where your code uses the uid", "uid %s", e.UID)
	}
	if len(e.Metadata) > 0 {
		w.leaveOut(doMetadata, "metadata")
	}
	return w
}

// svixDetails reads what the list of endpoints does not have.
func (s *Source) svixDetails(ctx context.Context, path string, w *Webhook) error {
	var secret struct {
		Key string `json:"key"`
	}
	if err := s.get(ctx, path+"/secret", nil, &secret); err != nil {
		return err
	}
	if strings.HasPrefix(secret.Key, "whsk_") {
		w.leaveOut("run edgerelay webhooks update WEBHOOK --signing v1,v1a and give the receiver the public_key that it shows", "Ed25519 key, which can't be imported")
	} else {
		w.sign(client.Signature{Preset: "svix"}, secret.Key)
	}
	var headers struct {
		Headers   map[string]string `json:"headers"`
		Sensitive []string          `json:"sensitive"` // names whose values are never returned
	}
	if err := s.get(ctx, path+"/headers", nil, &headers); err != nil {
		return err
	}
	w.Fields.Headers = headers.Headers
	for _, name := range headers.Sensitive {
		w.leaveOut("Svix does not return its value: run edgerelay webhooks update WEBHOOK with a --header for each header of the webhook", "header %s", name)
	}
	var transformation struct {
		Code    string `json:"code"`
		Enabled bool   `json:"enabled"`
	}
	err := s.get(ctx, path+"/transformation", nil, &transformation)
	if err != nil && !hasStatus(err, http.StatusNotFound, http.StatusNotImplemented) { // Svix's open-source server has none
		return err
	}
	if transformation.Enabled && transformation.Code != "" {
		w.leaveOut(doPlugin, "transformation")
	}
	return nil
}
