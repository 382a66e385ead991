package relay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func withURL(was *Webhook, url string, now int64) *Webhook {
	w := *was
	w.URL = url
	w.UpdatedAt = now / 1000
	w.Requests = w.NextRequestHistory(was, now, strings.Clone)
	return &w
}

func TestURLIsUnknownBeforeTheLastChangeByAnOlderRelease(t *testing.T) {
	old := &Webhook{URL: "https://a.example/", UpdatedAt: 100}
	for _, w := range []*Webhook{old, withURL(old, old.URL, 200_000), withURL(old, "https://b.example/", 200_000)} {
		if past, known := w.AtAttempt(&Attempt{StartedAt: 100_500}); known {
			t.Errorf("an attempt before the change claims %s", past.URL)
		}
		if past, known := w.AtAttempt(&Attempt{StartedAt: 150_000}); !known || past.URL != old.URL {
			t.Errorf("an attempt after the change has %s, known: %v", past.URL, known)
		}
	}
}

func TestURLIsKnownIfAnOlderReleaseNeverChangedTheWebhook(t *testing.T) {
	old := &Webhook{URL: "https://a.example/", CreatedAt: 100, UpdatedAt: 100}
	for _, w := range []*Webhook{old, withURL(old, "https://b.example/", 200_000)} {
		if past, known := w.AtAttempt(&Attempt{StartedAt: 100_500}); !known || past.URL != old.URL {
			t.Errorf("the first attempt has %s, known: %v", past.URL, known)
		}
	}
}

func TestRequestHistoryForgetsTheOldestVersions(t *testing.T) {
	url := func(version uint32) string { return fmt.Sprint("https://a.example/", version) }
	w := &Webhook{URL: url(0), Requests: RequestHistory{Since: 1}}
	for version := range uint32(400) {
		w = withURL(w, url(version+1), 1000)
	}

	for version, want := range map[uint32]bool{0: false, 300: true, 399: true, 400: true, 401: false} {
		past, known := w.AtAttempt(&Attempt{StartedAt: 1000, RequestVersion: version})
		if known != want || known && past.URL != url(version) {
			t.Errorf("version %d has %s, known: %v", version, past.URL, known)
		}
	}
}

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
