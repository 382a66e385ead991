//go:build e2e

package main

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// samplesOfTheUI returns the receivers that the admin UI and the portal show. Only their port is changed.
func samplesOfTheUI(t *testing.T) (all []sample) {
	t.Helper()
	const script = `import {sampleReceivers} from '../../relay/ui/assets/pages/create-webhook/sample-receivers.js';
		console.log(JSON.stringify(sampleReceivers));`
	out, err := exec.Command("node", "--input-type=module", "--eval", script).Output()
	if err != nil {
		t.Fatal(err)
	}
	var shown map[string]struct{ Title, File, Run, Program string }
	if err := json.Unmarshal(out, &shown); err != nil || len(shown) < 3 {
		t.Fatalf("%d receivers: %v", len(shown), err)
	}
	for _, r := range shown {
		all = append(all, sample{
			name: "admin UI for " + r.Title, file: r.File, path: "/webhooks", twoHundred: 200,
			source: func(t *testing.T, port, _ string) string { return servertest.Swap(t, r.Program, "3000", port) },
			command: func(file, _ string) []string {
				if r.Run == "go run "+file {
					return goProgram(".")(file, "")
				}
				return strings.Fields(r.Run)
			},
		})
	}
	return all
}

func TestE2E_SamplesOfTheUIWorkThroughARotation(t *testing.T) {
	api := apiOf(startNode(t, t.TempDir()))
	api.Must(t, 200, "PATCH", "/api/settings", `{"header_prefix":"X-Shop-"}`)
	for _, s := range samplesOfTheUI(t) {
		t.Run(s.name, func(t *testing.T) {
			hook := api.Subscribe(t, "http://127.0.0.1:1/", "")
			path := "/api/webhooks/" + hook.ID
			expect := func(what, url string, want int) {
				t.Helper()
				api.Must(t, 200, "PATCH", path, `{"url":"`+url+`"}`)
				if got := api.Try(t, hook.ID); got.Code != want {
					t.Errorf("%s: %+v, want %d", what, got, want)
				}
			}
			withOld := s.start(t, hook.Secret)
			expect("the old secret before the rotation", withOld, 200)

			var rotated servertest.Created
			api.Must(t, 200, "POST", path+"/secret/rotate", "").Into(t, &rotated)
			withNew := s.start(t, rotated.Secret)
			expect("the new secret during the rotation", withNew, 200)
			expect("the old secret during the rotation", withOld, 200)

			api.Must(t, 200, "POST", path+"/secret/rotate", `{"finish":true}`)
			expect("the old secret after the rotation", withOld, 401)
			expect("the new secret after the rotation", withNew, 200)

			for _, change := range []string{
				`{"signing":["v1","v1a"]}`, `{"method":"DELETE"}`, `{"method":"PUT","batch":{}}`, `{"batch":null,"format":"text"}`,
			} {
				api.Must(t, 200, "PATCH", path, change)
				expect("after the change "+change, withNew, 200)
			}
			checkSignedRequests(t, withNew, rotated.Secret)
		})
	}
}

// checkSignedRequests sends requests to a receiver that a node doesn't send, or only with a plugin or a large event.
func checkSignedRequests(t *testing.T, url, secretText string) {
	secret, err := webhook.ParseSecret(secretText)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		body, appended string
		age            time.Duration
		signature      string
		want           int
	}{
		"empty body":          {want: 200},
		"binary body":         {body: "\xff\x00\xc3", want: 200},
		"body of 1 MiB":       {body: strings.Repeat("ä", 1<<19), want: 200},
		"old timestamp":       {body: "{}", age: time.Hour, want: 401},
		"changed body":        {body: "{}", appended: " ", want: 401},
		"malformed signature": {body: "{}", signature: "v1", want: 401},
	} {
		id, at := rand.Text(), time.Now().Add(-c.age).Unix()
		if c.signature == "" {
			c.signature = string(secret.AppendV1(nil, id, at, []byte(c.body)))
		}
		req, err := http.NewRequestWithContext(t.Context(), "POST", url, strings.NewReader(c.body+c.appended))
		if err != nil {
			t.Fatal(err)
		}
		req.Header = http.Header{
			"Content-Type": {"application/x-www-form-urlencoded"},
			"Webhook-Id":   {id}, "Webhook-Timestamp": {strconv.FormatInt(at, 10)}, "Webhook-Signature": {c.signature},
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != c.want {
			t.Errorf("%s: %d, want %d", name, resp.StatusCode, c.want)
		}
	}
}
