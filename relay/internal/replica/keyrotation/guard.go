package keyrotation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

const (
	// repairEvery is how often a node with wrong keys tries to get the right ones.
	repairEvery = time.Second
	// askTimeout is how long the Guard waits for another node.
	askTimeout = time.Second
)

// KeyFile is how the Guard replaces a wrong secret.key.
type KeyFile struct {
	Path string // for messages
	// Fetch returns the content of the secret.key of another member. If it is nil, no keys are fetched.
	Fetch func(ctx context.Context, node string) ([]byte, error)
	// KeepCopy copies the file before it is replaced, and returns the path of the copy.
	KeepCopy func() (string, error)
	// LostKey is the id of a key that the operator has given up, or "".
	LostKey string
}

// Guard keeps a node without the cluster's keys from serving, and gets it the keys. DESIGN.md has the rules.
type Guard struct {
	*Rotator
	file  KeyFile
	fatal func(error)

	// Only check uses these fields.
	accepted   bool // the keys were right at the last check
	nextRepair time.Time

	checked    chan struct{}                        // check wakes Watch; has capacity 1
	wrong      atomic.Pointer[relay.NodeProblem]    // written by check
	givenUp    atomic.Pointer[metastate.SecretKeys] // the record that has the lost key; written by check
	unreadable atomic.Int64                         // webhooks; written by Watch
}

// NewGuard makes the metadata lease depend on the keys of the node. Call it before the metadata group starts. fatal
// stops a node that has wrong keys and no other node to ask.
func NewGuard(r *Rotator, file KeyFile, fatal func(error)) *Guard {
	g := &Guard{Rotator: r, file: file, fatal: fatal, checked: make(chan struct{}, 1)}
	r.Metadata.Require(g.check)
	return g
}

// Problems returns what is wrong with the keys of this node, or with the stored secrets.
func (g *Guard) Problems() []relay.NodeProblem {
	if wrong := g.wrong.Load(); wrong != nil {
		return []relay.NodeProblem{*wrong}
	}

	count := g.unreadable.Load()
	if count == 0 {
		return nil
	}
	return []relay.NodeProblem{{
		Kind:    relay.ProblemUnreadable,
		Message: fmt.Sprintf("some webhooks (%d) need a key that secret.key lacks, so their deliveries wait", count),
		Advice:  "the log of the node names them; " + unreadableAdvice,
	}}
}

var errWrongKeys = &relay.Error{
	Code:       relay.CodeMetaUnavailable,
	Message:    "this node can't serve requests, because its secret.key is not that of the cluster; see its log",
	RetryAfter: 1,
}

// check returns an error unless the node has the keys of the cluster. The metadata must be current.
func (g *Guard) check() error {
	if time.Now().Before(g.nextRepair) {
		return errWrongKeys
	}

	own, wanted, err := g.readKeys()
	if err == nil && wanted.Version == 0 && !g.accepted {
		wanted.IDs, err = g.inferKeys(own)
	}
	if err != nil {
		return fmt.Errorf("check secret.key: %w", err)
	}

	g.accepted = fits(own, wanted.IDs) || g.isGivenUp(wanted) || g.repair(own, wanted)
	if !g.accepted {
		g.nextRepair = time.Now().Add(repairEvery)
		return errWrongKeys
	}

	g.wrong.Store(nil)
	queue.Wake(g.checked)
	return nil
}

// readKeys returns the ids of this node's keys and the recorded ones. Both are from the same moment of a rotation.
func (g *Guard) readKeys() (own []string, recorded metastate.SecretKeys, err error) {
	for {
		own = g.Keyring.IDs()
		recorded, err = metastate.LoadSecretKeys(g.Metadata.View())
		if err != nil || slices.Equal(own, g.Keyring.IDs()) {
			return own, recorded, err
		}
	}
}

// fits reports whether a node has all wanted keys and encrypts with one of them. If none is wanted, any key fits.
func fits(has, wanted []string) bool {
	if len(wanted) == 0 {
		return true
	}
	return firstMissing(has, wanted) < 0 && slices.Contains(wanted, has[0])
}

// firstMissing returns the index of the first wanted key that a node lacks, or -1.
func firstMissing(has, wanted []string) int {
	return slices.IndexFunc(wanted, func(id string) bool { return !slices.Contains(has, id) })
}

