package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/sdk/client"
)

// filledCmd compares a node that has many events with new nodes. They take turns, so that other activity on the
// machine affects both alike. The filled node is suspended between its turns. Otherwise its compactions would catch up
// for free, and would slow the new node down.
type filledCmd struct {
	Events    int           `default:"20000000" help:"Events that the node has before it is measured."`
	Data      string        `default:"stock" enum:"stock,orders" help:"Events: stock (150 bytes) or orders (3.7 KB)."`
	Batch     int           `default:"500" help:"Events per request."`
	Conns     int           `default:"4" help:"Connections of the load generator."`
	Rounds    int           `default:"5" help:"Turns of each node. 0: only fill and search."`
	Slice     time.Duration `default:"30s" help:"Duration of a turn. It should include several compactions."`
	Search    bool          `default:"true" negatable:"" help:"Measure how long it takes to find the oldest order."`
	Keep      string        `placeholder:"DIR" help:"Keep the filled node here, and use it again in the next run."`
	DebugAddr string        `help:"Address for profiles of the filled node."`
	Program   string        `type:"existingfile" help:"Executable of the nodes. Default: this program."`
}

const (
	// oldestOrder is the order_id of the first event in a filled node, and oldestEvent is the id of that event.
	oldestOrder = "ord_oldest"
	oldestEvent = "bench-oldest"
	// cachedFor is how long a table may stay in the page cache after it was written.
	cachedFor = time.Minute
	// countFile has the number of events in a filled node, for the next run.
	countFile = "events"
)

// countedNode is a single node and the number of its events.
type countedNode struct {
	*child.Cluster
	events int
}

// turn has the measurements of one turn, or the sum of several.
type turn struct {
	events, seconds    float64
	cpu, read, written float64 // seconds, bytes, bytes
	rss                int64   // the highest at the end of a turn
	keptPerEvent       float64 // after the last turn
}

