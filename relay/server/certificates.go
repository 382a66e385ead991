package server

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/server/internal/certreload"
)

// certificates are those that the node uses. A field is nil if there is none.
type certificates struct{ api, cluster *certreload.File }

func (c *Config) openCertificates(log *slog.Logger) (all certificates, err error) {
	if c.TLSCert != "" {
		all.api, err = certreload.Open("api", log, c.readAPICertificate, func(*certreload.Content) error { return nil })
	}
	if c.ClusterCA != "" && err == nil {
		all.cluster, err = certreload.Open("cluster", log, c.readClusterCertificate, c.checkClusterCertificate)
	}
	return all, err
}

func (c *Config) readAPICertificate() (*certreload.Content, error) {
	pair, err := userinput.ReadPair("--tls-cert", c.TLSCert, "--tls-key", c.TLSKey)
	return &certreload.Content{Pair: pair}, err
}

func (c *Config) readClusterCertificate() (*certreload.Content, error) {
	pair, err := userinput.ReadPair("--cluster-cert", c.ClusterCert, "--cluster-key", c.ClusterKey)
	if err != nil {
		return nil, err
	}
	ca, err := userinput.ReadPEM("--cluster-ca", c.ClusterCA)
	if err != nil {
		return nil, err
	}
	authorities, err := ca.Certificates()
	return &certreload.Content{Pair: pair, CAs: authorities}, err
}

// checkClusterCertificate returns an error for a certificate with which other nodes would refuse this one.
func (c *Config) checkClusterCertificate(found *certreload.Content) error {
	if names := found.Pair.Leaf.DNSNames; !slices.Contains(names, c.NodeID) {
		return fmt.Errorf("--cluster-cert: %s is for %s, but this node is %s", c.ClusterCert, strings.Join(names, ", "), c.NodeID)
	}
	if !found.Trusted() {
		return fmt.Errorf("--cluster-cert: %s is not signed by a CA in --cluster-ca", c.ClusterCert)
	}
	return nil
}

func (c certificates) describe() (own relay.Certificates) {
	for _, f := range []*certreload.File{c.api, c.cluster} {
		if f != nil {
			f.Describe(&own)
		}
	}
	return own
}

// apiTLS returns nil if the API has no certificate.
func (c certificates) apiTLS() *tls.Config {
	if c.api == nil {
		return nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return &c.api.Content().Pair, nil
	}}
}

// clusterTLS returns nil if the node has no certificate. Such a node only connects to nodes on this machine.
func (c certificates) clusterTLS() func() *tls.Config {
	if c.cluster == nil {
		return nil
	}
	return func() *tls.Config { return c.cluster.Content().TLS() }
}
