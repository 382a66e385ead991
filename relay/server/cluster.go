package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/bootstrap"
)

// clusterFlags determine how a node connects to the others.
type clusterFlags struct {
	Join            []string           `placeholder:"HOST:PORT,…" help:"Addresses of the cluster's nodes. A DNS name stands for all its addresses. Omit it for a single node."`
	BootstrapExpect int                `placeholder:"N" help:"Found a new cluster as soon as this many empty nodes have met. Default: when every node in --join has answered that it is empty, and there are at least 3."`
	ClusterAddr     string             `placeholder:"HOST:PORT" help:"Address for traffic between nodes. Default: 127.0.0.1:7070, or port 7070 of all addresses if --join names other machines."`
	AdvertiseAddr   string             `placeholder:"HOST:PORT" help:"Address that other nodes use to reach this one. Default: --cluster-addr."`
	Zone            string             `help:"Availability zone or rack of the node. Replicas are spread over zones."`
	ReplaceDead     userinput.Duration `name:"replace-dead-after" default:"0s" placeholder:"DURATION" help:"Remove a node that has been unreachable for this long, such as 1h or 1d, if the others can hold its data. 0s: never."`
	CopyRate        byteSize           `default:"16MiB" placeholder:"SIZE" help:"Compressed bytes per second at which this node sends a copy of a partition, such as to a new node. A node sends at most two copies at once, and receives at most two. The limit is lifted while the log exceeds 1 GiB, or the partition needs the replica to accept events. Erasures wait for a running copy."`
	ClusterCA       string             `name:"cluster-ca" type:"path" help:"CA certificate (PEM) of the cluster. Nodes on different machines need one."`
	ClusterCert     string             `type:"path" help:"Certificate (PEM) of this node, signed by --cluster-ca. Its first DNS name must be the node's name."`
	ClusterKey      string             `type:"path" help:"Private key (PEM) of --cluster-cert."`
	JoinTokenFile   string             `type:"path" help:"File with the join token (16 bytes or more). Nodes with a token admit only nodes with the same token."`
}

const defaultClusterAddr = "127.0.0.1:7070"

// repartitionDelay is how long after a change of the nodes a new partition set starts. Twice this time must leave a new
// node its share within a minute.
const repartitionDelay = 20 * time.Second

func (c *clusterFlags) mistakes() []flagMistake {
	host, _, _ := net.SplitHostPort(c.ClusterAddr)
	everyAddress := c.ClusterAddr != "" && (host == "" || net.ParseIP(host).IsUnspecified())
	return []flagMistake{
		{(c.ClusterCA == "") != (c.ClusterCert == "") || (c.ClusterCert == "") != (c.ClusterKey == ""), "--cluster-ca, --cluster-cert and --cluster-key must be used together"},
		{c.ClusterAddr != "" && !hasPort(c.ClusterAddr), "--cluster-addr must be host:port, such as 10.0.0.1:7070"},
		{c.AdvertiseAddr != "" && !hasPort(c.AdvertiseAddr), "--advertise-addr must be host:port, such as 10.0.0.1:7070"},
		{slices.ContainsFunc(c.Join, func(peer string) bool { return !hasPort(peer) }), "--join must be host:port,… such as 10.0.0.1:7070,10.0.0.2:7070"},
		{len(c.Join) > 0 && (c.founders() < 2 || c.founders() > 9), "--bootstrap-expect must be from 2 to 9"},
		{c.ReplaceDead != 0 && c.ReplaceDead < userinput.Duration(time.Minute), "--replace-dead-after must be 1m or more, or 0s for never"},
		{c.CopyRate < 1e6 || c.CopyRate > 100e9, "--copy-rate must be from 1MB to 100GB (per second), such as 64MiB"},
		{c.AdvertiseAddr == "" && everyAddress, "--cluster-addr " + c.ClusterAddr + " is not an address that other nodes can connect to: set --advertise-addr too"},
	}
}

var errNeedsCertificates = userinput.Mistake("--join names other machines, so the nodes need certificates: create them with edgerelay cluster init-ca, and set --cluster-ca, --cluster-cert and --cluster-key on each node")

// chooseAddresses chooses the cluster address of a node that joins others on other machines without --cluster-addr. The
// node listens on all its addresses, and advertises the one from which it reaches the others.
func (c *Config) chooseAddresses(ctx context.Context, log *slog.Logger) error {
	if c.ClusterAddr != "" && c.ClusterCA != "" {
		return nil
	}
	for told := ""; ; {
		ip, err := c.outboundIP(ctx)
		switch {
		case ip != nil && c.ClusterCA == "":
			return errNeedsCertificates
		case ip != nil:
			_, port, _ := net.SplitHostPort(defaultClusterAddr)
			c.ClusterAddr, c.AdvertiseAddr = ":"+port, cmp.Or(c.AdvertiseAddr, net.JoinHostPort(ip.String(), port))
			return nil
		case err == nil || c.ClusterCA == "":
			return nil // all are on this machine
		case err.Error() != told:
			told = err.Error()
			log.Info("waiting for DNS to resolve the other nodes", "error", err)
		}
		if !sleep.For(ctx, time.Second) {
			return ctx.Err()
		}
	}
}

