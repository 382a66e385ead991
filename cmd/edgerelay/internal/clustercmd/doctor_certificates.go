package clustercmd

import (
	"strings"
	"time"

	"github.com/omnisales/edgerelay/sdk/client"
)

// certificates checks those of one node.
func (f *findings) certificates(n *client.Node, now time.Time) {
	for _, c := range n.Certificates {
		check := "certificate " + c.Name + " of " + n.ID
		if at := c.ExpiresAt.UTC().Format(time.DateOnly); !now.Before(c.ExpiresAt) {
			f.add(check, "failed", "expired on %s, so new connections fail: replace its files", at)
		} else if !now.Before(c.RenewBy) {
			f.add(check, "warning", "expires on %s: replace its files", at)
		}
		if c.Error != "" {
			f.add(check, "failed", "has new files that cannot be used: %s. Correct them before the node restarts", c.Error)
		}
	}
	if len(n.Distrusts) > 0 {
		f.add("certificates", "failed", "%s would reject the certificate of %s: add its CA to the file of --cluster-ca", n.ID, strings.Join(n.Distrusts, ", "))
	}
}

// isCertificateError reports whether a node has no connection because one of the two certificates was rejected.
func isCertificateError(reason string) bool {
	return strings.Contains(reason, "the certificate of node") || strings.Contains(reason, "bad certificate")
}
