//go:build e2e

package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

// clientCall tells a driver to make a call with a new client.
type clientCall struct {
	// Call is publish (one event after the other), batch, collected, create, delete, list, download or stream.
	Call      string `json:"call"`
	Server    string `json:"server"`
	Retries   *int   `json:"retries,omitempty"` // 0 switches them off
	TimeoutMS int    `json:"timeout_ms"`
	// Args has the mark of each event, or the name, id or cursor that the call needs.
	Args []string `json:"args"`
}

// clientResult is the result for one event, one row of a list, one message of a stream, or else the whole call.
type clientResult struct {
	Value     string `json:"value"`
	Error     string `json:"error"`
	Temporary bool   `json:"temporary"`
	ID        string `json:"id"`
}

type clientDriver func(clientCall) []clientResult

// startDriver starts a program in testdata/clients. It reads a clientCall from each line, and writes a line of results.
func startDriver(t *testing.T, dir string, args ...string) clientDriver {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		cmd.Wait()
	})
	lines := json.NewDecoder(bufio.NewReader(out))
	return func(c clientCall) (results []clientResult) {
		if err := cmp.Or(json.NewEncoder(in).Encode(c), lines.Decode(&results)); err != nil {
			return []clientResult{{Error: "the driver has ended: " + err.Error()}}
		}
		return results
	}
}

// driveGo is the driver of the Go client.
func driveGo(call clientCall) (results []clientResult) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	options := client.Options{Server: call.Server, Timeout: time.Duration(call.TimeoutMS) * time.Millisecond}
	if options.Collect = call.Call == "collected"; call.Retries != nil {
		options.Retries = cmp.Or(*call.Retries, -1)
	}
	c, _ := client.New(options)
	events := make([]client.NewEvent, len(call.Args))
	for i, mark := range call.Args {
		events[i] = client.NewEvent{Event: "order.created", Data: map[string]string{"mark": mark}}
	}
	publish := func(e client.NewEvent) clientResult {
		r, err := c.Publish(ctx, e)
		return goResult(err, func() string { return r.ID })
	}
	switch arg := call.Args[0]; call.Call {
	case "publish":
		for _, e := range events {
			results = append(results, publish(e))
		}
	case "collected":
		results = make([]clientResult, len(events))
		var calls sync.WaitGroup
		for i, e := range events {
			calls.Go(func() { results[i] = publish(e) })
		}
		calls.Wait()
	case "batch":
		all, _ := c.PublishBatch(ctx, events)
		for _, r := range all {
			results = append(results, goResult(r.Err, func() string { return r.ID }))
		}
	case "create":
		w, err := c.CreateWebhook(ctx, client.WebhookFields{Name: arg, URL: call.Args[1], Events: []string{"refund.*"}})
		results = append(results, goResult(err, func() string { return w.ID }))
	case "delete":
		results = append(results, goResult(c.DeleteWebhook(ctx, arg), func() string { return "" }))
	case "download":
		module, _, err := c.PullPlugin(ctx, arg)
		results = append(results, goResult(err, func() string { return hex.EncodeToString(module) }))
	case "list":
		for row, err := range c.ListEventTypes(ctx) {
			results = append(results, goResult(err, func() string { return row.Name }))
		}
	case "stream":
		for m, err := range c.Stream(ctx, client.StreamOptions{Event: "order.shipped", After: arg}) {
			results = append(results, goResult(err, func() string { return m.Event.ID }))
			if err == nil && m.Event.ID == lastStreamed {
				break
			}
		}
	}
	return results
}

func goResult(err error, value func() string) clientResult {
	if e, _ := errors.AsType[*client.Error](err); e != nil {
		return clientResult{Error: e.Error(), Temporary: e.Temporary(), ID: e.ID}
	}
	return clientResult{Value: value()}
}
