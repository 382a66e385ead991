package metastate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

func TestAccessTokensDoNotAccumulate(t *testing.T) {
	type command interface{ Encode() ([]byte, error) }
	store := func(client string) command {
		return &FinishAccessToken{Claim: relay.RefreshClaim{Login: client}, Webhook: 1, Token: &relay.Sealed{}}
	}
	create := &PutWebhook{Webhook: &relay.Webhook{ID: "w", Auth: &relay.Auth{Type: relay.AuthOAuth2}}}
	removeAuth := &PutWebhook{Webhook: &relay.Webhook{ID: "w", Ordinal: 1, Version: 1}}

	for name, c := range map[string]struct {
		commands []command
		wantRows int
	}{
		"other clients":            {[]command{store("b"), store("c")}, 2},
		"deleted webhook":          {[]command{&DeleteWebhook{ID: "w"}}, 0},
		"token after the deletion": {[]command{&DeleteWebhook{ID: "w"}, store("a")}, 0},
		"removed auth":             {[]command{removeAuth}, 0},
		"new secret key":           {[]command{&PutSecretKeys{IDs: []string{"k"}}}, 0},
	} {
		memory := statetest.NewMemory(nil)
		for i, next := range append([]command{create, store("a")}, c.commands...) {
			data, _ := next.Encode()
			if _, err := (FSM{}).Apply(memory, uint64(i+1), data); err != nil {
				t.Fatal(err)
			}
		}

		rows := 0
		for key := range memory.Rows {
			if key[0] == tableAccessToken || key[0] == tableTokenOwner {
				rows++
			}
		}
		if rows != c.wantRows {
			t.Errorf("%s: %d rows, not %d", name, rows, c.wantRows)
		}
	}
}
