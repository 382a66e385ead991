package nodetest_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var foreignKey = bytes.Repeat([]byte{7}, access.KeySize)

func keyOf(t *testing.T, n *servertest.Node) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(n.Dir, "secret.key"))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// stopWithKey stops a node, and replaces its secret.key.
func stopWithKey(t *testing.T, n *servertest.Node, content []byte) {
	t.Helper()
	time.Sleep(time.Second) // a new cluster records its keys in the background
	n.Stop()
	if err := os.WriteFile(filepath.Join(n.Dir, "secret.key"), content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestMemberReplacesAWrongSecretKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		restartWith := func(wrong []byte) {
			stopWithKey(t, c.Node(2), wrong)
			c.Restart(2)
			if !bytes.Equal(keyOf(t, c.Node(2)), keyOf(t, c.Node(0))) {
				t.Fatal("the node is ready with a wrong key")
			}
			c.Node(0).Settled(t, 3)
		}
		restartWith(foreignKey) // nothing is encrypted yet

		rc := servertest.Receive(t, servertest.OK)
		w := c.Node(2).Subscribe(t, rc.URL+"/?key=k3y", "")
		old := keyOf(t, c.Node(2))
		c.Node(0).Must(t, 200, "POST", "/api/cluster/rotate-secret-key", "")
		restartWith(old)

		if a := c.Node(2).Try(t, w.ID); a.Code != 200 {
			t.Errorf("%+v", a)
		}
		if kept, _ := filepath.Glob(filepath.Join(c.Node(2).Dir, "secret.key.replaced-*")); len(kept) != 2 {
			t.Errorf("the node has kept %v", kept)
		}
		if strings.Contains(c.Node(0).Log()+c.Node(1).Log(), "secret.key") {
			t.Error("a node with the right key has complained")
		}
	})
}

func TestSingleNodeEndsWithAWrongSecretKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.GrowCluster(t, 1)
		right := keyOf(t, c.Node(0))
		stopWithKey(t, c.Node(0), foreignKey)

		err := c.RestartToEnd(0)
		if err == nil || !strings.Contains(err.Error(), filepath.Join(c.Node(0).Dir, "secret.key")) {
			t.Fatal(err)
		}

		stopWithKey(t, c.Node(0), right)
		c.Restart(0)
	})
}
