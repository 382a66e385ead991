package access

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Person is someone whom the OpenID provider has identified.
type Person struct {
	ID     string // stays the same when the name changes
	Name   string
	Groups []string
}

// people has the settings for the sessions of people.
type people struct {
	grants Grants
	// purpose binds the sessions to the cluster, the provider and the grants. So a change of any ends them all.
	purpose string
}

// personSession is the content of a person's session.
type personSession struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	// Grants has a bit for each index of people.grants, because hundreds of groups would not fit a cookie.
	Grants []byte `json:"grants"`
}

// AdmitPeople lets people sign in, and closes an open API. provider is any text that identifies the provider and the
// client. Sessions work only in this cluster, because a restored one has the same secret key, but doesn't know who has
// signed out since the backup. AdmitPeople must be called before the first request.
func (a *Authenticator) AdmitPeople(clusterID, provider string, grants Grants) {
	purpose := strings.Join([]string{"edgerelay person", clusterID, provider, grants.Digest()}, "\x00")
	a.people = &people{grants: grants, purpose: purpose}
}

// openPersonSession accepts only the current secret key. A session of a person has no other proof than its encryption,
// so a key that was rotated because it has leaked must not give access.
func (a *Authenticator) openPersonSession(r Request) (Ticket, bool) {
	ticket, ok := a.keyring.OpenTicket(r.Session, a.people.purpose, r.Now)
	return ticket, ok && ticket.keyID == a.keyring.ID()
}

// ErrNoRole means that a person gets no session.
var ErrNoRole = errors.New("--oidc-roles gives none of the person's groups a role in a tenant that exists")

// SignInPerson returns a session with the roles of a person's groups, and its principal.
func (a *Authenticator) SignInPerson(random io.Reader, who Person, now int64) (string, Principal, error) {
	var granted big.Int
	for i, g := range a.people.grants {
		if slices.Contains(who.Groups, g.Group) {
			granted.SetBit(&granted, i, 1)
		}
	}

	content, err := json.Marshal(personSession{ID: who.ID, Name: who.Name, Grants: granted.Bytes()})
	if err != nil {
		return "", Principal{}, err
	}
	p, err := a.byPerson(string(content), Request{})
	if err != nil {
		return "", Principal{Actor: who.ID, Name: who.Name}, ErrNoRole
	}

	session, err := a.keyring.SealTicket(random, a.people.purpose, content, now+SessionSeconds)
	return session, p, err
}

// byPerson returns the principal of a person's session. If the request names no tenant, it is about the default tenant,
// or else the person's first one.
func (a *Authenticator) byPerson(content string, r Request) (Principal, error) {
	var s personSession
	if err := json.Unmarshal([]byte(content), &s); err != nil {
		return Principal{}, unauthorized("the session is invalid; sign in again")
	}

	roles := a.rolesOf(s)
	if len(roles) == 0 {
		return Principal{}, unauthorized("the session has ended, because its tenants were deleted")
	}
	if r.Tenant == "" && roles.in(relay.DefaultTenant.Name) == "" {
		r.Tenant = slices.Min(slices.Collect(maps.Keys(roles)))
	}

	role := roles.in(cmp.Or(r.Tenant, relay.DefaultTenant.Name))
	if role == "" {
		return Principal{}, &relay.Error{
			Code: relay.CodeForbidden, Field: "store",
			Message: fmt.Sprintf("your groups have no role in the tenant %.63q; ask an admin for one", r.Tenant),
		}
	}
	return a.inTenant(Principal{Actor: s.ID, Name: s.Name, Role: role, Roles: roles}, r)
}

// TenantRoles has a person's strongest role by the name of the tenant. The role of * applies to all other tenants.
type TenantRoles map[string]relay.Role

func (t TenantRoles) in(tenant string) relay.Role { return cmp.Or(t[tenant], t[everyTenant]) }

func (a *Authenticator) rolesOf(s personSession) TenantRoles {
	granted := new(big.Int).SetBytes(s.Grants)
	roles := TenantRoles{}
	for i, g := range a.people.grants {
		if granted.Bit(i) == 0 {
			continue
		}
		if _, exists := a.keys.TenantByName(g.Tenant); exists || g.Tenant == everyTenant {
			roles[g.Tenant] = stronger(roles[g.Tenant], g.Role)
		}
	}

	for tenant, role := range roles {
		roles[tenant] = stronger(role, roles[everyTenant])
	}
	return roles
}

// TenantsWith returns the sorted names of the tenants in roles. For *, it adds the first limit tenants.
func (ks *KeyStore) TenantsWith(roles TenantRoles, limit int) (names []string) {
	for name := range roles {
		if name != everyTenant {
			names = append(names, name)
			continue
		}

		names = append(names, relay.DefaultTenant.Name)
		for _, tenant := range ks.Tenants("", limit) {
			names = append(names, tenant.Name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}
