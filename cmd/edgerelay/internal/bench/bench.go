// Package bench measures this build on this machine. Nodes, receivers and load generators are separate processes, so
// that each can be measured alone.
package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/buildinfo"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

// Command measures this build on this machine. The node, the receiver and the load generator are separate processes.
// The node runs with its default settings.
type Command struct {
	Loads      []string `default:"plain,orders,script,slow,batches,publishers" enum:"plain,orders,script,slow,batches,publishers" help:"Loads to measure: ${enum}. --fanout and --plugin apply to plain."`
	Fanout     []int    `default:"1,10,100" help:"Webhooks that get every event."`
	Deliveries int      `default:"200000" help:"Deliveries per run."`
	Batch      int      `default:"100" help:"Events per batch."`
	Conns      int      `default:"64" help:"Connections of the load generator."`
	Nodes      int      `default:"1" help:"Nodes of the cluster. The load goes to all."`
	Plugin     bool     `help:"Measure also with a plugin that changes a field of every delivery."`
	DataDir    string   `help:"Data directory on the disk to measure. It is deleted at the end. Default: a temporary directory."`
	Output     string   `short:"o" enum:"text,json" default:"text" help:"Output format: text or json."`
	DebugAddr  string   `help:"Address for profiles. If it is on 127.0.0.1, node 2 uses 127.0.0.2, and so on."`
	Program    string   `type:"existingfile" help:"Executable of the nodes, to measure another build. Default: this program."`
}

// ResultRow has the measurements for one fan-out and batch size. A closed loop publishes as fast as it can. Then an
// open loop publishes at a third of the rate that the closed loop reached.
type ResultRow struct {
	Fanout           int     `json:"fanout"`
	Batch            int     `json:"batch"`
	Plugin           bool    `json:"plugin"`
	AcceptedPerS     float64 `json:"accepted_per_s"`
	DeliveredPerS    float64 `json:"delivered_per_s"`
	OfBare           float64 `json:"of_bare"`
	AnswerP99MS      float64 `json:"answer_p99_ms"`
	CPUPerDeliveryUS float64 `json:"node_cpu_us_per_delivery"`
	CPUOfBare        float64 `json:"node_cpu_of_bare_client"` // CPU per delivery ÷ the load generator's per bare request
	BytesPerDelivery float64 `json:"node_bytes_written_per_delivery"`
	RSSMB            float64 `json:"node_rss_mb"`
	Refused          int64   `json:"refused"`
	Open             struct {
		EventsPerS float64 `json:"events_per_s"`
		P50MS      float64 `json:"p50_ms"`
		P99MS      float64 `json:"p99_ms"`
		FloorMS    float64 `json:"-"` // of the p99, from the machine's own stalls
	} `json:"open"`

	AnswerP50MS  float64 `json:"-"`
	CoresPerNode float64 `json:"-"`
}

type throughputReport struct {
	Version    string         `json:"version"`
	Cores      int            `json:"cores"`
	BarePerS   float64        `json:"bare_per_s"` // average of BareBefore and BareAfter
	BareBefore float64        `json:"bare_before_per_s"`
	BareAfter  float64        `json:"bare_after_per_s"`
	BareCPU    float64        `json:"bare_client_cpu_us_per_request"`
	Stalls     StallDetector  `json:"machine_still"` // in the open loops
	Rows       []ResultRow    `json:"rows"`
	Orders     []ordersResult `json:"orders,omitempty"`
	Pairs      []pairResult   `json:"pairs"`
	Program    string         `json:"program,omitempty"` // of the nodes, if they are not of Version
}

