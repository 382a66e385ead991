//go:build linux && e2e

package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/nettest"
)

// A container of the image starts with nothing but an admin key, keeps its data in the volume, and has CA certificates
// and licences.
func TestRelease_Image(t *testing.T) {
	network := nettest.New(0)
	t.Cleanup(func() { network.Close() })
	host := addHost(t, network, 1)
	key := filepath.Join(t.TempDir(), "admin.key")
	if err := os.WriteFile(key, []byte("0123456789abcdef"), 0o644); err != nil {
		t.Fatal(err)
	}
	volume := "edgerelay-test-" + t.Name()
	t.Cleanup(func() { podman(t, "volume", "rm", "--force", volume) })
	options := []string{"--volume=" + volume + ":/data", "--volume=" + key + ":/admin.key:ro", "--env=EDGERELAY_ADMIN_KEY_FILE=/admin.key", "--env=EDGERELAY_API_KEY=0123456789abcdef"}
	c := start(t, host, "edgerelay-test", options, nil)
	ready(t, c)
	c.run(t, "publish", "order.created", "--id", "kept", "--data", "{}")
	c.stop(t)
	c = start(t, host, "edgerelay-test", options, nil)
	ready(t, c)
	if out := c.run(t, "events", "list"); !strings.Contains(out, "kept") {
		t.Errorf("the event is missing after a restart:\n%s", out)
	}

	root := strings.TrimSpace(podman(t, "image", "mount", *image))
	for path, want := range map[string]string{
		"etc/ssl/certs/ca-certificates.crt":           "BEGIN CERTIFICATE",
		"usr/share/doc/edgerelay/LICENSE":             "Apache License",
		"usr/share/doc/edgerelay/THIRD-PARTY-NOTICES": "==== github.com/hashicorp/raft",
	} {
		if !strings.Contains(read(t, filepath.Join(root, path)), want) {
			t.Errorf("%s in the image lacks %q", path, want)
		}
	}
	podman(t, "image", "unmount", *image)
}
