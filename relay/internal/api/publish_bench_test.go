package api

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// accepting is an Intake that accepts every event without reading it.
type accepting struct{ Intake }

func (accepting) Publish(context.Context, uint32, []byte, string) (relay.PublishResult, error) {
	return relay.PublishResult{
		ID:        "evt_0123456789abcdef0123456789abcdef",
		Event:     "order.created",
		CreatedAt: 1_737_023_400,
		Matched:   1,
	}, nil
}

// BenchmarkPublish measures what a single publish costs the API, without the intake and raft: in the handler alone, and
// with the HTTP server, a connection and its client.
func BenchmarkPublish(b *testing.B) {
	sample, _ := catalogue.BuiltIn("order.created")
	body := fmt.Appendf(nil, `{"event":"order.created","data":%s}`, sample.Sample)
	b.Run("handler", func(b *testing.B) {
		opt := bareOptions()
		opt.Lease = starting{}
		opt.Intake = accepting{}
		s := New(opt)

		var ctx fasthttp.RequestCtx
		ctx.Init(&fasthttp.Request{}, nil, nil)
		ctx.Request.SetRequestURI("/api/events")
		ctx.Request.SetBody(body)
		h := &ctx.Request.Header
		h.SetMethod("POST")
		h.SetHost("localhost")
		h.SetContentType("application/json")
		h.SetContentLength(len(body))
		b.ReportAllocs()
		for b.Loop() {
			ctx.Response.Reset()
			if s.handle(&ctx); ctx.Response.StatusCode() != 202 {
				b.Fatalf("%s", &ctx.Response)
			}
		}
	})
	b.Run("connection", func(b *testing.B) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		opt := bareOptions()
		opt.Lease = starting{}
		opt.Intake = accepting{}
		s := New(opt)

		served := make(chan error, 1)
		go func() { served <- s.Serve(l) }()
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			b.Fatal(err)
		}
		const head = "POST /api/events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
		request := fmt.Appendf(nil, "%sContent-Length: %d\r\n\r\n%s", head, len(body), body)
		response := make([]byte, 4<<10)
		b.ReportAllocs()
		for b.Loop() {
			if _, err := client.Write(request); err != nil {
				b.Fatal(err)
			}
			n, err := client.Read(response) // the server sends a short response with one write
			if err != nil || !bytes.HasPrefix(response[:n], []byte("HTTP/1.1 202 ")) {
				b.Fatalf("%s %v", response[:n], err)
			}
		}
		client.Close()
		if err := s.Shutdown(context.Background()); err != nil {
			b.Error(err)
		}
		if err := <-served; err != nil {
			b.Error(err)
		}
	})
}
