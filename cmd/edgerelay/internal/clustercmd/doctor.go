package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Doctor checks everything that the API key may see, and prints how to fix the problems that it finds.
type Doctor struct {
	Remote cli.Connection `embed:""`

	GoingLive bool     `help:"Also check the manual's checklist Going live, and fail until all its items pass."`
	Skip      []string `placeholder:"ITEM" help:"Items of the checklist that you knowingly leave out, such as sign-in."`
	SecretKey string   `type:"path" placeholder:"FILE" help:"Your copy of secret.key, to check that it is current."`
	Dismiss   string   `placeholder:"ID" help:"First dismiss a silence that is intended. Its finding has the id."`
}

// Help explains what is checked.
func (Doctor) Help() string {
	return `Checks nodes, disks, clocks, connections, settings that must be the same on all nodes, partition leaders, the age of the last backup, how far back the data reaches, and webhooks. It names tenants and customers that exceed their share of a resource, and limits that delay webhooks. It warns of API keys and certificates that expire, and of webhooks that cross the internet unencrypted. It finds deliveries that failed during an outage of their receiver. With an admin key it checks the webhooks of all tenants, or of the one that --tenant names. Exit code 1 if a check fails, 0 if there are only warnings.`
}

type finding struct {
	Check   string `json:"check"`
	Status  string `json:"status"` // ok warning failed; skipped for an item of --skip
	Message string `json:"message"`
}

type findings []finding

func (f *findings) add(check, status, format string, values ...any) {
	*f = append(*f, finding{check, status, fmt.Sprintf(format, values...)})
}

// Run prints the findings.
func (d *Doctor) Run(ctx context.Context, s *cli.Session) error {
	if err := d.checkFlags(s); err != nil {
		return err
	}

	if d.Dismiss != "" {
		if _, err := s.DismissConcern(ctx, d.Dismiss); err != nil {
			return err
		}
		fmt.Fprintln(s.Err, "dismissed "+d.Dismiss)
	}

	var f findings
	c, err := settledCluster(ctx, s)
	switch {
	case err == nil && c.Findings == nil: // no findings must not pass for a healthy cluster
		return errors.New("the node is too old for this program; run the doctor of its own version")
	case err == nil:
		f.clock(c.Date)
		f = append(f, d.clusterFindings(c)...)
		if err := f.secretKeyCopy(d.SecretKey, c); err != nil {
			return err
		}
	case forbidden(err) && d.GoingLive:
		return errors.New("--going-live needs an admin key: set EDGERELAY_API_KEY")
	case forbidden(err):
		f.add("cluster", "warning", "not checked: this needs an admin key")
	case cli.HasStatus(err, http.StatusServiceUnavailable):
		f.add("cluster", "failed", "the node is not ready: %s. Start the missing nodes. If their disks are lost, see edgerelay cluster recover --help", strings.TrimSuffix(err.Error(), "."))
		return f.print(s)
	default:
		return err
	}
	f.reach(ctx, s)
	f.tenants(ctx, s, &d.Remote, allowsUnencrypted(c))

	seesCluster := err == nil
	f.expiries(ctx, s, seesCluster && d.Remote.Tenant == "")

	if d.GoingLive {
		items, err := d.runChecklist(ctx, s, c, f)
		if err != nil {
			items = findings{{"going live", "failed", fmt.Sprint("not checked: ", cli.Explain(err))}}
		}
		return append(f, items...).print(s)
	}

	err = f.print(s)
	if err == nil && seesCluster && !s.JSON {
		fmt.Fprintln(s.Out, "\nTo check the list \"Going live\" (/docs/going-live), run edgerelay doctor --going-live")
	}
	return err
}

func forbidden(err error) bool { return cli.HasStatus(err, http.StatusForbidden) }

// settleTime is how long doctor waits for elections and for nodes that are starting, so that it doesn't report a
// failover or a restart that ends by itself.
const settleTime = 6 * time.Second

// settledCluster returns the state of the cluster as soon as all its nodes are ready and all groups have a leader, or
// after settleTime. It doesn't wait if a majority of the nodes is down.
func settledCluster(ctx context.Context, s *cli.Session) (*client.Cluster, error) {
	deadline := time.Now().Add(settleTime)
	for {
		c, err := s.GetCluster(ctx)
		if err != nil || settled(c) || time.Now().After(deadline) {
			return c, err
		}
		if !sleep.For(ctx, settleTime/12) {
			return c, nil
		}
	}
}

func settled(c *client.Cluster) bool {
	down, starting := 0, 0
	for _, n := range c.Nodes {
		switch n.Status {
		case "unreachable":
			down++
		case "starting":
			starting++
		}
	}
	if down*2 >= len(c.Nodes) {
		return true
	}
	return c.MetaLeader != "" && starting == 0 && !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool {
		return p.Leader == "" && p.MajorityLost == nil
	})
}

// clock compares the clock of the node with the clock of this machine. Receivers reject signatures whose time is five
// minutes off.
func (f *findings) clock(now time.Time) {
	if off := time.Since(now).Abs().Truncate(time.Second); off > time.Minute && !now.IsZero() {
		f.add("clock", "failed", "the clocks of the node and of this machine differ by %s: synchronize them with NTP, or receivers reject the signatures", off)
	}
}

// statusOf returns the status under which a severity of the server is shown. Only the cluster's own faults are
// critical, so only they change the exit code.
func statusOf(severity concern.Severity) string {
	switch severity {
	case concern.SeverityOK:
		return "ok"
	case concern.SeverityCritical:
		return "failed"
	}
	return "warning"
}

// clusterFindings returns the findings of the server that the flags ask for.
func (d *Doctor) clusterFindings(c *client.Cluster) (f findings) {
	for _, one := range c.Findings {
		inChecklist := d.GoingLive && one.Check == "backup" && one.Node == ""
		ofOtherTenant := d.Remote.Tenant != "" && one.Tenant != "" && one.Tenant != d.Remote.Tenant
		if !inChecklist && !ofOtherTenant {
			f.add(one.Check, statusOf(concern.Severity(one.Severity)), "%s", withRemedy(one))
		}
	}
	return f
}

// withRemedy returns the message and the remedy of a finding in one line.
func withRemedy(f client.ClusterFinding) string {
	separator := ": "
	switch {
	case f.Remedy == "":
		separator = ""
	case unicode.IsUpper(rune(f.Remedy[0])):
		separator = ". "
	case strings.Contains(f.Message+f.Remedy, separator):
		separator = "; "
	}
	return cli.WithLocalTimes(f.Message) + separator + f.Remedy
}

func (f findings) print(s *cli.Session) error {
	bad := 0
	for i, one := range f {
		f[i].Message = s.CompleteCommands(one.Message)
		if one.Status == "failed" {
			bad++
		}
	}
	if s.JSON {
		if err := json.NewEncoder(s.Out).Encode(f); err != nil {
			return err
		}
	} else if err := f.table(s.Out); err != nil {
		return err
	}
	if bad > 0 {
		return fmt.Errorf("%d of %d checks failed: see FINDING for how to fix them", bad, len(f))
	}
	return nil
}

func (f findings) table(w io.Writer) error {
	t := cli.NewTable(w, "STATUS", "CHECK", "FINDING")
	for _, one := range f {
		t.Row(one.Status, cli.StripControl(one.Check), cli.StripControl(one.Message))
	}
	return t.Flush()
}
