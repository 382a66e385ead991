package commandtest_test

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// momentaryPaths has the routes whose responses don't depend on stored data alone.
var momentaryPaths = []string{
	"/api/attention", "/api/refused-events", "/api/webhooks/{id}/unsent",
	"/healthz", "/readyz", "/metrics", "/api/cluster", "/api/cluster/backup", "/api/problems", "/api/events/stream",
	"/api/docs", "/api/docs/page.js", "/api/docs/page.css", "/api/openapi.json", "/docs", "/docs/{name}",
	"/api/inbound/{id}/requests",
}

// allResponses returns all that a node responds about stored data, by path. It requests every GET route of the API
// description, with every id that another response names.
func allResponses(t testing.TB, n *servertest.Node, header string) map[string]any {
	t.Helper()
	all, forms := map[string]any{}, map[string]bool{}
	get := func(form, path string) (rows []map[string]any) {
		t.Helper()
		forms[form] = true
		a := n.Must(t, 200, "GET", path, "", header)
		var v any
		a.Into(t, &v)
		all[path] = stored(v)
		for _, row := range slice(v) {
			rows = append(rows, row.(map[string]any))
		}
		return rows
	}
	for _, w := range get("/api/webhooks", "/api/webhooks?limit=200") {
		at := "/api/webhooks/" + w["id"].(string)
		get("/api/webhooks/{id}", at)
		get("/api/webhooks/{id}/logs", at+"/logs?limit=200")
		get("/api/webhooks/{id}/stats", at+"/stats?window=24h")
		get("/api/webhooks/{id}/replay", at+"/replay?limit=200")
		get("/api/webhooks/{id}/replay/causes", at+"/replay/causes")
		for _, j := range get("/api/webhooks/{id}/jobs", at+"/jobs") {
			get("/api/jobs/{id}", "/api/jobs/"+j["id"].(string))
		}
	}
	for _, e := range get("/api/events", "/api/events?limit=200") {
		get("/api/events/{id}", "/api/events/"+e["id"].(string))
	}
	for _, p := range get("/api/plugins", "/api/plugins") {
		get("/api/plugins/{name}", "/api/plugins/"+p["name"].(string))
		get("/api/plugins/{name}/versions", "/api/plugins/"+p["name"].(string)+"/versions")
		api, err := client.New(client.Options{Server: n.URL, Key: strings.TrimPrefix(header, "Authorization: Bearer "), HTTP: http.DefaultClient})
		if err != nil {
			t.Fatal(err)
		}
		module, _, err := api.PullPlugin(t.Context(), p["name"].(string))
		if err != nil {
			t.Error(err)
		}
		forms["/api/plugins/{name}/module"], all[p["name"].(string)] = true, module
	}
	for _, e := range get("/api/event-types", "/api/event-types?limit=200") {
		get("/api/event-types/{id}", "/api/event-types/"+e["name"].(string))
	}
	for _, in := range get("/api/inbound", "/api/inbound") {
		get("/api/inbound/{id}", "/api/inbound/"+in["id"].(string))
		get("/api/inbound/{id}/kept", "/api/inbound/"+in["id"].(string)+"/kept")
	}
	for _, path := range []string{"/api/tenants", "/api/keys", "/api/audit", "/api/outages", "/api/portal-links", "/api/customers", "/api/failures", "/api/jobs"} {
		get(path, path+"?limit=200")
	}
	for _, path := range []string{"/api/tenants", "/api/retry-presets", "/api/settings", "/api/failures/causes", "/api/stats"} {
		get(path, path)
	}
	get("/api/retention", "/api/retention")
	get("/api/expiries", "/api/expiries")
	get("/api/deleted-webhooks", "/api/deleted-webhooks")
	for _, path := range n.Document(t).PathsWithGET() {
		if !forms[path] && !slices.Contains(momentaryPaths, path) {
			t.Errorf("GET %s is not compared", path)
		}
	}
	return all
}

func slice(v any) []any {
	rows, _ := v.([]any)
	return rows
}

