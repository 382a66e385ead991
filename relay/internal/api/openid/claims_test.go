package openid

import (
	"encoding/json"
	"strings"
	"testing"
)

func parseClaims(t *testing.T, text string) (c claims) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestGroupsAsProvidersSendThem(t *testing.T) {
	for _, c := range []struct{ claim, claims, groups, note string }{
		{"groups", `{"groups":["/a/b",null,7,"Büro"]}`, "/a/b|Büro", "Büro"},
		{"groups", `{"groups":"Sales, ops"}`, "Sales, ops", ""},
		{"groups", `{"roles":["a"]}`, "", "It sent roles"},
		{"groups", `{"_claim_names":{"groups":"src1"}}`, "", "above 200"},
		{"realm_access.roles", `{"realm_access":{"roles":["a"]}}`, "a", ""},
		{"https://a.example/groups", `{"https://a.example/groups":["a"]}`, "a", ""},
		{"email", `{"email":"a@a.example","email_verified":true}`, "a@a.example", ""},
		{"email", `{"email":"a@a.example","email_verified":"true"}`, "a@a.example", ""},
		{"email", `{"email":"a@a.example"}`, "", "not verified"},
	} {
		who := parseClaims(t, c.claims).identity(c.claim)
		if strings.Join(who.Groups, "|") != c.groups || !strings.Contains(who.GroupsNote, c.note) {
			t.Errorf("%s: %+v", c.claims, who)
		}
	}
}

func TestIDStaysWhenNameChanges(t *testing.T) {
	first := parseClaims(t, `{"sub":"1"}`).identity("groups")
	for text, name := range map[string]string{
		`{"sub":"1","email":"a@a.example","name":"Ada"}`:                        "a@a.example",
		`{"sub":"1","email":"b@a.example","email_verified":false,"name":"Ada"}`: "Ada",
	} {
		if who := parseClaims(t, text).identity("groups"); who.Name != name || who.ID != first.ID {
			t.Errorf("%s: %+v", text, who)
		}
	}
}
