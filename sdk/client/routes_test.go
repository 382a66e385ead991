package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"testing"
	"time"
)

func drain[T any](rows iter.Seq2[*T, error]) error {
	for _, err := range rows {
		if err != nil {
			return err
		}
	}
	return nil
}

func second[T any](_ T, err error) error { return err }

// Each method sends the request that the API documents.
func TestMethodsSendTheDocumentedRequests(t *testing.T) {
	at := time.Date(2025, 1, 16, 10, 30, 0, 0, time.UTC)
	for want, call := range map[string]func(ctx context.Context, c *Client) error{
		`GET /api/cluster `: func(ctx context.Context, c *Client) error { return second(c.GetCluster(ctx)) },
		`POST /api/cluster/confirm-backup {"time":1737023400}`: func(ctx context.Context, c *Client) error {
			return second(c.ConfirmBackup(ctx, at))
		},
		`POST /api/cluster/nodes/node-3/drain `: func(ctx context.Context, c *Client) error {
			return second(c.DrainNode(ctx, "node-3"))
		},
		`POST /api/cluster/nodes/node-3/undrain `: func(ctx context.Context, c *Client) error {
			return second(c.UndrainNode(ctx, "node-3"))
		},
		`GET /api/cluster/backup?no_events=true `: func(ctx context.Context, c *Client) error {
			b, err := c.BackupWithoutEvents(ctx)
			if err != nil {
				return err
			}
			return b.Close()
		},
		`GET /api/cluster/backup `: func(ctx context.Context, c *Client) error {
			b, err := c.Backup(ctx)
			if err != nil {
				return err
			}
			return b.Close()
		},
		`POST /api/cluster/partitions/2/transfer {"to":"node-1"}`: func(ctx context.Context, c *Client) error { return second(c.TransferPartition(ctx, 2, "node-1")) },
		`DELETE /api/cluster/nodes/node-4 `:                       func(ctx context.Context, c *Client) error { return c.RemoveNode(ctx, "node-4", false) },
		`DELETE /api/cluster/nodes/node-4?force=true `:            func(ctx context.Context, c *Client) error { return c.RemoveNode(ctx, "node-4", true) },
		`POST /api/cluster/leader-zones {"zones":[]}`:             func(ctx context.Context, c *Client) error { return second(c.SetLeaderZones(ctx)) },
		`POST /api/cluster/replicas {"replicas":5}`:               func(ctx context.Context, c *Client) error { return second(c.SetReplicas(ctx, 5)) },
		`POST /api/cluster/repair {"dry_run":true}`:               func(ctx context.Context, c *Client) error { return second(c.RepairCluster(ctx, true)) },
		`POST /api/cluster/partitions {"partitions":8}`:           func(ctx context.Context, c *Client) error { return second(c.Repartition(ctx, 8)) },
		`POST /api/cluster/pause `:                                func(ctx context.Context, c *Client) error { return second(c.PauseDeliveries(ctx)) },
		`POST /api/cluster/resume `:                               func(ctx context.Context, c *Client) error { return second(c.ResumeDeliveries(ctx)) },
		`POST /api/cluster/rebalance `:                            func(ctx context.Context, c *Client) error { return second(c.Rebalance(ctx)) },
		`GET /api/webhooks?limit=100 `:                            func(ctx context.Context, c *Client) error { return drain(c.ListWebhooks(ctx)) },
		`GET /api/webhooks?limit=100&status=paused&text=shop `: func(ctx context.Context, c *Client) error {
			return drain(c.FindWebhooks(ctx, WebhookFilter{Text: "shop", Status: "paused"}))
		},
		`GET /api/webhooks/a%2Fb `: func(ctx context.Context, c *Client) error { return second(c.GetWebhook(ctx, "a/b")) },
		`PATCH /api/webhooks/w {"retry":{"jitter":0},"plugins":[{"name":"p","config":{"a":1}}]}`: func(ctx context.Context, c *Client) error {
			return second(c.UpdateWebhook(ctx, "w", WebhookFields{Retry: &RetryFields{Jitter: new(0.0)}, Plugins: []PluginUse{{Name: "p", Config: json.RawMessage(`{"a":1}`)}}}))
		},
		`DELETE /api/webhooks/w `:                             func(ctx context.Context, c *Client) error { return c.DeleteWebhook(ctx, "w") },
		`POST /api/webhooks/w/test `:                          func(ctx context.Context, c *Client) error { return second(c.TestWebhook(ctx, "w", "")) },
		`POST /api/webhooks/w/test {"event":"order.created"}`: func(ctx context.Context, c *Client) error { return second(c.TestWebhook(ctx, "w", "order.created")) },
		`GET /api/webhooks/w/stats?window=7d `:                func(ctx context.Context, c *Client) error { return second(c.GetStats(ctx, "w", "7d")) },
		`GET /api/webhooks/w/replay?limit=100 `:               func(ctx context.Context, c *Client) error { return drain(c.ListFailures(ctx, "w")) },
		`POST /api/webhooks/w/replay {"failure_id":"fail_1"}`: func(ctx context.Context, c *Client) error {
			return second(c.Replay(ctx, "w", ReplayRequest{FailureIDs: []string{"fail_1"}}))
		},
		`POST /api/webhooks/w/replay {"failure_ids":["f1","f2"]}`: func(ctx context.Context, c *Client) error {
			return second(c.Replay(ctx, "w", ReplayRequest{FailureIDs: []string{"f1", "f2"}}))
		},
		`POST /api/webhooks/w/replay {"all":true,"as_accepted":true}`: func(ctx context.Context, c *Client) error {
			return second(c.Replay(ctx, "w", ReplayRequest{All: true, AsAccepted: true}))
		},
		`POST /api/webhooks/w/replay {"since":"2025-01-16T10:30:00Z"}`: func(ctx context.Context, c *Client) error {
			return second(c.Replay(ctx, "w", ReplayRequest{Since: at}))
		},
		`POST /api/webhooks/w/replay {"all":true,"response_code":500,"error":"status_500"}`: func(ctx context.Context, c *Client) error {
			return second(c.Replay(ctx, "w", ReplayRequest{All: true, ResponseCode: 500, Error: "status_500"}))
		},
		`GET /api/webhooks/w/replay?error=timeout&limit=7&response_code=500&status=dead `: func(ctx context.Context, c *Client) error {
			return drain(c.FindFailures(ctx, "w", FailureFilter{Status: "dead", ResponseCode: 500, Error: "timeout", Limit: 7}))
		},
		`GET /api/webhooks/w/stats?since=2025-01-16T10%3A30%3A00Z `: func(ctx context.Context, c *Client) error {
			return second(c.GetStatsBetween(ctx, "w", at, time.Time{}))
		},
		`POST /api/webhooks/w/skip {"since":"2025-01-16T10:30:00Z"}`: func(ctx context.Context, c *Client) error {
			return second(c.Skip(ctx, "w", SkipRequest{Since: at}))
		},
		`POST /api/webhooks {"name":"n","since":"2025-01-16T10:30:00Z"}`: func(ctx context.Context, c *Client) error {
			return second(c.CreateWebhookSince(ctx, WebhookFields{Name: "n"}, at))
		},
		`POST /api/webhooks/w/try-now {}`: func(ctx context.Context, c *Client) error {
			return second(c.TryNow(ctx, "w"))
		},
		`POST /api/webhooks/w/dismiss {"all":true}`: func(ctx context.Context, c *Client) error {
			return second(c.Dismiss(ctx, "w", ReplayRequest{All: true}))
		},
		`POST /api/failures/dismiss {"all":true}`: func(ctx context.Context, c *Client) error {
			return second(c.DismissAllWebhooks(ctx, ReplayRequest{All: true}))
		},
		`POST /api/webhooks/w/give-up {"event_id":"e"}`: func(ctx context.Context, c *Client) error {
			return second(c.GiveUp(ctx, "w", "e", ""))
		},
		`POST /api/webhooks/w/resend {"event_id":"e","ordering_key":"k"}`: func(ctx context.Context, c *Client) error {
			return second(c.Resend(ctx, "w", ResendRequest{EventID: "e", OrderingKey: "k"}))
		},
		`POST /api/webhooks/w/resend {"missing":true,"since":"2025-01-16T10:30:00Z","until":"2025-01-16T11:30:00Z"}`: func(ctx context.Context, c *Client) error {
			return second(c.Resend(ctx, "w", ResendRequest{Missing: true, Since: at, Until: at.Add(time.Hour)}))
		},
		`POST /api/webhooks/w/resend {"event_id":"e","as_accepted":true}`: func(ctx context.Context, c *Client) error {
			return second(c.Resend(ctx, "w", ResendRequest{EventID: "e", AsAccepted: true}))
		},
		`POST /api/webhooks/w/resend {"missing":true,"per_second":50,"dry_run":true,"since":"2025-01-16T10:30:00Z"}`: func(ctx context.Context, c *Client) error {
			return second(c.Resend(ctx, "w", ResendRequest{Missing: true, Since: at, PerSecond: 50, DryRun: true}))
		},
		`GET /api/webhooks/w/jobs?limit=100 `:            func(ctx context.Context, c *Client) error { return drain(c.ListJobs(ctx, "w")) },
		`GET /api/outages?limit=100 `:                    func(ctx context.Context, c *Client) error { return drain(c.ListOutages(ctx)) },
		`GET /api/problems?limit=100 `:                   func(ctx context.Context, c *Client) error { return drain(c.ListProblems(ctx)) },
		`GET /api/problems?limit=100&limited=true `:      func(ctx context.Context, c *Client) error { return drain(c.ListLimited(ctx)) },
		`GET /api/jobs/job_1 `:                           func(ctx context.Context, c *Client) error { return second(c.GetJob(ctx, "job_1")) },
		`DELETE /api/jobs/job_1 `:                        func(ctx context.Context, c *Client) error { return second(c.CancelJob(ctx, "job_1")) },
		`POST /api/webhooks/w/plugins/redact@3/release `: func(ctx context.Context, c *Client) error { return second(c.ReleasePlugin(ctx, "w", "redact@3")) },
		`POST /api/plugins?event=order.created&name=redact wasm`: func(ctx context.Context, c *Client) error {
			return second(c.PushPlugin(ctx, "redact", []byte("wasm"), PushOptions{Event: "order.created"}))
		},
		`POST /api/plugins?name=redact&on_failed_trial=reject wasm`: func(ctx context.Context, c *Client) error {
			return second(c.PushPlugin(ctx, "redact", []byte("wasm"), PushOptions{RejectFailedTrial: true}))
		},
		`POST /api/plugins/test {"event_id":"e","module":"AGFzbQ=="}`: func(ctx context.Context, c *Client) error {
			return second(c.TestCode(ctx, CodeTest{DryRunEvent: DryRunEvent{TrialEvent: TrialEvent{EventID: "e"}}, Module: []byte("\x00asm")}))
		},
		`GET /api/plugins/redact@3/module `: func(ctx context.Context, c *Client) error {
			_, _, err := c.PullPlugin(ctx, "redact@3")
			return err
		},
		`GET /api/plugins?limit=100 `:                 func(ctx context.Context, c *Client) error { return drain(c.ListPlugins(ctx)) },
		`GET /api/plugins/redact/versions?limit=100 `: func(ctx context.Context, c *Client) error { return drain(c.ListPluginVersions(ctx, "redact")) },
		`GET /api/plugins/redact@3 `:                  func(ctx context.Context, c *Client) error { return second(c.GetPlugin(ctx, "redact@3")) },
		`DELETE /api/plugins/redact `:                 func(ctx context.Context, c *Client) error { return c.DeletePlugin(ctx, "redact") },
		`POST /api/plugins/redact/test {"event":"order.created","data":{"a":1},"config":{"b":2}}`: func(ctx context.Context, c *Client) error {
			return second(c.TestPlugin(ctx, "redact", DryRunEvent{TrialEvent: TrialEvent{Event: "order.created", Data: map[string]int{"a": 1}}, Config: json.RawMessage(`{"b":2}`)}))
		},
		`POST /api/plugins/redact/test {"event_id":"e"}`: func(ctx context.Context, c *Client) error {
			return second(c.TestPlugin(ctx, "redact", DryRunEvent{TrialEvent: TrialEvent{EventID: "e"}}))
		},
		`POST /api/webhooks/w/filter/test {"filter":"data.a > 1","event":"order.created"}`: func(ctx context.Context, c *Client) error {
			return second(c.TestFilter(ctx, "w", new("data.a > 1"), TrialEvent{Event: "order.created"}))
		},
		`POST /api/webhooks/w/secret/rotate `:                     func(ctx context.Context, c *Client) error { return second(c.RotateSecret(ctx, "w", -1)) },
		`POST /api/webhooks/w/secret/rotate {"grace_seconds":60}`: func(ctx context.Context, c *Client) error { return second(c.RotateSecret(ctx, "w", time.Minute)) },
		`POST /api/webhooks/w/secret/rotate {"finish":true}`:      func(ctx context.Context, c *Client) error { return second(c.FinishRotation(ctx, "w")) },
		`GET /api/webhooks/w/logs?event=order.created&event_id=e&limit=7&plugin_bodies=true&response_code=500&since=2025-01-16T10%3A30%3A00Z&status=failed&text=a+b `: func(ctx context.Context, c *Client) error {
			return drain(c.ListAttempts(ctx, "w", AttemptFilter{Status: "failed", Event: "order.created", EventID: "e", ResponseCode: 500, Text: "a b", Since: at, Limit: 7, PluginBodies: true}))
		},
		`POST /api/events {"id":"e","event":"order.created","data":{"a":1},"created_at":"2025-01-16T10:30:00Z","ordering_key":"k","channels":["eu"]}`: func(ctx context.Context, c *Client) error {
			return second(c.Publish(ctx, NewEvent{ID: "e", Event: "order.created", Data: map[string]int{"a": 1}, CreatedAt: at, OrderingKey: "k", Channels: []string{"eu"}}))
		},
		`GET /api/events?limit=100&status=dead&text=ord+7&until=2025-01-16T10%3A30%3A00Z&webhook_id=w `: func(ctx context.Context, c *Client) error {
			return drain(c.ListEvents(ctx, EventFilter{Status: "dead", WebhookID: "w", Text: "ord 7", Until: at}))
		},
		`GET /api/events/e?ordering_key=k `:         func(ctx context.Context, c *Client) error { return second(c.GetEvent(ctx, "e", "k")) },
		`DELETE /api/events/e/data `:                func(ctx context.Context, c *Client) error { return c.EraseEvent(ctx, "e", "") },
		`DELETE /api/events/e/data?ordering_key=k `: func(ctx context.Context, c *Client) error { return c.EraseEvent(ctx, "e", "k") },
		`GET /api/event-types?limit=100 `:           func(ctx context.Context, c *Client) error { return drain(c.ListEventTypes(ctx)) },
		`GET /api/event-types/order.created `: func(ctx context.Context, c *Client) error {
			return second(c.GetEventType(ctx, "order.created"))
		},
		`PUT /api/event-types/a.b {"description":"d","schema":{"type":"object"}}`: func(ctx context.Context, c *Client) error {
			return second(c.PutEventType(ctx, "a.b", EventTypeFields{Description: "d", Schema: json.RawMessage(`{"type":"object"}`)}))
		},
		`DELETE /api/event-types/a.b `:    func(ctx context.Context, c *Client) error { return c.DeleteEventType(ctx, "a.b") },
		`GET /api/tenants?limit=100 `:     func(ctx context.Context, c *Client) error { return drain(c.ListTenants(ctx)) },
		`POST /api/tenants {"name":"eu"}`: func(ctx context.Context, c *Client) error { return second(c.CreateTenant(ctx, "eu")) },
		`GET /api/keys?limit=100 `:        func(ctx context.Context, c *Client) error { return drain(c.ListKeys(ctx)) },
		`POST /api/keys {"name":"ci","role":"publish","tenant":"eu"}`: func(ctx context.Context, c *Client) error {
			return second(c.CreateKey(ctx, NewKey{Name: "ci", Role: "publish", Tenant: "eu"}))
		},
		`DELETE /api/keys/k `:       func(ctx context.Context, c *Client) error { return c.RevokeKey(ctx, "k") },
		`GET /api/audit?limit=100 `: func(ctx context.Context, c *Client) error { return drain(c.ListAudit(ctx)) },
		`GET /api/audit?actor=a%26b&limit=100 `: func(ctx context.Context, c *Client) error {
			return drain(c.FindAudit(ctx, AuditFilter{Actor: "a&b"}))
		},
		`POST /api/cluster/rebalance {"dry_run":true}`: func(ctx context.Context, c *Client) error {
			return c.Do(ctx, http.MethodPost, "/api/cluster/rebalance", map[string]bool{"dry_run": true}, nil)
		},
	} {
		cl, s := scripted(t, func(r *http.Request) (*http.Response, error) {
			data, mediaType := `{"id":"e"}`, "application/wasm"
			if r.URL.Path == "/api/cluster/backup" {
				mediaType = "application/octet-stream"
			}
			if r.URL.Query().Has("limit") {
				data = `[]`
			}
			return answer(200, `{"success":true,"data":`+data+`,"next_cursor":null}`, "Content-Type", mediaType)(r)
		})
		if err := call(t.Context(), cl); err != nil {
			t.Errorf("%s: %v", want, err)
			continue
		}
		got := s.got[0].method + " " + s.got[0].path
		if s.got[0].query != "" {
			got += "?" + s.got[0].query
		}
		if got += " " + s.got[0].body; got != want {
			t.Errorf("asked\n%s, want\n%s", got, want)
		}
		mediaType := map[string]string{"": "", "wasm": "application/wasm"}
		if want, ok := mediaType[s.got[0].body]; s.got[0].header.Get("Content-Type") != want && (ok || s.got[0].header.Get("Content-Type") != "application/json") {
			t.Errorf("%s: Content-Type %q", want, s.got[0].header.Get("Content-Type"))
		}
	}
}