// stored removes the fields that depend on the time of the request, or on the pause of a restored cluster.
func stored(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = stored(v[i])
		}
	case map[string]any:
		if v["failed_deliveries"] != nil {
			delete(v, "pending") // a replica may be behind when it counts a webhook's deliveries
			delete(v, "state")   // a restored cluster is paused
		}
		if v["provider"] != nil {
			delete(v, "url") // it has the address of the node
			delete(v, "last_request")
		}
		for _, moment := range []string{"series", "since", "until", "last_used_at", "stats", "failed_deliveries", "waiting",
			"seconds", "events_per_second", "deliveries_per_second", "deliveries_paused_since", "groups", "usage"} {
			delete(v, moment)
		}
		for name := range v {
			v[name] = stored(v[name])
		}
	}
	return v
}

// same compares the responses of two nodes.
func same(t testing.TB, want, got map[string]any) {
	t.Helper()
	for path := range want {
		a, _ := json.Marshal(want[path]) // they were parsed from JSON
		b, _ := json.Marshal(got[path])
		if !bytes.Equal(a, b) {
			t.Errorf("%s was\n%.1500s\nand is\n%.1500s", path, a, b)
		}
	}
	if len(want) != len(got) || len(want) < 60 {
		t.Errorf("%d answers, and %d before", len(got), len(want))
	}
}

// fullCluster is a cluster that has objects of every kind and no deliveries in progress.
type fullCluster struct {
	testing.TB
	*servertest.Cluster
	header         string
	well, ill      *servertest.Receiver
	repaired       atomic.Bool
	good, bad, off servertest.Created
	inbound        servertest.Inbound
}