func (g *Guard) isGivenUp(recorded metastate.SecretKeys) bool {
	givenUp := g.givenUp.Load()
	return givenUp != nil && givenUp.Version == recorded.Version
}

// repair handles wrong keys, and reports whether the node may serve now.
func (g *Guard) repair(own []string, wanted metastate.SecretKeys) bool {
	failure := g.fetch(wanted.IDs)
	if failure == nil {
		return true
	}

	missing := wanted.IDs[max(0, firstMissing(own, wanted.IDs))]
	votes := g.askKeys(own)
	mayBeLost := !slices.Contains(votes.unknown, missing)
	dispensable := missing == g.file.LostKey || len(votes.unknown) == 0 && g.isWrongRecord(own, wanted.IDs)
	if mayBeLost && len(votes.silent) == 0 && dispensable {
		g.Logger.Warn("continuing without the lost secret key", "lost", missing, "key", own[0])
		g.givenUp.Store(&wanted)
		return true
	}

	problem := &relay.NodeProblem{
		Kind: relay.ProblemSecretKey,
		Message: fmt.Sprintf("%s does not belong to the data: it has the key %s instead of %s",
			g.file.Path, strings.Join(own, ", "), strings.Join(wanted.IDs, ", ")),
		Advice: "replace it with the secret.key of a working node or with your newest copy, and restart the node",
		Unfit:  true,
	}
	if mayBeLost {
		problem.Advice += ". If no copy is left, --lost-secret-key " + missing + " gives up the secrets of webhooks"
		if len(votes.silent) > 0 {
			problem.Advice += ", but only after these nodes have answered: " + strings.Join(votes.silent, ", ")
		}
	}

	reported := g.wrong.Swap(problem) != nil
	switch {
	case reported:
	case len(g.others()) == 0:
		g.fatal(errors.New(problem.Message + "; " + problem.Advice))
	default:
		g.Logger.Error("not serving: "+problem.Message, "advice", problem.Advice, "error", failure)
	}

	if g.Metadata.Leads() { // a leader without a lease refuses most changes
		ctx, cancel := context.WithTimeout(g.closing, askTimeout)
		defer cancel()
		_ = g.Metadata.Raft().TransferLeadership(ctx, "") // the next check tries again
	}
	return false
}

// fetch replaces the keys of this node with those of the first member that has the wanted ones.
func (g *Guard) fetch(wanted []string) error {
	failure := errors.New("no other node has sent the keys")
	if g.file.Fetch == nil {
		return failure
	}

	for _, node := range g.others() {
		ctx, cancel := context.WithTimeout(g.closing, askTimeout)
		content, err := g.file.Fetch(ctx, node)
		cancel()
		if err != nil {
			failure = fmt.Errorf("%w; %s: %w", failure, node, err)
			continue
		}
		if fetched := access.SplitKeys(content); fits(access.KeyIDs(fetched), wanted) {
			return g.install(fetched, node)
		}
	}
	return failure
}

// install replaces wrong keys, first on disk. Those that stored webhooks need stay, but only to decrypt.
func (g *Guard) install(fetched keys, from string) error {
	needed, _, err := metastate.NeededKeys(g.Metadata.View(), g.Keyring.IDs())
	if err != nil {
		return err
	}
	for _, key := range g.Keyring.Keys() {
		if slices.Contains(needed, access.KeyID(key)) {
			fetched = distinct(fetched, keys{key})
		}
	}

	kept, err := g.file.KeepCopy()
	if err != nil {
		return fmt.Errorf("keep a copy of secret.key: %w", err)
	}

	g.mu.Lock()
	err = g.setKeys(fetched)
	g.mu.Unlock()
	if err != nil {
		return err
	}

	g.Logger.Warn("replaced secret.key, because it did not have the keys of the cluster",
		"file", g.file.Path, "from", from, "previous_file", kept, "key", g.Keyring.ID())
	if err := g.Metadata.DecryptAgain(); err != nil {
		g.fatal(err)
		return err
	}
	return nil
}

func (g *Guard) others() []string {
	return slices.DeleteFunc(g.nodes(), func(node string) bool { return node == g.Self.ID })
}
