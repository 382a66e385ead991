package api

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"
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
	s := bareServer()
	s.opt.Health, s.opt.Lease, s.opt.Logger = starting{}, starting{}, slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: level}))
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
