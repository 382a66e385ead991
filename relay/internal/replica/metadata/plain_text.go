package metadata

import (
	"context"
	"fmt"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

// flagNoPlainText is set on a node whose files have no URL token and no plugin config in plain text. Directories of
// older releases lack it. So they are purged even if only deleted webhooks had such values.
const flagNoPlainText = "no plain text"

// plainText tracks whether the files of this node may have secrets in plain text. Group.applying protects it.
type plainText struct {
	absent bool          // the value of flagNoPlainText
	seen   int           // how often a row with plain text was loaded or applied
	found  chan struct{} // see PlainTextFound
}

// loadPlainText reads the flag. A new replica starts with it.
func (g *Group) loadPlainText() error {
	exists, err := g.opt.Node.HasGroup(GroupID)
	if err != nil {
		return err
	}
	if !exists {
		return g.setNoPlainText(true)
	}
	if g.plainText.absent, err = g.opt.Node.Flag(flagNoPlainText); err == nil && !g.plainText.absent {
		g.notePlainText()
	}
	return err
}

func (g *Group) setNoPlainText(absent bool) error {
	g.plainText.absent = absent
	return g.opt.Node.SetFlag(flagNoPlainText, absent)
}

func (g *Group) notePlainText() {
	if g.plainText.seen++; g.plainText.absent {
		_ = g.setNoPlainText(false) // a failed write ends the process
	}
	queue.Wake(g.plainText.found)
}

// PlainTextFound returns a channel that receives a value when the files of this node may have secrets in plain text.
func (g *Group) PlainTextFound() <-chan struct{} { return g.plainText.found }

// PurgePlainText removes the plain text of secrets from the files of this node: from the raft log, and from rows that
// were replaced or deleted. It does nothing and reports false while a current row has plain text.
func (g *Group) PurgePlainText(ctx context.Context) (purged bool, err error) {
	g.applying.Lock()
	before := g.plainText
	g.applying.Unlock()
	if before.absent {
		return true, nil
	}
	left := false
	if err := metastate.Secrets(g.View(), func(w *relay.Webhook) { left = left || access.HasPlainSecrets(w) }); err != nil {
		return false, fmt.Errorf("read webhooks: %w", err)
	}
	if left {
		return false, nil
	}
	var spans []cluster.KeyRange
	for _, s := range metastate.SecretSpans() {
		spans = append(spans, cluster.KeyRange{Lower: s[0], Upper: s[1]})
	}
	if err := g.group.SecureDelete(ctx, spans); err != nil {
		return false, err
	}
	g.applying.Lock()
	defer g.applying.Unlock()
	if g.plainText.seen != before.seen {
		return false, nil
	}
	g.opt.Logger.Info("no file of this node has URL tokens or plugin configs in plain text")
	return true, g.setNoPlainText(true)
}
