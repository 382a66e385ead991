package tenantcmd

import (
	"context"
	"io"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Keys has the commands on API keys.
type Keys struct {
	Remote cli.Connection `embed:""`

	Create keyCreateCmd `cmd:"" help:"Create a key. It is shown only once."`
	List   keyListCmd   `cmd:"" help:"List keys. Their secrets are not shown."`
	Revoke keyRevokeCmd `cmd:"" help:"Revoke keys. They stop working immediately."`
}

type keyCreateCmd struct {
	Name      string             `required:"" placeholder:"NAME" help:"Name of the person or program that uses the key."`
	Role      string             `required:"" placeholder:"ROLE" enum:"admin,manage,support,publish,send,read,monitor" help:"Role: admin, manage, support, send, read or monitor."`
	ExpiresIn userinput.Duration `placeholder:"90d" help:"Lifetime, such as 90d or 12h. Default: until the key is revoked."`
}

// Help explains which tenant a key belongs to, and what the first key changes.
func (keyCreateCmd) Help() string {
	return `Roles:

    send     publish events, and nothing else; publish is another name for it
    read     see everything in the tenant except secrets
    support  also resend events
    manage   do everything in the tenant
    monitor  read the metrics and the state of the cluster
    admin    do everything in all tenants

A key belongs to the tenant that --tenant names, or to the default one. Only admin and monitor keys belong to no tenant. The first key must be an admin key. As soon as it exists, every request needs a key.`
}

// Run creates the key.
func (c *keyCreateCmd) Run(ctx context.Context, s *cli.Session) error {
	in := client.NewKey{Name: c.Name, Role: c.Role}
	if c.ExpiresIn > 0 {
		in.ExpiresAt = time.Now().Add(time.Duration(c.ExpiresIn)).UTC().Truncate(time.Second)
	}
	k, err := s.CreateKey(ctx, in)
	if err != nil {
		return err
	}
	return s.Print(k.Answer, func(w io.Writer) {
		cli.PrintPairs(w, "id", k.ID, "name", k.Name, "role", k.Role, "tenant", k.Tenant, "expires", expiry(k), "key", k.Key+"   (store it now, it is not shown again)")
	})
}

func expiry(k *client.Key) string {
	if k.ExpiresAt.IsZero() {
		return "never"
	}
	return cli.LocalTime(k.ExpiresAt)
}

type keyListCmd struct{}

// Run lists the keys.
func (keyListCmd) Run(ctx context.Context, s *cli.Session) error {
	return cli.PrintList(s, s.ListKeys(ctx), 0, func(k *client.Key) client.Answer { return k.Answer },
		[]string{"ID", "NAME", "ROLE", "TENANT", "PREFIX", "CREATED", "LAST USED", "EXPIRES"}, func(k *client.Key) []string {
			return []string{k.ID, cli.StripControl(k.Name), k.Role, cli.OrDash(k.Tenant), k.Prefix, cli.LocalTime(k.CreatedAt), cli.LocalTime(k.LastUsedAt), expiry(k)}
		})
}

type keyRevokeCmd struct {
	IDs []string `arg:"" name:"id" help:"Ids of the keys."`
}

// Run revokes the keys.
func (c *keyRevokeCmd) Run(ctx context.Context, s *cli.Session) error {
	return s.PrintEach(c.IDs, "revoked", func(id string) error { return s.RevokeKey(ctx, id) })
}
