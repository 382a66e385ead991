package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// Refusals returns every reason for which Start would refuse to start, as far as it can be found without starting
// anything. Each error names the flag that causes it.
func (c *Config) Refusals(ctx context.Context) []error {
	all := c.wrongFlags()
	_, adminKey := readAdminKey(c.AdminKeyFile)
	_, joinToken := readJoinToken(c.JoinTokenFile)
	_, mailServer := c.mailServer()
	_, provider := c.openIDProvider()
	all = append(all, adminKey, joinToken, mailServer, c.checkAPICertificate(), c.checkOwnCertificate(), c.checkDataDir(),
		checkAddress(ctx, "--http-addr", c.HTTPAddr), checkAddress(ctx, "--cluster-addr", c.ClusterAddr),
		checkAddress(ctx, "--inbound-addr", c.InboundAddr), checkAddress(ctx, "--debug-addr", c.DebugAddr), provider)
	if c.ClusterCA == "" {
		if ip, _ := c.outboundIP(ctx); ip != nil { // names that can't be resolved yet are no reason: the node waits for them
			all = append(all, errNeedsCertificates)
		}
	}
	return slices.DeleteFunc(all, func(err error) bool { return err == nil })
}

func (c *Config) checkAPICertificate() error {
	if c.TLSCert == "" || c.TLSKey == "" {
		return nil
	}
	_, err := c.readAPICertificate()
	return err
}

// checkOwnCertificate checks the certificate with which the node connects to others.
func (c *Config) checkOwnCertificate() error {
	if c.ClusterCA == "" || c.ClusterCert == "" || c.ClusterKey == "" {
		return nil
	}
	found, err := c.readClusterCertificate()
	if err != nil {
		return err
	}
	named := *c
	if named.NodeID == "" {
		named.NodeID = c.defaultNodeID("")
	}
	return named.checkClusterCertificate(found)
}

// checkDataDir checks what the data directory has from an earlier start, and whether the node can write to it or create
// it.
func (c *Config) checkDataDir() error {
	record, err := c.dir().ReadRecord()
	if err == nil && record != nil {
		_, err = c.dir().ReadSecret(false)
	}
	if err == nil {
		err = checkWritable(c.DataDir)
	}
	if err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	return nil
}

// checkWritable returns an error if this process can't write to a directory. If the directory doesn't exist yet, it must
// be able to create it.
func checkWritable(dir string) error {
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, os.ErrNotExist) && dir != filepath.Dir(dir):
		return checkWritable(filepath.Dir(dir))
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	}
	if err := accessDir(dir); err != nil {
		return fmt.Errorf("cannot write to %s: %w", dir, err)
	}
	return nil
}

// checkAddress returns an error if this machine can't listen on an address. It binds a UDP socket instead of a TCP one.
// So no client can connect to it, and a running node that uses the address is not in the way.
func checkAddress(ctx context.Context, flag, address string) error {
	if !hasPort(address) {
		return nil // not set, or wrong, which wrongFlags reports
	}
	socket, err := (&net.ListenConfig{}).ListenPacket(ctx, "udp", address)
	if err == nil {
		return socket.Close()
	}
	// A service may use port 443 although its user may not: see CapabilityBoundingSet= in the systemd unit.
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, os.ErrPermission) {
		return nil
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok { // without its beginning, which mentions UDP
		err = failed.Err
	}
	return fmt.Errorf("%s: cannot listen on %s: %w", flag, address, err)
}

// badHTTPURL reports whether a flag is set to something that is not an HTTP URL.
func badHTTPURL(value string) bool {
	u, err := url.Parse(value)
	return value != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https")
}