func startFullCluster(t *testing.T) *fullCluster {
	s := &fullCluster{TB: t, Cluster: servertest.StartCluster(t, 3, servertest.AllowLoopback...)}
	s.well = servertest.Receive(t, servertest.OK)
	s.ill = servertest.Receive(t, func(*http.Request) int {
		if s.repaired.Load() {
			return 200
		}
		return 500
	})
	n := s.Node(0)
	create := func(path, body string) *servertest.Response {
		headers := []string{"Idempotency-Key: " + rand.Text()} // so that the node repeats the change if its leader is lost
		if s.header != "" {
			headers = append(headers, s.header)
		}
		return n.Must(t, 201, "POST", path, body, headers...)
	}
	var root servertest.Key
	create("/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
	s.header = root.Header()
	for _, key := range []string{`{"name":"shop","role":"publish","tenant":"blue"}`, `{"name":"gone","role":"read"}`} {
		if strings.Contains(key, "blue") {
			create("/api/tenants", `{"name":"blue"}`)
		}
		create("/api/keys", key)
	}
	for _, guest := range []string{"echo", "set_field"} {
		servertest.Eventually(t, guest+" is pushed", func() bool { return n.Push(t, "name=shape", servertest.Module(t, guest), s.header).Status == 201 })
	}
	n.Must(t, 200, "PUT", "/api/event-types/loyalty.earned", `{"description":"points","schema":{"type":"object"}}`, s.header)
	create("/api/inbound", `{"name":"shop","provider":"shopify","secret":"key"}`).Into(t, &s.inbound)
	s.sendInbound(n, "before")
	hook := func(at *servertest.Receiver, more string) (m servertest.Created) {
		create("/api/webhooks", `{"name":"w","url":"`+at.URL+`","events":["order.*"]`+more+`}`).Into(t, &m)
		return m
	}
	s.good, s.bad, s.off = hook(s.well, `,"plugins":[{"name":"shape@1"}]`), hook(s.ill, `,"auto_replay":false,"max_retries":1`), hook(s.ill, `,"retry":{"initial_delay_ms":1000},"ordered":true`)
	events := servertest.Batch(20, func(i int) string { return fmt.Sprintf(`,"id":"shop-%d","ordering_key":"k%d"`, i, i%3) })
	servertest.Eventually(t, "every partition accepts its events", func() bool {
		return !strings.Contains(n.Must(t, 202, "POST", "/api/events/batch", events, s.header).Raw, `"error":`)
	})
	s.rest(20)
	n.Must(t, 200, "POST", "/api/webhooks/"+s.bad.ID+"/replay", `{"all":true,"per_second":1000}`, s.header, "Idempotency-Key: replay")
	s.rest(40)
	n.Must(t, 200, "DELETE", "/api/events/shop-3/data?ordering_key=k0", "", s.header)
	servertest.Eventually(t, "the record of it has reached this node", func() bool {
		return strings.Contains(n.Must(t, 200, "GET", "/api/audit?limit=1", "", s.header).Raw, "event.erase")
	})
	return s
}

// sendInbound sends an order with an id to the inbound endpoint at a node.
func (s *fullCluster) sendInbound(n *servertest.Node, id string) servertest.Receipt {
	s.Helper()
	return s.inbound.At(n.API).Send(s, 200, "{}", servertest.ShopifyHeaders("key", "orders/create", id, "{}")...)
}

// key returns the flag with the admin key.
func (s *fullCluster) key() string {
	return "--api-key=" + strings.TrimPrefix(s.header, "Authorization: Bearer ")
}

// command runs a command on the cluster of a node.
func (s *fullCluster) command(n *servertest.Node, args ...string) clitest.Result {
	s.Helper()
	return clitest.Run(s, n.URL, slices.Concat([]string{"cluster"}, args, []string{s.key()})...)
}

// rest waits until no delivery is in progress. The first webhook has received everything. The deliveries to the second
// have failed after the given number of attempts. The third is inactive, and its retries wait.
func (s *fullCluster) rest(attempts float64) {
	s.Helper()
	s.Node(1).Must(s, 200, "PATCH", "/api/webhooks/"+s.off.ID, `{"is_active":false}`, s.header)
	servertest.Eventually(s, "everything is at rest", func() bool {
		for id, want := range map[string]float64{s.good.ID: 20, s.bad.ID: attempts} {
			if got := s.Node(2).Must(s, 200, "GET", "/api/webhooks/"+id+"/stats", "", s.header).Object(s); got["attempts"] != want || got["pending"] != 0.0 {
				return false
			}
		}
		type job struct{ Status string }
		var jobs []job
		s.Node(2).Must(s, 200, "GET", "/api/webhooks/"+s.bad.ID+"/jobs", "", s.header).Into(s, &jobs)
		return !slices.ContainsFunc(jobs, func(j job) bool { return j.Status != "finished" })
	})
}

// TestBackup checks that a restored cluster gives the same responses as the original one.
func TestBackup(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startFullCluster(t)
		want := allResponses(t, s.Node(0), s.header)
		dir := t.TempDir()
		file := filepath.Join(dir, "shop.backup")
		s.command(s.Node(1), "backup", "--out", file).Want(t, 0, "backing up the cluster to "+file+"\n", "partitions", "a restore needs the admin key")
		if left, _ := filepath.Glob(file + ".*"); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
		secret := filepath.Join(s.Node(2).Dir, "secret.key")
		to := filepath.Join(dir, "restored")
		checkRefusals(t, file, secret)
		clitest.Run(t, "", "cluster", "restore", file, "--data-dir", to, "--secret-key", secret).Want(t, 0, "restoring to "+to+" as the single node node-1 from "+file, "--admin-key-file", "edgerelay serve --data-dir "+to+" --node-id node-1\n", "edgerelay cluster resume\n")
		clitest.Run(t, "", "cluster", "restore", file, "--data-dir", to, "--secret-key", secret).Want(t, 0, "nothing to do")
		clitest.Run(t, "", "cluster", "restore", file, "--data-dir", dir, "--secret-key", secret).Want(t, 1, "not empty")
		n := servertest.StartOnDisk(t, to, servertest.AllowLoopback...)
		got := allResponses(t, n, s.header)
		audit := got["/api/audit?limit=200"].([]any)
		if first := audit[0].(map[string]any); first["action"] != "cluster.backup" {
			t.Errorf("the newest record of audit is %v", first)
		}
		got["/api/audit?limit=200"] = audit[1:]
		same(t, want, got)
		if c := n.Must(t, 200, "GET", "/api/cluster", "", s.header).Object(t); len(c["nodes"].([]any)) != 1 || len(c["partitions"].([]any)) != 3 {
			t.Errorf("the new cluster: %v", c)
		}
		checkResumes(t, s, n)
		checkContinues(t, s, n)
		if !s.sendInbound(n, "before").Duplicate || s.sendInbound(n, "after").Duplicate {
			t.Error("the restored inbound endpoint confuses repeated and new requests")
		}
		checkGrows(t, s, n, to)
	})
}

