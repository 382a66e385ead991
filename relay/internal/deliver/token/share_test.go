package token_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

// group is the state machine of the metadata group with one webhook, without raft and encryption.
type group struct {
	token.Logins

	mu         sync.Mutex
	rows       *statetest.Memory
	commands   uint64
	leaderless bool
}

func newGroup() *group {
	g := &group{rows: statetest.NewMemory(nil)}
	_, _ = g.apply(&metastate.PutWebhook{Webhook: &relay.Webhook{ID: "w"}})
	return g
}

func (g *group) apply(command interface{ Encode() ([]byte, error) }) (*metastate.Result, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.leaderless {
		return nil, errors.New("no leader")
	}

	g.commands++
	data, _ := command.Encode()
	return metastate.FSM{}.Apply(g.rows, g.commands, data)
}

func (g *group) Done() <-chan struct{} { return nil }

func (g *group) Applied() uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.commands
}

func (g *group) LoadAccess(tenant uint32, client string) (value []byte, version uint64, holder string) {
	g.mu.Lock()
	defer g.mu.Unlock()

	row, _ := metastate.FindAccessToken(g.rows, tenant, client)
	if row == nil {
		return nil, 0, ""
	}
	if row.Token != nil {
		value = row.Token.Ciphertext
	}
	return value, row.Version, row.Holder
}

func (g *group) ClaimAccess(claim relay.RefreshClaim, webhook uint32, abandoned string) (bool, error) {
	result, err := g.apply(&metastate.ClaimAccessToken{Claim: claim, Webhook: webhook, Abandoned: abandoned})
	return err == nil && result.ClaimHolder == claim.Holder, err
}

func (g *group) FinishAccess(claim relay.RefreshClaim, webhook uint32, value []byte) error {
	command := &metastate.FinishAccessToken{Claim: claim, Webhook: webhook}
	if value != nil {
		command.Token = &relay.Sealed{Ciphertext: value}
	}
	_, err := g.apply(command)
	return err
}

// node returns the webhook's source on a new node.
func (g *group) node(t *testing.T, p *provider) *token.Source {
	t.Helper()
	w := &relay.Webhook{Ordinal: 1, Auth: &relay.Auth{TokenURL: "https://id.example/token"}}
	s, err := token.NewCache(p.send, time.Hour, g).Source(w, token.Secrets{Client: "secret"}, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestWaitingNodesProposeNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup()
		p := &provider{lifetime: 3600, takes: 4 * time.Second}
		before := g.Applied()

		var all sync.WaitGroup
		for range 9 {
			s := g.node(t, p)
			all.Go(func() { expect(t, s, "token 1") })
			synctest.Wait()
		}
		all.Wait()
		time.Sleep(time.Second)

		if n := g.Applied() - before; n != 2 {
			t.Errorf("%d commands", n)
		}
	})
}

func TestOutageOfTheProviderCostsTwoCommandsPerNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup()
		p := &provider{lifetime: 3600}
		p.down.Store(true)
		nodes := []*token.Source{g.node(t, p), g.node(t, p), g.node(t, p)}
		before := g.Applied()

		for i := range 99 {
			expect(t, nodes[i%3], "token: https://id.example/token failed: connection_refused: nothing listens")
		}
		if n := g.Applied() - before; n != 6 {
			t.Errorf("%d commands", n)
		}

		p.down.Store(false)
		for _, s := range nodes {
			expect(t, s, "token 100")
		}
	})
}

func TestNodeThatCannotReachTheProviderGetsTheTokenOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup()
		cutOff := g.node(t, &provider{takes: time.Hour})
		go expect(t, cutOff, "token 1")
		synctest.Wait()

		expect(t, g.node(t, &provider{lifetime: 3600}), "token 1")
		time.Sleep(time.Minute)
		expect(t, cutOff, "token 1")
	})
}

func TestTokensWorkWithoutAMetadataLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup()
		p := &provider{lifetime: 3600}
		a := g.node(t, p)
		b := g.node(t, p)
		expect(t, a, "token 1")

		g.leaderless = true
		for range 60 {
			expect(t, a, "token 1")
			expect(t, b, "token 1")
			time.Sleep(time.Minute)
		}
		expect(t, a, "token 2")
		expect(t, b, "token 3")
		expectReplaced(t, b, "token 3", "token 4")

		g.leaderless = false
		expectReplaced(t, a, "token 2", "token 5")
		expect(t, b, "token 5")
	})
}

func TestReplacementsAreLimitedForTheWholeCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup()
		p := &provider{lifetime: 3600}
		expect(t, g.node(t, p), "token 1")

		for i := 1; i <= 3; i++ {
			expectReplaced(t, g.node(t, p), fmt.Sprint("token ", i), fmt.Sprint("token ", i+1))
		}
		expectReplaced(t, g.node(t, p), "token 4", "token 4")
	})
}
