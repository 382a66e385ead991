package token_test

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
)

// readOnlyLogins has one login without tokens. A claim panics.
type readOnlyLogins struct {
	token.Logins
	login *relay.Login
}

func (l readOnlyLogins) Load(uint32, string) (*relay.Login, relay.Tokens, error) {
	return l.login, relay.Tokens{}, nil
}

func TestRefreshTokenIsNotSentIfItIsSpentOrCannotBeReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		rotated, stopping bool
		refusedAt         int64
		want              string
	}{
		"the key of the current token is lost": {rotated: true, want: "can't be decrypted"},
		"it was refused during the attempt":    {refusedAt: 1, want: "needs a new login"},
		"the node is stopping":                 {stopping: true, want: "until the cluster has stored"},
	} {
		t.Run(name, func(t *testing.T) {
			login := &relay.Login{ID: "l", Rotated: c.rotated}
			auth := &relay.Auth{Grant: relay.GrantRefreshToken, TokenURL: "https://id.example/token", Login: login}
			var p provider
			cache := token.NewCache(p.send, time.Hour, readOnlyLogins{login: login})
			source, err := cache.Source(&relay.Webhook{Auth: auth}, token.Secrets{RefreshToken: "first"}, "", nil)
			if err != nil {
				t.Fatal(err)
			}

			login.RefusedAt = c.refusedAt
			if c.stopping {
				cache.Drain(t.Context())
			}

			_, _, fault := source.Token(time.Now().Add(time.Hour))
			waits := fault.Reason == relay.TokenNeedsLogin || fault.Reason == relay.TokenAwaitsCluster
			if p.requests.Load() != 0 || !waits || !strings.Contains(fault.Explanation(), c.want) {
				t.Errorf("got %v after %d requests", fault, p.requests.Load())
			}
		})
	}
}
