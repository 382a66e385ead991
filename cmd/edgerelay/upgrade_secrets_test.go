//go:build slow

package main

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// plainSecrets is a paused webhook whose tokens releases before 0.3.0 store in plain text. One of its deliveries
// waits for a retry, and was accepted with an older chain.
type plainSecrets struct {
	path                                         string // in the API
	url, tokenURL, oldConfig, newConfig, deleted string // the tokens
	repaired                                     atomic.Bool
	arrived                                      chan string // the URL and the plugin's header of each success
}

func leavePlainSecrets(t testing.TB, api servertest.API) *plainSecrets {
	s := &plainSecrets{url: rand.Text(), tokenURL: rand.Text(), oldConfig: rand.Text(), newConfig: rand.Text(),
		deleted: rand.Text(), arrived: make(chan string, 10)}
	rc := servertest.Receive(t, func(r *http.Request) int {
		if !s.repaired.Load() {
			return 500
		}
		s.arrived <- r.URL.RequestURI() + " " + r.Header.Get("X-Made")
		return 200
	})
	provider := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if w.Header().Set("Content-Type", "application/json"); r.URL.RawQuery == s.tokenURL {
			fmt.Fprint(w, `{"access_token":"t0ken"}`)
		}
	}))
	chain := func(token string) string {
		return `"plugins":[{"name":"probe","config":{"do":"header","name":"X-Made","value":"` + token + `"}}]`
	}
	api.Pushed(t, "probe", "probe")
	var w, gone servertest.Created
	api.Must(t, 201, "POST", "/api/webhooks", `{"name":"secrets","url":"`+rc.URL+"/"+s.url+`","events":["product.*"],
		"max_retries":50,"retry":{"initial_delay_ms":1000,"max_delay_ms":1000},`+chain(s.oldConfig)+`}`).Into(t, &w)
	s.path = "/api/webhooks/" + w.ID
	auth := `{"auth":{"type":"oauth2","token_url":"` + provider.URL + "/?" + s.tokenURL + `","client_id":"a","client_secret":"b"}}`
	_, description := api.Fetch(t, "GET", "/api/openapi.json", "")
	if !strings.Contains(description, `"paths"`) {
		t.Fatalf("the API has no description: %.200s", description)
	}
	if strings.Contains(description, "token_url") { // 0.1.0 has no OAuth 2.0
		api.Must(t, 200, "PATCH", s.path, auth)
	}
	api.Must(t, 202, "POST", "/api/events", `{"id":"with-secrets","event":"product.created","data":{}}`)
	servertest.Eventually(t, "a failed attempt", func() bool { return len(api.Must(t, 200, "GET", s.path+"/logs", "").IDs(t)) > 0 })
	api.Must(t, 200, "PATCH", s.path, `{"paused":true,`+chain(s.newConfig)+`}`)
	api.Must(t, 201, "POST", "/api/webhooks", `{"name":"gone","url":"`+rc.URL+"/?"+s.deleted+`","events":["product.*"]}`).Into(t, &gone)
	api.Must(t, 200, "DELETE", "/api/webhooks/"+gone.ID, "")
	return s
}

func (s *plainSecrets) tokens() []string {
	return []string{s.url, s.tokenURL, s.oldConfig, s.newConfig, s.deleted}
}

// readable returns the files below a path that have a token.
func (s *plainSecrets) readable(path string) (files []string) {
	for _, token := range s.tokens() {
		files = append(files, clustertest.FilesWith(vfs.Default, path, token)...)
	}
	return files
}

// check waits until no file below dir has a token. A new backup must have none, and deliveries must have theirs.
func (s *plainSecrets) check(t *testing.T, n *child.Process, dir string) {
	servertest.Eventually(t, "no file to have a token", func() bool { return len(s.readable(dir)) == 0 })
	backup := []byte(apiOf(n).BackupContent(t, `"name":"secrets"`))
	for _, token := range s.tokens() {
		if clustertest.Reveals(backup, token) {
			t.Error("a new backup has a token")
		}
	}

	s.repaired.Store(true)
	apiOf(n).Must(t, 200, "PATCH", s.path, `{"paused":false}`)
	wantConfig := func(config string) {
		servertest.Eventually(t, "a delivery", func() bool { return len(s.arrived) > 0 })
		if got, want := <-s.arrived, "/"+s.url+" "+config; got != want {
			t.Errorf("the receiver got %s, want %s", got, want)
		}
	}
	wantConfig(s.newConfig)

	servertest.Eventually(t, "the end of the delivery", func() bool {
		return strings.Contains(apiOf(n).Must(t, 200, "GET", "/api/events/with-secrets", "").Raw, `"status":"succeeded"`)
	})
	apiOf(n).Must(t, 200, "POST", s.path+"/resend", `{"event_id":"with-secrets","as_accepted":true}`)
	wantConfig(s.oldConfig)
}

// The data directory and a backup of each release open with all secrets, which are then encrypted.
func TestUpgrade_DataOfEveryReleaseOpens(t *testing.T) {
	upgradeData(t, previousRelease(t))
	for _, program := range olderReleases(t) {
		t.Run(filepath.Base(program), func(t *testing.T) {
			dataDir := upgradeData(t, program)
			wantRefusal(t, program, dataDir)
		})
	}
}

// upgradeData lets a program write a data directory and a backup, and checks both with this build.
func upgradeData(t *testing.T, program string) (dataDir string) {
	old, err := child.StartCluster(t.Context(), program, t.TempDir(), 1, "--log-level", "info")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(old.Stop)
	apiOf(old.Nodes[0]).WaitReady(t)
	s := leavePlainSecrets(t, apiOf(old.Nodes[0]))
	backup, restored := filepath.Join(t.TempDir(), "old.backup"), filepath.Join(t.TempDir(), "data")
	_, content := apiOf(old.Nodes[0]).Fetch(t, "GET", "/api/cluster/backup", "")
	if err := os.WriteFile(backup, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	old.Nodes[0].Stop()
	if len(s.readable(old.Dir)) == 0 {
		t.Log("the release encrypts these values already")
	}

	old.Program = ""
	if err := old.Start(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	apiOf(old.Nodes[0]).WaitReady(t)
	s.check(t, old.Nodes[0], old.Dir)
	old.Nodes[0].Stop()

	key := filepath.Join(old.DataDir(0), "secret.key")
	clitest.Local(t, "cluster", "restore", backup, "--data-dir", restored, "--secret-key", key, "--deliver").Want(t, 0)
	s.check(t, startNode(t, restored, "--cluster-addr", "127.0.0.1:0"), restored)
	return old.DataDir(0)
}
