//go:build slow

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// These tests compare the node's CPU time for publishing and delivering the same events in different ways.

// pricedNode is a node with one webhook, whose receiver answers at once.
type pricedNode struct {
	*bench.Seeder
	webhook string
}

func startPricedNode(t *testing.T, settings string) *pricedNode {
	node := startNode(t, t.TempDir(), "--log-level", "info")
	id := apiOf(node).Subscribe(t, servertest.Respond(t, 200, ""), settings).ID
	return &pricedNode{Seeder: bench.NewSeeder(node), webhook: "/api/webhooks/" + id}
}

// cpuFor returns the node's CPU time from the start of publish until no delivery is pending.
func (n *pricedNode) cpuFor(t *testing.T, publish func() error) time.Duration {
	before, err := n.Node.Usage()
	noError(t, err)

	noError(t, publish())
	servertest.Eventually(t, "the end of all deliveries", func() bool {
		time.Sleep(100 * time.Millisecond) // the question costs as much as ten events
		return apiOf(n.Node).Must(t, 200, "GET", n.webhook+"/stats", "").Object(t)["pending"] == 0.0
	})

	after, err := n.Node.Usage()
	noError(t, err)
	return after.CPU - before.CPU
}

func wantCostWithin(t *testing.T, cpu map[string]time.Duration, events int, base string, limit float64) {
	for name, took := range cpu {
		ratio := took.Seconds() / cpu[base].Seconds()
		t.Logf("%s: %v of CPU for an event, %.2f times that of %s", name, took/time.Duration(events), ratio, base)
		if ratio > limit {
			t.Errorf("%s costs more than %.1f times as much as %s", name, limit, base)
		}
	}
}

func TestLoad_IndentedAgainstCompact(t *testing.T) {
	const rounds, events = 16, 1000
	indent := func(text, step string) string {
		var b bytes.Buffer
		noError(t, json.Indent(&b, []byte(text), "", step))
		return b.String()
	}
	styles := map[string]func(string) string{
		"compact":     func(s string) string { return s },
		"two spaces":  func(s string) string { return indent(s, "  ") },
		"four spaces": func(s string) string { return indent(s, "    ") },
		"tabs, CRLF":  func(s string) string { return strings.ReplaceAll(indent(s, "\t"), "\n", "\r\n") },
		"json.dumps": strings.NewReplacer(
			`,"`, `, "`, `":`, `": `, `,{`, `, {`, "é", `\u00e9`, "ü", `\u00fc`,
		).Replace,
	}

	bodies := map[string][]string{}
	random := rand.New(rand.NewPCG(1, 2))
	for range events {
		event := `{"event":"order.created","data":` + string(bench.AppendOrder(nil, random)) + `}`
		for name, style := range styles {
			bodies[name] = append(bodies[name], style(event))
		}
	}

	for how, publish := range map[string]func(*pricedNode, []string) error{
		"singly": func(n *pricedNode, bodies []string) error {
			return n.Parallel(events, func(i int) error {
				_, err := n.Post("/api/events", []byte(bodies[i]))
				return err
			})
		},
		"in batches": func(n *pricedNode, bodies []string) error {
			return n.Publish(events, func(i int) string { return bodies[i] })
		},
	} {
		t.Run(how, func(t *testing.T) {
			nodes := map[string]*pricedNode{} // one for each style, so that it pays for its own flushes
			for name := range styles {
				nodes[name] = startPricedNode(t, "")
			}

			cpu := map[string]time.Duration{}
			for range rounds {
				for name, node := range nodes {
					cpu[name] += node.cpuFor(t, func() error { return publish(node, bodies[name]) })
				}
			}
			wantCostWithin(t, cpu, rounds*events, "compact", 1.2)
		})
	}
}

// The receiver is slow during the burst, so the webhook falls far behind, however fast the machine publishes.
func TestLoad_LatestOnlyAgainstPlain(t *testing.T) {
	const events = 200_000
	for _, keys := range []int{events, 1000} {
		t.Run(fmt.Sprint(keys, " keys"), func(t *testing.T) {
			cpu := map[string]time.Duration{}
			for name, settings := range map[string]string{"plain": "", "latest_only": sendsLatest} {
				node := startPricedNode(t, settings+`,"rate_limit":{"per_second":1000}`)
				cpu[name] = node.cpuFor(t, func() error {
					defer apiOf(node.Node).Must(t, 200, "PATCH", node.webhook, `{"rate_limit":null}`)
					return node.Publish(events, func(i int) string {
						return updateOf(fmt.Sprint("sku", i%keys), i/keys)
					})
				})
				node.Node.Stop()
			}
			wantCostWithin(t, cpu, events, "plain", 1.3)
		})
	}
}
