package relay

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

func TestRemainsHaveNoSecret(t *testing.T) {
	sealed := Sealed{KeyID: "SECRET"}
	w := &Webhook{
		URL: "https://a.example/?SECRET", SealedURL: &sealed, Secret: sealed, NextSecret: &sealed, SigningKey: &sealed,
		Headers:   map[string]Sealed{"X-Api-Key": sealed},
		Signature: &Signature{Secret: &sealed},
		TLS:       &TLS{Key: &sealed},
		Auth:      &Auth{Type: AuthOAuth2, User: "SECRET", TokenURL: "SECRET"},
		Plugins:   []ChainEntry{{Config: json.RawMessage(`"SECRET"`)}},
	}

	mask := func(url string) string { return strings.TrimSuffix(url, "SECRET") }
	stored, err := json.Marshal(w.Remains(1, mask))
	if err != nil || bytes.Contains(stored, []byte("SECRET")) {
		t.Errorf("%s, %v", stored, err)
	}
}

func TestRemainsKnowTheURLOfEachAttempt(t *testing.T) {
	first := &Webhook{URL: "https://a.example/"}
	deleted := withURL(first, "https://b.example/", 200_000).Remains(300_000, strings.Clone).ForLog()

	for version, want := range []string{"https://a.example/", "https://b.example/"} {
		past, known := deleted.AtAttempt(&Attempt{StartedAt: 1000, RequestVersion: uint32(version)})
		if !known || past.URL != want {
			t.Errorf("version %d has %s, known: %v", version, past.URL, known)
		}
	}
}
