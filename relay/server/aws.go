package server

import (
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// awsFlags are about the roles of AWS that webhooks assume.
type awsFlags struct {
	AWSTokenFile string   `name:"aws-token-file" type:"path" help:"File with a web identity token for --aws-roles. It is read again for each use."`
	AWSRoles     []string `name:"aws-roles" placeholder:"TENANT=ARN,…" help:"Roles of AWS that a tenant's webhooks may assume without an access key."`
	AWSSTSURL    string   `name:"aws-sts-url" placeholder:"URL" help:"Endpoint at which all roles are assumed. Default: STS in the webhook's region."`
}

func (f *awsFlags) mistakes() []flagMistake {
	malformed := func(entry string) bool {
		tenant, arn, _ := strings.Cut(entry, "=")
		return tenant == "" || !destination.ValidRoleARN(arn)
	}
	_, urlErr := destination.ParseURL(f.AWSSTSURL, false)

	return []flagMistake{
		{slices.ContainsFunc(f.AWSRoles, malformed),
			"--aws-roles must have the form TENANT=ARN, such as default=arn:aws:iam::123456789012:role/orders"},
		{len(f.AWSRoles) > 0 && f.AWSTokenFile == "", "--aws-roles needs --aws-token-file"},
		{f.AWSSTSURL != "" && (urlErr != nil || badHTTPURL(f.AWSSTSURL)),
			"--aws-sts-url must be a URL such as https://sts.eu-west-1.amazonaws.com"},
	}
}

func (f *awsFlags) roles() destination.AWSRoles {
	return destination.AWSRoles{TokenFile: f.AWSTokenFile, Allowed: f.AWSRoles, STSURL: f.AWSSTSURL}
}