// checkResumes checks that a restored node delivers nothing until deliveries are resumed.
func checkResumes(t *testing.T, s *fullCluster, n *servertest.Node) {
	t.Helper()
	came := len(s.well.Wait(t, 20))
	n.Must(t, 202, "POST", "/api/events", servertest.Order, s.header)
	n.Must(t, 200, "POST", "/api/webhooks/"+s.good.ID+"/test", "", s.header)
	if all := s.well.Wait(t, came+1); len(all) != came+1 || !strings.Contains(string(all[came].Body), "evt_test_") {
		t.Errorf("with deliveries paused, more came than the test event: %d", len(all)-came)
	}
	s.command(n, "status").Want(t, 0, "all deliveries have been paused since", "edgerelay cluster resume")
	clitest.Run(t, n.URL, "doctor", s.key()).Want(t, 0, "all deliveries have been paused since")
	s.command(n, "resume").Want(t, 0, "deliveries are resumed")
	s.well.Wait(t, came+2)
	if c := n.Must(t, 200, "GET", "/api/cluster", "", s.header).Object(t); c["deliveries_paused_since"] != nil {
		t.Errorf("paused since %v", c["deliveries_paused_since"])
	}
}

// checkGrows checks that two more nodes can join a restored one.
func checkGrows(t *testing.T, s *fullCluster, n *servertest.Node, dir string) {
	var c client.Cluster
	n.Must(t, 200, "GET", "/api/cluster", "", s.header).Into(t, &c)
	key, err := os.ReadFile(filepath.Join(dir, "secret.key"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"node-8", "node-9"} {
		to := filepath.Join(t.TempDir(), name)
		if err := errors.Join(os.Mkdir(to, 0o700), os.WriteFile(filepath.Join(to, "secret.key"), key, 0o600)); err != nil {
			t.Fatal(err)
		}
		joins := servertest.StartOnDisk(t, to, append(servertest.AllowLoopback, "--node-id", name, "--join", c.Nodes[0].Address)...)
		for i := range 20 {
			joins.Must(t, 200, "GET", fmt.Sprintf("/api/events/shop-%d?ordering_key=k%d", i, i%3), "", s.header)
		}
	}
	servertest.Eventually(t, "each partition is on three nodes", func() bool {
		n.Must(t, 200, "GET", "/api/cluster", "", s.header).Into(t, &c)
		return !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool { return len(p.Replicas) < 3 || p.Leader == "" })
	})
}

// checkContinues checks that a restored node continues the deliveries of the original cluster.
func checkContinues(t *testing.T, s *fullCluster, n *servertest.Node) {
	a := n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(20, func(i int) string { return fmt.Sprintf(`,"id":"shop-%d","ordering_key":"k%d"`, i, i%3) }), s.header)
	var published []struct{ Duplicate bool }
	if a.Into(t, &published); slices.ContainsFunc(published, func(p struct{ Duplicate bool }) bool { return !p.Duplicate }) {
		t.Errorf("accepted before, and new now: %s", a.Raw)
	}
	came := len(s.well.Wait(t, 20))
	if tested := n.Must(t, 200, "POST", "/api/webhooks/"+s.good.ID+"/test", "", s.header).Object(t); tested["status"] != "succeeded" {
		t.Errorf("a test event: %v", tested)
	}
	secret, err := webhook.ParseSecret(s.good.Secret)
	if err != nil {
		t.Fatal(err)
	}
	if d := s.well.Wait(t, came+1)[came]; d.Verify(secret) != nil {
		t.Error("the secret that was given at creation does not verify")
	}
	s.repaired.Store(true)
	n.Must(t, 200, "PATCH", "/api/webhooks/"+s.off.ID, `{"is_active":true}`, s.header)
	servertest.Eventually(t, "pending retries go on", func() bool {
		got := n.Must(t, 200, "GET", "/api/webhooks/"+s.off.ID+"/stats", "", s.header).Object(t)
		return got["succeeded"].(float64) > 0 && got["pending"] == 0.0
	})
	n.Must(t, 202, "POST", "/api/events", servertest.Order, s.header)
	servertest.Eventually(t, "a new event is delivered", func() bool {
		return n.Must(t, 200, "GET", "/api/webhooks/"+s.good.ID+"/stats", "", s.header).Object(t)["succeeded"] == 22.0
	})
}

