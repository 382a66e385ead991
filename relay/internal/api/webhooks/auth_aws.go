package webhooks

import (
	"cmp"
	"regexp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

var (
	awsRegion     = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)
	awsService    = regexp.MustCompile(`^[a-z0-9.-]+$`)
	awsKeyID      = regexp.MustCompile(`^[A-Za-z0-9_.:@+=$-]+$`)
	awsSecret     = regexp.MustCompile(`^[!-~]+$`)
	awsExternalID = regexp.MustCompile(`^[\w+=,.@:/-]{2,}$`)
)

// setAWS sets the fields of the type aws.
func (in *Input) setAWS(s *authJSON, was *relay.Auth) error {
	if err := cmp.Or(s.checkAWS(), in.checkRole(s)); err != nil {
		return err
	}

	a := in.Webhook.Auth
	a.User = s.AccessKeyID
	a.Region = s.Region
	a.Service = s.Service
	a.RoleARN = s.RoleARN
	a.ExternalID = s.ExternalID

	if a.UsesNodeToken() {
		return nil
	}
	return in.setAuthSecret("auth.secret_access_key", s.SecretAccessKey, was)
}

func (a *authJSON) checkAWS() error {
	switch {
	case !awsRegion.MatchString(a.Region):
		return relay.Invalid("auth.region", "must be the code of a region, such as eu-west-1")
	case !awsService.MatchString(a.Service):
		return relay.Invalid("auth.service", "must be the signing name of a service in lower case, such as s3 or sqs")
	case a.RoleARN != "" && a.AccessKeyID == "" && a.SecretAccessKey == "": // the node's token replaces the key
	case a.AccessKeyID == "":
		return relay.Invalid("auth.access_key_id", "is required, unless auth.role_arn is set and there is no secret")
	case !awsKeyID.MatchString(a.AccessKeyID):
		return relay.Invalid("auth.access_key_id", "must have only letters, digits and _.:@+=$-")
	case !awsSecret.MatchString(a.SecretAccessKey):
		return relay.Invalid("auth.secret_access_key", "is required, in ASCII without spaces and line breaks")
	}
	return nil
}

func (in *Input) checkRole(a *authJSON) error {
	switch {
	case a.ExternalID != "" && (a.RoleARN == "" || a.AccessKeyID == ""):
		return relay.Invalid("auth.external_id", "needs auth.role_arn and an access key; add them, or leave it out")
	case a.ExternalID != "" && !awsExternalID.MatchString(a.ExternalID):
		return relay.Invalid("auth.external_id", "must have at least two characters: letters, digits or _+=,.@:/-")
	case a.RoleARN == "":
		return nil
	case !destination.ValidRoleARN(a.RoleARN):
		return relay.Invalid("auth.role_arn", "must be the ARN of a role, such as arn:aws:iam::123456789012:role/orders")
	}

	if _, err := in.AWSRoles.Endpoint(a.Region); err != nil {
		return relay.Invalid("auth.region", err.Error())
	}
	return nil
}

// checkRoleAllowed returns an error if the request sets a role that the webhook may not assume. A webhook whose role is
// no longer allowed can still be changed in other ways, for example paused.
func (in *Input) checkRoleAllowed() error {
	w := in.Webhook
	tenant := in.Node.KeyStore.TenantName(w.Tenant)

	switch {
	case !in.Given["auth"], in.AWSRoles.Allows(w, tenant):
		return nil
	case w.Customer != "":
		return relay.Invalid("auth.access_key_id", "is required to assume a role in a customer's webhook")
	}
	return relay.Invalid("auth.role_arn", "is not allowed for this tenant without an access key; add one, or start "+
		"all nodes with --aws-token-file and --aws-roles "+tenant+"="+w.Auth.RoleARN)
}
