package sender

import (
	"bytes"
	"net/url"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

func startOf(w *Webhook, response wire.Response) *relay.ResponseStart {
	b := &Buffers{response: response}
	return b.ResponseStart(w, func() destination.Masker { return w.Masker })
}

func TestResponseStartHasNoPartOfASecretWhereverItIsCut(t *testing.T) {
	secret := "XYZ/" + strings.Repeat("SECRET/", 10)
	w := &Webhook{Masker: destination.Masker{}.With(secret)}

	for _, quoted := range []string{secret, url.QueryEscape(secret), strings.ReplaceAll(secret, "/", `\u002f`)} {
		for before := range 2 * relay.MaxResponseStart {
			body := strings.Repeat(".", before) + quoted + strings.Repeat(".", 300)
			start := startOf(w, wire.Response{Body: []byte(body)})

			if rest := bytes.Trim(start.Body, ".*"); len(rest) > 0 || !start.Truncated {
				t.Fatalf("after %d bytes: %q, truncated %t", before, start.Body, start.Truncated)
			}
			if before >= relay.MaxResponseStart && len(start.Body) != relay.MaxResponseStart {
				t.Fatalf("after %d bytes: kept %d", before, len(start.Body))
			}
		}
	}
}

func TestEqualResponsesShareTheirStart(t *testing.T) {
	w := &Webhook{}
	body := []byte("receipt 1")
	first := startOf(w, wire.Response{Body: body})
	if startOf(w, wire.Response{Body: body}) != first {
		t.Error("an equal response was masked again")
	}

	copy(body, "receipt 2") // workers reuse their buffers
	second := startOf(w, wire.Response{Body: body})
	if string(first.Body) != "receipt 1" || string(second.Body) != "receipt 2" || second.Truncated {
		t.Errorf("got %+v and %+v", first, second)
	}
}

func TestStartOfACompressedResponseIsMasked(t *testing.T) {
	response := wire.Response{Body: []byte("\x1f\x8b compressed")}
	response.AddHeader("content-encoding", "gzip")

	if start := startOf(&Webhook{}, response); string(start.Body) != destination.Mask {
		t.Errorf("got %q", start.Body)
	}
}
