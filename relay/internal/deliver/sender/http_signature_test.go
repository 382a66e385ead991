package sender_test

import (
	"bufio"
	"bytes"
	"net/textproto"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

const (
	oldSecret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	newSecret = "whsec_ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA="
)

func sealed(s string) relay.Sealed { return relay.Sealed{Ciphertext: []byte(s)} }

// recorder keeps the header of the last request.
type recorder struct{ lines []byte }

func (r *recorder) Do(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	r.lines, resp.Status = append(bytes.Clone(req.HeaderLines), "\r\n"...), 200
	return nil
}

// header returns the header of a request that a webhook sends at a time.
func header(t *testing.T, w *relay.Webhook, s *relay.Settings, at int64, plugins ...[2]string) textproto.MIMEHeader {
	t.Helper()
	r := &recorder{}
	p := sender.Preparer{
		Client:     r,
		Keys:       plain{},
		FieldAAD:   func(uint32, string, string) []byte { return nil },
		TenantName: func(uint32) string { return "" },
		Settings:   func(uint32) *relay.Settings { return s },
	}
	ready, err := p.Prepare(w)
	if err != nil {
		t.Fatal(err)
	}
	request := render.Request{Body: []byte("{}"), Headers: plugins}
	m := sender.Message{EventID: "order-1", Time: time.Unix(at, 0), Request: request}
	ready.Sender.Send(m, &sender.Buffers{})
	h, err := textproto.NewReader(bufio.NewReader(bytes.NewReader(r.lines))).ReadMIMEHeader()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestOldSecretSignsUntilTheRotationEnds(t *testing.T) {
	next := sealed(newSecret)
	w := &relay.Webhook{URL: "http://a.example/", Secret: sealed(oldSecret), NextSecret: &next, RotationEnds: 100, Signature: &relay.Signature{Preset: "outpost"}}
	during, after := header(t, w, &relay.Settings{}, 99).Get("X-Outpost-Signature"), header(t, w, &relay.Settings{}, 100).Get("X-Outpost-Signature")
	if old, fresh, _ := strings.Cut(during, ","); old == "" || fresh == "" || after != "v0="+fresh {
		t.Errorf("signed as %s, then as %s", during, after)
	}
}

func TestPluginsCannotReplaceTheSignature(t *testing.T) {
	w := &relay.Webhook{URL: "http://a.example/", Secret: sealed(oldSecret)}
	s := &relay.Settings{HeaderPrefix: "X-Shop-", Signature: &relay.Signature{Preset: "github"}}
	h := header(t, w, s, 1, [2]string{"x-hub-signature-256", "a"}, [2]string{"X-Shop-ID", "b"}, [2]string{"X-Shop", "c"})
	if len(h["X-Hub-Signature-256"]) != 1 || len(h["X-Shop-Id"]) != 1 || h.Get("X-Hub-Signature-256") == "a" || h.Get("X-Shop") != "c" {
		t.Errorf("the header is %v", h)
	}
}
