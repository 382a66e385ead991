package nodetest_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/relay/server/servertest/contract"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// fullWebhooks returns requests that together set every field of a webhook. Each text has a random word.
func fullWebhooks(t *testing.T, receiver, provider string) []string {
	s := servertest.NewUnstartedServer(t, "127.0.0.1:0", http.NotFoundHandler())
	s.StartTLS()
	der, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate := quoted(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})))
	key := quoted(t, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
	all := []string{
		`{"name":"§","url":"` + receiver + `/hooks/§?key=§","events":["order.*"],"description":"§","secret":"whsec_§§",
			"headers":{"X-Shop":"§"},"auth":{"type":"basic","username":"§","password":"§"},
			"plugins":[{"name":"probe","on_error":"retry","config":{"do":"header","name":"X-Made","value":"§"}}],
			"tls":{"ca":` + certificate + `,"certificate":` + certificate + `,"key":` + key + `},
			"is_active":true,"paused":false,"ordered":false,"auto_replay":false,"signing":["v1","v1a"],"format":"json",
			"timeout_seconds":5,"max_retries":1,"max_in_flight":1,"rate_limit":{"per_second":50,"burst":9},
			"retry":{"initial_delay_ms":1,"max_delay_ms":1,"multiplier":1,"jitter":0},"filter":"event != '§'",
			"fair_by":"event + '§'",
			"method":"PUT","success":"text == '§'","give_up":"text == '§'","back_off":"text == '§'"}`,
		`{"name":"§","url":"` + receiver + `/§","events":["order.*"],"max_retries":1,
			"auth":{"type":"oauth2","token_url":"` + provider + `/§?key=§","client_id":"§","client_secret":"§",
				"scopes":["§"],"parameters":{"audience":"§"},"credentials_in":"body"},
			"signature":{"preset":"github","secret":"§"}}`,
		`{"name":"§","url":"` + receiver + `","events":["order.*"],"customer":"§","channels":["§"],
			"ordered":true,"latest_only":{"events":["order.*"],"wait_ms":1,"by":"created_at"},
			"batch":{"max_events":2,"max_bytes":2048,"max_wait_ms":0,"format":"lines","body":"§{items}","path":"/§{id}",
				"item_success":"text == '§'","item_give_up":"text == '§'"},
			"ip_whitelist":["127.0.0.1"],"signature":{"headers":{"X-Signed":"§ {signature}"},"content":"§{body}",
				"algorithm":"hmac-sha256","encoding":"hex","secret":"§","secret_encoding":"text"}}`,
		`{"name":"§","url":"` + receiver + `","events":["order.*"],
			"auth":{"type":"aws","region":"eu-west-1","service":"s3","access_key_id":"§","secret_access_key":"§",
				"role_arn":"arn:aws:iam::123456789012:role/§","external_id":"§"}}`,
		`{"name":"§","url":"kafka://127.0.0.1:1/§?extension_pool=§","events":["order.*"],
			"auth":{"type":"sasl","mechanism":"plain","username":"§","password":"§"}}`,
		`{"name":"§","url":"` + receiver + `","events":["order.*"],
			"auth":{"type":"oauth2","token_url":"` + provider + `","grant":"refresh_token","refresh_token":"§",
				"token_header":"X-§","token_prefix":"§","credentials_in":"assertion",
				"jwt":{"private_key":` + key + `,"algorithm":"PS256","key_id":"§","claims":{"iss":"§"}}}}`,
	}
	for i := range all {
		all[i] = regexp.MustCompile("§").ReplaceAllStringFunc(all[i], func(string) string { return rand.Text() })
	}
	return all
}

// fieldNames adds the names of all fields that a schema describes, at any depth.
func fieldNames(d *contract.Document, pointer string, names map[string]bool) {
	schema, pointer := d.ObjectAt(pointer)
	properties, _ := schema["properties"].(contract.Object)
	for name, property := range properties {
		if _, described := property.(contract.Object); described {
			names[name] = true
			fieldNames(d, pointer+"/properties/"+name, names)
		}
	}
	for _, keyword := range []string{"allOf", "anyOf", "oneOf"} {
		parts, _ := schema[keyword].([]any)
		for i := range parts {
			fieldNames(d, fmt.Sprint(pointer, "/", keyword, "/", i), names)
		}
	}
	if schema["items"] != nil {
		fieldNames(d, pointer+"/items", names)
	}
}

