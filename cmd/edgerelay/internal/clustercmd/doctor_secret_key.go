package clustercmd

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/sdk/client"
)

// secretKeyCopy checks that a copy of secret.key is current. Without a path, there is nothing to check.
func (f *findings) secretKeyCopy(path string, c *client.Cluster) error {
	if path == "" {
		return nil
	}

	_, ids, err := datadir.ReadSecretCopy(path)
	if err != nil {
		return fmt.Errorf("--secret-key: %w", err)
	}
	_, err = os.Stat(filepath.Join(filepath.Dir(path), "cluster.json"))
	isInDataDir := err == nil

	switch {
	case isInDataDir:
		f.add("secret-key", "failed",
			"the file is in a node's data directory, and would be lost with it: name a copy in a safe place")
	case !slices.Contains(ids, c.SecretKeyID):
		f.add("secret-key", "failed",
			"the copy is outdated or belongs to another cluster: copy secret.key from a node's data directory again")
	default:
		f.add("secret-key", "ok", "the copy has the cluster's current key")
	}
	return nil
}
