package destination

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// AWSRoles has the operator's settings for webhooks that assume a role of AWS.
type AWSRoles struct {
	// TokenFile has the node's web identity token, with which webhooks without an access key assume their role.
	TokenFile string
	// Allowed has the roles that may be assumed with that token, each as TENANT=ARN.
	Allowed []string
	// STSURL replaces the STS endpoints of all regions. "": it doesn't.
	STSURL string
}

var (
	roleARN = regexp.MustCompile(`^arn:[a-z-]+:iam::\d{12}:role/[!-~]+$`)
	// stsRegion is strict because the region is part of the host that gets the node's token. With "s3", for example,
	// that host would be somebody's bucket.
	stsRegion = regexp.MustCompile(`^([a-z]{2}|us-gov|eusc-de)-[a-z]+-\d+$`)
)

// ValidRoleARN reports whether a text has the form of a role's ARN.
func ValidRoleARN(arn string) bool { return roleARN.MatchString(arn) }

// Allows reports whether a webhook of a tenant may assume its role. With an access key, that is up to AWS. A customer's
// webhook never gets the node's token, because the customer chooses what its requests do.
func (r AWSRoles) Allows(w *relay.Webhook, tenant string) bool {
	if !w.Auth.UsesNodeToken() {
		return true
	}
	return w.Customer == "" && slices.Contains(r.Allowed, tenant+"="+w.Auth.RoleARN)
}

// Endpoint returns the URL at which roles are assumed for a region.
func (r AWSRoles) Endpoint(region string) (string, error) {
	if !stsRegion.MatchString(region) {
		return "", errors.New("must be a region of AWS, such as eu-west-1, to assume a role")
	}

	domain := "amazonaws.com"
	switch {
	case strings.HasPrefix(region, "cn-"):
		domain = "amazonaws.com.cn"
	case strings.HasPrefix(region, "eusc-"):
		domain = "amazonaws.eu"
	}
	return cmp.Or(r.STSURL, "https://sts."+region+"."+domain+"/"), nil
}
