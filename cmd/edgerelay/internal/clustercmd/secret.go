package clustercmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

type clusterRotateSecretCmd struct {
	Remote cli.Connection `embed:""`
	Finish bool           `help:"Remove the old key from the nodes, a day or more after the rotation."`
}

// Help explains what to do after the rotation.
func (clusterRotateSecretCmd) Help() string {
	return `All nodes must be up. They keep working, and the secrets themselves stay the same. If the command is interrupted, run it again.

The nodes keep the old key to read what is still encrypted with it. The next rotation removes it, or this command with --finish.`
}

// Run replaces the key, or removes the old ones.
func (c *clusterRotateSecretCmd) Run(ctx context.Context, s *cli.Session) error {
	keys, err := s.RotateSecretKey(ctx, c.Finish)
	if err != nil {
		return err
	}
	return s.Print(keys.Answer, func(w io.Writer) {
		if c.Finish {
			fmt.Fprintf(w, "the nodes have only the key %s now\n", cli.StripControl(keys.KeyID))
			return
		}
		fmt.Fprintf(w, "secrets are encrypted with the new key %s. Webhooks changed: %d\n", cli.StripControl(keys.KeyID), keys.Webhooks)
		fmt.Fprintf(w, "the nodes keep the old key %s until you run this command with --finish\n",
			cli.StripControl(strings.Join(keys.OldKeyIDs, ", ")))
	})
}