// A secret is any long word that was sent, or shown to an admin key, and that a read key doesn't get. None is readable
// in a file, a backup or the log, also after deliveries have failed and the webhooks were changed and deleted.
func TestEverythingMaskedIsEncrypted(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		sts := servertest.Respond(t, 500, "no")
		flags := []string{"--admin-key-file", servertest.AdminKeyFile(t), "--aws-sts-url", sts}
		n := servertest.Start(t, append(flags, servertest.AllowLoopback...)...)
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		var reader servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"k","role":"read"}`, admin).Into(t, &reader)
		n.Pushed(t, "probe", "probe", admin)
		requests := fullWebhooks(t, servertest.Respond(t, 500, "no"), servertest.Respond(t, 500, "no"))
		fields := map[string]bool{}
		fieldNames(n.Document(t), "#/components/schemas/NewWebhook", fields)
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			s, _ := setting.Find(name) // a plain setting has no secret, and neither has a time
			if !s.Plain && name != "since" && !strings.Contains(strings.Join(requests, ""), `"`+name+`":`) {
				t.Errorf("no request sets %s: add it to fullWebhooks", name)
			}
		}

		var paths []string
		known, shown := reader.Key, ""
		for _, request := range requests {
			created := n.Must(t, 201, "POST", "/api/webhooks", request, admin, "Idempotency-Key: "+rand.Text())
			path := "/api/webhooks/" + created.Object(t)["id"].(string)
			known += " " + request + created.Raw + n.Must(t, 200, "POST", path+"/secret/rotate", "{}", admin).Raw
			shown += n.Must(t, 200, "GET", path, "", reader.Header()).Raw
			n.Must(t, 200, "POST", path+"/test", "", admin)
			paths = append(paths, path)
		}
		n.Must(t, 202, "POST", "/api/events", servertest.Order, admin)
		for _, path := range paths[:2] {
			servertest.Eventually(t, "a failure", func() bool { return len(n.Must(t, 200, "GET", path+"/replay", "", admin).IDs(t)) == 1 })
		}
		n.Must(t, 200, "PATCH", paths[0], `{"plugins":[]}`, admin, servertest.Confirmed)
		backup := n.BackupContent(t, "ord_789", admin)
		n.Must(t, 200, "DELETE", paths[1], "", admin)

		disk, secrets, stored := n.Disk(), 0, 0
		for _, word := range regexp.MustCompile(`[A-Za-z0-9+]{20,}`).FindAllString(strings.ReplaceAll(known, `\n`, " "), -1) {
			places := append(clustertest.FilesWith(disk, n.Dir, word), clustertest.FilesWith(vfs.Default, n.Dir, word)...)
			for place, content := range map[string]string{"the backup": backup, "the log": n.Log()} {
				if clustertest.Reveals([]byte(content), word) {
					places = append(places, place)
				}
			}
			if strings.Contains(shown, word) {
				if len(places) > 1 && slices.Contains(places, "the backup") {
					stored++
				}
			} else if secrets++; len(places) > 0 {
				before, _, _ := strings.Cut(known, word)
				t.Errorf("the word after %q is readable in %v", before[max(0, len(before)-40):], places)
			}
		}
		if secrets < 10 || stored < 10 {
			t.Errorf("the test has found only %d secrets, and %d other words on disk and in the backup", secrets, stored)
		}
	})
}

// Without a lost key, nothing is sent to the masked form of a URL, and a change loses no secret.
func TestWrongSecretKeyLosesNothing(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	servertest.Run(t, func(t *testing.T) {
		var path string
		rc := servertest.Receive(t, func(r *http.Request) int { path = r.URL.RequestURI(); return 200 })
		n := servertest.Start(t)
		n.Pushed(t, "probe", "probe")
		w := n.Subscribe(t, rc.URL+"/?key=k3y", `,"plugins":[{"name":"probe","config":{"do":"header","name":"X-Made","value":"v"}}]`)
		withToken := "/api/webhooks/" + n.Subscribe(t, rc.URL,
			`,"auth":{"type":"oauth2","token_url":"https://id.example/?key=k3y","client_id":"a","client_secret":"b"}`).ID
		file := filepath.Join(n.Dir, "secret.key")
		right, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		restartWith := func(key []byte) {
			lost := access.KeyID([access.KeySize]byte(keyOf(t, n)))
			if err := os.WriteFile(file, key, 0o600); err != nil {
				t.Fatal(err)
			}
			n = n.Restart("--lost-secret-key", lost)
		}
		restartWith(make([]byte, len(right)))
		n.Ask(t, "POST", "/api/webhooks/"+w.ID+"/test", "")
		if path != "" {
			t.Errorf("the receiver got %s", path)
		}
		n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"name":"changed"}`)
		for field, path := range map[string]string{"url": "/api/webhooks/" + w.ID, "plugins": "/api/webhooks/" + w.ID, "auth": withToken} {
			var shown map[string]json.RawMessage
			n.Must(t, 200, "GET", path, "").Into(t, &shown)
			if a := n.Must(t, 400, "PUT", path, fmt.Sprintf(`{%q:%s}`, field, shown[field])); !strings.Contains(a.Raw, "secret.key") {
				t.Errorf("%s was sent back: %s", field, a.Raw)
			}
		}
		n.Must(t, 200, "PATCH", withToken, `{"auth":{"type":"oauth2","token_url":"https://id.example/","client_id":"a","client_secret":"b"}}`)
		restartWith(right)
		if a := n.Try(t, w.ID); a.Code != 200 || path != "/?key=k3y" || rc.Wait(t, 1)[0].Header.Get("X-Made") != "v" {
			t.Errorf("%+v at %s", a, path)
		}
	})
}
