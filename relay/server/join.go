package server

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strings"
)

// defaultFounders is the size of the smallest cluster that survives the loss of a node.
const defaultFounders = 3

// founders returns how many nodes found a new cluster. Further ones join it.
func (c *clusterFlags) founders() int { return cmp.Or(c.BootstrapExpect, defaultFounders) }

// peers returns the addresses to which the hosts of --join resolve now.
func (c *Config) peers(ctx context.Context) (addresses []string) {
	for _, peer := range c.Join {
		addresses = append(addresses, resolvePeer(ctx, peer)...)
	}
	return addresses
}

func resolvePeer(ctx context.Context, peer string) (addresses []string) {
	host, port, _ := net.SplitHostPort(peer) // checked
	found, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		found = []string{host} // connecting to it reports the reason
	}
	for _, ip := range found {
		addresses = append(addresses, net.JoinHostPort(ip, port))
	}
	return addresses
}

// unanswered returns the addresses of --join that must still answer before this node founds a cluster.
func (c *Config) unanswered(ctx context.Context, answered []string) (missing []string) {
	if c.BootstrapExpect != 0 {
		return nil
	}
	for _, peer := range c.Join {
		missing = append(missing, unansweredOfName(resolvePeer(ctx, peer), answered)...)
	}
	return missing
}

// unansweredOfName returns the addresses of one name that have not answered. It is enough that all IPv4 or all IPv6
// addresses have, because a node often listens on only one of its two, as with localhost.
func unansweredOfName(addresses, answered []string) []string {
	hasAnswered := func(address string) bool { return slices.Contains(answered, address) }
	for _, isIPv6 := range []bool{false, true} {
		family := slices.DeleteFunc(slices.Clone(addresses), func(address string) bool {
			return strings.HasPrefix(address, "[") != isIPv6
		})
		if len(family) > 0 && len(slices.DeleteFunc(family, hasAnswered)) == 0 {
			return nil
		}
	}
	return slices.DeleteFunc(addresses, hasAnswered)
}
