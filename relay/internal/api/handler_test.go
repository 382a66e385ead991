package api

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// starting is the health of a node that has not finished its start.
type starting struct {
	Health
	Lease
}

func (starting) FullyReplicated() error { return errors.New("the node is starting") }
func (starting) CheckLease() error      { return nil }

// respond returns the status of a GET request and what the server logs at a level.
func respond(path string, level slog.Level) (status int, logged string) {
	var b strings.Builder
	opt := bareOptions()
	opt.Health = starting{}
	opt.Lease = starting{}
	opt.Logger = slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: level}))
	s := New(opt)

	var ctx fasthttp.RequestCtx
	ctx.Init(&fasthttp.Request{}, nil, nil)
	ctx.Request.SetRequestURI(path)
	ctx.Request.Header.SetHost("localhost")
	s.handle(&ctx)
	return ctx.Response.StatusCode(), b.String()
}

// Load balancers ask a starting node every second, so its log would be full of errors.
func TestHealthCheckOfAStartingNodeIsNotLoggedAsError(t *testing.T) {
	if status, logged := respond("/readyz", slog.LevelInfo); status != 503 || logged != "" {
		t.Errorf("status %d, logged %q", status, logged)
	}
}

func TestLogHasTheNameOfTheTenant(t *testing.T) {
	if status, logged := respond("/api/unknown", slog.LevelDebug); status != 404 || !strings.Contains(logged, " store=default ") {
		t.Errorf("status %d, logged %q", status, logged)
	}
}

// noRefusals forgets refused events.
type noRefusals struct{ attention.RefusedStore }

func (noRefusals) Add(concern.RefusedEvents)                         {}
func (noRefusals) List(_, _ uint32) ([]concern.RefusedEvents, error) { return nil, nil }

// bareOptions returns the options of a server without resources. It accepts local requests without a key.
func bareOptions() Options {
	keys := access.NewKeyStore()
	return Options{
		KeyStore:      keys,
		Judge:         &attention.Judge{Refused: noRefusals{}, KeyStore: keys, Now: time.Now},
		Authenticator: access.NewAuthenticator(keys, "", true, nil),
		UIFiles:       noPages{},
		Logger:        slog.New(slog.DiscardHandler),
		Now:           time.Now,
		MaxEventBytes: 98_304,
		BodyBytes:     64 << 20,
	}
}
