package clustercmd

import (
	"context"
	"errors"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

type clusterLeaderZonesCmd struct {
	Remote cli.Connection `embed:""`
	Zones  []string       `arg:"" optional:"" name:"zone" sep:"none" help:"Zones as the nodes have them in --zone."`
	Any    bool           `help:"Let the nodes of all zones lead again."`
}

// Help explains what the zones are for.
func (clusterLeaderZonesCmd) Help() string {
	return `An event with an id travels to its partition's leader, so keep the leaders near your publishers. Other nodes lead only while no node of these zones can. With more than three nodes, replicas may be copied to these zones too. The choice also holds after restarts and for new nodes.`
}

// Validate implements kong's hook.
func (c *clusterLeaderZonesCmd) Validate() error {
	if c.Any == (len(c.Zones) > 0) {
		return errors.New("either name the zones that should lead, or use --any")
	}
	return nil
}

// Run sets the zones, and waits until the leaders have moved.
func (c *clusterLeaderZonesCmd) Run(ctx context.Context, s *cli.Session) error {
	now, err := s.SetLeaderZones(ctx, c.Zones...)
	if err != nil {
		return err
	}

	done := "the nodes of all zones lead"
	if !c.Any {
		done = "the nodes of " + cli.StripControl(strings.Join(now.LeaderZones, ", ")) + " lead whenever they can"
	}
	return waitForLeaders(ctx, s, now, done)
}