// Run measures everything. It fails if a delivery is lost, duplicated or wrongly signed.
func (c *Command) Run(ctx context.Context) error {
	b, err := NewRunner(ctx, c)
	if err != nil {
		return err
	}
	defer b.Close()
	report := throughputReport{Version: buildinfo.Version(), Cores: runtime.NumCPU(), Program: c.Program, Rows: []ResultRow{}, Pairs: []pairResult{}}
	for _, name := range c.Loads {
		switch name {
		case "plain":
			err = c.measurePlain(ctx, b, &report)
		case "orders":
			report.Orders, err = b.measureOrders(ctx)
		default:
			var result pairResult
			result, err = b.measurePair(ctx, name)
			report.Pairs = append(report.Pairs, result)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if c.Output == "json" {
		return PrintJSON(report)
	}
	fmt.Printf("\n%s, %d cores. No delivery was lost, duplicated or wrongly signed.\n", cmp.Or(c.Program, "edgerelay "+report.Version), report.Cores)
	report.printPlain()
	printOrders(report.Orders)
	printPairs(report.Pairs)
	return nil
}

// measurePlain measures each fan-out with a receiver that answers at once, and the bare limit before and after.
func (c *Command) measurePlain(ctx context.Context, b *Runner, report *throughputReport) (err error) {
	if report.BareBefore, err = b.bare(ctx); err != nil {
		return err
	}
	b.Printf("bare limit: %.0f requests/s directly to the receiver\n", report.BareBefore)
	for _, fanout := range c.Fanout {
		for _, batch := range slices.Compact([]int{1, c.Batch}) {
			rows, err := b.measure(ctx, fanout, batch)
			if err != nil {
				return fmt.Errorf("fan-out %d, batch %d: %w", fanout, batch, err)
			}
			for _, row := range rows {
				b.Printf("fan-out %d, batch %d, plugin %t: %.0f accepted/s, %.0f delivered/s\n", fanout, batch, row.Plugin, row.AcceptedPerS, row.DeliveredPerS)
			}
			report.Rows = append(report.Rows, rows...)
		}
	}
	if report.BareAfter, err = b.bare(ctx); err != nil {
		return err
	}
	report.BareCPU, report.Stalls = b.bareCPU/2, b.Stalls
	report.BarePerS = (report.BareBefore + report.BareAfter) / 2
	for i := range report.Rows {
		row := &report.Rows[i]
		row.OfBare, row.CPUOfBare = row.DeliveredPerS/report.BarePerS, row.CPUPerDeliveryUS/report.BareCPU
	}
	return nil
}

func (r *throughputReport) printPlain() {
	if len(r.Rows) == 0 {
		return
	}
	fmt.Printf("\nBare limit: %.0f/s before and %.0f/s after, with %.0f µs of client CPU per request.\n\n", r.BareBefore, r.BareAfter, r.BareCPU)
	fmt.Println("| fan-out | publish | accepted/s | delivered/s | of bare limit | 202 p99 | p50 at a third of that | p99 | node CPU per delivery | of the bare client's | written per delivery | RSS |")
	fmt.Println("| ---: | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
	var costs []string
	for i, w := range r.Rows {
		publish := "single"
		if w.Batch > 1 {
			publish = "batch of " + strconv.Itoa(w.Batch)
		}
		if w.Plugin {
			publish += ", plugin"
		}
		fmt.Printf("| %d | %s | %.0f | %.0f | %.0f %% | %.1f ms | %.1f ms | %.1f ms | %.0f µs | %.1f × | %.0f B | %.0f MB |\n", w.Fanout, publish, w.AcceptedPerS, w.DeliveredPerS, w.OfBare*100,
			w.AnswerP99MS, w.Open.P50MS, w.Open.P99MS, w.CPUPerDeliveryUS, w.CPUOfBare, w.BytesPerDelivery, w.RSSMB)
		if w.Plugin {
			without := &r.Rows[i-1]
			costs = append(costs, fmt.Sprintf("fan-out %d, %s: %.1f %% fewer delivered/s, %+.1f µs of node CPU per delivery", w.Fanout, publish, (1-w.DeliveredPerS/without.DeliveredPerS)*100, w.CPUPerDeliveryUS-without.CPUPerDeliveryUS))
		}
	}
	r.Stalls.Print()
	if len(costs) > 0 {
		fmt.Println("\nWhat the plugin costs:\n" + strings.Join(costs, "\n"))
	}
}

// SampleText is in the body of the sample event that the load generator publishes.
const SampleText = `"status":"pending"`

// Runner sends loads to nodes, and measures them.
type Runner struct {
	cmd      *Command
	Receiver *child.Process
	bareCPU  float64       // of the load generator, µs per request, summed over the runs
	seed     atomic.Uint64 // of the last run, so that each run has other orders
	Stalls   StallDetector
}

// NewRunner returns a runner with a receiver of its own.
func NewRunner(ctx context.Context, cmd *Command) (*Runner, error) {
	receiver, err := child.Start(ctx, "bench-receiver")
	return &Runner{cmd: cmd, Receiver: receiver}, err
}

// Close stops the receiver.
func (r *Runner) Close() { r.Receiver.Stop() }

func (r *Runner) Printf(format string, args ...any) { fmt.Fprintf(os.Stderr, format, args...) }

// Start starts a node, or a cluster if the command asks for one.
func (r *Runner) Start(ctx context.Context, flags ...string) (*child.Cluster, error) {
	flags = append(flags, DebugFlags(r.cmd.DebugAddr)...)
	return StartNodes(ctx, r.cmd.Program, r.cmd.DataDir, max(r.cmd.Nodes, 1), flags...)
}

// DebugFlags returns the flags that give each node its own address for profiles, or none if address is empty.
func DebugFlags(address string) []string {
	if address == "" {
		return nil
	}
	return []string{"--debug-addr", strings.Replace(address, "127.0.0.1", "127.0.0.{number}", 1)}
}

// runLoad runs the load generator as a separate process.
func runLoad(ctx context.Context, conns int, args ...string) (*LoadResult, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, self, append([]string{"bench-load", "--conns", strconv.Itoa(conns)}, args...)...)
	var failure bytes.Buffer
	cmd.Stderr = &failure
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("load: %w: %s", err, strings.TrimSpace(failure.String()))
	}
	sent := LoadResult{CPU: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	return &sent, json.Unmarshal(out, &sent)
}

// bare measures the limit that no gateway can exceed: the load generator posts signed deliveries directly to the
// receiver. It returns requests per second.
func (r *Runner) bare(ctx context.Context) (float64, error) {
	const secret = "whsec_YmFyZSBsaW1pdCBiYXJlIGxpbWl0IGJhcmU="
	if err := Call(ctx, "POST", r.Receiver.URL+"/phase", PhaseSpec{Secrets: []string{secret}, Contains: SampleText}, nil); err != nil {
		return 0, err
	}
	sent, err := runLoad(ctx, r.cmd.Conns, "--target", r.Receiver.URL+"/bare", "--bare", secret, "--events", strconv.Itoa(r.cmd.Deliveries))
	if err != nil {
		return 0, err
	}
	r.bareCPU += float64(sent.CPU.Microseconds()) / float64(sent.Accepted)
	return float64(sent.Accepted) / sent.Seconds, nil
}

// Call sends a request to another process of the benchmark. in is its JSON body, and the JSON of the response goes
// to out. Both may be nil.
func Call(ctx context.Context, method, url string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, url, &body)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s", method, url, resp.Status)
	}
	if out == nil {
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(out)
}

// PrintJSON prints a report.
func PrintJSON(report any) error {
	e := json.NewEncoder(os.Stdout)
	e.SetIndent("", "  ")
	return e.Encode(report)
}