// Run fills the node if it has too few events, and prints the measurements.
func (c *filledCmd) Run(ctx context.Context) (err error) {
	if min(c.Events, c.Batch, c.Conns) < 1 || c.Slice <= 0 {
		return errors.New("--events, --batch, --conns and --slice must be greater than 0")
	}

	dir := c.Keep
	if dir == "" {
		if dir, err = os.MkdirTemp("", "edgerelay-bench-"); err != nil {
			return err
		}
		defer os.RemoveAll(dir)
	}

	nodes, err := child.StartCluster(ctx, c.Program, dir, 1, "--debug-addr="+c.DebugAddr)
	if err != nil {
		return err
	}
	defer nodes.Stop()

	node := &countedNode{Cluster: nodes}
	if err := c.fill(ctx, node); err != nil {
		return fmt.Errorf("fill the node: %w", err)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go keepUncached(ctx, bench.StateDir(nodes, 0))

	if c.Rounds > 0 {
		if err := c.compare(ctx, node); err != nil {
			return err
		}
	}
	if c.Search {
		return node.compareSearches(ctx)
	}
	return nil
}

// fill publishes the oldest order, and then the events that earlier runs have not published.
func (c *filledCmd) fill(ctx context.Context, node *countedNode) error {
	count, err := os.ReadFile(filepath.Join(node.Dir, countFile))
	if err == nil {
		_, err = fmt.Sscan(string(count), &node.events)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	order := client.NewEvent{ID: oldestEvent, Event: "order.created", Data: map[string]string{"order_id": oldestOrder}}
	receipt, err := node.Nodes[0].Client().Publish(ctx, order)
	if err != nil {
		return err
	}
	if node.events > 0 && !receipt.Duplicate {
		return fmt.Errorf("the oldest events have expired: delete %s, and run the command again", node.Dir)
	}

	for node.events < c.Events {
		t, err := c.publish(ctx, node, c.Events-node.events)
		if err != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "filled with %d of %d events: %.0f accepted/s\n", node.events, c.Events, t.rate())
	}
	return nil
}

// publish publishes as fast as possible, until a slice is over or the node has accepted limit events.
func (c *filledCmd) publish(ctx context.Context, node *countedNode, limit int) (turn, error) {
	before, err := node.Usage()
	if err != nil {
		return turn{}, err
	}
	sent, err := bench.Publish(ctx, node.Nodes, c.Conns, c.Batch, "--event", bench.ShopEvents[c.Data].EventType, "--data", c.Data,
		"--seed", strconv.Itoa(node.events), "--events", strconv.Itoa(limit), "--for", c.Slice.String())
	if err != nil {
		return turn{}, err
	}
	after, err := node.Usage()
	if err != nil {
		return turn{}, err
	}

	node.events += int(sent.Accepted)
	err = os.WriteFile(filepath.Join(node.Dir, countFile), fmt.Appendln(nil, node.events), 0o600)

	return turn{
		events:  float64(sent.Accepted),
		seconds: sent.Seconds,
		cpu:     (after.CPU - before.CPU).Seconds(),
		read:    float64(after.Read - before.Read),
		written: float64(after.Written - before.Written),
		rss:     after.RSS,
	}, err
}

// compare prints the sums of all turns. A median would leave out the turns with large compactions.
func (c *filledCmd) compare(ctx context.Context, node *countedNode) error {
	// The warm-up fills the node's caches, and gives it compactions to do.
	if _, err := c.publish(ctx, node, math.MaxInt); err != nil {
		return err
	}
	eventsBefore := node.events

	var allFilled, allNew turn
	for round := range c.Rounds {
		filled, err := c.publish(ctx, node, math.MaxInt)
		if err != nil {
			return fmt.Errorf("filled node: %w", err)
		}
		filled.keptPerEvent, err = node.keptPerEvent()
		if err != nil {
			return err
		}
		fresh, err := c.measureNewNode(ctx, node)
		if err != nil {
			return fmt.Errorf("new node: %w", err)
		}
		if err := node.awaitReady(ctx); err != nil {
			return fmt.Errorf("wait for the filled node: %w", err)
		}

		fmt.Fprintf(os.Stderr, "round %d: %.0f accepted/s against %.0f\n", round+1, filled.rate(), fresh.rate())
		allFilled.add(filled)
		allNew.add(fresh)
	}

	fmt.Printf("\nData: %s with random ids, %d per request. %d turns of %v each.\n\n",
		c.Data, c.Batch, c.Rounds, c.Slice)
	fmt.Println("| node | accepted/s | of a new node | CPU per event | read from disk | written | kept | RSS |")
	fmt.Println("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
	allNew.print("new", allNew.rate())
	allFilled.print(fmt.Sprintf("%d to %d events", eventsBefore, node.events), allNew.rate())
	return nil
}

// measureNewNode gives a new node on the same disk one turn, while the filled node is suspended.
func (c *filledCmd) measureNewNode(ctx context.Context, filled *countedNode) (turn, error) {
	resume, err := suspend(filled.Nodes[0].Cmd.Process)
	if err != nil {
		return turn{}, err
	}
	defer resume()

	nodes, err := bench.StartNodes(ctx, c.Program, filled.Dir, 1)
	if err != nil {
		return turn{}, err
	}
	defer bench.Remove(nodes)

	node := &countedNode{Cluster: nodes}
	t, err := c.publish(ctx, node, math.MaxInt)
	if err != nil {
		return turn{}, err
	}

	node.Stop()
	t.keptPerEvent, err = node.keptPerEvent()
	return t, err
}

// awaitReady waits until a node that was suspended has renewed its leases. It answers 503 until then.
func (n *countedNode) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	return poll.Until(ctx, func() (bool, error) {
		return bench.Call(ctx, "GET", n.Nodes[0].URL+"/readyz", nil, nil) == nil, nil
	})
}

func (n *countedNode) keptPerEvent() (float64, error) {
	kept, err := bench.KeptBytes(n.Cluster)
	return float64(kept) / float64(n.events), err
}

// compareSearches prints how long it takes to find the oldest order by reference and by text.
func (n *countedNode) compareSearches(ctx context.Context) error {
	// The text search comes second, because it leaves the order in the caches.
	byRef, refErr := n.findOldestOrder(ctx, "ref")
	byText, err := n.findOldestOrder(ctx, "text")
	if err != nil {
		return fmt.Errorf("search by text: %w", err)
	}

	fmt.Printf("\nFinding the oldest order among %d events:\nby text: %v\n", n.events, byText.Round(time.Millisecond))
	if refErr != nil {
		fmt.Printf("by reference: failed, as it does with a program or data from before references: %v\n", refErr)
		return nil
	}
	fmt.Printf("by reference: %v, %.5f of that\n", byRef.Round(time.Microsecond), byRef.Seconds()/byText.Seconds())
	return nil
}

// findOldestOrder returns how long it takes until the list of events with the given filter shows the oldest order.
func (n *countedNode) findOldestOrder(ctx context.Context, filter string) (time.Duration, error) {
	start := time.Now()
	query := url.Values{filter: {oldestOrder}}
	for {
		var page struct {
			Data       []struct{ ID string }
			NextCursor string `json:"next_cursor"`
		}
		if err := bench.Call(ctx, "GET", n.Nodes[0].URL+"/api/events?"+query.Encode(), nil, &page); err != nil {
			return 0, err
		}

		switch {
		case len(page.Data) == 1 && page.Data[0].ID == oldestEvent:
			return time.Since(start), nil
		case len(page.Data) > 0:
			return 0, errors.New("the node listed other events")
		case page.NextCursor == "":
			return 0, errors.New("the order was not found")
		}
		query.Set("cursor", page.NextCursor)
	}
}

// keepUncached removes the old files in dir from the page cache twice a second, until ctx ends. The node then reads
// them from disk, as it does when it has far more data than memory.
func keepUncached(ctx context.Context, dir string) {
	for ctx.Err() == nil {
		files, _ := os.ReadDir(dir) // without its directory, the node fails too
		for _, file := range files {
			if info, err := file.Info(); err == nil && time.Since(info.ModTime()) > cachedFor {
				uncache(filepath.Join(dir, file.Name()))
			}
		}
		time.Sleep(500 * time.Millisecond)
	}
}

func (t *turn) rate() float64 { return t.events / t.seconds }

func (t *turn) add(next turn) {
	t.events += next.events
	t.seconds += next.seconds
	t.cpu += next.cpu
	t.read += next.read
	t.written += next.written
	t.rss = max(t.rss, next.rss)
	t.keptPerEvent = next.keptPerEvent
}

func (t *turn) print(name string, newRate float64) {
	fmt.Printf("| %s | %.0f | %.0f %% | %.0f µs | %.0f B | %.0f B | %.0f B | %d MB |\n", name, t.rate(),
		100*t.rate()/newRate, t.cpu*1e6/t.events, t.read/t.events, t.written/t.events, t.keptPerEvent, t.rss>>20)
}
