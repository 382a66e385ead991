package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// checklistItem is an item of the manual's page "Going live". Its name is the anchor of its heading there.
type checklistItem struct {
	name   string
	passed string                     // the finding if nothing is missing
	check  func(*installation) string // returns what is missing with the remedy, or ""
}

var checklist = []checklistItem{
	{"three-nodes", "one node may fail", (*installation).checkNodes},
	{"https", "clients reach the API over HTTPS", (*installation).checkHTTPS},
	{"sign-in", "a person has signed in with OpenID Connect", (*installation).checkSignIn},
	{"outage-alerts", "system events reach their receiver", (*installation).checkAlerts},
	{"backup", "there is a recent backup", (*installation).checkBackup},
	{"no-warnings", "the other checks have no warnings", (*installation).checkWarnings},
}

// checkFlags returns an error if the flags for the checklist are wrong. Skipping an unknown item hides nothing, so
// that is only a warning.
func (d *Doctor) checkFlags(s *cli.Session) error {
	if !d.GoingLive && len(d.Skip) > 0 {
		return userinput.Mistake("--skip needs --going-live")
	}
	if d.GoingLive && d.Remote.Tenant != "" {
		return userinput.Mistake("--going-live checks all tenants: remove --tenant and EDGERELAY_TENANT")
	}

	var names []string
	for _, item := range checklist {
		names = append(names, item.name)
	}
	for _, name := range d.Skip {
		if !slices.Contains(names, name) {
			s.Warn(fmt.Sprintf("--skip: no item %q; use %s", name, strings.Join(names, ", ")))
		}
	}
	return nil
}

// runChecklist returns one finding for each item. others has the findings of the usual checks.
func (d *Doctor) runChecklist(ctx context.Context, s *cli.Session, c *client.Cluster, others findings) (findings, error) {
	in := &installation{cluster: c, others: others, servers: strings.Split(cli.Unquote(d.Remote.Server), ",")}
	if err := in.load(ctx, s, &d.Remote); err != nil {
		return nil, err
	}

	var f findings
	for _, item := range checklist {
		switch missing := item.check(in); {
		case missing == "":
			f = append(f, finding{item.name, "ok", item.passed})
		case slices.Contains(d.Skip, item.name):
			f = append(f, finding{item.name, "skipped", missing})
		default:
			f = append(f, finding{item.name, "failed", missing})
		}
	}
	return f, nil
}