// checkRefusals checks that a damaged backup, or one that belongs to another key, is not restored.
func checkRefusals(t *testing.T, file, secret string) {
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	flipped := bytes.Clone(whole)
	flipped[len(flipped)/2] ^= 1
	other := filepath.Join(t.TempDir(), "secret.key")
	if err := os.WriteFile(other, make([]byte, 32), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		says, key string
		bytes     []byte
	}{{"cut off", secret, whole[:len(whole)-7]}, {"damaged", secret, flipped}, {"not a backup of edgerelay", secret, []byte("something else")}, {"belongs to another cluster", other, whole}} {
		bad, to := filepath.Join(t.TempDir(), "bad.backup"), filepath.Join(t.TempDir(), "new")
		if err := os.WriteFile(bad, c.bytes, 0o600); err != nil {
			t.Fatal(err)
		}
		clitest.Run(t, "", "cluster", "restore", bad, "--data-dir", to, "--secret-key", c.key).Want(t, 1, c.says)
		if _, err := os.Stat(to); err == nil {
			t.Errorf("%s: something was written", c.says)
		}
	}
}

// A backup needs an admin key. Only one can run at a time, and it stops when its client disconnects.
func TestBackupAccess(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		first, err := http.Get(n.URL + "/api/cluster/backup")
		if err != nil {
			t.Fatal(err)
		}
		if b, err := io.ReadAll(first.Body); err != nil || first.StatusCode != 200 || !bytes.HasPrefix(b, []byte("edgerelay backup 1\n")) || !strings.Contains(first.Header.Get("Content-Disposition"), ".backup") {
			t.Errorf("%d, %v, %.30q", first.StatusCode, err, b)
		}
		clitest.Run(t, n.URL, "cluster", "backup", "--out", "-").Want(t, 0, "edgerelay backup 1\n", "secret.key")
		var root, reads servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		n.Must(t, 201, "POST", "/api/keys", `{"name":"r","role":"read"}`, root.Header()).Into(t, &reads)
		n.Must(t, 403, "GET", "/api/cluster/backup", "", reads.Header())
		n.Must(t, 401, "GET", "/api/cluster/backup", "")
		file := filepath.Join(t.TempDir(), "b")
		clitest.Run(t, n.URL, "cluster", "backup", "--out", file).Want(t, 1, "--api-key")
		if _, err := os.Stat(file); err == nil {
			t.Error("a file was written all the same")
		}
	})
}

func TestBackupIsCompressedAndLacksErasedData(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, name := range []string{"anna", "ben"} {
			note := strings.Repeat(name+"@example.com ", 2000)
			n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","id":"`+name+`","data":{"note":"`+note+`"}}`)
		}
		content := n.BackupContent(t, "anna@example.com")
		if file := backUp(t, n.URL, "--out=-").Want(t, 0).Out; len(file) > len(content)/4 {
			t.Errorf("%d bytes make a backup of %d", len(content), len(file))
		}

		n.Must(t, 200, "DELETE", "/api/events/anna/data", "")
		if strings.Contains(n.BackupContent(t, "ben@example.com"), "anna@example.com") {
			t.Error("a new backup has erased data")
		}
	})
}
