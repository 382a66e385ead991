// Package access authenticates API requests and determines their tenant. It also encrypts the secrets in the replicated
// state. It does no I/O; its callers pass it the headers, and the cluster's keys whenever they change.
package access

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/omnisales/edgerelay/relay"
)

// Authenticator authenticates API requests.
type Authenticator struct {
	keys     *KeyStore
	fileKey  atomic.Pointer[[sha256.Size]byte] // hash of the key in --admin-key-file; nil if there is none
	loopback bool                              // only this machine can connect
	keyring  *Keyring                          // encrypts sessions
	people   *people                           // nil without an OpenID provider
}

// NewAuthenticator returns the Authenticator of a node's API. adminKey is the key in the operator's file, or "" if
// there is none. loopback says that only this machine can connect.
func NewAuthenticator(d *KeyStore, adminKey string, loopback bool, k *Keyring) *Authenticator {
	g := &Authenticator{keys: d, loopback: loopback, keyring: k}
	if adminKey != "" {
		g.SetAdminKey(adminKey)
	}
	return g
}

// SetAdminKey replaces the key in the operator's file, and reports whether it differs from the previous one, which is no
// longer valid.
func (a *Authenticator) SetAdminKey(key string) (changed bool) {
	sum := sha256.Sum256([]byte(key))
	before := a.fileKey.Swap(&sum)
	return before == nil || *before != sum
}

// IsOpen reports whether requests need no key: the API listens on loopback only, has no OpenID provider, and no
// key has ever been created.
func (a *Authenticator) IsOpen() bool {
	return a.loopback && a.people == nil && a.fileKey.Load() == nil && !a.keys.HasEverHadKeys()
}

// Request has the properties of a request that matter for authentication.
type Request struct {
	Host, Origin, SecFetchSite, Authorization string
	// Proxy describes what has forwarded the request, or is "".
	Proxy string
	// Tenant is the tenant that the request names, or "".
	Tenant string
	// OrDeleted allows an admin to name a tenant that was deleted.
	OrDeleted bool
	// Session is the cookie that replaces a key. If the request is Mutating, it must also have the session's Token.
	Session, Token string
	Mutating       bool
	Now            int64 // unix seconds
}

// Principal is the authenticated sender of a request.
type Principal struct {
	Actor  string // id of the key or person, or one of the constants below
	Name   string // of the key or person
	Role   relay.Role
	Tenant relay.Tenant // the tenant that the request is about
	// Customer is the only customer whose webhooks the sender may see. It is set with the role customer only.
	Customer string
	// Deleted has the other tenants that had the name of Tenant. It is set with Request.OrDeleted only.
	Deleted []relay.Tenant
	// Session is the id of the request's session, if it has one.
	Session string
	// Roles is set for a person, who can have roles in several tenants.
	Roles TenantRoles
}

// IsPerson reports whether the sender has signed in at the OpenID provider.
func (p *Principal) IsPerson() bool { return p.Roles != nil }

// Actors without a key in the cluster's state. Both are admins.
const (
	ActorOpen = "open"
	ActorFile = "admin-key-file"
)

// Authenticate returns the sender of a request. The error is a *relay.Error.
func (a *Authenticator) Authenticate(r Request) (Principal, error) {
	if a.IsOpen() {
		if err := checkLocal(r); err != nil {
			return Principal{}, err
		}
		return a.inTenant(Principal{Actor: ActorOpen, Role: relay.RoleAdmin}, r)
	}

	var bearer string
	if scheme, text, _ := strings.Cut(r.Authorization, " "); strings.EqualFold(scheme, "Bearer") {
		bearer = strings.TrimSpace(text)
	}

	// A proxy may use the header for its own password or token, so only a key of edgerelay overrides the session.
	if r.Session != "" && !strings.HasPrefix(bearer, KeyPrefix) && !a.isFileKey(sha256.Sum256([]byte(bearer))) {
		return a.bySession(r)
	}
	if bearer == "" {
		return Principal{}, unauthorized("an API key is required; send it in the header Authorization: Bearer YOUR_KEY")
	}
	return a.byKey(bearer, r)
}

