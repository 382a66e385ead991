package server

import (
	"context"

	"github.com/omnisales/edgerelay/relay/internal/replica/keyrotation"
	"github.com/omnisales/edgerelay/relay/server/datadir"
)

// keyFile returns how the node replaces a wrong secret.key.
func (n *Node) keyFile() keyrotation.KeyFile {
	dir := n.config.dir()
	return keyrotation.KeyFile{
		Path:     dir.SecretPath(),
		KeepCopy: dir.KeepSecretCopy,
		LostKey:  n.config.LostSecretKey,
		Fetch: func(ctx context.Context, node string) ([]byte, error) {
			return n.joined.bootstrapper.FetchSecret(ctx, node, datadir.ReadMemberSecret)
		},
	}
}
