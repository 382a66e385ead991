package openid

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/access"
)

// Identity is what the provider says about a person.
type Identity struct {
	access.Person
	Subject string // the provider's id of the person
	// GroupsNote lists the groups for an admin, or says why there are none.
	GroupsNote string
}

// claims are the members of an ID token or of userinfo.
type claims map[string]any

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
}

// add adds the claims of userinfo to those of the ID token.
func (c claims) add(more claims) {
	if email := more.text("email"); email != "" && email != c.text("email") {
		delete(c, "email_verified") // it was about the other address
	}

	delete(more, "iss")
	maps.Copy(c, more)
}

// find returns a claim. If none has the name, dots lead into objects, as in realm_access.roles.
func (c claims) find(name string) any {
	if value, ok := c[name]; ok {
		return value
	}

	first, rest, _ := strings.Cut(name, ".")
	if inner, ok := c[first].(map[string]any); ok {
		return claims(inner).find(rest)
	}
	return nil
}

// emailVerified returns "true", "false", or another text if the provider doesn't say. Some providers send a string.
func (c claims) emailVerified() string { return fmt.Sprint(c["email_verified"]) }

// groups returns the texts in a claim. A string is one group, because any separator could be part of a name.
func (c claims) groups(claim string) (groups []string) {
	if claim == "email" && c.emailVerified() != "true" {
		return nil
	}

	values, isList := c.find(claim).([]any)
	if !isList {
		values = []any{c.find(claim)}
	}
	for _, value := range values {
		if group, ok := value.(string); ok {
			groups = append(groups, group)
		}
	}
	return groups
}

func (c claims) identity(groupsClaim string) Identity {
	subject := c.text("sub")
	sum := sha256.Sum256([]byte(c.text("iss") + "\x00" + subject))

	email := c.text("email")
	if c.emailVerified() == "false" { // anyone could have entered it
		email = ""
	}
	name := cmp.Or(email, c.text("preferred_username"), c.text("name"), subject)

	person := access.Person{
		ID:     fmt.Sprintf("person_%x", sum[:8]),
		Name:   fmt.Sprintf("%.128s", name),
		Groups: c.groups(groupsClaim),
	}
	return Identity{Person: person, Subject: subject, GroupsNote: c.groupsNote(groupsClaim)}
}

func (c claims) groupsNote(claim string) string {
	switch {
	case c.find("_claim_names."+claim) != nil:
		return "the provider left the groups out, as Entra ID does above 200; " +
			"let it send only the groups that are assigned to the application"
	case c.find(claim) == nil:
		return fmt.Sprintf("the provider sent no claim %q; check --oidc-groups-claim and --oidc-scopes. It sent %s",
			claim, strings.Join(slices.Sorted(maps.Keys(c)), ", "))
	case claim == "email" && c.emailVerified() != "true":
		return "the provider has not verified the e-mail address"
	}
	return fmt.Sprintf("the groups are %q", c.groups(claim))
}
