package access

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Grant gives the members of a group at the OpenID provider a role in a tenant.
type Grant struct {
	Role   relay.Role
	Tenant string // a name, or everyTenant
	Group  string
}

const everyTenant = "*"

// rolesOfPeople has the roles that a group can get. Each includes the ones before it.
var rolesOfPeople = []relay.Role{relay.RoleRead, relay.RoleSupport, relay.RoleManage, relay.RoleAdmin}

func stronger(a, b relay.Role) relay.Role {
	if slices.Index(rolesOfPeople, a) > slices.Index(rolesOfPeople, b) {
		return a
	}
	return b
}

// String returns the grant as ParseGrants reads it.
func (g Grant) String() string { return string(g.Role) + ":" + g.Tenant + "=" + g.Group }

// Grants is a sorted list without duplicates.
type Grants []Grant

// ParseGrants reads entries of the form ROLE[:TENANT]=GROUP. The group is last, because its name may have any
// character.
func ParseGrants(entries []string) (Grants, error) {
	var all Grants
	for _, entry := range entries {
		g, mistake := parseGrant(entry)
		if mistake != "" {
			return nil, fmt.Errorf("%q %s", entry, mistake)
		}
		all = append(all, g)
	}

	slices.SortFunc(all, func(a, b Grant) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(all), nil
}

func parseGrant(entry string) (g Grant, mistake string) {
	rights, group, _ := strings.Cut(entry, "=")
	role, tenant, hasTenant := strings.Cut(rights, ":")
	g = Grant{relay.Role(strings.TrimSpace(role)), strings.TrimSpace(tenant), strings.TrimSpace(group)}

	switch {
	case g.Group == "" || !slices.Contains(rolesOfPeople, g.Role):
		return g, "must be ROLE=GROUP or ROLE:TENANT=GROUP, with the role admin, manage, support or read; " +
			`write \, for a comma in a group's name`
	case strings.ContainsAny(g.Group, "\r\n"):
		return g, "has several lines; separate the entries with commas"
	case g.Role == relay.RoleAdmin && hasTenant && g.Tenant != everyTenant:
		return g, "can't limit an admin to a tenant; use the role manage"
	case g.Role == relay.RoleAdmin:
		g.Tenant = everyTenant
	case !hasTenant:
		g.Tenant = relay.DefaultTenant.Name
	case g.Tenant != everyTenant && !relay.ValidTenantName(g.Tenant):
		return g, "must have a tenant's name after the colon, or * for every tenant"
	}
	return g, ""
}

// Digest returns a short text that changes with any grant.
func (g Grants) Digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", g))
	return fmt.Sprintf("%x", sum[:12])
}
