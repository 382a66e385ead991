package clustercmd

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster/syncedfile"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

type clusterCACmd struct {
	Dir   string   `default:"./certs" type:"path" help:"Directory for the files."`
	Nodes []string `arg:"" name:"node" help:"Names (--node-id) of the nodes."`
}

// Help explains what the files are for.
func (clusterCACmd) Help() string {
	return `Creates a CA (ca.pem, ca.key) and a join token (join.token), unless they exist, and a certificate and key for each node. It needs no running node.

Don't copy ca.key to the nodes: anyone who has it can impersonate any node.`
}

const (
	caYears   = 20
	nodeYears = 5
)

// Run creates the files that don't exist yet.
func (c *clusterCACmd) Run(t *cli.Terminal) error {
	for _, node := range c.Nodes {
		if !relay.ValidNodeID(node) {
			return userinput.Mistake(node + " is not a valid node name: use 1 to 64 characters of A-Z a-z 0-9 . _ -")
		}
		if strings.EqualFold(node, "ca") {
			return userinput.Mistake("the files of a node named ca would replace those of the CA: choose another name")
		}
	}

	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	ca, key, err := c.ensureCA()
	if err != nil {
		return err
	}
	token := filepath.Join(c.Dir, "join.token")
	if _, err := os.Stat(token); errors.Is(err, os.ErrNotExist) {
		if err := writePrivate(token, []byte(rand.Text()+"\n")); err != nil {
			return fmt.Errorf("create the join token: %w", err)
		}
		fmt.Fprintln(t.Out, "created", token)
	}
	for _, node := range c.Nodes {
		leaf := &x509.Certificate{Subject: pkix.Name{CommonName: node}, DNSNames: []string{node}, NotAfter: time.Now().AddDate(nodeYears, 0, 0),
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
		if _, _, err := c.issueCertificate(node, leaf, ca, key); err != nil {
			return fmt.Errorf("create the certificate of %s: %w", node, err)
		}
		fmt.Fprintln(t.Out, "created", filepath.Join(c.Dir, node+".pem"), "and .key")
	}
	return nil
}

// ensureCA reads the CA, or creates it.
func (c *clusterCACmd) ensureCA() (*x509.Certificate, *ecdsa.PrivateKey, error) {
	certPath, keyPath := filepath.Join(c.Dir, "ca.pem"), filepath.Join(c.Dir, "ca.key")
	_, err := os.Stat(certPath)
	if errors.Is(err, os.ErrNotExist) {
		if _, err := os.Stat(keyPath); err == nil {
			return nil, nil, fmt.Errorf("%s is missing: restore it, or delete %s to create a new CA", certPath, keyPath)
		}

		ca := &x509.Certificate{Subject: pkix.Name{CommonName: "edgerelay cluster"}, NotAfter: time.Now().AddDate(caYears, 0, 0), IsCA: true, BasicConstraintsValid: true,
			KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign}
		return c.issueCertificate("ca", ca, nil, nil)
	}
	if err != nil {
		return nil, nil, err
	}
	pair, err := userinput.ReadPair("the CA's certificate", certPath, "the CA's key", keyPath)
	if err != nil {
		return nil, nil, fmt.Errorf("%w; restore the CA, or choose another --dir", err)
	}
	key, ok := pair.PrivateKey.(*ecdsa.PrivateKey)
	if !ok {
		return nil, nil, fmt.Errorf("%s is not an ECDSA key", keyPath)
	}
	return pair.Leaf, key, nil
}

// issueCertificate creates a key and a certificate, and writes both. The certificate is self-signed if ca is nil.
func (c *clusterCACmd) issueCertificate(name string, cert, ca *x509.Certificate, caKey *ecdsa.PrivateKey) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if cert.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120)); err != nil {
		return nil, nil, err
	}
	cert.NotBefore = time.Now().Add(-time.Hour) // the nodes' clocks may differ
	if ca == nil {
		ca, caKey = cert, key
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, ca, &key.PublicKey, caKey)
	if err != nil {
		return nil, nil, err
	}
	secret, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return nil, nil, err
	}
	at := filepath.Join(c.Dir, name)
	if err := writePrivate(at+".key", pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: secret})); err != nil {
		return nil, nil, err
	}
	if err := writePrivate(at+".pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})); err != nil {
		return nil, nil, err
	}
	made, err := x509.ParseCertificate(der)
	return made, key, err
}

// writePrivate writes a regular file that only its owner can read. It follows symbolic links.
func writePrivate(path string, content []byte) error {
	target, info, err := followLinks(path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if info != nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file: remove it, or choose another --dir", path)
	}
	return syncedfile.Write(target, content)
}