// byKey returns the principal of an API key.
func (a *Authenticator) byKey(text string, r Request) (Principal, error) {
	sum := sha256.Sum256([]byte(text))
	if a.isFileKey(sum) {
		return a.inTenant(Principal{Actor: ActorFile, Role: relay.RoleAdmin}, r)
	}
	k := a.keys.lookUp(sum, r.Now)
	switch {
	case k == nil:
		return Principal{}, unauthorized("invalid API key; " + whyUnknown(text))
	case k.Expired(r.Now):
		return Principal{}, unauthorized("the API key has expired; use a new one")
	case k.Role.OfCluster():
		return a.inTenant(Principal{Actor: k.ID, Name: k.Name, Role: k.Role}, r)
	}
	tenant, ok := a.keys.tenantOf(k.Tenant)
	if !ok || tenant.DeletedAt != 0 {
		return Principal{}, unauthorized("invalid API key; its tenant was deleted")
	}
	if r.Tenant != "" && r.Tenant != tenant.Name {
		return Principal{}, &relay.Error{Code: relay.CodeForbidden, Field: "store", Message: "the API key belongs to another tenant; leave the tenant out"}
	}
	return Principal{Actor: k.ID, Name: k.Name, Role: k.Role, Tenant: tenant, Customer: k.Customer}, nil
}

// KeyPrefix starts every key that the cluster creates.
const KeyPrefix = "erk_"

func (a *Authenticator) isFileKey(sum [sha256.Size]byte) bool {
	key := a.fileKey.Load()
	return key != nil && subtle.ConstantTimeCompare(sum[:], key[:]) == 1
}

// whyUnknown returns the probable reason why a text is not a key.
func whyUnknown(text string) string {
	switch {
	case strings.HasPrefix(text, "eyJ"):
		return "it looks like a JWT, so check whether a proxy replaces the header Authorization"
	case strings.ContainsAny(text, "\"'“”‘’\u200b\ufeff"):
		return "remove the quotes or invisible characters around it"
	}
	return "it is mistyped or was revoked"
}

// inTenant sets the tenant that an admin's request names.
func (a *Authenticator) inTenant(p Principal, r Request) (Principal, error) {
	name, ok := cmp.Or(r.Tenant, relay.DefaultTenant.Name), false
	p.Tenant, ok = a.keys.TenantByName(name)
	if r.OrDeleted && p.Role == relay.RoleAdmin {
		if p.Deleted = a.keys.deletedTenants(name); !ok && len(p.Deleted) > 0 {
			p.Tenant, p.Deleted, ok = p.Deleted[0], p.Deleted[1:], true
		}
	}
	if !ok {
		return p, &relay.Error{Code: relay.CodeNotFound, Field: "store", Message: fmt.Sprintf("no tenant %.63q; GET /api/tenants lists the tenants", name)}
	}
	return p, nil
}

func unauthorized(message string) error {
	return &relay.Error{Code: relay.CodeUnauthorized, Message: message}
}

const howToKey = `. Until an API key is created, edgerelay accepts requests only from its own machine; create one there with: edgerelay keys create --role admin --name me`

func forbidden(what string) error {
	return &relay.Error{Code: relay.CodeForbidden, Message: what + howToKey}
}

// checkLocal rejects requests that did not originate on this machine but reached it through a browser or a proxy: from
// a page of another site, by DNS rebinding, or forwarded.
func checkLocal(r Request) error {
	switch {
	case !localHost(r.Host):
		return forbidden("the Host header is not 127.0.0.1, [::1] or localhost")
	case r.Proxy != "":
		return forbidden("the request was forwarded by " + r.Proxy)
	case r.SecFetchSite != "" && r.SecFetchSite != "none" && r.SecFetchSite != "same-origin":
		return forbidden("the request comes from another website")
	case r.Origin != "":
		u, err := url.Parse(r.Origin)
		if err != nil || !strings.EqualFold(u.Host, r.Host) || u.Scheme != "http" && u.Scheme != "https" {
			return forbidden("the Origin header names another website")
		}
	}
	return nil
}

func localHost(hostport string) bool {
	host := hostport
	if h, _, err := net.SplitHostPort(hostport); err == nil {
		host = h
	} else {
		host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	}
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && (ip == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || ip == netip.IPv6Loopback())
}