func TestListRetryPresets(t *testing.T) {
	cl, s := scripted(t, answer(200, `{"success":true,"data":[{"name":"default","description":"3 attempts over about 3 seconds","max_retries":3,"retry":{"initial_delay_ms":1000,"multiplier":2}},{"name":"1h"}]}`))
	presets, err := cl.ListRetryPresets(t.Context())
	if err != nil || len(presets) != 2 || presets[0].Retry.InitialDelayMS != 1000 || presets[1].Name != "1h" || s.got[0].path != "/api/retry-presets" {
		t.Errorf("%+v, %v", presets, err)
	}
}

func TestGetFailureCauses(t *testing.T) {
	cl, s := scripted(t, answer(200, `{"success":true,"at_least":true,"data":[{"response_code":500,"error":"status_500","response_excerpt":"duplicate","count":210},{"response_code":null,"error":"timeout: …","count":1}]}`))
	c, err := cl.GetFailureCauses(t.Context(), "w", FailureFilter{Event: "order.*"})
	if err != nil || !c.AtLeast || len(c.Causes) != 2 || c.Causes[0].Count != 210 || c.Causes[0].ResponseExcerpt != "duplicate" || c.Causes[1].ResponseCode != 0 {
		t.Errorf("%+v, %v", c, err)
	}
	if got := s.got[0].path + "?" + s.got[0].query; got != "/api/webhooks/w/replay/causes?event=order.%2A" {
		t.Errorf("asked %s", got)
	}
}

