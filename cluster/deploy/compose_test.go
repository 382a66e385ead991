//go:build linux && e2e

package deploy

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/nettest"
)

// composeFile has the fields of compose.yaml that a container's start depends on.
type composeFile struct {
	Services map[string]struct {
		Command     []string
		Environment map[string]string
		Volumes     []string
		Secrets     []string
	}
	Secrets map[string]struct{ File string }
}

// validateCompose checks a compose file against the specification.
func validateCompose(t *testing.T, text string) {
	t.Helper()
	validate(t, text, "schema", schema(t, "github.com/compose-spec/compose-go/v2@v2.16.2", "schema/compose-spec.json"))
}

func TestE2E_OutboxExampleIsValid(t *testing.T) {
	validateCompose(t, read(t, "compose/outbox/compose.yaml"))
}

func TestE2E_OutboxExampleHasTheManualsTrigger(t *testing.T) {
	_, trigger, _ := strings.Cut(read(t, "../../relay/docs/outbox.md"), "```sql\nCREATE OR REPLACE FUNCTION")
	trigger, _, found := strings.Cut(trigger, "```")
	if !found || !strings.HasSuffix(read(t, "compose/outbox/shop.sql"), trigger) {
		t.Error("compose/outbox/shop.sql must end with the trigger for PostgreSQL from relay/docs/outbox.md")
	}
}

// The nodes of the compose file form a cluster and deliver to its receiver.
func TestRelease_Compose(t *testing.T) {
	text := read(t, "compose/compose.yaml")
	validateCompose(t, text)
	var file composeFile
	if err := yaml.Unmarshal([]byte(text), &file); err != nil {
		t.Fatal(err)
	}
	network := nettest.New(0)
	t.Cleanup(func() { network.Close() })
	names := newNameServer(t, addHost(t, network, 1), "")
	dir := t.TempDir()
	const key = "0123456789abcdef"
	if err := os.WriteFile(filepath.Join(dir, "admin.key"), []byte(key), 0o644); err != nil {
		t.Fatal(err)
	}
	last := byte(1)
	run := func(service string) *container {
		s := file.Services[service]
		last++
		host := addHost(t, network, last)
		names.set(service, service, host.Addr)
		options := []string{"--volume=" + names.config + ":/etc/resolv.conf:ro", "--env=EDGERELAY_API_KEY=" + key}
		if _, set := s.Environment["EDGERELAY_ALLOW_DESTINATIONS"]; set {
			s.Environment["EDGERELAY_ALLOW_DESTINATIONS"] = "198.18.0.0/24" // the test's network instead of Docker's
		}
		for _, name := range slices.Sorted(maps.Keys(s.Environment)) {
			options = append(options, "--env="+name+"="+s.Environment[name])
		}
		for _, volume := range s.Volumes {
			options = append(options, "--volume=edgerelay-test-"+volume)
		}
		for _, name := range s.Secrets {
			options = append(options, fmt.Sprintf("--volume=%s:/run/secrets/%s:ro", filepath.Join(dir, file.Secrets[name].File), name))
		}
		return start(t, host, "edgerelay-test-"+service, options, s.Command)
	}
	t.Cleanup(func() {
		for _, volume := range []string{"certs", "node-1", "node-2", "node-3"} {
			podman(t, "volume", "rm", "--force", "edgerelay-test-"+volume)
		}
	})

	if code := run("certificates").exitCode(t); code != 0 {
		t.Fatalf("the certificates' container ended with %d", code)
	}
	nodes := []*container{run("node-1"), run("node-2"), run("node-3")}
	ready(t, nodes...)

	last++
	host := addHost(t, network, last)
	names.set("receiver", "receiver", host.Addr)
	command := file.Services["receiver"].Command
	receiver := exec.Command(command[0], command[1:]...)
	var received clustertest.Log
	receiver.Stdout, receiver.Stderr = &received, &received
	if err := host.Start(receiver); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = receiver.Process.Kill()
		_ = receiver.Wait() // it was killed
	})
	nodes[0].run(t, "webhooks", "create", "--url", "http://receiver/", "--events", "order.created")
	nodes[1].run(t, "publish", "order.created", "--data", `{"order_id":"ord_789"}`)
	eventually(t, "the event at the receiver", func() error {
		if text := received.String(); !strings.Contains(text, "ord_789") {
			return fmt.Errorf("it printed %q", text)
		}
		return nil
	})
}