// outboundIP returns the local address from which the node reaches the first node on another machine. It returns nil if
// all nodes are on this machine. It returns an error if that is unknown because a name can't be resolved.
func (c *Config) outboundIP(ctx context.Context) (ip net.IP, failed error) {
	others := c.Join
	if f, err := c.dir().ReadRecord(); err == nil && f != nil { // findCluster reports the error
		others = slices.AppendSeq(slices.Clip(others), maps.Values(f.Addresses()))
	}
	for _, other := range others {
		way, err := (&net.Dialer{}).DialContext(ctx, "udp", other) // UDP: sends nothing
		if err != nil {
			failed = err
			continue
		}
		here := way.LocalAddr().(*net.UDPAddr).IP
		way.Close()
		if !here.IsLoopback() {
			return here, nil
		}
	}
	return nil, failed
}

// listenCluster opens the cluster port. A single node without --cluster-addr runs without the port if it is in use,
// because no other node will connect. Then the listener is nil.
func (c *Config) listenCluster(machine *Machine, log *slog.Logger) (net.Listener, error) {
	addr := cmp.Or(c.ClusterAddr, defaultClusterAddr)
	l, err := machine.Listen("tcp", addr)
	if errors.Is(err, syscall.EADDRINUSE) && c.ClusterAddr == "" && len(c.Join) == 0 && !c.dir().HasRecord() {
		log.Info("cluster port already in use: running as a single node", "cluster_addr", addr)
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("listen on --cluster-addr: %w", err)
	}
	return l, nil
}

func (c *Config) advertise(l net.Listener) string {
	switch {
	case c.AdvertiseAddr != "":
		return c.AdvertiseAddr
	case l == nil:
		return ""
	}
	host, port, _ := net.SplitHostPort(l.Addr().String())
	if c.ClusterAddr != "" {
		host, _, _ = net.SplitHostPort(c.ClusterAddr) // a host name is kept, because its address may change
	}
	return net.JoinHostPort(host, port)
}

// defaultNodeID returns the id of a new node without --node-id: the name in its certificate, or one made from its address if it
// joins others. A node that lost its disk gets the same id again, and so replaces itself.
func (c *clusterFlags) defaultNodeID(address string) string {
	cert, err := userinput.ReadPair("--cluster-cert", c.ClusterCert, "--cluster-key", c.ClusterKey)
	switch {
	case err == nil && len(cert.Leaf.DNSNames) > 0:
		return cert.Leaf.DNSNames[0]
	case len(c.Join) > 0:
		return "node-" + strings.Trim(notInName.ReplaceAllString(strings.TrimPrefix(address, "127.0.0.1:"), "-"), "-")
	}
	return "node-1"
}

var notInName = regexp.MustCompile(`[^0-9A-Za-z._-]+`)

// clusterIdentity is what a node needs to know about its cluster before it can open its groups.
type clusterIdentity struct {
	record       *bootstrap.Record
	secrets      [][access.KeySize]byte // encrypt the secrets of webhooks
	bootstrapper *bootstrap.Bootstrapper
}

// findCluster determines the cluster of the node. A new node with --join forms a cluster with the others or joins
// theirs. A new node without it joins a cluster that calls it as a member. Any other node keeps its cluster, or starts
// as a cluster of its own.
func (n *Node) findCluster(ctx context.Context) (m clusterIdentity, err error) {
	c, node, self, log := &n.config, n.cluster, n.self, n.log
	if err := c.dir().CheckSecondCluster(); err != nil {
		return m, err
	}
	if m.record, err = c.dir().ReadRecord(); err != nil {
		return m, err
	}
	dir, err := filepath.Abs(c.DataDir)
	if err != nil {
		return m, err
	}
	isNew, joins, resolve := m.record == nil && node.IsNew(), len(c.Join) > 0, c.peers
	if isNew && !joins {
		if address := n.waitFormerPeer(ctx); address != "" {
			joins, resolve = true, func(context.Context) []string { return []string{address} }
		}
	}

	// The record has outlasted the databases: they were damaged or deleted.
	former := m.record
	rejoins := former != nil && node.ClusterID() == "" && node.IsNew() && !former.HasServer(node.ServerID())
	if rejoins {
		resolve = func(ctx context.Context) []string { return n.knownPeers(ctx, former) }
		if len(resolve(ctx)) == 0 {
			return m, fmt.Errorf("the databases in %s are missing. If the node is a member of a cluster, "+
				"start it with --join. Otherwise restore a backup into a new directory", c.DataDir)
		}
	}

	m.bootstrapper = bootstrap.New(bootstrap.Options{
		Node:          node,
		Self:          self,
		Authenticated: c.ClusterCA != "",
		Token:         []byte(n.joinToken),
		Expect:        c.founders(),
		Partitions:    c.founders(), // each node leads one, so none has more work than another
		JoinOnly:      rejoins,
		Resolve:       resolve,
		Unanswered:    c.unanswered,
		Save:          c.dir().SaveRecord,
		Dir:           dir,
		Secret:        c.dir().ReadLocalSecret,
		Logger:        log,
	})
	alone := false
	switch {
	case m.record != nil && !rejoins:
	case rejoins, joins && isNew:
		if m.record, err = m.bootstrapper.Bootstrap(ctx); err != nil {
			return m, fmt.Errorf("found or join the cluster: %w", err)
		}
		log.Info("joined cluster", "cluster", m.record.Cluster, "nodes", len(m.record.Members), "partitions", m.record.Partitions)
	default:
		if joins {
			log.Warn("ignoring --join: this node already has data. Other nodes with empty data directories can join it")
		}
		if m.record, err = bootstrap.Single(node, self); err != nil {
			return m, err
		}
		alone = true
	}
	if m.secrets, err = c.dir().ReadSecret(alone && node.IsNew()); err != nil {
		return m, err
	}
	m.bootstrapper.SetRecord(m.record, access.JoinKeys(m.secrets))
	return m, replica.EnterCluster(node, m.record)
}