// An empty id is an error, because the path without it belongs to another request.
func TestEmptyIDsAreRejected(t *testing.T) {
	for name, call := range map[string]func(ctx context.Context, c *Client) error{
		"a webhook": func(ctx context.Context, c *Client) error { return second(c.GetWebhook(ctx, "")) },
		"its log":   func(ctx context.Context, c *Client) error { return drain(c.ListAttempts(ctx, "", AttemptFilter{})) },
		"an event":  func(ctx context.Context, c *Client) error { return c.EraseEvent(ctx, "", "") },
	} {
		cl, s := scripted(t)
		if e := asError(call(t.Context(), cl)); e == nil || e.Code != "invalid" || len(s.got) > 0 {
			t.Errorf("%s: %v, %d requests", name, e, len(s.got))
		}
	}
}

// A list is only fetched as far as the caller iterates.
func TestPagesAreFetchedOnDemand(t *testing.T) {
	pages := func(r *http.Request) (*http.Response, error) {
		q, _ := url.ParseQuery(r.URL.RawQuery)
		switch q.Get("cursor") {
		case "":
			return answer(200, `{"success":true,"data":[{"id":"a","x":1},{"id":"b"}],"next_cursor":"2"}`)(r)
		case "2":
			return answer(200, `{"success":true,"data":[],"next_cursor":"3"}`)(r)
		}
		return answer(200, `{"success":true,"data":[{"id":"c"}],"next_cursor":null}`)(r)
	}
	for _, c := range []struct{ limit, breakAt, requests, rows int }{{0, 0, 3, 3}, {2, 0, 1, 2}, {3, 0, 3, 3}, {0, 2, 1, 2}, {0, 3, 3, 3}} {
		cl, s := scripted(t, pages, pages, pages)
		n := 0
		for e, err := range cl.ListEvents(t.Context(), EventFilter{Limit: c.limit}) {
			if err != nil {
				t.Fatal(err)
			}
			if n++; n == 1 && string(e.Raw) != `{"id":"a","x":1}` {
				t.Errorf("raw %s", e.Raw)
			}
			if n == c.breakAt {
				break
			}
		}
		if n != c.rows || len(s.got) != c.requests {
			t.Errorf("%+v: %d rows by %d requests", c, n, len(s.got))
		}
	}
	cl, _ := scripted(t, pages, failure(400, "invalid"))
	n, last := 0, error(nil)
	for _, err := range cl.ListEvents(t.Context(), EventFilter{}) {
		n, last = n+1, err
	}
	if e := asError(last); n != 3 || e == nil || e.Code != "invalid" {
		t.Errorf("%d pairs, the last %v", n, last)
	}
}
